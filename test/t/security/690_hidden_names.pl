# Names that no parsed expression shows keep their meaning (src/features/gate/function_uses.c, src/features/ddl/deparse/round_trip.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql('SELECT paxos_replicate_database(); CREATE ROLE app LOGIN; CREATE SCHEMA lib; GRANT ALL ON SCHEMA lib TO app; CREATE TABLE t (id serial, a text)');
my $admin = $n->session;
my $insert = q{INSERT INTO t (a) VALUES ('a')};
for my $case (
	[ 'COLLATION', 'FROM "C"', 'text COLLATE meant' ],
	[ 'TEXT SEARCH CONFIGURATION', '(COPY = simple)', q{regconfig := 'meant'} ],
	[ 'TEXT SEARCH DICTIONARY', '(TEMPLATE = simple)', q{regdictionary := 'meant'} ])
{
	my ($kind, $definition, $declaration) = @$case;
	$n->sql(<<"SQL");
CREATE $kind meant $definition;
CREATE FUNCTION lib.f(a text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$DECLARE x $declaration; BEGIN RETURN a; END\$\$;
CREATE INDEX ON t (lib.f(a));
SQL
	is($admin->query($insert), '', "a declaration can name a $kind");
	is($n->try("CREATE $kind lib.meant $definition", user => 'app')->{sqlstate}, '42501', 'a replicated one cannot hide it');
	$admin->query($insert);
	$n->sql("SET paxos.ddl = tables; CREATE $kind lib.meant $definition", user => 'app');
	like($admin->query($insert), qr/42501.*cannot use $kind meant of an ordinary role/i, 'nor can a local one');
	$n->sql("DROP FUNCTION lib.f CASCADE; DROP $kind lib.meant; DROP $kind meant");
}

$n->sql(<<'SQL');
CREATE VIEW v AS SELECT a FROM t WHERE id IN (VALUES (1), (2) ORDER BY 1 LIMIT 1);
CREATE FUNCTION f(last_value int) RETURNS int RETURN (SELECT $1 FROM t_id_seq);
SQL
like($n->try($_)->{err}, qr/0A000.*would invalidate/, $_) for 'ALTER TABLE t RENAME TO "*VALUES*"', 'ALTER SEQUENCE t_id_seq RENAME TO f';
is($n->try($_)->{err}, '', $_) for 'ALTER TABLE t RENAME TO u', 'ALTER SEQUENCE t_id_seq RENAME TO g';

my $from = 'FROM (SELECT 1 AS id, 2 AS id) s';
is($n->try("CREATE VIEW j AS SELECT $_ $from")->{sqlstate}, '0A000', "the text would rename a key of $_") for 'to_jsonb(s)', 'json_agg(s)';
is($n->try("CREATE VIEW j AS SELECT $_")->{sqlstate}, '0A000', "or of $_")
  for "to_json(r) FROM (SELECT s AS r $from) o", 'to_json(f) FROM unnest(ARRAY[1], ARRAY[2]) f',
  'to_json(j) FROM ((SELECT 1 AS id) a CROSS JOIN (SELECT 2 AS id) b) j';
is($n->try("CREATE VIEW j AS SELECT $_; DROP VIEW j")->{err}, '', $_) for "to_json(count(s)) $from", "s::text, s IS NULL $from", 'to_jsonb(s) FROM (SELECT 1 AS id, 2) s', 'json_agg(s) FROM (VALUES (1, 2)) s(a)';

done_testing;
