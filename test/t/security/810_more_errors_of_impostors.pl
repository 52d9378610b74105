# An error is not the result of replicated DDL if it can be due to a local overload of an extension's function, to one in a
# definition that PostgreSQL parses again, or to a local cast (src/features/ddl/bindings/impostor.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql($_, %guest) for 'CREATE TYPE span AS RANGE (subtype = int)', q{CREATE TYPE grade AS ENUM ('a', 'b')};
$n1->sql($_)
  for 'CREATE EXTENSION hstore', 'CREATE TYPE pair AS (a int, b int)',
  q{CREATE FUNCTION keep(p pair, hstore) RETURNS pair IMMUTABLE RETURN p},
  q{CREATE FUNCTION ok(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false'}, 'CREATE FUNCTION ok(span, text) RETURNS int RETURN 1',
  'CREATE TABLE t (id int PRIMARY KEY, p pair, q pair, r span, h hstore)',
  'CREATE TABLE u (id int PRIMARY KEY, p pair, h hstore, k text)', 'CREATE INDEX ON u (id) WHERE exist(h, k)',
  q{INSERT INTO t VALUES (1, '(1,2)', '(1,2)', '[2,3)', 'a=>7')}, 'GRANT SELECT ON t TO guest',
  'ALTER TABLE t ENABLE ROW LEVEL SECURITY', 'CREATE POLICY everybody ON t USING (true)';
$n2->sql_after_barrier('SELECT');

# Other nodes try a policy in advance, unless its transaction has changed the table.
sub unasked { my ($sql) = @_; return $sql =~ /^CREATE POLICY/ ? "BEGIN; ALTER TABLE t ALTER id SET STATISTICS 5; $sql; COMMIT" : $sql }

# Node 2 has the object while node 1 executes the statement.  Returns whether node 2 has waited for it to be dropped.
sub waits
{
	my ($object, $definition, $sql) = @_;
	my $at = $n2->log_size;
	$n2->sql("$LOCAL; CREATE $object $definition", %guest);
	$n1->try("SET paxos.row_locks = local; " . unasked($sql));
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	my $objects = sub { $n2->log_since($at) =~ /is local to this node|belongs to role "guest"/ };
	PaxosCluster::poll('node 2 to meet the command', sub { $objects->() || $n2->sql("SELECT applied >= $applied FROM paxos.status") eq 't' });
	my $waited = $objects->();
	$n2->sql("$LOCAL; DROP $object", %guest);
	$n2->poll_sql("SELECT applied >= $applied FROM paxos.status");
	return $waited;
}

$n2->sql("$LOCAL; CREATE OPERATOR #= (LEFTARG = pair, RIGHTARG = hstore, FUNCTION = keep)", %guest);
$n1->sql('ALTER TABLE t ALTER q TYPE int USING (q #= h).a');
is($n2->sql_after_barrier('SELECT q FROM t'), 7, "an extension's operator in USING is evaluated by the origin");

my @cast = ('CAST (span AS text)', 'WITH INOUT AS IMPLICIT');
ok(!waits($cast[0], 'WITH INOUT', 'ALTER TABLE t ADD CHECK (id > 1)'), 'beside an explicit cast, the node gets past an error of the rows');
is($n2->sql('SELECT state FROM paxos.snapshot_progress'), 'loaded', 'with a snapshot');
ok(!waits('CAST (grade AS text)', $cast[1], 'ALTER TABLE t ADD CHECK (id > 1)'), 'a cast of an unrelated type is not blamed');
ok(!waits('DOMAIN exist', 'AS int', q{ALTER TABLE t ADD CHECK (exist(h, 'z'))}), 'nor is a namesake of a function that matches exactly');

my @overload = ('FUNCTION hstore(pair)', 'RETURNS int RETURN 1');
ok(waits(@overload, q{CREATE POLICY one ON t AS RESTRICTIVE USING (hstore(p) ? 'z')}), "an overload of an extension's function");
is($n2->sql("$LOCAL; SELECT count(*) FROM t", %guest), 0, 'the policy hides the row');
ok(waits(@cast, 'CREATE POLICY two ON t AS RESTRICTIVE USING (ok(r, r))'), 'a cast that leads to another function');
ok(waits(@overload, q{CREATE INDEX ON u (id) WHERE hstore(p) ? 'a'}), 'an overload in a predicate that is checked first');
ok(waits('FUNCTION exist(hstore, varchar)', 'RETURNS int RETURN 1', 'ALTER TABLE u ALTER k TYPE varchar'),
	'an overload in an index that is parsed again');

my $DEFINITIONS = q{SELECT (SELECT count(*) FROM pg_policy WHERE polrelid = 't'::regclass),
	(SELECT count(*) FROM pg_index WHERE indrelid = 'u'::regclass), pg_typeof((NULL::u).k)};
is($n2->sql("$LOCAL; $DEFINITIONS"), '3|3|character varying', 'the node has all definitions');

done_testing();
