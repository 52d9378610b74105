
=pod

PaxosRandomSql - random DDL and DML about the objects that a database has.

	srand $seed;
	my $sql = PaxosRandomSql::statement(\@catalog, major => 18, in_block => 1);

@catalog is the result of $CATALOG, so a statement usually names objects that exist.  Many fail
nevertheless, which is intended.  All objects are in the schemas s1, s2 and s3.

Statements come from templates.  {a|b|} is a choice, and <name> is a rule of %RULE or a function
of %PICK.  These are expanded from left to right, and refer to each other: <column> is a column of
the relation that was named last, and <value> fits the column that was named last.

The effect of a statement must not depend on the physical order of rows, which differs between
nodes.  So an UPDATE sets a constant or swaps values, existing rows get no numbers from a sequence,
and all versions of an immutable function return the same.

=cut

package PaxosRandomSql;

use strict;
use warnings;

use List::Util qw(sum);

# One line for each object: kind|name|parent|type|everything else that defines it.
our $CATALOG = <<'SQL';
WITH schema AS (SELECT * FROM pg_namespace WHERE nspname ~ '^s\d$'),
  rel AS (SELECT * FROM pg_class WHERE oid >= 16384 AND relnamespace IN (SELECT oid FROM schema)),
  object(class, oid, sub, kind, name, parent, type, definition) AS (
  SELECT 'pg_namespace'::regclass, oid, 0, 'schema', nspname::text, '', '', (nspowner::regrole, nspacl)::text FROM schema
  UNION ALL
  SELECT 'pg_class', oid, 0,
    CASE WHEN relkind IN ('r', 'p') THEN 'table' WHEN relkind IN ('i', 'I') THEN 'index' WHEN relkind = 'v' THEN 'view'
      WHEN relkind = 'm' THEN 'matview' WHEN relkind = 'S' THEN 'sequence' ELSE 'composite' END,
    oid::regclass::text, (SELECT min(inhparent::regclass::text) FROM pg_inherits WHERE inhrelid = rel.oid),
    CASE relkind WHEN 'p' THEN pg_get_partkeydef(oid) END,
    (relnamespace::regnamespace, relowner::regrole, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)),
      reloptions, relrowsecurity, relforcerowsecurity, relreplident, relispopulated, pg_get_expr(relpartbound, oid),
      CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(oid) END,
      (SELECT (pg_get_indexdef(indexrelid), indisvalid, indisreplident) FROM pg_index WHERE indexrelid = rel.oid),
      (SELECT (seqstart, seqincrement, seqmin, seqmax, seqcycle) FROM pg_sequence WHERE seqrelid = rel.oid))::text
  FROM rel
  UNION ALL
  SELECT 'pg_class', attrelid, attnum, 'column', attname, attrelid::regclass::text, format_type(atttypid, atttypmod),
    (attnum, attnotnull, attidentity, attgenerated, attislocal, attinhcount, attstorage, attstattarget, attcollation::regcollation, attacl,
      (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum)))::text
  FROM rel JOIN pg_attribute ON attrelid = rel.oid WHERE attrelid >= 16384 AND attnum > 0 AND NOT attisdropped AND relkind NOT IN ('i', 'I', 'S')
  UNION ALL
  SELECT 'pg_constraint', oid, 0, 'constraint', conname, CASE conrelid WHEN 0 THEN contypid::regtype::text ELSE conrelid::regclass::text END,
    contype::text, (pg_get_constraintdef(oid), conislocal, coninhcount)::text
  FROM pg_constraint WHERE connamespace IN (SELECT oid FROM schema) AND (contype <> 'f' OR conparentid = 0)
  UNION ALL
  SELECT 'pg_trigger', t.oid, 0, 'trigger', tgname, tgrelid::regclass::text, '', (pg_get_triggerdef(t.oid), tgenabled)::text
  FROM rel JOIN pg_trigger t ON tgrelid = rel.oid WHERE NOT tgisinternal AND tgname ~ '^g\d'
  UNION ALL
  SELECT 'pg_policy', p.oid, 0, 'policy', polname, polrelid::regclass::text, '',
    (polcmd, polpermissive, polroles::regrole[], pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid))::text
  FROM rel JOIN pg_policy p ON polrelid = rel.oid
  UNION ALL
  SELECT 'pg_proc', oid, 0, 'function', oid::regprocedure::text, '', prorettype::regtype::text,
    (proowner::regrole, coalesce(proacl, acldefault('f', proowner)), pg_get_functiondef(oid))::text
  FROM pg_proc WHERE oid >= 16384 AND pronamespace IN (SELECT oid FROM schema)
  UNION ALL
  SELECT 'pg_type', oid, 0, CASE typtype WHEN 'e' THEN 'enum' ELSE 'domain' END, oid::regtype::text, '',
    CASE typtype WHEN 'e' THEN (SELECT string_agg(enumlabel, ' ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid)
      ELSE format_type(typbasetype, typtypmod) END,
    (typnamespace::regnamespace, typowner::regrole, coalesce(typacl, acldefault('T', typowner)), typnotnull, pg_get_expr(typdefaultbin, 0))::text
  FROM pg_type t WHERE oid >= 16384 AND typtype IN ('e', 'd') AND typnamespace IN (SELECT oid FROM schema))
SELECT format('%s|%s|%s|%s|%s %s', kind, name, parent, type, definition,
    (SELECT description FROM pg_description WHERE (objoid, classoid, objsubid) = (object.oid, class, sub))) COLLATE "C"
FROM object ORDER BY 1
SQL

# What the statements expect to find.
our @SETUP = (
	'CREATE ROLE ann; CREATE ROLE bob; GRANT ann, bob TO app',
	'CREATE SCHEMA s1 AUTHORIZATION app; CREATE SCHEMA s2 AUTHORIZATION app; GRANT ALL ON SCHEMA s1, s2 TO ann, bob',
	'CREATE TABLE public.audit (event text PRIMARY KEY, n int); GRANT ALL ON public.audit TO PUBLIC');

# Literals, by a pattern for the name of a type.
my @VALUES = (
	[ qr/\[\]/ => '{}', '{1}', '{1,2}', '{2,NULL}' ],
	[ qr/range/ => '[1,3)', '[2,5)', '[5,6)', '[7,)', 'empty' ],
	[ qr/int|serial/ => 0 .. 9, 0 .. 9, 40_000 ],
	[ qr/numeric|double/ => 0 .. 9, 1.5, 2.25, 12_345.678 ],
	[ qr/bool/ => 'true', 'false' ],
	[ qr/date|time/ => map({ "2020-0$_-01" } 1 .. 7), '2020-03-01 12:30' ],
	[ qr/json/ => '1', '"a"', '[1, 2]', '{"a": 1}', '{"a": {"b": null}}' ],
	[ qr/uuid/ => map { $_ x 32 } 1 .. 6 ],
	[ qr/text|char|bytea/ => qw(a b c A ab ba abcdef 1 7), '', 'b ' ],
	[ qr/^/ => '(1,a)', '(2,)', '(,b)' ]);

my %RULE = (
	role => '{app|ann|bob}',
	grantee => '{ann|bob|bob|PUBLIC}',
	cascade => '{| CASCADE}',
	only => '{|||||||ONLY }',
	comment => q{{'one'|'it''s'|NULL}},
	deferrable => '{||||| DEFERRABLE| DEFERRABLE INITIALLY DEFERRED}',
	action => '{CASCADE|CASCADE|SET NULL|RESTRICT|NO ACTION}',
	references => 'REFERENCES <referenced>{| ON DELETE <action>}{|| ON UPDATE <action>}<deferrable>',
	named => '{||CONSTRAINT <new k> }',
	condition => '{<comparison>|<comparison>|<comparison>|<comparison> {AND|OR} <comparison>}',
	comparison => '{<column> {<>|<>|>=|<=} <value>|<column> IS NOT NULL|<column> {|NOT }IN (<value>, <value>, <value>)'
	  . '|<column> IS DISTINCT FROM <value>|<integer> BETWEEN 1 AND 8|<immutable>(<integer>) <> 3|length(<column>::text) < 12}',
	where => '{WHERE <first> = <value>|WHERE <first> = <value>|WHERE <column> = <value>|WHERE <condition>|}',
	returning => '{|| RETURNING *}',
	expression => '{<integer> * 2|<immutable>(<integer>)|coalesce(<integer>, 0)|10 / <integer>|length(<text>)}',
	column_definition => '{<new_column> <type>{|| DEFAULT <value>}{||||| NOT NULL}{||||||| UNIQUE| CHECK (<same> <> <value>)}'
	  . '|<new_column> <type>|<new_column> <type> DEFAULT <value>|<new_column> {int|text COLLATE "C"}{| DEFAULT <value>}'
	  . '|{<new_column> int <references>|<generated>|<new_column> int DEFAULT <immutable>(7)}}',
	numbered => q{{serial|bigserial|int GENERATED {ALWAYS|BY DEFAULT|BY DEFAULT} AS IDENTITY{| (START 3 INCREMENT 2)}|int DEFAULT nextval('<sequence>')}},
	columns => '<id> {int|int|int|bigint|<numbered>}{| PRIMARY KEY| PRIMARY KEY| PRIMARY KEY<deferrable>}, <column_definition>'
	  . '{|, <column_definition>}{|, <column_definition>}{|||, <table_constraint>}',
	table_constraint => '<named>{CHECK (<condition>){||||| NO INHERIT}|CHECK (<condition>)|UNIQUE ({<column>|<first>, <column>})<deferrable>'
	  . '|PRIMARY KEY (<first>)|FOREIGN KEY (<integer>) <references>|FOREIGN KEY (<integer>) <references>'
	  . '|EXCLUDE {(<column> WITH =)|USING gist (int4range(<integer>, <same> + 2) WITH &&)}{| WHERE (<comparison>)}}',
	partition_by => 'PARTITION BY {RANGE (id)|RANGE (id)|LIST (id)|HASH (id)|LIST (<column>)}',
	query => 'SELECT {*|<first>, <column> AS <new c>|<first>, <expression> AS <new c>} FROM <source>{| WHERE <condition>}',
	any_query => '{<query>|<query>|SELECT <first>::text AS id, count(*) AS c1 FROM <source> GROUP BY 1'
	  . '|SELECT a.*, b.id AS other FROM <relation> a {|LEFT }JOIN <table> b {USING (id)|ON a.id = b.id + 1}}',
	sequence_option => '{INCREMENT {1|2|5}|START 4|MAXVALUE {9|1000}{| CYCLE}|NO MAXVALUE|AS {smallint|int|bigint}}',
	alteration => '{ADD COLUMN {||IF NOT EXISTS }<column_definition>|ADD COLUMN <column_definition>'
	  . '|ADD COLUMN <new_column> int DEFAULT (random() * 0)::int + 2|DROP COLUMN <column><cascade>'
	  . '|ALTER <column> TYPE <type>{| USING <same>::text::<same_type>}|ALTER <integer> TYPE {bigint|numeric|text|int USING <same> + 1}'
	  . '|ALTER <column> {SET DEFAULT <value>|DROP DEFAULT}|ALTER <column> {SET|DROP} NOT NULL'
	  . '|ADD <table_constraint>|ADD <table_constraint>|ADD <named>{CHECK (<condition>)|FOREIGN KEY (<integer>) <references>} NOT VALID'
	  . '|DROP CONSTRAINT <constraint><cascade>|VALIDATE CONSTRAINT <constraint>}',
	total => '{<integer> * 2|<immutable>(<integer>)|coalesce(<integer>, 0)|length(<text>)}',    # or the table could not be read
	enforced => '{ENFORCED|NOT ENFORCED|NOT ENFORCED}',
	not_null => '{|CONSTRAINT <new k> }NOT NULL',
	column_of_18 => '{<new_column> <type>{| DEFAULT <value>} <not_null>{||| NO INHERIT}|<virtual>{|||| NOT NULL| CHECK (<same> <> <value>)}|<virtual>'
	  . '|<new_column> int {CHECK (<same> <> <value>)|<references>} <enforced>}',
	constraint_of_18 => '{<not_null> <column>{||| NO INHERIT}|<not_null> <column>|<named>{CHECK (<condition>)|FOREIGN KEY (<integer>) <references>} <enforced>}',
	alteration_of_17 => '{ALTER <computed> SET EXPRESSION AS (<total>)|ALTER <computed> SET EXPRESSION AS (<total>)'
	  . '|ADD COLUMN <generated>|ALTER <column> SET STATISTICS DEFAULT|SET ACCESS METHOD DEFAULT}',
	alteration_of_18 => '{ADD COLUMN <column_of_18>|ADD COLUMN <column_of_18>|ADD <constraint_of_18>|ADD <constraint_of_18>|ADD <not_null> <column> NOT VALID'
	  . '|ALTER CONSTRAINT <constraint f> {ENFORCED|NOT ENFORCED}|ALTER CONSTRAINT <constraint n> {INHERIT|NO INHERIT}'
	  . '|{VALIDATE|DROP} CONSTRAINT <constraint n>}',
	old_and_new => ' RETURNING {old.*, new.*|old.<column>, new.<same>|WITH (OLD AS o, NEW AS n) o.<column>, n}',
	merge => 'MERGE INTO {<table>|<table>|<view>} t USING (VALUES (1), (4), (8)) v(n) ON id = n WHEN MATCHED THEN {DELETE|UPDATE SET <column> = <value>}'
	  . '{|| WHEN NOT MATCHED BY TARGET AND n = 4 THEN INSERT (id) VALUES (n)}'
	  . '{| WHEN NOT MATCHED BY SOURCE AND <comparison> THEN {DELETE|UPDATE SET <column> = <value>}}',
	audit => q{INSERT INTO public.audit AS a VALUES (concat(TG_TABLE_NAME, TG_OP), 1) ON CONFLICT (event) DO UPDATE SET n = a.n + 1;},
	object => '{TABLE <table>|VIEW <view>|MATERIALIZED VIEW <matview>|SEQUENCE <sequence>|FUNCTION <function>|TYPE <enum>|DOMAIN <domain>'
	  . '|TYPE <composite>}',
	privilege => '{{SELECT|INSERT, UPDATE|DELETE, TRUNCATE|ALL} ON {<relation>|<relation>|ALL TABLES IN SCHEMA <schema>}|{USAGE|ALL} ON SEQUENCE <sequence>'
	  . '|EXECUTE ON FUNCTION <function>|USAGE ON TYPE {<enum>|<domain>}|CREATE ON SCHEMA <schema>|{SELECT|UPDATE} (<first>) ON <source>}');

# Weight and template.  One that begins with "!" is not used in a transaction block.
my @STATEMENTS = (
	[ 60, 'INSERT INTO <table> <rows>{|||||| ON CONFLICT DO NOTHING| ON CONFLICT DO NOTHING| ON CONFLICT (<first>) DO UPDATE SET <column> = excluded.<same>}<returning>' ],
	[ 3, 'INSERT INTO <view> <rows><returning>' ],
	[ 3, 'INSERT INTO <table> (id) SELECT id + 1 FROM <relation> ORDER BY 1 LIMIT 4' ],
	[ 16, 'UPDATE <only>{<table>|<table>|<table>|<view>} SET {<column> = <value>|<column> = <value>|<integer> = 9 - <same>} <where><returning>' ],
	[ 6, 'DELETE FROM <only>{<table>|<table>|<table>|<view>} <where><returning>' ],
	[ 2, 'MERGE INTO <table> USING (VALUES (1), (4), (8)) v(n) ON id = n WHEN MATCHED THEN {DELETE|UPDATE SET <column> = <value>}' ],
	[ 1, 'TRUNCATE <table>{| RESTART IDENTITY}<cascade>' ],
	[ 14, 'SELECT * FROM <relation>{|| <where>}' ],
	[ 3, q{SELECT {nextval('<sequence>')|nextval('<sequence>')|setval('<sequence>', {2|7}{|, false})|<counter>|<immutable>(8)}} ],

	[ 9, 'CREATE TABLE {||||IF NOT EXISTS }<new_table> (<columns>){||| <partition_by>}' ],
	[ 7, 'CREATE TABLE <new t> PARTITION OF <partitioned> <bound>{||||| <partition_by>}' ],
	[ 2, 'CREATE TABLE <new t> (LIKE {<table>|<partitioned>}{| INCLUDING ALL| INCLUDING DEFAULTS INCLUDING CONSTRAINTS})' ],
	[ 1, 'CREATE TABLE <new t> ({|c9 int}) INHERITS (<table>)' ],
	[ 1, 'CREATE TABLE <new t> AS <any_query>{|| WITH NO DATA}' ],
	[ 26, 'ALTER TABLE <only><table> <alteration>{||||, <alteration>}' ],
	[ 1, 'TRUNCATE <table> CASCADE; ALTER TABLE <source> ADD COLUMN <new_column> <numbered>' ],
	[ 2, q{ALTER TABLE <table> ALTER <integer> {ADD GENERATED BY DEFAULT AS IDENTITY|DROP IDENTITY IF EXISTS|DROP EXPRESSION IF EXISTS|SET DEFAULT nextval('<sequence>')|RESTART 5}} ],
	[ 2, 'ALTER TABLE <table> {SET (fillfactor = 70)|RESET (fillfactor)|REPLICA IDENTITY {FULL|DEFAULT}|ALTER <column> SET {STATISTICS 50|STORAGE MAIN}}' ],
	[ 1, 'ALTER TABLE <table> {ALTER CONSTRAINT <constraint> {NOT DEFERRABLE|DEFERRABLE INITIALLY DEFERRED}|ADD UNIQUE USING INDEX <index>}' ],
	[ 3, 'ALTER TABLE {<table>|<table>|<view>} RENAME {<column> TO <new c>|CONSTRAINT <constraint> TO <new k>}' ],
	[ 4, 'ALTER TABLE <partitioned> {ATTACH PARTITION <another> <bound>|ATTACH PARTITION <another> <bound>|DETACH PARTITION <child>}' ],
	[ 1, 'ALTER TABLE <table> {INHERIT <another>|NO INHERIT <parent>}' ],
	[ 2, 'DROP TABLE {||IF EXISTS }<table>{|||, <table>}<cascade>' ],

	[ 7, 'CREATE {||UNIQUE }INDEX {||||CONCURRENTLY }{|<new i> }ON <only>{<table>|<table>|<table>|<matview>} '
		  . '{(<column>{| DESC})|(<first>, <column>)|((<expression>))|(<column>) INCLUDE (<column>)|USING {hash|brin} (<column>)}{||| WHERE <condition>}' ],
	[ 2, '{DROP INDEX {||CONCURRENTLY }<index><cascade>|ALTER INDEX <index> {RENAME TO <new i>|SET (fillfactor = 80)|ATTACH PARTITION <index>}}' ],

	[ 4, 'CREATE {|OR REPLACE }VIEW <new v>{||| WITH (security_barrier)} AS {<any_query>|<query> WITH CHECK OPTION}' ],
	[ 1, 'CREATE MATERIALIZED VIEW <new m> AS <any_query>{||| WITH NO DATA}' ],
	[ 2, 'REFRESH MATERIALIZED VIEW {||CONCURRENTLY }<matview>' ],

	[ 1, 'CREATE SEQUENCE <new q>{| <sequence_option>}' ],
	[ 1, 'ALTER SEQUENCE <sequence> {RESTART{| 3}|OWNED BY {NONE|<table>.<column>}}' ],
	[ 1, '!ALTER SEQUENCE <sequence> <sequence_option>' ],

	[ 2, q{CREATE {|OR REPLACE }FUNCTION <new f>(n {int|bigint}) RETURNS int IMMUTABLE {LANGUAGE sql RETURN n % 5|LANGUAGE sql AS 'SELECT mod(n, 5)'|LANGUAGE plpgsql AS 'BEGIN RETURN n % 5; END'}} ],
	[ 1, q{CREATE {|OR REPLACE }FUNCTION <new f>() RETURNS bigint STABLE LANGUAGE sql {BEGIN ATOMIC SELECT count(<column>) FROM <source>; END|AS 'SELECT count(*) FROM <relation>'}} ],
	[ 2, q{CREATE {|OR REPLACE }FUNCTION <new h>() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN {<audit>|<audit>|IF NEW::text ~ '7' THEN {RAISE 'seven'|RETURN NULL}; END IF;} RETURN coalesce(NEW, OLD); END$$} ],
	[ 1, 'ALTER FUNCTION <function> {COST 5|SECURITY {DEFINER|INVOKER}|PARALLEL SAFE|SET work_mem = 1024|RESET ALL}' ],
	[ 4, 'CREATE {||OR REPLACE }TRIGGER <new g> {BEFORE|AFTER} {INSERT|UPDATE|INSERT OR UPDATE OR DELETE} ON <table> FOR EACH {ROW|ROW|STATEMENT} EXECUTE FUNCTION <handler>' ],
	[ 1, 'CREATE CONSTRAINT TRIGGER <new g> AFTER INSERT ON <table><deferrable> FOR EACH ROW{| WHEN (NEW.<column> IS NOT NULL)} EXECUTE FUNCTION <handler>' ],
	[ 2, '{DROP TRIGGER <trigger> ON <its_parent>|ALTER TRIGGER <trigger> ON <its_parent> RENAME TO <new g>|ALTER TABLE <table> {ENABLE|DISABLE} TRIGGER USER}' ],

	[ 1, q{CREATE TYPE <new e> AS ENUM ('a', 'b'{|, 'c'})} ],
	[ 1, q{ALTER TYPE <enum> {ADD VALUE {|IF NOT EXISTS }'{c|d|e}'{| BEFORE 'b'}|RENAME VALUE '{a|c}' TO '{d|f}'}} ],
	[ 1, '{CREATE TYPE <new r> AS (c1 int, c2 text)|ALTER TYPE <composite> {ADD ATTRIBUTE <new c> int|DROP ATTRIBUTE <column>|RENAME ATTRIBUTE <column> TO <new c>}}' ],
	[ 1, 'CREATE DOMAIN <new d> AS <type>{| DEFAULT <value>}{|||| NOT NULL}{| CHECK (VALUE <> <value>)}' ],
	[ 2, 'ALTER DOMAIN <domain> {ADD <named>CHECK (VALUE <> <value>)|{SET|DROP} NOT NULL|SET DEFAULT <value>|DROP DEFAULT}' ],
	[ 1, '!ALTER DOMAIN <domain> DROP CONSTRAINT <constraint>' ],    # PostgreSQL 15 can raise XX000 in the next savepoint

	[ 4, '{GRANT <privilege> TO <grantee>{||| WITH GRANT OPTION}|GRANT <privilege> TO <grantee>|REVOKE <privilege> FROM <grantee><cascade>}' ],
	[ 1, 'ALTER DEFAULT PRIVILEGES{| IN SCHEMA <schema>} {GRANT {SELECT|ALL} ON {TABLES|SEQUENCES} TO|REVOKE ALL ON {TABLES|FUNCTIONS} FROM} <grantee>' ],
	[ 1, 'CREATE POLICY <new p> ON <table>{| FOR {SELECT|UPDATE}}{| TO <grantee>} USING (<condition>)' ],
	[ 1, '{ALTER TABLE <table> {ENABLE|ENABLE|DISABLE} ROW LEVEL SECURITY|DROP POLICY <policy> ON <its_parent>|ALTER POLICY <policy> ON <its_parent> USING (<condition>)}' ],
	[ 3, 'COMMENT ON {<object>|<object>|COLUMN <relation>.<column>|INDEX <index>|SCHEMA <schema>|{CONSTRAINT <any_constraint>|TRIGGER <trigger>} ON <its_parent>} IS <comment>' ],
	[ 5, 'ALTER <object> {RENAME TO <new_like>|RENAME TO <new_like>|SET SCHEMA <schema>|OWNER TO <role>}' ],
	[ 3, 'DROP <object><cascade>' ],
	[ 0.6, '{CREATE SCHEMA {|IF NOT EXISTS }s{1|2|3}|ALTER SCHEMA <schema> RENAME TO s{1|2|3}}' ],
	[ 0.2, '{DROP SCHEMA s{2|3}<cascade>|REASSIGN OWNED BY {ann|bob} TO app|DROP OWNED BY bob<cascade>}' ]);

# The same for what each major version has added.
my %SINCE = (
	16 => [
		[ 1, 'ALTER TABLE <table> {ADD COLUMN <new_column> text STORAGE {MAIN|EXTERNAL|DEFAULT}|ALTER <column> SET STORAGE DEFAULT}' ],
		[ 1, 'SELECT JSON_OBJECT(\'v\': <column>), <column>::text IS JSON FROM <source>' ] ],
	17 => [
		[ 6, 'ALTER TABLE <only><table> <alteration_of_17>{||||, <alteration>}' ],
		[ 4, '<merge>{| RETURNING merge_action(), t.*}' ],
		[ 1, '{GRANT MAINTAIN ON <relation> TO|REVOKE MAINTAIN ON <relation> FROM} <grantee>' ],
		[ 1, 'ALTER DOMAIN <domain> ADD <not_null>' ] ],
	18 => [
		[ 4, 'CREATE TABLE <new_table> (<columns>, <column_of_18>{|, <constraint_of_18>}){||| <partition_by>}' ],
		[ 1, 'CREATE TABLE <new_table> (<id> int PRIMARY KEY, c1 int4range, c2 int4range, {UNIQUE (c1, c2 WITHOUT OVERLAPS)|FOREIGN KEY (c1, PERIOD c2) REFERENCES <temporal> (c1, PERIOD c2)})' ],
		[ 14, 'ALTER TABLE <only><table> <alteration_of_18>{||||, <alteration>|, <alteration_of_18>}' ],
		[ 6, '{INSERT INTO <table> <rows>{| ON CONFLICT (<first>) DO UPDATE SET <column> = excluded.<same>}|<merge>'
			  . '|UPDATE <table> SET <column> = <value> <where>|DELETE FROM <table> <where>}<old_and_new>' ] ]);

# ---- the statement at hand ----

my %objects;    # of each kind: [ { name, parent, type } ]
my %last;       # what it has named last: object, relation, column; and the columns of that relation

sub one_of
{
	my (@candidates) = @_;
	die "nothing fits\n" if !@candidates;
	return $candidates[ rand @candidates ];
}

sub all
{
	my (@kinds) = @_;
	return map { @{ $objects{$_} // [] } } @kinds;
}

sub parts_of
{
	my ($kind, $parent) = @_;
	return grep { $_->{parent} eq $parent } all($kind);
}

sub name
{
	my (@candidates) = @_;
	$last{object} = one_of(@candidates);
	return $last{object}{name};
}

sub relation
{
	my (@candidates) = @_;
	my $name = name(@candidates);
	@last{qw(relation columns)} = ($last{object}, [ map { +{%$_} } parts_of('column', $name) ]);
	return $name;
}

sub column
{
	my ($type) = @_;
	$last{column} = one_of(grep { $_->{type} =~ $type } @{ $last{columns} });
	return $last{column}{name};
}

sub new_column
{
	my ($name) = @_;
	push @{ $last{columns} }, $last{column} = { name => $name, type => 'integer' };
	return $name;
}

# Mostly a name that is free.
sub new_name
{
	my ($prefix) = @_;
	my %taken = map { $_->{name} =~ s/\(.*//r => 1 } $prefix eq 'c' ? @{ $last{columns} } : all(grep { $_ ne 'column' } keys %objects);
	my @names = map { "$prefix$_" } 1 .. ($prefix =~ /[tik]/ ? 14 : $prefix eq 'c' ? 8 : 4);
	return one_of(rand() < 0.15 ? @names : grep { !$taken{$_} } @names);
}

sub value
{
	my ($type) = @_;
	my ($own) = grep { $_->{name} eq $type } all('enum', 'domain');
	return value($own->{type}) if $own && $own->{kind} eq 'domain';
	return 'NULL' if rand() < 0.07;
	my (undef, @values) = $own ? (undef, split ' ', $own->{type}) : @{ (grep { $type =~ $_->[0] } @VALUES)[0] };
	return "'" . one_of(@values) . "'";
}

sub chance_of_value
{
	my ($column) = @_;
	my (undef, $not_null, $identity, $generated) = split /,/, $column->{definition} =~ tr/"//dr;
	return 0.03 if $generated || $identity eq 'a';
	return $not_null eq 't' && !$identity && $column->{definition} !~ /nextval/ ? 0.97 : 0.7;
}

sub rows
{
	my @columns = grep { rand() < chance_of_value($_) } @{ $last{columns} };
	return 'DEFAULT VALUES' if !@columns;
	my $row = sub { '(' . join(', ', map { value($_->{type}) } @columns) . ')' };
	return '(' . join(', ', map { $_->{name} } @columns) . ') VALUES ' . join ', ', map { $row->() } 1 .. one_of(1, 1, 1, 2, 3);
}

sub bound
{
	my ($strategy, $key) = $last{relation}{type} =~ /(\w+) \((\w+)/ or die "nothing fits\n";
	my ($column) = grep { $_->{name} eq $key } @{ $last{columns} };
	my $from = one_of(0, 3, 6);
	return 'FOR VALUES WITH (MODULUS 2, REMAINDER ' . one_of(0, 1) . ')' if $strategy eq 'HASH';
	return 'DEFAULT' if rand() < 0.3;
	return "FOR VALUES FROM ($from) TO (" . one_of($from + 3, $from + 3, 'MAXVALUE') . ')' if $strategy eq 'RANGE';
	return 'FOR VALUES IN (' . join(', ', map { value($column->{type}) } 1 .. 3) . ')';
}

sub type
{
	my @own = map { $_->{name} } all('enum', 'domain', 'composite');
	my @built_in = (qw(int int bigint smallint numeric text text boolean date timestamp timestamptz jsonb uuid bytea int4range int[]),
		'numeric(5,1)', 'double precision', 'varchar(3)', 'varchar(20)', 'char(2)');
	return $last{column}{type} = one_of(@own && rand() < 0.25 ? @own : @built_in);
}

sub function
{
	my ($type) = @_;
	return one_of(grep { $_->{type} eq $type } all('function'))->{name};
}

my $INTEGER = qr/^(?:int|integer|bigint|smallint)$/;

my %PICK = (
	(map { my $kind = $_; $kind => sub { name(all($kind)) } } qw(schema sequence index function enum trigger policy)),
	(map { my $kind = $_; $kind => sub { relation(all($kind)) } } qw(table view matview composite)),
	relation => sub { relation(all('table', 'view', 'matview')) },
	partitioned => sub { relation(grep { $_->{type} } all('table')) },
	domain => sub { my $name = relation(all('domain')); $last{column} = { type => $name }; $name },

	# The relation whose columns the statement has named already.
	source => sub { one_of($last{relation} // ())->{name} },
	its_parent => sub { relation(grep { $_->{name} eq $last{object}{parent} } all('table', 'view')) },
	parent => sub { one_of($last{relation}{parent} || ()) },
	child => sub { one_of(parts_of('table', $last{relation}{name}))->{name} },
	another => sub { one_of(similar_tables())->{name} },
	referenced => sub { one_of(grep { $_->{type} eq 'p' } all('constraint'))->{parent} },
	temporal => sub { one_of(grep { $_->{definition} =~ /WITHOUT OVERLAPS/ } all('constraint'))->{parent} },
	constraint => sub { my ($type) = @_; name(grep { !$type || $_->{type} eq $type } parts_of('constraint', $last{relation}{name})) },
	any_constraint => sub { name(all('constraint')) },
	immutable => sub { function('integer') =~ s/\(.*//r },
	counter => sub { function('bigint') },
	handler => sub { function('trigger') },

	column => sub { column(qr/^/) },
	integer => sub { column($INTEGER) },
	text => sub { column(qr/text|char/) },
	first => sub { ($last{column} = one_of(grep { $_->{name} eq 'id' || $_->{definition} && $_->{definition} =~ /^\(1,/ } @{ $last{columns} }))->{name} },
	computed => sub { one_of(grep { ($_->{definition} // '') =~ /^\(\d+,.,[^,]*,[sv],/ } @{ $last{columns} })->{name} },
	same => sub { $last{column}{name} },
	same_type => sub { $last{column}{type} },
	value => sub { value($last{column}{type}) },
	type => \&type,
	rows => \&rows,
	bound => \&bound,

	new => \&new_name,
	new_like => sub { new_name($last{object}{name} =~ /^(?:\w+\.)?(\w)/) },
	new_table => sub { $last{columns} = []; one_of('', '', '', 's2.') . new_name('t') },
	id => sub { new_column('id') },
	new_column => sub { new_column(new_name('c')) },
	virtual => sub { my $from = expand('<total>'); new_column(new_name('c')) . " int GENERATED ALWAYS AS ($from)" . one_of('', ' VIRTUAL') },
	generated => sub { my $from = expand('<expression>'); new_column(new_name('c')) . " int GENERATED ALWAYS AS ($from) STORED" });

# Mostly the tables that have the columns of the last relation, and no parent.
sub similar_tables
{
	my $shape = sub { join ',', map { "$_->{name} $_->{type}" } parts_of('column', $_[0]{name}) };
	return all('table') if rand() < 0.1;
	return grep { $_ != $last{relation} && !$_->{parent} && $shape->($_) eq $shape->($last{relation}) } all('table');
}

sub expand
{
	my ($template) = @_;
	1 while $template =~ s/\{([^{}]*)\}/one_of(split m{\|}, $1, -1)/e;
	return $template =~ s/<(\w+)(?: (\w))?>/$RULE{$1} ? expand($RULE{$1}) : $PICK{$1}->($2 \/\/ ())/ger;
}

sub template
{
	my ($major) = @_;
	my @all = (@STATEMENTS, map { @{ $SINCE{$_} } } grep { $_ <= $major } sort keys %SINCE);
	my $at = rand sum map { $_->[0] } @all;
	return (grep { ($at -= $_->[0]) < 0 } @all)[0][1];
}

sub statement
{
	my ($catalog, %opt) = @_;
	%objects = ();
	for (@$catalog)
	{
		my %object;
		@object{qw(kind name parent type definition)} = split /\|/, $_, 5;
		push @{ $objects{ $object{kind} } }, \%object;
	}
	my $sql;
	until (defined $sql)
	{
		%last = (columns => []);
		my $template = template($opt{major});
		next if $template =~ s/^!// && $opt{in_block};

		# A query names columns before their relation.
		$sql = eval { relation(all('table', 'view', 'matview')) if all('table'); expand($template) };
		die $@ if !defined $sql && $@ ne "nothing fits\n";
	}
	return $sql;
}

1;
