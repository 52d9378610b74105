# No temporary object stops its node for longer than paxos.lag_timeout (src/workers/learner/temporary.c).
# With paxos.row_locks = local, an object can get a temporary user while DDL on it is open.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.lag_timeout = 200ms\npaxos.row_locks = local\nautovacuum = off");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(q{CREATE TYPE other AS ENUM ()});
my $migration = $n1->session;
my $bystander = $n2->session;
$bystander->query('CREATE TEMP TABLE kept (a other)');

sub lives
{
	my ($session) = @_;
	return $n2->sql_after_barrier("SELECT count(*) FROM pg_stat_activity WHERE pid = $session->{pid}");
}

sub verdict { return $_[0]->sql_after_barrier('SELECT applied, digest FROM paxos.status'); }

# The objects of each case are called x.  The fourth column says whether the session stays.
my $enum = q{CREATE TYPE x AS ENUM ('a')};
my $function = 'CREATE FUNCTION x(int) RETURNS int IMMUTABLE RETURN 1';
my @cases = (
	[ $enum, 'DROP TYPE x', 'CREATE TEMP TABLE t (a x)', 0 ],
	[ $enum, 'DROP TYPE x CASCADE', 'CREATE DOMAIN pg_temp.d AS x[]', 0 ],
	[ $enum, 'DROP TYPE x', q{CREATE FUNCTION pg_temp.f(x) RETURNS int RETURN 1}, 0 ],
	[ $enum, 'DROP TYPE x', q{CREATE TEMP VIEW v AS SELECT 'a'::x}, 1 ],
	[ $enum, 'DROP TYPE x', 'SET paxos.ddl = tables; CREATE TEMP TABLE t (a x); ALTER EXTENSION plpgsql ADD TABLE t', 0 ],
	[ $function, 'DROP FUNCTION x', 'CREATE TEMP TABLE t (a int DEFAULT x(1))', 1 ],
	[ $function, 'DROP FUNCTION x', 'CREATE TEMP TABLE t (a int); CREATE INDEX ON t (x(a))', 0 ],
	[ $function, 'DROP FUNCTION x', 'CREATE TEMP TABLE t (a int CHECK (x(a) = 1))', 0 ],
	[ 'CREATE COLLATION x FROM "C"', 'DROP COLLATION x', 'CREATE TEMP TABLE t (a text COLLATE x)', 0 ],
	[ 'CREATE DOMAIN x AS int', 'ALTER DOMAIN x SET NOT NULL', 'CREATE TEMP TABLE t (a x)', 0, 'DROP DOMAIN x' ],
	[ 'CREATE TYPE x AS (a int)', 'ALTER TYPE x ADD ATTRIBUTE b int CASCADE', 'CREATE TEMP TABLE t OF x', 0, 'DROP TYPE x' ],
	[ 'CREATE TYPE x AS (a int)', 'ALTER TYPE x ADD ATTRIBUTE b int', 'CREATE TEMP TABLE t OF x', 0, 'DROP TYPE x' ],
	[ 'CREATE TABLE y (a int); CREATE VIEW x AS SELECT y FROM y', 'ALTER TABLE y ADD b serial', 'CREATE TEMP TABLE t (a x)', 0, 'DROP TABLE y CASCADE' ],
	[ 'CREATE TABLE y (a int); CREATE VIEW x AS SELECT y FROM y', 'DROP TABLE y CASCADE', 'CREATE TEMP TABLE t (a x)', 1 ],
	[ 'CREATE SCHEMA x', 'DROP SCHEMA x CASCADE', q{CREATE TEMP TABLE t (a oid CHECK (a <> 'x'::regnamespace))}, 0 ],
	[ 'CREATE EXTENSION citext', 'DROP EXTENSION citext', 'CREATE TEMP TABLE t (a citext)', 0 ],
	[ 'CREATE ROLE x', 'DROP ROLE x', 'SET ROLE x; CREATE TEMP TABLE t (a int); RESET ROLE', 1 ]);
for (@cases)
{
	my ($create, $change, $temporary, $stays, $drop) = @$_;
	my $session = $n2->session;
	$n1->sql($create);
	$c->await_equal;
	is($migration->query("SET client_min_messages = warning; BEGIN; $change") . $session->query($temporary) . $migration->query('COMMIT'), '', "$change beside $temporary");
	is(lives($session), $stays, $stays ? '... whose session stays' : '... whose session ends');
	$session->close;
	$n1->sql($drop) if $drop;
}
is(verdict($n2), verdict($n1), 'the nodes agree');
is($n2->sql('SELECT attempts FROM paxos.snapshot_progress'), $n1->sql('SELECT attempts FROM paxos.snapshot_progress'), '... without a snapshot');
is(lives($bystander), 1, 'another session with a temporary table stays');

# ---- a crash leaves objects without a session ----

$n1->sql("$enum; CREATE DOMAIN y AS int");
$bystander->query('CREATE TEMP TABLE t (a x); CREATE FUNCTION pg_temp.f(x) RETURNS int RETURN 1');
PaxosCluster::stop_process($bystander->{pid});    # or it could see the postmaster die, and drop them
$n2->kill9;
$c->await_leader;
$n1->sql('DROP TYPE x');
$n2->start;
$c->await_equal;
is($n2->sql(q{SELECT to_regtype('x')}), '', 'objects without a session do not stop the node');
like($n2->log_since(0), qr/dropping the orphaned objects/, '... which drops them');

my $session = $n2->session;
$session->query('CREATE TEMP TABLE t (a y)');
my $applied = $n2->sql('SELECT applied FROM paxos.status');
PaxosCluster::stop_process($session->{pid});
$n2->kill9;
$c->await_leader;
$n1->sql($_) for 'DROP DOMAIN y';
$n1->fill_log(100);
$c->cut_logs($applied, $c->alive);
$n2->start;
$n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
is($n2->sql_after_barrier(q{SELECT to_regtype('y')}), '', '... also for a snapshot');

done_testing();
