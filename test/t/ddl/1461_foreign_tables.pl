# Wrappers, servers, user mappings and foreign tables are replicated: through a conversion, DDL and snapshots.
use strict;
use warnings;
use PaxosCluster;
use PaxosLikePlain;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE DATABASE plain; CREATE DATABASE remote; CREATE ROLE app; CREATE ROLE "user"; CREATE ROLE nosy; CREATE ROLE former SUPERUSER');
$n1->sql(<<'SQL', database => 'remote');
CREATE TABLE stock (id int PRIMARY KEY, name text COLLATE "C" NOT NULL DEFAULT 'new', twice int GENERATED ALWAYS AS (id * 2) STORED);
CREATE TABLE shelf (place point);
INSERT INTO stock VALUES (1, 'bolt'), (2, 'nut');
SQL
my $address = join ', ', map { s/=(.*)/ '$1'/r } grep { /^(?:host|port)=/ } split ' ', $n1->conninfo;
my $me = $n1->sql('SELECT current_user');
$_->sql('CREATE EXTENSION postgres_fdw; CREATE EXTENSION file_fdw') for $n2, $n3;
$n1->sql(<<"SQL", database => $_) for 'postgres', 'plain';
CREATE EXTENSION postgres_fdw;
CREATE EXTENSION file_fdw;
CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw OPTIONS ($address, dbname 'remote');
CREATE USER MAPPING FOR CURRENT_USER SERVER remote OPTIONS (user '$me', password 'first secret');
CREATE FOREIGN TABLE converted (id int CHECK (id > 0), gone int, title text OPTIONS (column_name 'name')) SERVER remote OPTIONS (table_name 'stock');
ALTER FOREIGN TABLE converted DROP gone;
CREATE TRIGGER quiet BEFORE UPDATE ON converted FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
ALTER FOREIGN TABLE converted DISABLE TRIGGER quiet;
CREATE VIEW titles AS SELECT title FROM converted;
GRANT USAGE ON FOREIGN SERVER remote TO app WITH GRANT OPTION;
SQL

# What each node has made for itself, as under version 1.2, is no obstacle.
my $twins = 'CREATE FOREIGN DATA WRAPPER twin; CREATE SERVER twin FOREIGN DATA WRAPPER twin; CREATE FOREIGN TABLE twin (a int) SERVER twin';
$_->sql($twins) for $c->nodes;
$n1->sql($twins, database => 'plain');
$n1->sql('SELECT paxos_replicate_database()');
PaxosLikePlain::same_dumps($c, 'converted');
is($c->same_everywhere(q{SELECT string_agg(title, ' ' ORDER BY title) FROM titles}, 'every node reads the table'), 'bolt nut', '... with its rows');

PaxosLikePlain::same_outcomes($c, <<'SQL');
SET ROLE former; CREATE FOREIGN DATA WRAPPER "Dummy" OPTIONS (debug 'on', "odd name" 'a=b, ''c'' %s')
ALTER FOREIGN DATA WRAPPER "Dummy" OPTIONS (SET debug 'off', ADD more '')
CREATE FOREIGN DATA WRAPPER checked HANDLER file_fdw_handler VALIDATOR postgresql_fdw_validator
ALTER FOREIGN DATA WRAPPER checked NO HANDLER VALIDATOR file_fdw_validator
ALTER FOREIGN DATA WRAPPER checked RENAME TO "Dummy"
GRANT USAGE ON FOREIGN DATA WRAPPER "Dummy" TO app
COMMENT ON FOREIGN DATA WRAPPER "Dummy" IS 'does nothing'
SET ROLE nosy; CREATE SERVER denied FOREIGN DATA WRAPPER "Dummy"
SET ROLE app; CREATE SERVER "A server" TYPE 'toy' VERSION '1' FOREIGN DATA WRAPPER "Dummy"
CREATE SERVER IF NOT EXISTS "A server" FOREIGN DATA WRAPPER checked
CREATE SERVER "A server" FOREIGN DATA WRAPPER checked
SET ROLE app; ALTER SERVER "A server" VERSION '2' OPTIONS (a 'b')
SET ROLE nosy; ALTER SERVER "A server" VERSION NULL
SET ROLE app; GRANT USAGE ON FOREIGN SERVER "A server", remote TO "user"
ALTER SERVER remote OPTIONS (unknown 'option')
ALTER SERVER remote OPTIONS (fetch_size '50')
COMMENT ON SERVER remote IS 'far'
CREATE SERVER files FOREIGN DATA WRAPPER file_fdw

