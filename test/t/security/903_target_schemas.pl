# A role cannot put an object into a local schema of another node that is closed to it (src/features/ddl/apply/target_schema.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.ddl = all\n");
my ($n1, $n2, $n3) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = 'SET paxos.ddl = tables';
$_->sql("$LOCAL; CREATE ROLE guest LOGIN; CREATE ROLE victim; CREATE SCHEMA mine AUTHORIZATION guest") for $c->nodes;
$_->sql("$LOCAL; CREATE SCHEMA admin AUTHORIZATION guest; CREATE SCHEMA victim AUTHORIZATION guest") for $n1, $n2;
$n3->sql("$LOCAL; CREATE SCHEMA admin; CREATE SCHEMA AUTHORIZATION victim; GRANT ALL ON SCHEMA victim TO guest");
$n1->sql('CREATE FUNCTION mine.f() RETURNS int RETURN 1; CREATE VIEW mine.v AS SELECT 1', %guest);

for my $case ([ 'admin', qr/permission denied for schema admin/ ], [ 'victim', qr/belongs to role "victim"/ ])
{
	my ($schema, $objection) = @{$case};
	$n1->fails($_, '55000', $objection, $_, %guest)
	  for "BEGIN; CREATE DOMAIN mine.d AS text; CREATE FUNCTION $schema.upper(v varchar) RETURNS text RETURN v::mine.d",
	  "ALTER FUNCTION mine.f SET SCHEMA $schema", "ALTER VIEW mine.v SET SCHEMA $schema",
	  "BEGIN; CREATE VIEW mine.w AS SELECT 1; ALTER VIEW mine.w SET SCHEMA $schema",
	  "CREATE TYPE mine.r AS RANGE (subtype = int, multirange_type_name = $schema.m)";
}
$n3->sql("$LOCAL; GRANT CREATE ON SCHEMA admin TO guest");
$n1->sql('CREATE FUNCTION admin.f(v varchar) RETURNS text RETURN v', %guest);
$n3->sql_after_barrier("$LOCAL; REVOKE CREATE ON SCHEMA admin FROM guest");
$n1->fails($_, '55000', qr/permission denied for schema admin/, $_, %guest)
  for 'ALTER FUNCTION admin.f RENAME TO upper', q{CREATE OR REPLACE FUNCTION admin.f(v varchar DEFAULT '') RETURNS text RETURN v};

$n1->sql(q{CREATE TYPE public.e AS ENUM ('a'); ALTER TYPE public.e OWNER TO guest});
ok($n1->try('ALTER TYPE public.e RENAME TO e2', %guest)->{ok}, 'as in PostgreSQL, renaming a type needs no CREATE');

# Node 3 is not asked.  It waits until it is repaired.
sub missed
{
	my ($sql, $objection, $name, $repair) = @_;
	my $applied = $n3->sql(q{SET search_path = public, legacy; SELECT paxos_barrier()});
	$n3->stop;
	$c->await_leader;
	$n1->sql($sql, %guest);
	if ($name =~ /snapshot/)
	{
		$n1->fill_log(100);
		$c->cut_logs($applied + 5, $n1, $n2);
	}
	my $offset = $n3->log_size;
	$n3->start;
	ok(PaxosCluster::poll($name, sub { $n3->log_since($offset) =~ $objection }), "a node that was down objects to $name");
	$n3->sql("$LOCAL; $repair");
	is($n3->sql_after_barrier('SELECT 1'), 1, '... until it is repaired');
	return;
}
missed('ALTER FUNCTION mine.f SET SCHEMA admin', qr/has no CREATE privilege on schema "admin"/, 'a missing privilege', 'GRANT CREATE ON SCHEMA admin TO guest');
$n1->sql('CREATE TABLE mine.t (id int PRIMARY KEY) USING paxos', %guest);
for my $ddl ('ALTER TABLE mine.t SET SCHEMA admin', 'ALTER TABLE admin.t RENAME TO u')
{
	$n3->sql_after_barrier("$LOCAL; REVOKE CREATE ON SCHEMA admin FROM guest");
	missed($ddl, qr/has no CREATE privilege on schema "admin"/, $ddl, 'GRANT CREATE ON SCHEMA admin TO guest');
}
$n3->sql("$LOCAL; REVOKE CREATE ON SCHEMA admin FROM guest");
$n1->fails("$LOCAL; CREATE SEQUENCE admin.s; ALTER SEQUENCE admin.s OWNED BY admin.u.id", '55000', qr/permission denied for schema admin/,
	'OWNED BY would create its sequence there', %guest);
missed('CREATE TABLE victim.t (id int PRIMARY KEY) USING paxos', qr/schema victim of this node belongs to role "victim"/, 'the schema of a table',
	'ALTER SCHEMA victim OWNER TO guest');
