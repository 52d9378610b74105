# The extension in a copy of its database, and on a server that has not preloaded it (src/base/require.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, database => 'shop');
my ($node) = $c->nodes;
$node->sql(q{CREATE ROLE bob LOGIN; CREATE TABLE t (id int PRIMARY KEY) USING paxos; ALTER TABLE t OWNER TO bob;
	SELECT paxos_record_changes('t', '1 day'); INSERT INTO t VALUES (1)});

# One statement for each function, table and view that every role may use.
my @statements = split /\n/, $node->sql(<<'SQL');
WITH member AS (SELECT classid, objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid WHERE deptype = 'e' AND extname = 'paxos_ext')
SELECT format('SELECT %s.%I(%s)', pronamespace::regnamespace, proname, (SELECT string_agg(format('%L::%s', CASE t::regtype::text
		WHEN 'bigint' THEN '65535' WHEN 'regclass' THEN 't' WHEN 'jsonb' THEN '{"id": 1}' WHEN 'boolean' THEN 'f' WHEN 'tid' THEN '(0,1)'
		WHEN 'uuid' THEN md5('') ELSE CASE WHEN t::regtype::text LIKE '%[]' THEN '{}' ELSE '2' END END, t::regtype), ', ' ORDER BY i)
	FROM unnest(proargtypes::oid[]) WITH ORDINALITY a(t, i)))
FROM pg_proc p JOIN member ON (classid, objid) = (p.tableoid, p.oid) WHERE has_function_privilege('bob', p.oid, 'EXECUTE')
UNION ALL
SELECT 'TABLE ' || c.oid::regclass FROM pg_class c JOIN member ON (classid, objid) = (c.tableoid, c.oid)
WHERE relkind IN ('r', 'v') AND has_table_privilege('bob', c.oid, 'SELECT')
SQL
cmp_ok(scalar @statements, '>', 50, 'the catalogs list them');

# The first one that ends its connection.
sub crashing
{
	my ($database) = @_;
	for my $sql (@statements)
	{
		return $sql if $node->try($sql, user => 'bob', database => $database)->{sqlstate} eq 'lost';
	}
	return '';
}

# ---- A function that is dropped under a cursor (src/features/gate/index_function.c)
my $DROPS_FUNCTION = <<'SQL';
BEGIN;
CREATE FUNCTION f(int) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT $1';
DECLARE c CURSOR FOR SELECT f(i) FROM generate_series(1, 3) i;
FETCH c;
DROP FUNCTION f;
FETCH c;
SQL
my %dropped = map { $_ => $node->try($DROPS_FUNCTION, database => $_)->{out} } qw(postgres shop);

# ---- A copy
$node->sql('CREATE DATABASE copy TEMPLATE shop', database => 'postgres');
$c->await_leader;
my $lease = $node->sql(q{SELECT paxos_session_open('1h')});
$node->fails($_, '55000', qr/works in database "shop"/, $_ =~ s/\d+/.../r, database => 'copy')
  for (map { "TABLE paxos.$_" } qw(status members alarms stats latencies activity cluster parallel_apply snapshot_progress conversion_progress)),
  "SELECT paxos_session_keep($lease)";
is($node->sql('SELECT xmin, * FROM t', database => 'copy'), $node->sql('SELECT xmin, * FROM t'), 'its tables can be read');
is(crashing('copy'), '', 'nothing crashes in it');

# ---- Not preloaded
$node->conf(q{shared_preload_libraries = ''});
$node->restart;
is($dropped{$_}, $node->try($DROPS_FUNCTION, database => 'postgres')->{out}, "a dropped function in database $_ is as in PostgreSQL")
  for sort keys %dropped;
is(crashing('shop'), '', 'nothing crashes without shared memory');

# ---- The scripts, without the hooks.  Sequences keep what a rollback would undo.
my %old = (database => 'old');
$node->conf(q{shared_preload_libraries = 'paxos_ext'});
$node->conf(q{paxos.database = 'old'});
$node->sql('CREATE DATABASE old OWNER bob', database => 'postgres');
$node->restart;
$node->sql(q{CREATE EXTENSION paxos_ext VERSION '1.1'}, %old);
$node->sql(<<'SQL', %old, user => 'bob');
CREATE SEQUENCE calls;
CREATE FUNCTION less(oid, int) RETURNS boolean LANGUAGE sql AS $$SELECT nextval('public.calls') < 0$$;
CREATE OPERATOR < (LEFTARG = oid, RIGHTARG = int, FUNCTION = less);
SQL
$node->conf(q{shared_preload_libraries = ''});
$node->restart;
$node->fails('ALTER EXTENSION paxos_ext UPDATE', '55000', qr/must be loaded when the server starts/, 'the update needs the hooks', %old);
is($node->sql('SELECT is_called FROM calls', %old), 'f', "... and has not called an operator of the database's owner");
done_testing;
