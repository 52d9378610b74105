# The result of an index function is not used if a local cast has existed at any time during the call
# (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
my $CREATE = qq{$LOCAL CREATE CAST (grade AS text) WITH FUNCTION pg_column_compression("any")};
my $DROP = "$LOCAL DROP CAST (grade AS text)";

# The function waits before and after it uses the cast, while a session holds these locks.
my $wait = sub {"WHILE EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND objid = $_[0]) LOOP PERFORM pg_sleep(0.01); END LOOP;"};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql(q{CREATE TYPE grade AS ENUM ('a', 'b')}, %guest);
my $body = 'DECLARE t text; BEGIN ' . $wait->(1) . ' PERFORM FROM pg_am; t := g::text; ' . $wait->(2) . ' RETURN t; END';
$n1->sql($_)
  for "CREATE FUNCTION label(g grade) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$$body\$\$",
  "CREATE FUNCTION any_label(g anyelement) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$$body\$\$",
  'CREATE TABLE polymorphic (v grade)', 'CREATE INDEX ON polymorphic (any_label(v))',
  'CREATE TABLE t (v grade)', 'CREATE INDEX ON t (label(v))', 'GRANT ALL ON t, polymorphic TO guest';
$c->await_equal;

my $gate = $n2->session;
$gate->query('SET paxos.advisory_locks = local');
my $sleeps = sub { $n2->poll_sql(q{SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')}) };

sub with_brief_cast
{
	my ($start) = @_;
	$gate->query('SELECT pg_advisory_lock(1), pg_advisory_lock(2)');
	$start->();
	$sleeps->();
	$n2->sql($CREATE, %guest);
	$gate->query('SELECT pg_advisory_unlock(1)');
	$n2->poll_sql(q{SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'pg_am'::regclass AND pid <> pg_backend_pid())});
	$sleeps->();
	$n2->sql($DROP, %guest);
	$gate->query('SELECT pg_advisory_unlock(2)');
	return;
}

my $s = $n2->session(%guest);
for my $table (qw(t polymorphic))
{
	with_brief_cast(sub { $s->ask("INSERT INTO $table VALUES ('a')") });
	like($s->answer, qr/55006/, "$table: a row fails on its origin");
}

with_brief_cast(sub { $n1->sql(q{INSERT INTO t VALUES ('b')}) });
$c->await_equal;
is($c->same_everywhere(q{SET enable_seqscan = off; SELECT count(*) FROM t WHERE label(v) = 'b'}, 'the apply worker'), 1, 'computes its entry again');

done_testing();
