# A local table that uses a type is committed while a statement about that type waits for a lock.  A superuser applies
# ALTER TYPE, which must not cascade to the table (src/features/ddl/apply/object.c).  Nor may the table decide the result (src/features/ddl/bindings/impostor.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.yield_timeout = '60s'\npaxos.connect_timeout = '20s'");
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $n1, $n2;
$n1->sql(<<'SQL', %app);
SET paxos.ddl = 'all';
CREATE TYPE ty AS (a int);
CREATE DOMAIN d AS text DEFAULT pg_create_physical_replication_slot('made')::text;
SQL
$c->await_equal;

# These sessions must not wait for the apply worker.
local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

# A new table is committed as soon as that process waits for it.
sub alter_during_creation
{
	my ($waiter) = @_;
	my $creator = $n2->session(%app);
	$creator->query('BEGIN; CREATE TABLE typed OF ty USING heap; INSERT INTO typed VALUES (1)');
	my $alter = $n1->start_sql(q{SET paxos.ddl = 'all'; ALTER TYPE ty ADD ATTRIBUTE b d CASCADE}, %app);
	$n2->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE $waiter AND wait_event_type = 'Lock'");
	$creator->query('COMMIT');
	$creator->close;
	return $n1->finish_sql($alter);
}

alter_during_creation(q{(application_name = 'paxos_ext check' OR backend_type = 'paxos learner')});
is($n2->sql('SELECT slot_name FROM pg_replication_slots'), '', 'the advance check evaluates no default');

# On a slow machine the check can have given up, and the statement has then gone into the log.
$n2->sql('DROP TABLE IF EXISTS typed; SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots');
$c->await_equal;
$n1->sql(q{SET paxos.ddl = 'all'; ALTER TYPE ty DROP ATTRIBUTE IF EXISTS b}, %app);
$c->await_equal;

my $from = $n2->log_size;
is(alter_during_creation(q{backend_type = 'paxos learner'})->{err}, '', 'a statement passes the check while the table is not committed');
PaxosCluster::poll('the learner has tried it',
	sub { $n2->log_since($from) =~ /table public.typed of this node uses/ || $n2->sql('SELECT count(*) FROM pg_replication_slots') });
is($n2->sql('SELECT slot_name FROM pg_replication_slots'), '', 'the learner evaluates no default either');
$n2->sql('DROP TABLE typed');
is($c->same_everywhere(q{SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = 'ty'::regclass AND NOT attisdropped},
		'it goes on when the table is gone'), 'a b', '... and adds the attribute');

# ---- an error that such a table causes is no result ----

$n1->sql(q{SET paxos.ddl = 'all'; CREATE DOMAIN base AS int; CREATE VIEW v AS SELECT 1::base; CREATE DOMAIN derived AS base}, %app);
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, x base) USING paxos', %app);
$c->await_equal;
my $s = $n2->session(%app);
$s->query('BEGIN; CREATE TABLE late (x derived) USING heap; INSERT INTO late VALUES (-1); LOCK v IN ROW EXCLUSIVE MODE');
my $alter_domain = $n1->start_sql(q{SET paxos.ddl = 'all'; ALTER DOMAIN base ADD CONSTRAINT positive CHECK (VALUE > 0)}, %app);
$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_locks WHERE relation = 'v'::regclass AND NOT granted});
$from = $n2->log_size;
$s->query('COMMIT');
PaxosCluster::poll('the learner has tried it', sub { $n2->log_since($from) =~ /of this node uses|divergence/ });
$s->query('DROP TABLE late');
is($n1->finish_sql($alter_domain)->{err}, '', 'ALTER DOMAIN succeeds');
is($c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE conname = 'positive'}, 'ALTER DOMAIN has the same result on all nodes'),
	1, '... although a local table has violated it');
done_testing;
