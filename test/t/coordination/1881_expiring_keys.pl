# Keys of paxos.kv that belong to a lease or have a time to live (leases/kv_expiry.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my $keys = "SELECT string_agg(key, ' ' ORDER BY key) FROM paxos.kv";
my $expiring = "${keys}_expiry";
sub await_keys { my ($wanted, $name) = @_; $_->poll_sql($keys, $wanted) for $c->alive; return pass($name); }

# ---- a time to live, and an election ----
my $since = $n1->sql("SELECT paxos_record_changes('paxos.kv', '1h')");
$n2->sql("SELECT paxos_kv_put('brief', '1', ttl => '1s'); SELECT paxos_kv_put('long', '1', ttl => '1h'); SELECT paxos_kv_put('plain', '1')");
await_keys('long plain', 'a key is deleted when its time to live is over');
$n1->sql("SELECT paxos_session_open('1h', session => $_)") for 1, 2, 3;
my @calls = map { $c->node($_)->start_sql("SELECT applied, current->'value' FROM paxos_kv_cas('leader', NULL, '$_', session => $_)") } 1, 2, 3;
my @answers = sort map { $c->node($_)->finish_sql($calls[ $_ - 1 ])->{out} } 1, 2, 3;
my $winner = $n1->sql("SELECT paxos_kv_get('leader')");
is("@answers", "f|$winner f|$winner t|$winner", 'of three candidates one wins, and all learn which');
my ($loser, $third) = grep { $_ != $winner } 1, 2, 3;
$n1->sql("SELECT paxos_session_close($loser)");
$n1->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $loser", 0);
is($n1->sql($keys), 'leader long plain', "the end of a loser's lease leaves the key");
$n3->sql("SELECT paxos_session_close($winner)");
await_keys('long plain', "that of the winner's deletes it");
is($n3->sql("SELECT string_agg(old->>'key', ' ') FROM paxos_changes('paxos.kv', $since) WHERE op = 'D'"), 'brief leader', 'the feed shows both');
is($n3->sql("SELECT string_agg(key, ' ' ORDER BY key) FROM paxos.kv_version"), 'long plain', 'and their versions have gone');
is($n2->sql("SELECT applied FROM paxos_kv_put('mine', '1', session => paxos_session())"), 't', "a key of a connection's lease");
await_keys('long plain', 'goes with the connection');

# ---- every write replaces them ----
for my $write (
	"SELECT paxos_kv_put('k', '2')", "SELECT paxos_kv_cas('k', '1', '2')", "SELECT paxos_kv_delete('k')",
	"UPDATE paxos.kv SET value = '2' WHERE key = 'k'", "DELETE FROM paxos.kv WHERE key = 'k'", "UPDATE paxos.kv SET key = 'l' WHERE key = 'k'",
	"UPDATE paxos.kv_versions SET value = '2' WHERE key = 'k'", "INSERT INTO paxos.kv VALUES ('k', '2') ON CONFLICT (key) DO UPDATE SET value = '3'",
	q{SELECT paxos_txn('[]', '[{"op": "upsert", "table": "paxos.kv", "row": {"key": "k", "value": 2}}]')})
{
	for my $sql ($write, "BEGIN; $write; COMMIT")
	{
		$n1->sql("DELETE FROM paxos.kv WHERE key = 'l'; SELECT paxos_kv_put('k', '1', session => $third, ttl => '1h')");
		$n2->sql($sql);
		is($n3->sql($expiring), 'long', $sql);
	}
}
$n1->sql("SELECT paxos_kv_put('k', '1', ttl => '1h'); SELECT paxos_kv_cas('k', '0', '2'); SELECT paxos_kv_cas('k', '0', '2', ttl => '1 day')");
$n1->sql("BEGIN; SELECT paxos_kv_put('k', '2'); SELECT paxos_kv_put('m', '2', ttl => '1h'); ROLLBACK");
is($n2->sql("$expiring WHERE expires < now() + interval '2h'"), 'k long', 'but not one that fails its condition, or is rolled back');

# The key 'witness' expires at the same moment, and so shows that a sweeper has come.
my $s = $n2->session;
$s->query("BEGIN; SELECT paxos_kv_put('k', '1', ttl => '4s'); SELECT paxos_kv_put('witness', '1', ttl => '4s'); COMMIT");
$s->query("BEGIN; SELECT paxos_kv_put('k', '2', ttl => '1h')");
$n1->poll_sql("SELECT paxos_kv_get('witness') IS NULL");
is($s->end . $n1->sql("SELECT paxos_kv_get('k')"), '2', 'a key that is renewed while its time passes stays');

my $retry = "SELECT applied FROM paxos_kv_cas('once', NULL, '1', '00000000-0000-0000-0000-000000000001', ttl => '1h')";
is($n1->sql($retry) . $n2->sql($retry), 'tt', 'a retry with a request id');
$n1->fails($retry =~ s/1h/2h/r, '22023', qr/different call/, 'has the same time to live');

# ---- errors and privileges ----
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$n1->sql('GRANT SELECT, INSERT, UPDATE ON paxos.kv TO app');
$n1->fails("SELECT paxos_kv_put('x', '1', ttl => '1h')", '42501', qr/table kv/, 'an expiry needs the privilege to delete', user => 'app');
$n1->sql('GRANT DELETE ON paxos.kv TO app');
$n1->fails("SELECT $_->[0]", $_->[1], qr/./, $_->[0], user => 'app') for
  [ "paxos_kv_put('x', '1', ttl => '0')", '22023' ], [ "paxos_kv_cas('k', '2', NULL, ttl => '1h')", '22004' ],
  [ "paxos_kv_put('x', '1', session => $loser)", '55000' ], [ "paxos_kv_put('x', '1', session => $third)", '42501' ];
is($n1->sql("SELECT applied FROM paxos_kv_put('k', '3', ttl => '1h'); BEGIN; DELETE FROM paxos.kv WHERE key = 'k'; COMMIT", user => 'app'), 't',
	'but none on paxos.kv_expiry');
is($n1->sql("$keys; $expiring"), "long once plain\nlong once", 'the failed calls have left nothing');

# ---- a snapshot ----
$n1->sql("SELECT paxos_kv_put('leased', '1', session => $third)");
$c->misses_the_log($n3, sub { $c->await_followers; $n1->sql("SELECT paxos_kv_put('once', '2'); SELECT paxos_kv_put('new', '1', ttl => '1h');" . "SELECT paxos_kv_put('k', '1');" x 120) });
is($n3->sql($expiring), 'leased long new', 'a node that loads a snapshot gets the expiries');
$n1->sql("DELETE FROM paxos.kv WHERE key ~ '^k'");

# ---- a dump ----
my $dump = "$n1->{dir}/dump.sql";
$n1->run('dump', 'pg_dump', '-d', $n1->conninfo, '--data-only', '--disable-triggers', '-f', $dump);
$n1->sql('TRUNCATE paxos.kv');
is($n2->sql($expiring), '', 'TRUNCATE removes them');
$n1->run('restore', 'psql', '-X', '-v', 'ON_ERROR_STOP=1', '-d', $n1->conninfo, '-f', $dump);
is($n2->sql("$keys; $expiring"), "long new once plain\nlong new", 'a dump has the times to live, and no keys of leases');
$c->await_equal;
is($n1->sql("SELECT count(DISTINCT digest) FROM paxos_verify('paxos.kv_expiry')"), 1, 'all nodes agree');
done_testing;
