# While a statement waits for its lock on a local table, that table is dropped, and the name leads to another one.
# The statement then does nothing that it would have been refused (src/features/guard/own_tables.c, src/features/ddl/origin/local_alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
my %app = (user => 'app');
$n->sql($_) for 'CREATE ROLE app LOGIN IN ROLE pg_write_all_data, pg_read_server_files',
  'GRANT CREATE ON DATABASE postgres TO app', 'GRANT CREATE ON SCHEMA public TO app',
  'GRANT TRUNCATE ON paxos.zone_files TO app', 'GRANT TRUNCATE ON paxos.lock TO app';
$n->sql($_, %app) for 'CREATE SCHEMA front', 'CREATE TABLE t (id int PRIMARY KEY) USING paxos',
  'CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos', 'CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)',
  map({ "SET paxos.ddl = 'all'; CREATE $_" } 'VIEW v AS SELECT id FROM t', 'SEQUENCE s'),
  'CREATE TABLE plain (id int NOT NULL)', 'CREATE TABLE parted (id int NOT NULL) PARTITION BY LIST (id)';
my ($dropper, $app) = map { $n->session(%app) } 1, 2;
$app->query('SET search_path = front, public, paxos; SET paxos.local_writes = allow');

# The answer to a statement during which the local table of this name is dropped.
sub redirected
{
	my ($name, $statement) = @_;
	my ($kind, $columns) = $statement =~ /SEQUENCE/ ? ('SEQUENCE', '') : ('TABLE', '(id int NOT NULL)');
	$n->sql("CREATE $kind front.$name $columns", %app);
	$dropper->query("BEGIN; DROP $kind front.$name");
	$app->ask($statement);
	$n->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'relation' AND NOT granted}, 1);
	$dropper->query('COMMIT');
	return $app->answer;
}

like(redirected('zone_files', $_), qr/written by paxos_ext only/, $_) for q{COPY zone_files FROM 'PG_VERSION'}, 'TRUNCATE zone_files';
like(redirected('lock', 'TRUNCATE lock'), qr/ERROR.*paxos\.lock/, 'the locks of other roles stay');

my $refused = qr/could not serialize access due to concurrent DDL/;

# From PostgreSQL 17 on, this clause calls the object access hook, which refuses it earlier.
like(redirected('t', $_), PaxosCluster::major() < 17 ? $refused : qr/ERROR.*not supported on consensus table "t"/, $_)
  for 'ALTER TABLE t ENABLE ROW LEVEL SECURITY';
like(redirected('t', $_), $refused, $_)
  for map({ "ALTER TABLE t $_" } 'REPLICA IDENTITY FULL', 'INHERIT plain', 'ADD COLUMN more int'),
  'ALTER TABLE parted ATTACH PARTITION t FOR VALUES IN (1)';
like(redirected('t', 'ALTER TABLE plain INHERIT t'), qr/ERROR/, 'it gets no local child');
like(redirected('p', 'ALTER TABLE p DETACH PARTITION p1 CONCURRENTLY'), $refused, 'a statement that commits on its way');
is($n->sql('SELECT count(*) FROM pg_inherits WHERE inhdetachpending'), 0, 'leaves nothing behind');
like(redirected('v', $_), $refused, $_) for 'ALTER TABLE v SET (security_barrier)', 'ALTER TABLE v RENAME TO w';
$n->sql(q{CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'}, %app);
like(redirected('v', $_), qr/view v, which exists on every node/, $_)
  for 'CREATE TRIGGER g BEFORE INSERT ON v EXECUTE FUNCTION nothing()', 'CREATE RULE r AS ON DELETE TO v DO INSTEAD NOTHING';
like(redirected('s', $_), qr/not supported for sequence s, which exists on every node/, $_) for 'ALTER SEQUENCE s INCREMENT 1';

is( $app->query(
		'BEGIN; CREATE TEMP TABLE t (); ALTER TABLE public.t ADD COLUMN a int; ALTER TABLE t ADD COLUMN b int; COMMIT'),
	'', 'a local table and a consensus table of the same name can be altered in one transaction');

done_testing;
