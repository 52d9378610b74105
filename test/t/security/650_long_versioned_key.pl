# A key of paxos.kv that fits into its index also fits into that of paxos.kv_version, on every node and whatever the
# session's compression method is (feed/kv_version.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
plan skip_all => 'PostgreSQL was built without LZ4' unless $n1->try('SET default_toast_compression = lz4')->{ok};
$_->sql('CREATE ROLE alice LOGIN') for $c->nodes;
$n1->sql('GRANT SELECT, INSERT, UPDATE ON paxos.kv TO alice');
$n1->sql(q{SELECT paxos_record_changes('paxos.kv', '1h')});

# pglz gives up if the first kilobyte has no repetitions.
my $key = join('', map { chr(40 + $_ / 40) . chr(80 + $_ % 40) } 0 .. 799) . 'x' x 5000;

sub replicates
{
	my ($name, $sql, $versions) = @_;
	is($n1->try($sql, user => 'alice')->{err}, '', "$name succeeds");
	my $applied = $n1->sql('SELECT paxos_barrier()');
	$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
	is($_->sql('SELECT array_agg(version ORDER BY key) FROM paxos.kv_versions'), $versions, '... and sets the version')
	  for $c->nodes;
	return;
}

replicates('a transaction that changes the method before its commit',
	"BEGIN; INSERT INTO paxos.kv VALUES ('a$key', '1'); SET LOCAL default_toast_compression = lz4; COMMIT", '{1}');
replicates('another transaction', "BEGIN; INSERT INTO paxos.kv VALUES ('b$key', '1'); COMMIT", '{1,1}');
replicates('a keyed function', "SELECT paxos_upsert('paxos.kv', jsonb_build_object('key', 'c$key', 'value', 1))", '{1,1,1}');
replicates('an update', q{UPDATE paxos.kv SET value = '2'}, '{2,2,2}');
is($n1->try("REINDEX TABLE paxos.kv_version; VACUUM FULL paxos.kv_version, paxos.kv")->{err}, q{}, "the indexes can be rebuilt");
PaxosSchema::resync($c, $n2);
done_testing;