$n1->sql('DROP TABLE victim.t', %guest);
$n3->sql_after_barrier("$LOCAL; ALTER SCHEMA victim OWNER TO victim");
missed('CREATE FUNCTION victim.f() RETURNS int RETURN 1', qr/schema victim of this node belongs to role "victim"/, 'a snapshot', 'ALTER SCHEMA victim OWNER TO guest');
for my $case (
	[ 'closed1', 'CREATE FUNCTION closed1.f() RETURNS int RETURN 1' ],
	[ 'closed2', 'CREATE TABLE closed2.t (id int PRIMARY KEY) USING paxos' ],
	[ 'closed3', 'CREATE TYPE closed3.concat AS RANGE (subtype = int, multirange_type_name = mine.m); ALTER TYPE closed3.concat SET SCHEMA mine' ],
	[ 'closed4', "$LOCAL; CREATE FUNCTION closed4.audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
		CREATE TRIGGER g BEFORE INSERT ON closed2.t FOR EACH ROW EXECUTE FUNCTION closed4.audit()" ])
{
	my ($schema, $sql) = @{$case};
	$_->sql("$LOCAL; CREATE SCHEMA $schema AUTHORIZATION guest") for $n1, $n2;
	$n3->sql("$LOCAL; CREATE SCHEMA $schema");
	$n3->sql("$LOCAL; CREATE TABLE mine.names_$schema (a oid DEFAULT '$schema'::regnamespace); CREATE FUNCTION mine.$schema() RETURNS oid RETURN '$schema'::regnamespace", %guest);
	missed($sql, qr/has no CREATE privilege on schema "$schema"/, "a snapshot that fills $schema", "GRANT CREATE ON SCHEMA $schema TO guest");
}
$n3->sql("$LOCAL; REVOKE CREATE ON SCHEMA closed1 FROM guest");
$_->sql("$LOCAL; CREATE SCHEMA shared; GRANT ALL ON SCHEMA shared TO guest") for $n1, $n2;
$c->misses_the_log($n3, sub {
	$c->await_leader;
	$n1->sql(q{COMMENT ON FUNCTION closed1.f IS 'x'; CREATE FUNCTION shared.f() RETURNS int RETURN 1; CREATE TABLE shared.t (id int PRIMARY KEY) USING paxos}, %guest);
	$_->sql("$LOCAL; CREATE SCHEMA hooks AUTHORIZATION guest") for $n1, $n2;
	$n1->sql("$LOCAL; CREATE FUNCTION hooks.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
		CREATE TRIGGER g BEFORE INSERT ON shared.t EXECUTE FUNCTION hooks.f()", %guest);
});
is($n3->sql_after_barrier('SELECT shared.f()'), 1, 'objects that it has, and schemas that it lacks, need no privilege');
is($n3->sql('SELECT victim.f() + admin.f()'), 2, 'it has the objects then');

$_->sql("ALTER DATABASE postgres OWNER TO victim; $LOCAL; CREATE SCHEMA owners AUTHORIZATION pg_database_owner; GRANT ALL ON SCHEMA owners TO guest") for $n1, $n2;
$n3->sql("ALTER DATABASE postgres OWNER TO victim; $LOCAL; CREATE SCHEMA owners");
missed("$LOCAL; CREATE FUNCTION owners.hook() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE TRIGGER h BEFORE INSERT ON closed2.t EXECUTE FUNCTION owners.hook()",
	qr/no CREATE privilege on schema "owners"/, 'a snapshot with a schema of an ordinary pg_database_owner', 'GRANT CREATE ON SCHEMA owners TO guest');

$_->sql('GRANT CREATE ON DATABASE postgres TO guest') for $n1, $n2;
$n1->sql('DROP TYPE public.e2');
$n3->sql_after_barrier("$LOCAL; ALTER SCHEMA public RENAME TO legacy; CREATE TABLE legacy.secret (a int)");
missed('CREATE SCHEMA legacy', qr/schema legacy of this node would pass to role "guest"/, 'a snapshot that takes its initial schema', 'ALTER SCHEMA legacy RENAME TO public');

$n1->sql('CREATE SCHEMA reused AUTHORIZATION victim');
$n3->sql_after_barrier('SELECT 1');
$c->misses_the_log($n3, sub {
	$c->await_leader;
	$n1->sql('DROP SCHEMA reused');
	$_->sql_after_barrier("$LOCAL; CREATE SCHEMA reused", %guest) for $n1, $n2;
	$n1->sql('CREATE TABLE reused.t (id int PRIMARY KEY) USING paxos', %guest);
});
is($n3->sql_after_barrier('SELECT count(*) FROM reused.t'), 0, 'a replicated schema that has been dropped is no objection');
done_testing();