SET ROLE "user"; CREATE USER MAPPING FOR "user" SERVER "A server" OPTIONS (password 'second secret')
SET ROLE "user"; ALTER USER MAPPING FOR USER SERVER "A server" OPTIONS (SET password 'third secret', name 'me')
SET ROLE "user"; CREATE USER MAPPING FOR PUBLIC SERVER "A server"
SET ROLE "user"; CREATE USER MAPPING FOR USER SERVER remote OPTIONS (password_required 'false')
SET ROLE "user"; CREATE USER MAPPING FOR USER SERVER remote
SET ROLE "user"; DROP USER MAPPING FOR USER SERVER remote
SET ROLE app; CREATE USER MAPPING FOR PUBLIC SERVER "A server"
SET ROLE app; CREATE USER MAPPING IF NOT EXISTS FOR PUBLIC SERVER "A server" OPTIONS (a 'b')
SET ROLE nosy; ALTER USER MAPPING FOR "user" SERVER "A server" OPTIONS (DROP password)
SET ROLE nosy; DROP USER MAPPING IF EXISTS FOR "user" SERVER "A server"
DROP USER MAPPING IF EXISTS FOR nosy SERVER "A server"
ALTER SERVER "A server" RENAME TO toy

CREATE SCHEMA far AUTHORIZATION app; CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN doomed AS int; CREATE SEQUENCE tickets
IMPORT FOREIGN SCHEMA public FROM SERVER remote INTO far OPTIONS (import_default 'true')
SELECT * FROM far.stock ORDER BY id
BEGIN; CREATE TABLE copied (id int PRIMARY KEY); INSERT INTO copied SELECT id FROM far.stock ORDER BY 1; CREATE FOREIGN TABLE bare () SERVER toy; COMMIT
CREATE MATERIALIZED VIEW cached AS SELECT id, name FROM far.stock ORDER BY 1
CREATE FOREIGN TABLE IF NOT EXISTS copied (a int) SERVER toy
CREATE FOREIGN TABLE copied (a int) SERVER toy
SET ROLE nosy; CREATE FOREIGN TABLE denied () SERVER toy
CREATE FOREIGN TABLE lines (line text OPTIONS (force_null 'on')) SERVER files OPTIONS (program 'echo one', format 'csv')
ALTER FOREIGN TABLE lines OPTIONS (DROP program, ADD filename '/dev/null'), ALTER line OPTIONS (DROP force_null, ADD force_not_null 'on')
CREATE FOREIGN TABLE f (a int NOT NULL DEFAULT nextval('tickets'), b varchar(5) COLLATE "C" DEFAULT 'x', m mood, d doomed, CHECK (a > 0)) SERVER toy
ALTER FOREIGN TABLE f ADD c date DEFAULT '2020-01-02' CHECK (c > '2000-01-01'), ADD e int OPTIONS (k 'v') NOT NULL
ALTER FOREIGN TABLE f ALTER b DROP DEFAULT, ALTER b TYPE int, ALTER b SET DEFAULT 7
ALTER FOREIGN TABLE f DROP e, ADD e text NOT NULL, ADD g int GENERATED ALWAYS AS (b + 1) STORED
ALTER TABLE f ALTER e SET STORAGE main, ALTER e SET STATISTICS 5, ALTER e SET (n_distinct = 3), ALTER a DROP NOT NULL
ALTER FOREIGN TABLE f ADD CONSTRAINT later CHECK (b < 9) NOT VALID, OWNER TO app
COMMENT ON CONSTRAINT later ON f IS 'small'; COMMENT ON COLUMN f.a IS 'first'; COMMENT ON FOREIGN TABLE f IS 'wide'
ALTER FOREIGN TABLE f VALIDATE CONSTRAINT later
ALTER TABLE f RENAME CONSTRAINT later TO small
CREATE STATISTICS related ON a, c FROM f; CREATE STATISTICS short ON a, e FROM f
ALTER FOREIGN TABLE f ALTER a TYPE bigint
ALTER FOREIGN TABLE f RENAME c TO day
ALTER FOREIGN TABLE f DROP e
ALTER FOREIGN TABLE f SET SCHEMA far
ALTER FOREIGN TABLE far.f RENAME TO wide
GRANT SELECT (a), INSERT ON far.wide TO "user"
CREATE TRIGGER same BEFORE UPDATE ON far.wide FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
SET ROLE nosy; ALTER FOREIGN TABLE converted ADD x int
ALTER FOREIGN TABLE converted DROP title
ALTER FOREIGN TABLE converted ALTER title TYPE varchar
DROP TYPE mood
DROP DOMAIN doomed CASCADE
DROP TABLE bare
DROP SERVER toy
DROP FOREIGN TABLE bare, far.shelf
SQL
$n1->sql('ALTER ROLE former NOSUPERUSER');
PaxosLikePlain::same_dumps($c, 'after DDL');

