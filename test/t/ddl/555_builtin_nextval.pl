# PostgreSQL's own nextval() would repeat a number of an ordered sequence.  Each call is replaced, or fails.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 1);
$cluster->await_leader;
my $node = $cluster->node(1);
$node->sql('SELECT paxos_replicate_database()');
$node->sql(<<'END');
CREATE SEQUENCE s;
CREATE TABLE t (id serial PRIMARY KEY);
INSERT INTO t DEFAULT VALUES;
CREATE FUNCTION in_sql() RETURNS bigint STABLE LANGUAGE sql AS $$SELECT nextval('public.s')$$;
CREATE FUNCTION in_plpgsql() RETURNS bigint STABLE LANGUAGE plpgsql AS $$BEGIN RETURN nextval('public.s'); END$$;
CREATE OPERATOR ## (RIGHTARG = regclass, FUNCTION = nextval);
CREATE FUNCTION by_operator() RETURNS bigint STABLE LANGUAGE sql AS $$SELECT OPERATOR(public.##) 'public.s'::regclass$$;
END
my $refused = qr/ordered sequence "\w+" cannot be used in this context/;
my $begin = 'CREATE TEMP TABLE l AS SELECT 1 AS a; BEGIN';

for my $sequence (qw(s t_id_seq))
{
	for my $change ('MAXVALUE 1000', 'RESTART')
	{
		$node->fails("$begin; SAVEPOINT a; ALTER SEQUENCE $sequence $change; ROLLBACK TO a; SELECT ## '$sequence'; COMMIT",
			'0A000', $refused, "a direct call after ALTER SEQUENCE $sequence $change was rolled back");
	}
}
$node->fails("$begin; ALTER TABLE l ADD b bigint DEFAULT nextval('s'); SELECT b FROM l; ROLLBACK",
	'0A000', $refused, 'a rewritten table does not show such a number before the commit');
is($node->sql("$begin; ALTER TABLE l ADD b serial; SELECT b, nextval('s') FROM l; COMMIT"), '1|1', 'a local sequence works there');

for my $function (qw(in_sql in_plpgsql))
{
	for my $block (0, 1)
	{
		my $column = "${function}_$block";
		my $alter = "ALTER TABLE t ADD $column bigint DEFAULT $function()";
		my $session = $node->session;
		my $before = $session->query("SELECT nextval('s')");
		$session->query($block ? "BEGIN; $alter; COMMIT" : $alter);
		is($session->query("SELECT $column > $before, $function() - $column FROM t"), 't|1',
			"$column: a stable default draws a new number, and so does its plan afterwards");
	}
}
$node->fails('ALTER TABLE t ADD late bigint DEFAULT by_operator()', '0A000', $refused, 'a direct call in a stable default');
is($node->sql(q{SELECT count(*) FROM pg_attribute WHERE attname = 'late'}), 0, 'fails before the DDL is sent');
is($node->sql(q{BEGIN; ALTER SEQUENCE s MAXVALUE 5000; CREATE TABLE u (a int); ALTER TABLE u ADD id serial; COMMIT; SELECT 'done'}),
	'done', 'a migration can alter one sequence and add another');

$node->sql(<<'END');
SET paxos.ddl = 'tables';
CREATE FUNCTION stamp() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'drew %', nextval('public.s'); END$$;
CREATE EVENT TRIGGER stamp ON ddl_command_end WHEN TAG IN ('CREATE SCHEMA') EXECUTE FUNCTION stamp();
ALTER EVENT TRIGGER stamp ENABLE REPLICA;
END
$node->fails('CREATE SCHEMA x', '0A000', qr/cannot be used while applying/, 'an event trigger in the apply worker');

done_testing();
