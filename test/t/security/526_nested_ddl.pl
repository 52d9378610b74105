# DDL in a function that an autocommit DDL statement calls is not an autocommit statement itself (src/features/ddl/origin/retry.c).
# Otherwise a caller could keep the first half of a SECURITY DEFINER function that fails.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  'CREATE TABLE secret (id int PRIMARY KEY) USING paxos', <<'END';
CREATE FUNCTION buy_access() RETURNS int SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql AS $$
BEGIN
	GRANT SELECT ON secret TO app;
	RAISE 'payment declined';
END $$
END

my $session = $n->session(user => 'app');
for my $local_writes (qw(refuse allow))
{
	$session->query("SET paxos.local_writes = $local_writes");
	like(
		$session->query('CREATE TABLE copy USING paxos AS SELECT buy_access()'),
		$local_writes eq 'allow' ? qr/payment declined/ : qr/consensus tables and local tables/,
		"CREATE TABLE AS fails with paxos.local_writes = $local_writes");
	is($n->sql_after_barrier(q{SELECT has_table_privilege('app', 'secret', 'SELECT')}), 'f', 'and grants nothing');
}

# An autocommit CREATE TABLE AS ends transactions, which a function must not do.
$session->query(<<'END');
CREATE FUNCTION pg_temp.make_table() RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	CREATE TABLE inner_table USING paxos AS SELECT 1 AS n;
	RETURN 2;
END $$
END
$session->query('CREATE TABLE outer_table USING paxos AS SELECT pg_temp.make_table() AS n');
is($n->sql_after_barrier('SELECT * FROM inner_table, outer_table'), '1|2', 'CREATE TABLE AS within CREATE TABLE AS');
is($n->sql(q{SELECT count(*) FROM paxos.tables WHERE relid::text ~ 'er_table'}), 2, 'both are consensus tables');

# A deferred trigger fires at the first of its commits, before the table is sent.
$session->query(<<'END');
CREATE TEMP TABLE bait (n int);
CREATE FUNCTION pg_temp.make_view() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN CREATE TEMP VIEW v AS SELECT 1; RETURN NULL; END';
CREATE CONSTRAINT TRIGGER make_view AFTER INSERT ON bait INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.make_view();
CREATE FUNCTION pg_temp.queue_trigger() RETURNS int LANGUAGE sql AS 'INSERT INTO bait VALUES (3) RETURNING n';
END
unlike($session->query('CREATE TABLE deferred USING paxos AS SELECT pg_temp.queue_trigger() AS n'),
	qr/ERROR/, 'DDL in a deferred trigger does not affect the statement');
is($n->sql_after_barrier(q{SELECT n FROM deferred, paxos.tables WHERE relid = 'deferred'::regclass}), 3, 'which makes its table');

done_testing;
