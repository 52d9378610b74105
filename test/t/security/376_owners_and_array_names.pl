# Owners and names that a statement or snapshot cannot take for granted (src/features/ddl/bindings/binding.c, src/features/ddl/apply/definition.c,
# src/features/ddl/apply/names.c, src/features/snapshot/objects.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = '6s'");
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my %other = (user => 'other');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN SUPERUSER; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other');
$c->await_equal;

# ---- the members of an extension ----

$n1->sql('CREATE EXTENSION citext', %app);
$n1->sql(<<'SQL', %app);
CREATE TABLE mine (id citext PRIMARY KEY);
CREATE VIEW my_view AS SELECT * FROM mine WHERE id = 'x';
CREATE DOMAIN my_domain AS citext;
CREATE TYPE my_type AS (a citext);
CREATE FUNCTION my_function(citext) RETURNS int LANGUAGE sql RETURN 1;
SQL
$n1->sql(<<'SQL', %other);
CREATE TABLE t (id citext PRIMARY KEY);
CREATE TABLE r (id citext);
CREATE FUNCTION f(citext) RETURNS int LANGUAGE sql RETURN 1;
SQL

my $open = $n1->session(%other);
$open->query('BEGIN; CREATE TABLE late (id citext)');
$n1->sql('ALTER ROLE app NOSUPERUSER');
like($open->query('COMMIT'), qr/40001/, 'a transaction fails if the owner of a member that its DDL uses is demoted before the commit');
$open->close;
$n1->sql('ALTER ROLE app SUPERUSER');
is($n1->try('BEGIN; CREATE TABLE early (id citext); ALTER ROLE app NOSUPERUSER; COMMIT')->{err}, '', '... unless it demotes the owner itself');
$c->await_equal;

for my $sql ('ALTER TABLE t RENAME id TO k', 'BEGIN; ALTER TABLE t RENAME k TO id; COMMIT', 'REVOKE ALL ON FUNCTION f FROM PUBLIC')
{
	is($n1->try($sql, %other)->{err}, '', $sql);
}

my $key = 'ALTER TABLE r ADD FOREIGN KEY (id) REFERENCES t';
for my $sql ('CREATE TABLE u (id citext)', 'CREATE DOMAIN d AS citext', "BEGIN; $key; COMMIT")
{
	like($n1->try($sql, %other)->{err}, qr/ERROR: .*HINT: .*REASSIGN OWNED/s, $sql);
}
like($n1->try($key, %other)->{err}, qr/42501: .*belongs to role "app"/, 'a command that only the slot refuses fails on all nodes');
$c->await_equal;

# A node that cannot load a snapshot accepts no REASSIGN OWNED, but the next snapshot brings the attributes of the role.
my $from = $n2->log_size;
$n2->sql('SELECT paxos_resync()');
PaxosCluster::poll('the snapshot fails', sub { $n2->log_since($from) =~ /could not load a snapshot/ });
like($n2->log_since($from), qr/could not load a snapshot: .*REASSIGN OWNED/, 'a snapshot names the remedy');
$n1->sql('ALTER ROLE app SUPERUSER');
$n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
$n1->sql('ALTER ROLE app NOSUPERUSER');
$c->await_equal;
$_->sql('REASSIGN OWNED BY app TO postgres') for $c->nodes;
is($n1->try('CREATE TABLE u (id citext)', %other)->{err}, '', '... which works');
$c->await_equal;

# ---- an event trigger ----

$n1->sql(<<'SQL');
ALTER ROLE app SUPERUSER;
CREATE FUNCTION et() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE EVENT TRIGGER et ON ddl_command_end EXECUTE FUNCTION et();
ALTER EVENT TRIGGER et OWNER TO app;
ALTER ROLE app NOSUPERUSER;
SQL
PaxosSchema::resync($c, $n2);
is($n2->sql(q{SELECT evtowner::regrole, refobjid::regrole FROM pg_event_trigger e JOIN pg_shdepend ON (classid, objid) = (e.tableoid, e.oid)}),
	'app|app', 'a snapshot keeps the owner of an event trigger');

# ---- more long names than PostgreSQL 15 has names for their array types ----

my $long = 'p' x 62;
my @endings = ('a' .. 'z', 'A' .. 'Z', 0 .. 7);
$n1->sql('CREATE SCHEMA s AUTHORIZATION other');
$n1->sql(join('; ', "CREATE VIEW s.${long}8 AS SELECT 1", "CREATE DOMAIN s.${long}9 AS int", map { qq{CREATE TABLE s."$long$_" ()} } @endings), %other);
$n1->sql(qq{CREATE TABLE "$long$_" (); ALTER TABLE "$long$_" SET SCHEMA s}, %other) for qw(_ + -);
$n1->sql("CREATE OR REPLACE VIEW s.${long}8 AS SELECT 2", %other);
PaxosSchema::resync($c, $n2);
is($n2->sql(q{SELECT count(*) FROM pg_type WHERE typnamespace = 's'::regnamespace AND typname ~ '^(p{62}|_)'}),
	130, 'a snapshot has all the types, and their array types');

# ---- a local partitioned table of another role ----

my $local = q{SET paxos.ddl = 'tables'; SET default_table_access_method = heap; CREATE TABLE parent (id int) PARTITION BY RANGE (id)};
$n1->sql($local);
$n2->sql($local, %other);
$n1->sql('CREATE TABLE child (id int)');
$n2->stop;
$n1->sql('ALTER TABLE parent ATTACH PARTITION child DEFAULT');
$from = $n2->log_size;
$n2->start;
my $owner = q{SELECT relowner::regrole FROM pg_class WHERE relname = 'parent'};
PaxosCluster::poll('the statement is tried',
	sub { $n2->log_since($from) =~ /local relation "parent" blocks replication/ || $n2->sql($owner) ne 'other' });
is($n2->sql($owner), 'other', "a superuser's partitioned table does not replace it");
$n2->sql('ALTER TABLE parent RENAME TO kept', %other) if $n2->sql($owner) eq 'other';
$c->await_equal;
done_testing;
