# docs/sql-support.md classifies every command tag of PostgreSQL, and each command does what the page says:
# it changes another node, changes none, warns, or fails with a reason.  Likewise for every catalog, by the lists below.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

# PostgreSQL defines these tags, but has no such commands.
my %class_of = map { $_ => 'no command' } 'ALTER ACCESS METHOD', 'ALTER CAST', 'ALTER CONSTRAINT', 'ALTER TRANSFORM', 'CLOSE', 'COPY FROM',
  'CREATE CONSTRAINT', 'CREATE ROUTINE', 'DISCARD', 'DROP CONSTRAINT', 'LOGIN';
my $class;
for (split /\n/, PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/sql-support.md"))
{
	$class = lc $1 if /^### (.*)/;
	my ($cell) = /\| ((?:`[A-Z ]+`(?:, )?)+) \|$/ or next;
	for my $tag ($cell =~ /`(.*?)`/g)
	{
		fail("$tag is listed once") if $class_of{$tag};
		$class_of{$tag} = $class;
	}
}

# A replicated catalog must be seen to change on the other node, and no other may.  Extensions can fill the rejected ones.
my %catalogs = (
	replicated => [
		qw(aggregate amop amproc attrdef attribute auth_members authid cast class collation constraint conversion database db_role_setting
		  default_acl depend description enum event_trigger extension foreign_data_wrapper foreign_server foreign_table index inherits init_privs
		  largeobject largeobject_metadata namespace opclass operator opfamily parameter_acl partitioned_table policy proc publication publication_namespace publication_rel range rewrite
		  sequence shdepend shdescription statistic_ext subscription trigger ts_config ts_config_map ts_dict ts_parser ts_template type user_mapping)
	],
	'local by nature' => [qw(replication_origin statistic statistic_ext_data subscription_rel tablespace)],
	rejected => [qw(am language seclabel shseclabel transform)]);
my %class_of_catalog;
for my $kind (keys %catalogs)
{
	$class_of_catalog{"pg_$_"} = $kind for @{ $catalogs{$kind} };
}

# The copy of pg_config that the tests use puts its own directory in front of the real path.
my $include = qx('$PaxosCluster::BINDIR/pg_config' --includedir-server) =~ s/\n//r;
$include =~ s{^/[^/]*}{} or die "cannot find the headers of PostgreSQL\n" until -d $include;
my @tags = PaxosCluster::Node::slurp("$include/tcop/cmdtaglist.h") =~ /^PG_CMDTAG\(\w+, "([A-Z ]+)"/mg;
cmp_ok(scalar @tags, '>', 180, "PostgreSQL's command tags");
is(join(', ', grep { !$class_of{$_} } @tags), '', '... are all classified');

# Their effect on other nodes comes later, or is not one on the database's catalogs or rows, and has tests of its own.
my %tried = map { $_ => 1 } 'ANALYZE', 'LOCK TABLE', 'NOTIFY', grep { /^SELECT FOR|PREPARE TRANSACTION| PREPARED/ } @tags;

my $c = PaxosCluster->new(nodes => 2, conf => "allow_in_place_tablespaces = on\nautovacuum = off");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE boss') for $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLESPACE space LOCATION '';
CREATE LANGUAGE tongue HANDLER plpgsql_call_handler;
CREATE TRANSFORM FOR point LANGUAGE sql (FROM SQL WITH FUNCTION prsd_lextype(internal));
CREATE ACCESS METHOD pile TYPE TABLE HANDLER heap_tableam_handler;
SQL
$n1->sql('SELECT paxos_replicate_new_objects()');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v int); ALTER TABLE t OWNER TO boss');

# Any change of a row of these tables changes the answer.
my ($here, $there) = map { $_->session } $n1, $n2;
my $rows = $n2->sql(<<'SQL');
SELECT string_agg(format('SELECT %L, xmin::text FROM %1$I', relname), ' UNION ALL ')
FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r'
SQL
is(join(', ', grep { !$class_of_catalog{$_} } $rows =~ /FROM (\w+)/g), '', "PostgreSQL's catalogs are all classified");

# Each node fills these in the background.
$rows =~ s/FROM pg_statistic(?:_ext_data)?\b/$& WHERE false/g;
$there->query("PREPARE state AS SELECT name, count(*), sum(hashtext(x)) FROM ($rows UNION ALL SELECT 't', t::text FROM t) r(name, x) GROUP BY 1 ORDER BY 1");
sub state_there { return $there->query('SELECT FROM paxos_barrier(); EXECUTE state'); }
my $state = state_there();
my %changed;

sub observe
{
	my ($sql) = @_;
	my $answer = $here->query($sql);
	my $before = $state;
	$state = state_there();
	my %lines;
	$lines{$_}++ for map { split /\n/ } $before, $state;
	$changed{s/\|.*//r} = 1 for grep { /^pg_/ && $lines{$_} == 1 } keys %lines;
	return 'rejected' if $answer =~ /ERROR:  0A000.*(?:^DETAIL|^HINT|on consensus table)/ms && $state eq $before;
	return $answer if $answer =~ /ERROR:/;
	return 'replicated' if $state ne $before;
	return $answer =~ /WARNING:.*on this node only/ ? 'local with a warning' : 'local';
}

my $address = join ', ', map { s/=(.*)/ '$1'/r } grep { /^(?:host|port|user)=/ } split ' ', $n1->conninfo;
my ($place, $user) = ($address =~ s/,? *user '.*?'//r, $address =~ /(user '.*?')/);

# A line is a statement that begins with its tag, or "tag: statements".
while (my $line = <DATA>)
{
	chomp $line;
	next if $line eq '';
	$line =~ s/\$place/$place/;
	$line =~ s/\$user/$user/;
	my ($tag, $sql) = $line =~ /^([A-Z ]+): (.*)/;
	($tag) = sort { length $b <=> length $a } grep { $line =~ /^$_\b/ } @tags if !defined $tag;
	is(observe($sql // $line), $class_of{$tag} . ($tag eq 'CREATE DATABASE' ? ' with a warning' : ''), $tag);
	$tried{$tag} = 1;
}
is(join(', ', grep { !$tried{$_} && $class_of{$_} ne 'no command' } @tags), '', 'every command has been tried');

is(observe($_), 'replicated', $_)
  for 'CREATE TYPE span AS RANGE (subtype = int)', 'CREATE TABLE whole (id serial CHECK (id > 0)) PARTITION BY LIST (id)',
  'CREATE TABLE part PARTITION OF whole DEFAULT', q{COMMENT ON ROLE boss IS 'the boss'}, 'GRANT TEMP ON DATABASE postgres TO boss',
  'CREATE EXTENSION pg_buffercache';
is(observe('GRANT SET ON PARAMETER work_mem TO boss'), 'replicated', 'privileges on settings');
is(join(', ', grep { !$changed{$_} } map { "pg_$_" } @{ $catalogs{replicated} }), '', 'every replicated catalog has changed on the other node');

is(join(', ', grep { $class_of_catalog{$_} ne 'replicated' } sort keys %changed), '', '... and no other');

# What the page says beside its tables.
is(observe('CREATE TYPE base'), 'rejected', 'CREATE TYPE base');
is(observe($_), 'replicated', $_) for 'REVOKE ALL ON FUNCTION pg_sleep FROM PUBLIC', q{COMMENT ON EXTENSION plpgsql IS 'other'};
is(observe($_), 'rejected', $_) for 'ALTER TEXT SEARCH CONFIGURATION english DROP MAPPING FOR email';
is(observe($_), 'local', $_)
  for 'CREATE TEMP TABLE mine (); GRANT ALL ON mine TO boss', 'CREATE AGGREGATE pg_temp.most(int) (SFUNC = int4larger, STYPE = int)',
  'SET paxos.ddl = tables; CREATE TYPE base; SELECT lo_create(0); CREATE FOREIGN DATA WRAPPER w; CREATE COLLATION l FROM "C"';

done_testing();

__DATA__
INSERT INTO t VALUES (1, 1)
UPDATE t SET v = 2
MERGE INTO t USING (SELECT 1) s ON true WHEN MATCHED THEN UPDATE SET v = 3
DELETE FROM t
COPY t (id) FROM PROGRAM 'echo 2'
TRUNCATE TABLE t
CREATE FUNCTION put(int) RETURNS void LANGUAGE sql AS 'INSERT INTO t VALUES ($1)'
CREATE PROCEDURE clear() LANGUAGE sql AS 'DELETE FROM t'
SELECT put(1)
CALL clear()
DO 'BEGIN PERFORM put(2); END'
PREPARE three AS SELECT put(3)
EXECUTE three
EXPLAIN ANALYZE SELECT put(4)
ALTER FUNCTION put STRICT
ALTER PROCEDURE clear SECURITY DEFINER
ALTER ROUTINE put COST 5
DROP FUNCTION put
DROP PROCEDURE clear

CREATE TABLE a (id int PRIMARY KEY, v int)
CREATE TABLE AS: CREATE TABLE b AS TABLE t
SELECT INTO: SELECT * INTO c FROM t
ALTER TABLE a ADD w int
CREATE INDEX i ON a (v)
ALTER INDEX i RENAME TO j
DROP INDEX j
CREATE VIEW v AS TABLE a
ALTER VIEW v OWNER TO boss
DROP VIEW v
CREATE STATISTICS s ON v, w FROM a
ALTER STATISTICS s RENAME TO z
DROP STATISTICS z
CREATE TRIGGER g BEFORE UPDATE ON a FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
ALTER TRIGGER g ON a RENAME TO h
DROP TRIGGER h ON a
CREATE RULE r AS ON DELETE TO a DO INSTEAD NOTHING
ALTER RULE r ON a RENAME TO q
DROP RULE q ON a
CREATE POLICY p ON a USING (true)
ALTER POLICY p ON a USING (false)
DROP POLICY p ON a
GRANT SELECT ON a TO boss
REVOKE SELECT ON a FROM boss
COMMENT ON TABLE a IS 'a'
DROP TABLE a, b, c
ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO boss
CREATE SEQUENCE s
ALTER SEQUENCE s CACHE 2
DROP SEQUENCE s
CREATE SCHEMA s
ALTER SCHEMA s RENAME TO z
DROP SCHEMA z
CREATE TYPE e AS ENUM ()
ALTER TYPE e ADD VALUE 'a'
CREATE CAST (int AS e) WITH INOUT
DROP CAST (int AS e)
DROP TYPE e
CREATE DOMAIN d int
ALTER DOMAIN d SET DEFAULT 1
DROP DOMAIN d
CREATE AGGREGATE most(int) (SFUNC = int4larger, STYPE = int)
ALTER AGGREGATE most(int) OWNER TO boss
DROP AGGREGATE most(int)
CREATE OPERATOR === (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int)
ALTER OPERATOR === (int, int) SET (RESTRICT = eqsel)
DROP OPERATOR === (int, int)
CREATE OPERATOR FAMILY f USING hash
ALTER OPERATOR FAMILY f USING hash ADD OPERATOR 1 = (int, bigint)
CREATE OPERATOR CLASS c FOR TYPE int USING hash FAMILY f AS FUNCTION 1 hashint4(int)
ALTER OPERATOR CLASS c USING hash OWNER TO boss
DROP OPERATOR CLASS c USING hash
DROP OPERATOR FAMILY f USING hash
CREATE COLLATION c FROM "C"
ALTER COLLATION c OWNER TO boss
DROP COLLATION c
CREATE CONVERSION c FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8
ALTER CONVERSION c RENAME TO k
DROP CONVERSION k
CREATE TEXT SEARCH PARSER p (START = prsd_start, GETTOKEN = prsd_nexttoken, END = prsd_end, LEXTYPES = prsd_lextype)
CREATE TEXT SEARCH TEMPLATE t (LEXIZE = dsimple_lexize, INIT = dsimple_init)
CREATE TEXT SEARCH DICTIONARY d (TEMPLATE = t)
CREATE TEXT SEARCH CONFIGURATION c (PARSER = p)
ALTER TEXT SEARCH PARSER p RENAME TO q
ALTER TEXT SEARCH TEMPLATE t RENAME TO u
ALTER TEXT SEARCH DICTIONARY d (ACCEPT = false)
ALTER TEXT SEARCH CONFIGURATION c ADD MAPPING FOR word WITH d
DROP TEXT SEARCH CONFIGURATION c
DROP TEXT SEARCH DICTIONARY d
DROP TEXT SEARCH TEMPLATE u
DROP TEXT SEARCH PARSER q
CREATE FUNCTION nothing() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'
CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION nothing()
ALTER EVENT TRIGGER e DISABLE
DROP EVENT TRIGGER e
DROP ROUTINE nothing
CREATE EXTENSION seg VERSION '1.3'
ALTER EXTENSION seg UPDATE
DROP EXTENSION seg

BEGIN
SAVEPOINT s
RELEASE s
SET CONSTRAINTS ALL IMMEDIATE
DECLARE CURSOR: DECLARE c CURSOR FOR TABLE t
FETCH c
MOVE c
CLOSE CURSOR: CLOSE c
CLOSE CURSOR ALL: CLOSE ALL
COMMIT
START TRANSACTION
ROLLBACK
SET work_mem = '5MB'
SHOW work_mem
RESET work_mem
LOAD 'plpgsql'
LISTEN channel
UNLISTEN channel
DEALLOCATE three
DEALLOCATE ALL
DISCARD PLANS
DISCARD SEQUENCES
DISCARD TEMP
DISCARD ALL
VACUUM t
CLUSTER t USING t_pkey
REINDEX TABLE t
CHECKPOINT
ALTER SYSTEM SET work_mem = '5MB'
CREATE DATABASE other
DROP DATABASE other
CREATE TABLESPACE more LOCATION ''
ALTER TABLESPACE space OWNER TO boss
DROP TABLESPACE space
CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (connect = false, slot_name = NONE)
ALTER SUBSCRIPTION s RENAME TO z
DROP SUBSCRIPTION z

CREATE ACCESS METHOD m TYPE TABLE HANDLER heap_tableam_handler
CREATE LANGUAGE l HANDLER plpgsql_call_handler
CREATE TRANSFORM FOR bigint LANGUAGE sql (FROM SQL WITH FUNCTION prsd_lextype(internal))
SECURITY LABEL ON TABLE t IS 'secret'

CREATE PUBLICATION p FOR TABLES IN SCHEMA public
ALTER PUBLICATION p SET TABLE t
DROP PUBLICATION p
CREATE FOREIGN DATA WRAPPER wrapper
ALTER FOREIGN DATA WRAPPER wrapper OPTIONS (a 'b')
DROP FOREIGN DATA WRAPPER wrapper
CREATE EXTENSION postgres_fdw
CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw OPTIONS ($place, dbname 'template1')
ALTER SERVER remote VERSION '2'
CREATE USER MAPPING FOR PUBLIC SERVER remote
ALTER USER MAPPING FOR PUBLIC SERVER remote OPTIONS ($user)
IMPORT FOREIGN SCHEMA information_schema LIMIT TO (enabled_roles) FROM SERVER remote INTO public
CREATE FOREIGN TABLE far () SERVER remote
ALTER FOREIGN TABLE far ADD a int
DROP FOREIGN TABLE far, enabled_roles
DROP USER MAPPING FOR PUBLIC SERVER remote
DROP SERVER remote

ALTER LANGUAGE tongue RENAME TO speech
DROP LANGUAGE tongue
DROP TRANSFORM FOR point LANGUAGE sql
DROP ACCESS METHOD pile
SELECT lo_from_bytea(4711, 'large')
ALTER LARGE OBJECT 4711 OWNER TO boss

CREATE MATERIALIZED VIEW stored AS SELECT 1 WITH NO DATA
ALTER MATERIALIZED VIEW stored RENAME TO kept
REFRESH MATERIALIZED VIEW kept
DROP MATERIALIZED VIEW kept

CREATE ROLE clerk
ALTER ROLE clerk LOGIN
GRANT ROLE: GRANT boss TO clerk
REVOKE ROLE: REVOKE boss FROM clerk
ALTER DATABASE postgres SET jit = off
CREATE SCHEMA AUTHORIZATION clerk
REASSIGN OWNED BY clerk TO CURRENT_USER
GRANT USAGE ON SCHEMA clerk TO clerk
DROP OWNED BY clerk
DROP ROLE clerk
