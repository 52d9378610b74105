# A command's tables can have the same name in different schemas.  No other role's table is attached,
# attached to or read if these have exchanged their names on one node.  Only a superuser can do that.
#
# Fails without paxos_ddl_check_schema_names() or lock_schema_for_rename(), and if paxos_alter_table_named() prefers a table elsewhere to the named index.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %tenant = (user => 'tenant');
my $SWAP = 'ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA "B, b" RENAME TO a; ALTER SCHEMA aside RENAME TO "B, b"';

sub with_exchanged_names
{
	my ($sql) = @_;

	$c->await_equal;
	$n2->sql($SWAP);
	$n1->sql($sql, %tenant);
	my $applied = $n1->sql('SELECT paxos_barrier()');
	$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
	$n2->sql($SWAP);
	$n2->poll_sql("SELECT applied >= $applied FROM paxos.status");
	return;
}

for my $node ($n1, $n2)
{
	$node->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant; GRANT CREATE ON SCHEMA public TO tenant');
	$node->sql('CREATE SCHEMA a; CREATE SCHEMA "B, b"', %tenant);
}

$n1->sql($_, %tenant) for 'CREATE TABLE p (id int PRIMARY KEY, up int, v text) PARTITION BY LIST (id) USING paxos',
  'CREATE TABLE a.t (id int PRIMARY KEY, up int, v text) USING paxos';
$n1->sql($_) for 'CREATE TABLE "B, b".t (id int PRIMARY KEY, up int REFERENCES p, v text) USING paxos',
  q{INSERT INTO "B, b".t VALUES (1, NULL, 'secret')};
$n2->poll_sql(q{SELECT to_regclass('a.t') IS NOT NULL});
$n2->fails($SWAP, '42501', qr/Only superusers/, 'the owner cannot rename a local schema with consensus tables', %tenant);
with_exchanged_names('ALTER TABLE p ATTACH PARTITION a.t FOR VALUES IN (1)');
is($n2->sql('SET paxos.read_consistency = local; SELECT count(v) FROM p', %tenant), 0, "the tenant cannot read the other role's row");
is($n2->sql(q{SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'p'::regclass}), 'a.t', 'its own table is attached');

$n1->sql('CREATE TABLE "B, b".q (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos; GRANT REFERENCES ON "B, b".q TO tenant');
$n1->sql($_, %tenant) for 'CREATE TABLE a.q (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos',
  'ALTER TABLE a.q ADD FOREIGN KEY (id) REFERENCES "B, b".q';
with_exchanged_names('CREATE TABLE part PARTITION OF a.q DEFAULT');
is($n2->sql(q{SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = 'part'::regclass}), 'a.q', 'a new partition gets its own parent');

with_exchanged_names(q{SET paxos.ddl = 'all'; CREATE VIEW report AS TABLE a.t});
is($n2->sql(q{SELECT pg_get_viewdef('report') ~ 'FROM a.t'}), 't', 'a view reads the same table as on the origin');

# ---- a schema that holds a replicated object keeps its name ----

$_->sql('CREATE SCHEMA left_behind; CREATE SCHEMA filling', %tenant) for $n1, $n2;
$n1->sql($_, %tenant)
  for q{SET paxos.ddl = 'all'; CREATE TYPE left_behind.span AS RANGE (subtype = int)}, 'ALTER TYPE left_behind.span SET SCHEMA public';
$n1->fails('ALTER SCHEMA left_behind RENAME TO other', '0A000', qr/exists on every node/, 'the constructor of a range type counts', %tenant);

my $creator = $n1->session(%tenant);
$creator->query(q{SET paxos.ddl = 'all'; BEGIN; CREATE FUNCTION filling.f() RETURNS int RETURN 1});
my $rename = $n1->start_sql('ALTER SCHEMA filling RENAME TO other', %tenant);
$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE query LIKE 'ALTER SCHEMA%' AND wait_event = 'object'});
$creator->query('COMMIT');
is($n1->finish_sql($rename)->{sqlstate}, '0A000', 'so does an object that is committed while the rename waits');

# ---- an index has the name of a table in another schema ----

$n1->sql($_) for 'CREATE TABLE r (id int PRIMARY KEY, v int) PARTITION BY LIST (id) USING paxos', 'CREATE TABLE a.x PARTITION OF r DEFAULT';
is($n1->try('SET statement_timeout = 10000; CREATE INDEX x ON r (v)')->{err}, '', 'the index is created');

$n1->sql(q{SET paxos.ddl = 'all'; CREATE SCHEMA IF NOT EXISTS a}, %tenant);
$n1->sql('ALTER SCHEMA a RENAME TO replicated', %tenant);
is($n2->sql_after_barrier(q{SELECT to_regclass('replicated.t')}), 'replicated.t', 'the owner can replicate its schema, and then rename it');

$n1->sql('SELECT paxos_replicate_database()');
$_->sql_after_barrier('SET paxos.ddl = tables; CREATE SCHEMA granting', %tenant) for $n1, $n2;
$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA granting GRANT SELECT ON TABLES TO PUBLIC', %tenant);
$n1->fails('ALTER SCHEMA granting RENAME TO other', '0A000', qr/default privileges/, 'replicated default privileges keep the name of their schema', %tenant);

done_testing;
