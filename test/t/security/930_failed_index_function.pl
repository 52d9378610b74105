# Text that an index parses is computed separately (src/formats/tables/parsed_text.c).  If a function fails there, but is
# simplified away in the index, nothing of its call remains: no setting, no user and no state of PL/pgSQL.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA mine AUTHORIZATION app',
  'GRANT CREATE ON SCHEMA public TO app', <<'END';
CREATE FUNCTION procedural(v int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN (1 / v)::text; END';
CREATE FUNCTION definer(v int) RETURNS text IMMUTABLE SECURITY DEFINER RETURN (1 / v)::text;
CREATE FUNCTION caller(v int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'called as %', current_user; RETURN '1'; END$$;
GRANT EXECUTE ON FUNCTION procedural, definer, caller TO app
END

sub unused { my ($call) = @_; return "coalesce(${call}::jsonb || NULL::jsonb, '1')"; }

$n1->sql($_, %app)
  for 'CREATE FUNCTION with_path(v int) RETURNS text IMMUTABLE SET search_path = mine RETURN (1 / v)::text',
  'CREATE FUNCTION mine.array_length(a int[], d int) RETURNS int IMMUTABLE RETURN a[1]',
  'CREATE TABLE other (v int)', 'CREATE INDEX ON other (with_path(v))',
  'CREATE TABLE t (v int, a int[])', q{INSERT INTO t VALUES (0, '{1}')},
  'CREATE INDEX i ON t (' . unused('with_path(v)') . ', array_length(a, 1))';
unlike($_->sql_after_barrier(q{SELECT pg_get_indexdef('i'::regclass)}), qr/mine/, 'the search path of a failed function does not remain')
  for $n1, $n2;

$n1->sql($_, %app) for 'CREATE TABLE d (v int)', 'CREATE INDEX ON d (' . unused('definer(v)') . ', ' . unused('caller(v)') . ')';
my $from = $n1->log_size;
$n1->sql('INSERT INTO d VALUES (0)', %app);
is(join(',', $n1->log_since($from) =~ /called as (\w+)/g), 'app', 'nor does its user');

$n1->sql($_, %app) for 'CREATE TABLE p (id int PRIMARY KEY, v int)', 'CREATE INDEX ON p (' . unused('procedural(v)') . ')', <<'END';
CREATE FUNCTION write_and_alter(i int) RETURNS text LANGUAGE plpgsql
  AS $$BEGIN INSERT INTO p VALUES (i, 0); EXECUTE format('ALTER TABLE p ADD c%s int', i); RETURN repeat('x', i); END$$
END
is($n1->try('DO $$DECLARE s text; BEGIN s := write_and_alter(1); COMMIT; s := s || write_and_alter(2); COMMIT; END$$', %app)->{err},
	'', 'PL/pgSQL continues');
is($n1->try('INSERT INTO p SELECT g, g % 2 FROM generate_series(3, 60000) g', %app)->{err}, '', 'so does a write set in parts');
is($n2->sql('SELECT count(*) FROM p'), 60_000, 'all rows arrive');
ok($c->await_equal, 'the nodes are equal');

done_testing();
