# Roles, memberships and settings of a replicated database reach all nodes: a witness, one that was away,
# and one that joins.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use PaxosRoles;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $witness) = $c->nodes;
sub has_role { my ($n, $name) = @_; return $n->sql("SELECT count(*) FROM pg_roles WHERE rolname = '$name'"); }

# ---- the call ----

$n1->sql(q{CREATE ROLE old_group; CREATE ROLE old LOGIN PASSWORD 'one' IN ROLE old_group, pg_monitor; ALTER ROLE old SET work_mem = '5MB';
	ALTER DATABASE postgres SET lock_timeout = '1h'; GRANT CREATE ON DATABASE postgres TO old});
is(has_role($n2, 'old'), 0, 'before the call a role is local');
$n2->sql(q{CREATE ROLE old CREATEDB PASSWORD 'two' IN ROLE pg_signal_backend; ALTER ROLE old SET jit = off; CREATE ROLE local_group ROLE old});
$n1->sql('SELECT paxos_replicate_database()');
same_roles('the call replicates the roles of its node', $n1, $n2, $witness);
is($n2->sql(q{SELECT pg_has_role('old', 'local_group', 'MEMBER'), (SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM paxos.replicated_role)}),
	't|old old_group', 'roles of other nodes stay local, with their members');

# ---- statements ----

my ($create, $alter, $select, $row) = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/roles.md")
  =~ /^node1=# (.*)\nnode2=# (.*)\nnode3=# (.*)\n.*\n.*\n (.*)/m or die "roles.md has no example\n";
$n1->sql($create);
$n2->sql($alter);
is($n1->sql($select), $row =~ s/ +\| /|/r, "the manual's example");

my $odd = '"Odd ""1:-é"';
$n2->sql(<<"END");
CREATE ROLE readers;
CREATE USER app PASSWORD 'secret' VALID UNTIL 'tomorrow' CONNECTION LIMIT 7 CREATEDB IN ROLE readers;
CREATE GROUP $odd ADMIN app ROLE old;
COMMENT ON ROLE app IS 'the application';
GRANT pg_read_all_stats TO readers WITH ADMIN OPTION;
GRANT app TO CURRENT_USER;
ALTER ROLE app SET search_path = '\$user', "a b", public;
SET work_mem = '9MB';
ALTER ROLE app IN DATABASE postgres SET work_mem FROM CURRENT;
ALTER ROLE app SET my.own = 'x=y';
ALTER ROLE ALL SET jit = off;
ALTER DATABASE postgres SET timezone = 'Asia/Tokyo';
END
is($n1->sql('SELECT current_user; SHOW work_mem; SHOW timezone', user => 'app'), "app\n9MB\nAsia/Tokyo", 'a new role can log in on another node at once');
same_roles('new roles', $n2, $n1, $witness);

$n1->sql(<<"END");
ALTER ROLE app NOCREATEDB BYPASSRLS PASSWORD NULL VALID UNTIL 'infinity';
REVOKE ADMIN OPTION FOR pg_read_all_stats FROM readers;
ALTER GROUP $odd DROP USER old;
ALTER ROLE app RESET search_path;
ALTER ROLE old RESET ALL;
ALTER ROLE ALL RESET jit;
COMMENT ON ROLE app IS NULL;
SET password_encryption = md5;
ALTER ROLE old PASSWORD 'three';
ALTER ROLE old RENAME TO older;
DROP ROLE IF EXISTS old_group, nobody;
END
same_roles('changed roles', $n1, $n2, $witness);

$n1->sql('ALTER DATABASE postgres OWNER TO app');
$n2->sql('REVOKE ALL ON DATABASE postgres FROM PUBLIC; GRANT CONNECT ON DATABASE postgres TO readers WITH GRANT OPTION', user => 'app');
$n1->sql('SET ROLE readers; GRANT CONNECT ON DATABASE postgres TO older');
same_roles('the owner and privileges of the database', $n1, $n2, $witness);
is($n2->sql(q{SELECT has_database_privilege('node', 'postgres', 'CONNECT')}), 't', 'the nodes can still connect');

# ---- transactions ----

