# Between two renewals of its node's leases the keeper reads subscriptions, and the settings of their owners
# (feed/retention.c).  No role can make it wait for the former, or read the latter without limit.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "log_lock_waits = on\ndeadlock_timeout = '10ms'\n");
my ($node) = $c->nodes;
$node->sql(q{CREATE ROLE mailer LOGIN; ALTER ROLE mailer SET paxos.change_hold_size = '2MB'});
$node->sql('GRANT ALL ON paxos.subscription TO mailer');
$node->sql('CREATE TABLE t (id int PRIMARY KEY, what text) USING paxos');
my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
my $holder = $node->session;
$holder->query('SELECT pg_advisory_lock(1)');

# Does anybody wait for the lock of a statement while the keeper renews its leases twice?
sub is_waited_for
{
	my ($statement) = @_;
	my $locker = $node->session;
	my $log = $node->log_size;
	is($locker->query("BEGIN; $statement"), '', $statement);
	my $beat = $node->sql('SELECT beat FROM paxos.keeper');
	$node->poll_sql("SELECT beat > $beat + 1 FROM paxos.keeper");
	$locker->query('ROLLBACK');
	return $node->log_since($log) =~ /still waiting for AccessShareLock/ ? 1 : 0;
}

ok(!is_waited_for('SET LOCAL ROLE mailer; LOCK TABLE paxos.subscription'), 'the keeper does not wait for subscriptions');

# Any role can give itself a gigabyte of settings.
$node->sql(q{DO $$BEGIN EXECUTE format('ALTER ROLE mailer SET DateStyle = %siso', repeat('iso, ', 90000)); END$$},
	user => 'mailer');
my $toast = $node->sql(q{SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'pg_db_role_setting'});
ok(!is_waited_for("REINDEX TABLE $toast"), 'the keeper does not read oversized settings');

$node->sql("INSERT INTO paxos.subscription VALUES ('slow', $since)", user => 'mailer');
$node->sql(q{INSERT INTO t SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(1, 40) i});

sub read_changes { return $node->try("SELECT FROM paxos_changes('t', $since)")->{sqlstate} }

PaxosCluster::poll('changes are deleted', sub { $node->sql(q{SELECT paxos_kv_put('time', '1')}); return read_changes() ne '00000' });
is(read_changes(), '72000', 'they do not free the role from its limit');
done_testing;
