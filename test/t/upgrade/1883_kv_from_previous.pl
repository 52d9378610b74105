# paxos.kv is written on all nodes while they get this build and its script, one at a time.  Keys expire once all have both.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ]);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE backup LOGIN; REVOKE EXECUTE ON FUNCTION paxos_kv_cas FROM PUBLIC') for $c->nodes;
$n1->sql("GRANT SELECT ON paxos.kv TO backup; INSERT INTO paxos.kv VALUES ('n', '0')");
my $retry = "SELECT * FROM paxos_kv_put('old', '1', '00000000-0000-0000-0000-000000000001')";
my $first_result = $n1->sql($retry);
my $dump = "$n1->{dir}/dump.sql";
$n1->run('dump', 'pg_dump', '-d', $n1->conninfo, '--clean', '--if-exists', '-f', $dump);

my $count = 0;
sub write_everywhere
{
	my ($when) = @_;
	$c->await_followers;
	for my $n ($c->nodes)
	{
		$n->sql(<<"END");
SELECT paxos_kv_cas('n', '$count', '@{[ $count + 1 ]}');
BEGIN ISOLATION LEVEL SERIALIZABLE;
UPDATE paxos.kv SET value = to_jsonb(value::int + 1) WHERE key = 'n';
COMMIT;
END
		$count += 2;
		$c->await_equal;
	}
	return is($c->same_everywhere("SELECT value FROM paxos.kv WHERE key = 'n'", $when), $count, 'no write is lost');
}

my $update = 'ALTER EXTENSION paxos_ext UPDATE';
my $put = "SELECT applied FROM paxos_kv_put('brief', '1', ttl => '1s')";
$n1->restart_with(undef);
write_everywhere('one node has the library');
is($n1->sql("BEGIN; $retry; COMMIT"), $first_result, 'a retry in a transaction finds its result');
$n1->sql($update);
write_everywhere('and the script');
$n1->fails($put, '55000', qr/kv_expiry/, 'a key cannot expire yet');
$n1->fails("INSERT INTO paxos.kv_expiry VALUES ('n', NULL, now())", '55000', qr/version 1.5/, 'nor is the table named to the others');
$n2->restart_with(undef);
$n2->sql($update);
$c->misses_the_log($n3, sub { $c->await_followers; $n1->sql("SELECT paxos_kv_put('k', '1');" x 120) });
write_everywhere('the previous release has loaded a snapshot of an updated node');
$n3->restart_with(undef);
write_everywhere('all have the library');
$n1->fails($put, '55000', qr/kv_expiry does not exist/, 'one lacks the script');
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;
$n3->stop;
$c->await_followers;
is($n1->sql($put), 't', 'while it is down, a key can have a time to live');
$n3->start;
$n3->poll_sql("SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'", $PaxosCluster::EXTENSION);
pass('it updates its script when the log needs that');
$n3->poll_sql("SELECT paxos_kv_get('brief') IS NULL");
write_everywhere('and it has expired');

is($n2->sql($retry), $first_result, 'a request id keeps its result');
is($n2->sql("SELECT count(*) FROM pg_proc WHERE proname = 'paxos_kv_cas' AND has_function_privilege('backup', oid, 'EXECUTE')"), 0,
	'a function that was revoked has no open overload');
ok($n2->run('try', 'pg_dump', '-d', $n2->conninfo . ' user=backup', '-f', "$dump.new"), 'a role that could take a dump still can');
my $privileges = PaxosCluster::Node::slurp("$dump.new");
like($privileges, qr/^REVOKE ALL ON FUNCTION \S*paxos_kv_cas\(key character varying/m, 'the dump closes the overload, too');
like($privileges, qr/^GRANT SELECT ON TABLE paxos.kv_expiry TO backup/m, 'and has the inherited privilege');
$n2->run('restore', 'psql', '-X', '-v', 'ON_ERROR_STOP=1', '-d', $n2->conninfo, '-f', $dump);
is($n3->sql('TABLE paxos.kv ORDER BY 1'), "n|0\nold|1", 'a dump of the previous release is restored');
done_testing;