$n1->sql(<<'END');
BEGIN;
CREATE ROLE shop;
CREATE SCHEMA shop AUTHORIZATION shop;
CREATE TABLE shop.item (id int PRIMARY KEY);
ALTER TABLE shop.item OWNER TO shop;
INSERT INTO shop.item VALUES (1);
SAVEPOINT s;
CREATE ROLE undone;
ALTER ROLE shop LOGIN;
ROLLBACK TO s;
CREATE ROLE clerk;
GRANT SELECT ON shop.item TO clerk;
ALTER ROLE clerk RENAME TO seller;
CREATE POLICY mine ON shop.item TO seller USING (true);
COMMIT;
BEGIN; CREATE ROLE rolled_back; ALTER ROLE older NOLOGIN; ROLLBACK;
END
$n1->try('BEGIN; CREATE ROLE failed; SELECT 1 / 0');
my $if_missing = q{DO $$ BEGIN CREATE ROLE api; EXCEPTION WHEN duplicate_object THEN NULL; END $$};
$_->sql($if_missing) for $n2, $n1;
is($n2->sql(q{SELECT relowner::regrole, has_table_privilege('seller', oid, 'SELECT'), (SELECT count(*) FROM shop.item) FROM pg_class WHERE relname = 'item'}),
	'shop|t|1', 'a migration creates roles and uses them');
same_roles('transactions', $n1, $n2, $witness);
$n2->fails('CREATE ROLE api', '42710', qr/already exists/, 'a script that creates a role on every node finds it on the second');
$n2->fails('DROP ROLE seller', '2BP01', qr/privileges for table shop.item/, 'a role with privileges cannot be dropped');
$n2->sql('BEGIN; DROP POLICY mine ON shop.item; REVOKE ALL ON shop.item FROM seller; DROP ROLE seller; COMMIT');
is(has_role($n1, 'seller'), 0, 'unless the transaction has revoked them');

# ---- DROP OWNED and REASSIGN OWNED ----

