# GRANT, COMMENT and LOCK TABLE are judged by their names, which PostgreSQL looks up again.  If one then leads to another
# object, the statement does nothing that it would have been refused (src/features/ddl/origin/local_alter.c, src/features/guard/own_access.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_leader;
my ($n, $n2) = $c->nodes;
my %app = (user => 'app');
for my $node ($n, $n2)
{
	$node->sql($_) for 'CREATE ROLE app LOGIN IN ROLE pg_write_all_data', 'CREATE ROLE reader',
	  'GRANT CREATE ON DATABASE postgres TO app', 'GRANT CREATE ON SCHEMA public TO app';
}
$n->sql($_, %app) for 'CREATE SCHEMA front', 'CREATE TABLE t (id serial PRIMARY KEY) USING paxos',
  map { "SET paxos.ddl = 'all'; CREATE $_" } 'VIEW v AS SELECT id FROM t', 'FUNCTION f() RETURNS int RETURN 1', 'DOMAIN d int';

# GRANT waits for no lock.  The trigger stands for a backend that loses the processor between the two lookups.
$n->sql(<<'END');
CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql SET paxos.advisory_locks = local
	AS $$ BEGIN PERFORM pg_advisory_xact_lock_shared(1); PERFORM FROM pg_language; END $$;
CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('GRANT', 'REVOKE') EXECUTE FUNCTION pause();
ALTER EVENT TRIGGER pause ENABLE ALWAYS;
END
my ($other, $app) = map { $n->session(%app) } 1, 2;
$other->query('SET paxos.advisory_locks = local');
$app->query('SET search_path = front, public, paxos');

# The answer to a statement during which another session commits a change.
sub overtaken
{
	my ($statement, $change) = @_;
	$other->query("BEGIN; SELECT pg_advisory_xact_lock(1); $change");
	$app->ask($statement);
	$n->poll_sql('SELECT count(*) FROM pg_locks WHERE NOT granted', 1);
	$other->query('COMMIT');
	return $app->answer;
}

# The same, if the local object of this name is dropped.
sub redirected
{
	my ($kind, $name, $statement) = @_;
	my %rest = (TABLE => '(id int)', VIEW => 'AS SELECT 1', SEQUENCE => '', FUNCTION => 'RETURNS int RETURN 1', DOMAIN => 'int');
	$n->sql("CREATE $kind front.$name $rest{$kind}", %app);
	return overtaken($statement, "DROP $kind front.$name");
}

my $refused = qr/could not serialize access due to concurrent DDL/;
like(redirected(@$_), $refused, $_->[2])
  for [ TABLE => 't', 'GRANT SELECT ON t TO reader' ], [ TABLE => 't', 'GRANT UPDATE (id) ON t TO reader' ],
  [ VIEW => 'v', 'GRANT SELECT ON v TO reader' ], [ SEQUENCE => 't_id_seq', 'GRANT USAGE ON t_id_seq TO reader' ],
  [ FUNCTION => 'f()', 'REVOKE EXECUTE ON FUNCTION f() FROM PUBLIC' ], [ DOMAIN => 'd', 'REVOKE USAGE ON TYPE d FROM PUBLIC' ],
  [ TABLE => 't', q{COMMENT ON TABLE t IS 'x'} ], [ TABLE => 't', q{COMMENT ON COLUMN t.id IS 'x'} ],
  [ VIEW => 'v', q{COMMENT ON VIEW v IS 'x'} ], [ SEQUENCE => 't_id_seq', q{COMMENT ON SEQUENCE t_id_seq IS 'x'} ],
  [ FUNCTION => 'f()', q{COMMENT ON FUNCTION f() IS 'x'} ], [ DOMAIN => 'd', q{COMMENT ON DOMAIN d IS 'x'} ];

$n->sql('CREATE TABLE front.plain ()', %app);
$n2->sql('CREATE SCHEMA front', %app);
$other->query('SELECT pg_advisory_lock(1)');
$app->ask('GRANT SELECT ON ALL TABLES IN SCHEMA front TO reader');
$n->poll_sql('SELECT count(*) FROM pg_locks WHERE NOT granted', 1);
$n2->sql('CREATE TABLE front.late (id int PRIMARY KEY) USING paxos', %app);
$n->sql('SELECT paxos_barrier()');
$other->query('SELECT pg_advisory_unlock(1)');
like($app->answer, $refused, 'GRANT ON ALL TABLES, while another node creates one');

is( $app->query(
		q{BEGIN; SET LOCAL paxos.local_writes = allow; GRANT SELECT ON t TO reader; REVOKE ALL ON FUNCTION f() FROM PUBLIC;
		CREATE FUNCTION g() RETURNS int RETURN 1; GRANT ALL ON FUNCTION g() TO reader; GRANT SELECT ON plain TO reader;
		COMMENT ON TABLE plain IS 'x'; COMMIT}),
	'', 'privileges on local and replicated objects can be changed in one transaction');

# ---- LOCK TABLE ----
like(redirected(TABLE => 'session', 'BEGIN; LOCK session'), qr/permission denied to lock table paxos\.session/, 'an internal table');
$app->query('ROLLBACK');
is(redirected(TABLE => 't', 'BEGIN; LOCK t'), '', 'a consensus table');
is($n2->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass AND mode = 'AccessExclusiveLock'}), 1,
	'is locked on the other node, too');

done_testing;
