# Some functions and operators of PostgreSQL's own extensions depend on the session.  No other node evaluates them (src/formats/values/contrib.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', map { "CREATE EXTENSION $_" } qw(isn hstore pg_trgm);
$n1->sql($_, %guest)
  for 'CREATE TYPE dated AS (n int, day date)', 'CREATE TYPE plain AS (n int)', 'CREATE TABLE t (id int PRIMARY KEY, b bool, v text, h hstore, code ean13 UNIQUE)',
  'CREATE FUNCTION verified(d dated, h hstore) RETURNS int IMMUTABLE RETURN (d #= h).n', 'CREATE FUNCTION weak(b bool) RETURNS bool IMMUTABLE RETURN isn_weak(b)',
  'CREATE INDEX ON t (((NULL::plain #= h).n))';

# PostgreSQL 18 declares this one volatile.
like($n1->try('CREATE INDEX ON t (isn_weak(b))', %guest)->{err}, qr/not immutable|must be marked IMMUTABLE/, 'isn_weak() in an index');
$n1->fails($_, '0A000', qr/not immutable|depends on the session/, $_, %guest)
  for 'CREATE INDEX ON t (weak(b))', 'CREATE INDEX ON t ((v::ean13))', 'CREATE INDEX ON t (((NULL::dated #= h).day))',
  'CREATE INDEX ON t (verified(ROW(id, NULL)::dated, h))', 'ALTER TYPE plain ADD ATTRIBUTE day date', 'ALTER TABLE t ADD EXCLUDE USING gist (v gist_trgm_ops WITH %)',
  'CREATE TABLE k (v text) PARTITION BY LIST ((v::isbn))';

$n1->sql($_, %guest)
  for 'CREATE DOMAIN lax AS int CHECK (isn_weak(VALUE > 0))', 'CREATE DOMAIN quoted AS text CHECK (quote_ident(VALUE) <> VALUE)', 'CREATE TYPE named AS (name quoted)';
$n1->fails(q{CREATE VIEW v AS SELECT '{1}'::lax[]}, '42501', qr/while applying a replicated change/, 'a constant of a domain that calls one', %guest);
$n1->fails("CREATE INDEX ON t (($_))", '0A000', qr/not immutable|depends on the session/, "a field of a domain in $_", %guest)
  for '(NULL::named #= h).name', 'populate_record(ROW((NULL::named).name), h) IS NULL';

$n1->fails(q{BEGIN; CREATE FUNCTION step(s ean13, v int) RETURNS ean13 RETURN s; CREATE AGGREGATE a(int) (SFUNC = step, STYPE = ean13, INITCOND = '9780393040029')},
	'0A000', qr/initial state/, 'the initial state of an aggregate', %guest);

$n1->sql($_, %guest)
  for 'ALTER TABLE t ADD CHECK (v::ean13 IS NOT NULL), ADD day date GENERATED ALWAYS AS ((NULL::dated #= h).day) STORED',
  q{SET DateStyle = 'ISO, DMY'; SELECT isn_weak(true); INSERT INTO t (id, v, h) VALUES (1, '9780393040020', 'day=>13/01/2020')};
PaxosSchema::resync($c, $n2);
is($c->same_everywhere('SELECT v, day FROM t', 'constraints and generated columns'), '9780393040020|2020-01-13', '... are evaluated by the origin alone');
done_testing();