$n1->sql(<<'END');
CREATE ROLE builder; CREATE ROLE successor; CREATE ROLE guest;
GRANT CREATE ON DATABASE postgres TO builder, successor;
GRANT builder TO successor;
SET ROLE builder;
CREATE SCHEMA site;
CREATE TYPE site.stage AS ENUM ('planned');
CREATE DOMAIN site.metres AS int;
CREATE SEQUENCE site.permit;
CREATE AGGREGATE site.many(*) (SFUNC = int8inc, STYPE = int8, INITCOND = 0);
ALTER DEFAULT PRIVILEGES IN SCHEMA site GRANT USAGE ON TYPES TO app WITH GRANT OPTION;
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
CREATE TABLE site.house (id serial PRIMARY KEY, stage site.stage, height site.metres);
CREATE TABLE site.log (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE site.log_1 PARTITION OF site.log DEFAULT;
CREATE VIEW site.houses AS TABLE site.house;
CREATE FUNCTION site.one(site.stage) RETURNS int LANGUAGE sql AS 'SELECT 1';
GRANT USAGE ON SCHEMA site TO guest; GRANT USAGE ON TYPE site.stage TO guest; GRANT EXECUTE ON FUNCTION site.one TO guest;
GRANT SELECT (id) ON site.house TO guest; GRANT SELECT ON site.houses TO guest;
GRANT USAGE ON SEQUENCE site.house_id_seq TO guest; GRANT USAGE ON SEQUENCE site.permit TO guest;
CREATE POLICY alone ON site.house TO guest, guest USING (true); CREATE POLICY both_of_them ON site.house TO guest, app USING (true);
RESET ROLE;
GRANT CONNECT ON DATABASE postgres TO guest;
END
$n2->fails('DROP OWNED BY guest', '42501', qr/permission denied to drop objects/, 'DROP OWNED needs the privileges of the role', user => 'app');
$n2->sql('DROP OWNED BY guest; DROP ROLE guest');
is($n1->sql(q{SELECT polname, polroles::regrole[], to_regrole('guest') FROM pg_policy}), 'both_of_them|{app}|', 'DROP OWNED revokes on all nodes');
$n2->sql('BEGIN; SET LOCAL ROLE successor; REASSIGN OWNED BY builder TO successor; RESET ROLE; DROP OWNED BY builder; DROP ROLE builder; COMMIT');
is($n1->sql(q{SELECT string_agg(DISTINCT relowner::regrole::text, ' '), to_regrole('builder') FROM pg_class WHERE relnamespace = 'site'::regnamespace}),
	'successor|', 'REASSIGN OWNED changes owners on all nodes');
$n1->sql('CREATE TABLE resident (id int PRIMARY KEY, house int REFERENCES site.house)');
$n2->fails('DROP OWNED BY successor', '2BP01', qr/resident_house_fkey/, 'DROP OWNED does not cascade unless it says so');
$n2->sql('DROP OWNED BY successor CASCADE; DROP ROLE successor');
is($n1->sql(q{SELECT to_regnamespace('site'), to_regrole('successor'), to_regclass('resident')}), '||resident', 'and drops on all nodes');

# ---- local roles ----

$n1->fails('ALTER ROLE node CONNECTION LIMIT 100', '0A000', qr/Role "node" is not replicated/, 'node is reserved');
is($n2->sql(q{SELECT max(rolconnlimit) FROM pg_roles WHERE rolname IN ('node', 'postgres')}), -1, 'and is changed on one node only');
$n1->sql('SET paxos.ddl = tables; ALTER ROLE node CONNECTION LIMIT -1');
$n1->sql('SET paxos.ddl = tables; CREATE ROLE local_peer IN ROLE paxos_peer; CREATE ROLE local_one');
$n1->sql('CREATE ROLE by_createuser LOGIN IN ROLE readers', database => 'template1', options => '-c paxos.ddl=tables');
is(join('', map { has_role($n2, $_) } qw(local_peer local_one by_createuser)), '000', 'peers, and paxos.ddl = tables in any database, make local roles');
$n1->sql('ALTER ROLE by_createuser');
same_roles('a superuser replicates a local role by naming it', $n1, $n2, $witness);
$witness->fails('SET paxos.closed = off; CREATE ROLE here', '55000', qr/witness/, 'a witness refuses the statement');
$witness->fails('CREATE ROLE here', '55000', qr/witness/, '... also in another database', database => 'template1');
is($witness->try('ALTER ROLE CURRENT_USER CONNECTION LIMIT -1', database => 'template1')->{err} =~ s/NOTICE.*//sr, '', '... unless the role is local');

# ---- a node that was away ----

$n2->stop;
$n1->sql(q{CREATE ROLE late LOGIN PASSWORD 'late'; GRANT SELECT ON shop.item TO late; ALTER ROLE api RENAME TO rest});
$n2->start;
same_roles('from the log', $n1, $n2);

$witness->stop;
$n1->sql('ALTER ROLE late NOLOGIN');
$witness->start;
same_roles('a witness that was away', $n1, $witness);

$n2->sql('SET paxos.ddl = tables; CREATE TABLE local_table () USING heap; ALTER TABLE local_table OWNER TO rest');
$n1->sql('CREATE ROLE leaver; CREATE TABLE left_behind (id int); ALTER TABLE left_behind OWNER TO leaver');
$c->misses_the_log($n2, sub {
	$n1->sql(<<'END');
DROP TABLE left_behind; DROP ROLE leaver;
ALTER ROLE rest RENAME TO swap; ALTER ROLE late RENAME TO rest; ALTER ROLE swap RENAME TO late;
DROP ROLE by_createuser; CREATE ROLE by_createuser CREATEDB;
CREATE ROLE heir IN ROLE shop; ALTER TABLE shop.item OWNER TO heir;
REVOKE readers FROM app; ALTER ROLE app RESET ALL; ALTER DATABASE postgres RESET timezone; REVOKE CREATE ON DATABASE postgres FROM older;
END
});
same_roles('from a snapshot', $n1, $n2);
is($n2->sql(q{SELECT relowner::regrole FROM pg_class WHERE relname = 'local_table'}), 'late', 'a renamed role keeps its local objects');

my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n4->sql('CREATE ROLE app SUPERUSER');
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
$n4->poll_sql('SELECT can_write FROM paxos_health()');
same_roles('a new node', $n1, $n4);
$n4->sql('CREATE TABLE last (id int)', user => 'app');

# ---- turning it off ----

$n1->sql('SELECT paxos_unreplicate_database(); CREATE ROLE afterwards');
is($n2->sql(q{SELECT count(*), to_regrole('app'), to_regrole('afterwards') FROM paxos.replicated_role}), '0|app|', 'all roles become local');
$c->await_equal($n1, $n2, $n4);

done_testing;