$n2->sql('CREATE TABLE whole (LIKE converted) PARTITION BY RANGE (id)');
$n2->fails($_, '0A000', qr/not supported|cannot be replicated/, $_)
  for 'ALTER FOREIGN TABLE converted DROP title CASCADE', 'ALTER FOREIGN TABLE far.wide DISABLE TRIGGER same',
  'CREATE FOREIGN TABLE heir () INHERITS (copied) SERVER toy', 'CREATE FOREIGN TABLE counted (id serial) SERVER toy',
  'SET paxos.ddl = tables; CREATE TABLE heir () INHERITS (converted) USING heap; RESET paxos.ddl', 'ALTER TABLE whole ATTACH PARTITION converted DEFAULT';
$n2->sql('DROP TABLE whole');

# Only those who can read pg_user_mapping find a password in the log.
$n2->sql('GRANT pg_monitor TO nosy');
my @readable = split /\n/, $n2->sql(<<'SQL');
SELECT oid::regclass FROM pg_class WHERE relnamespace = 'paxos'::regnamespace AND relkind IN ('r', 'v') AND has_table_privilege('nosy', oid, 'SELECT')
SQL
ok((grep { $_ eq 'paxos.objects' } @readable), 'any role can list the replicated objects');
unlike(join('', map { $n2->try("SET ROLE nosy; TABLE $_")->{out} } @readable), qr/ secret/, 'nothing that a monitoring role can read has a password');
$n2->sql('SET paxos.ddl = tables; GRANT SELECT ON paxos.log TO nosy; GRANT EXECUTE ON FUNCTION paxos.log_entries TO nosy');
like($n2->sql(q{SET ROLE nosy; SELECT description FROM paxos.log WHERE description ~ '^CREATE USER MAPPING FOR "user"' ORDER BY slot LIMIT 1}),
	qr/OPTIONS hidden$/, '... and the view of the log hides it');
$n2->sql('SET paxos.ddl = tables; REVOKE ALL ON paxos.log FROM nosy; REVOKE ALL ON FUNCTION paxos.log_entries FROM nosy');

$c->misses_the_log(
	$n3,
	sub {
		PaxosLikePlain::same_outcomes($c, <<'SQL');
ALTER USER MAPPING FOR CURRENT_USER SERVER remote OPTIONS (SET password 'rotated')
ALTER SERVER remote OPTIONS (DROP fetch_size)
ALTER FOREIGN TABLE converted ADD twice int
DROP FOREIGN TABLE lines; CREATE TABLE lines (line text)
SQL
	});
PaxosLikePlain::same_dumps($c, 'after an absence');
PaxosLikePlain::same_dumps_after_snapshots($c);

PaxosLikePlain::same_outcomes($c, <<'SQL');
SET ROLE app; REVOKE USAGE ON FOREIGN SERVER toy, remote FROM "user"
REVOKE ALL ON far.wide FROM "user"
SET ROLE "user"; DROP OWNED BY "user"
REASSIGN OWNED BY app TO nosy
DROP OWNED BY app
DROP FOREIGN DATA WRAPPER "Dummy" CASCADE
DROP SERVER remote CASCADE
SQL
PaxosLikePlain::same_dumps($c, 'after dropping');

done_testing();
