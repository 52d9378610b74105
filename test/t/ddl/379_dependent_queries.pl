# Only the origin judges the queries that depend on an altered table, and it misses none (src/ddl/bindings/loadable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

# ---- a view is created after the origin has looked ----

$n1->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TABLE member (name text PRIMARY KEY) USING paxos;
CREATE FUNCTION members() RETURNS SETOF member LANGUAGE sql AS 'TABLE public.member';
SQL
$c->await_equal;
$n1->sql(<<'SQL');
CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN LOCK public.gate IN ACCESS SHARE MODE; END';
CREATE TABLE gate ();
CREATE EVENT TRIGGER pause ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION pause();
ALTER EVENT TRIGGER pause ENABLE ALWAYS;
SQL
my ($gate, $s) = ($n1->session, $n1->session);
$gate->query('BEGIN; LOCK gate');
$s->ask('SET paxos.row_locks = local; SET paxos.read_consistency = local; ALTER TABLE member ADD salary int');
$n1->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted}, 1);
$n1->held_back(sub {
	$n2->sql(q{SET paxos.ddl = 'all'; SET paxos.row_locks = local; SET paxos.read_consistency = local;
		CREATE VIEW numbered AS SELECT n FROM members() WITH ORDINALITY m (name, n)});
	my $slot = $n2->sql('SELECT applied FROM paxos.status');
	$gate->query('COMMIT');
	$n2->await_commands($slot);
});
like($s->answer, qr/0A000: .* would invalidate .*numbered/, 'the new view is checked');
$_->close for $gate, $s;
$n1->sql('DROP FUNCTION pause CASCADE; DROP TABLE gate');

# ---- the view has a generated alias on one node only ----

$n1->sql($_) for 'CREATE TABLE t (a int PRIMARY KEY)', 'CREATE VIEW v AS SELECT a FROM t', 'ALTER TABLE t RENAME TO old', 'SELECT paxos_replicate_database()';
$c->await_equal;
$_->sql("ALTER TABLE old ADD by_$_->{number} int") for $n2, $n1;
is($_->sql_after_barrier(q{SELECT relnatts FROM pg_class WHERE relname = 'old'}), 3, "node $_->{number} has the new columns") for $n1, $n2;
done_testing;
