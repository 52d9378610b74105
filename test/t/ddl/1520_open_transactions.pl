# Open transactions of one node create objects beside each other, and DDL uses what its transaction has done before.
#
# Fails without each of these:
#	open numbers are not checked for uniqueness (paxos_number_insert, paxos_number_update) ("beside an open transaction")
#	reading a new table is no dependency (paxos_writeset_read_all) (SERIALIZABLE, "commits")
#	an objection that this node shares does not count (lasting_answers_of) ("one transaction")
#	... unless the transaction has made a local change (has_only_replicated_ddl) ("a local schema")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app', 'CREATE SCHEMA closed';

# ---- two transactions ----

# The many comments fill a page of paxos.object, so that an update needs new index entries.
sub tenant
{
	my ($name, $comments) = @_;
	return <<"SQL" . "COMMENT ON SCHEMA $name IS 'tenant';" x $comments;
CREATE TABLE ${name}_log (id serial PRIMARY KEY, what text UNIQUE);
INSERT INTO ${name}_log (what) VALUES ('made'), ('$name');
CREATE ROLE $name;
CREATE SCHEMA $name AUTHORIZATION $name;
CREATE TYPE $name.mood AS ENUM ('ok');
CREATE SEQUENCE $name.ticket;
CREATE FUNCTION $name.who() RETURNS text RETURN '$name';
CREATE TABLE $name.t (id int PRIMARY KEY REFERENCES ${name}_log, m $name.mood, n int DEFAULT nextval('$name.ticket'));
INSERT INTO $name.t VALUES (2, 'ok');
CREATE INDEX ON $name.t (m);
CREATE VIEW $name.v AS SELECT $name.who(), what, n FROM $name.t JOIN ${name}_log USING (id);
CREATE MATERIALIZED VIEW $name.kept AS TABLE $name.v;
UPDATE ${name}_log SET what = 'filled' WHERE what = 'made';
SQL
}

my @sessions = ($n1->session, $n1->session);
$_->query(q{SET lock_timeout = '10s'}) for @sessions;
my @tenants;
for (
	[ 'READ COMMITTED', 200, 0, 1 ], [ 'READ COMMITTED', 1, 1, 0 ],
	[ 'REPEATABLE READ', 1, 1, 0 ], [ 'SERIALIZABLE', 1, 0, 1 ])
{
	my ($level, $comments, @order) = @$_;
	for my $s (@sessions)
	{
		push @tenants, 't' . @tenants;
		is($s->query("BEGIN ISOLATION LEVEL $level;" . tenant($tenants[-1], $comments)), '', "$level: objects beside an open transaction");
	}
	is($sessions[$_]->query('COMMIT'), '', "... and transaction $_ commits") for @order;
}

$sessions[$_]->query('BEGIN;' . tenant("at_once$_", 1)) for 0, 1;
$_->ask('COMMIT') for @sessions;
is($_->answer, '', 'commits at the same moment') for @sessions;

$sessions[0]->query('BEGIN;' . tenant('undone', 1));
is($sessions[1]->query('BEGIN;' . tenant('stays', 1) . 'COMMIT'), '', 'a commit beside a transaction that will roll back');
$sessions[0]->query('ROLLBACK');
push @tenants, qw(at_once0 at_once1 stays);
is($c->same_everywhere(join(' UNION ALL ', map { "TABLE $_.kept" } @tenants), 'the tenants'), join("\n", map { "$_|$_|1" } @tenants),
	'... have their own objects and rows');
$c->same_everywhere('SELECT table_id, relid::text, altered FROM paxos.tables ORDER BY 1', '... and the same numbers on all nodes');
is($n1->sql('REINDEX TABLE paxos.tables; REINDEX TABLE paxos.object; SELECT count(*) FROM paxos.object WHERE object_id >= 2 ^ 62'), 0,
	'the numbers that stay are final and unique');

$sessions[0]->query('BEGIN; CREATE TABLE wanted (id int)');
like($sessions[1]->query(q{BEGIN; SET LOCAL lock_timeout = '100ms'; CREATE TABLE wanted (id int); ROLLBACK}), qr/55P03/, 'the same name still waits');
$sessions[0]->query('COMMIT');

# ---- the advance check ----

$n1->sql('CREATE EXTENSION pg_trgm');
is($n1->try("BEGIN; $_; COMMIT")->{err}, '', "one transaction: $_")
  for 'CREATE SCHEMA extensions; ALTER EXTENSION pg_trgm SET SCHEMA extensions',
  q{ALTER SCHEMA extensions RENAME TO tools; CREATE VIEW near AS SELECT tools.similarity('a', 'b')},
  'GRANT ALL ON SCHEMA closed TO app; SET LOCAL ROLE app; CREATE TABLE closed.mine (id int PRIMARY KEY)',
  'CREATE SCHEMA old; COMMIT; BEGIN; ALTER SCHEMA old OWNER TO app; SET LOCAL ROLE app; CREATE TABLE old.mine (id int)',
  'ALTER SCHEMA old RENAME TO new; ALTER EXTENSION pg_trgm SET SCHEMA new',
  'GRANT CREATE ON DATABASE postgres TO app; SET LOCAL ROLE app; CREATE EXTENSION citext SCHEMA new',
  'CREATE COLLATION pg_catalog.plain FROM "C"; CREATE TABLE sorted (t text COLLATE plain)',
  'CREATE TYPE swapped AS ENUM (); COMMIT; BEGIN; DROP TYPE swapped; CREATE TABLE swapped (id int)';
is($c->same_everywhere(q{SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'pg_trgm'}, 'the extension'), 'new', '... has moved');

$n1->sql('CREATE SCHEMA target');
$sessions[0]->query('BEGIN; ALTER EXTENSION pg_trgm SET SCHEMA target');
$n2->fails(q{SET lock_timeout = '100ms'; DROP SCHEMA target}, '55P03', qr/lock timeout/, 'its next schema is locked');
is($sessions[0]->query('COMMIT'), '', '... until the move commits');

$n3->sql('SET paxos.ddl = tables; CREATE TABLE taken (id int)');
$n1->fails('BEGIN; CREATE SCHEMA more; CREATE TABLE taken (id int)', '55000', qr/already exists/, "another node's own objection counts");
$n1->fails('BEGIN; SET paxos.local_writes = allow; CREATE SCHEMA more; SET paxos.ddl = tables; CREATE SCHEMA here;'
	  . 'CREATE TABLE here.t (id int) USING paxos', '55000', qr/schema "here" does not exist/, 'so does one to a local schema');

done_testing();
