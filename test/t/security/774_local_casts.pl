# Neither a replicated definition nor the function of an index uses a cast that other nodes lack.  All of them would stop
# (src/features/gate/function_rules.c, src/features/ddl/bindings/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = q{SET paxos.ddl = 'tables'};
$_->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest') for $c->nodes;
$n1->sql($_, %guest)
  for q{SET paxos.ddl = 'all'; CREATE TYPE kept AS ENUM ('1')}, 'CREATE CAST (kept AS int) WITH INOUT',
  'CREATE TABLE converted (v kept CHECK (v::int > 0))', 'CREATE VIEW shown AS SELECT v::int FROM converted',
  q{CREATE FUNCTION number(kept) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1::int'}, 'CREATE INDEX ON converted (number(v))',
  q{INSERT INTO converted VALUES ('1')};

# Outside a replicated database, a cast can be created on each node.
$n1->sql($_, %guest) for q{SET paxos.ddl = 'all'; CREATE TYPE level AS ENUM ('1')}, 'CREATE TABLE spread (v int, w int) USING paxos';
$c->await_equal;
my $cast = 'CAST (int AS level)';
my @uses = (q{ALTER TABLE spread ADD CHECK (v::level IS NOT NULL)}, 'ALTER TABLE spread ALTER w TYPE level');
$n1->sql("CREATE $cast WITH INOUT AS ASSIGNMENT", %guest);
$n1->fails($_, '55000', qr/cast from integer to public.level is missing/, "on one node: $_", %guest) for @uses;
$_->sql("CREATE $cast WITH INOUT AS ASSIGNMENT", %guest) for ($c->nodes)[ 1, 2 ];
ok($n1->try($_, %guest)->{ok}, "on all nodes: $_") for @uses;
$n1->sql('DROP TABLE spread');
$_->sql_after_barrier("DROP $cast") for $c->nodes;

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(q{INSERT INTO converted VALUES ('1')}, %guest);
is($c->same_everywhere('SELECT sum(number(v)) FROM converted', 'a replicated cast'), 2, 'can be used');

$n1->sql($_, %guest)
  for q{CREATE TYPE grade AS ENUM ('1', 'a')}, 'CREATE FUNCTION rank_of(grade) RETURNS int IMMUTABLE RETURN 1',
  map { "CREATE TABLE $_ (v grade)" } qw(verified assigned polymorphic);
$n1->sql($_)
  for q{CREATE FUNCTION assigned(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE g grade := v; BEGIN RETURN g; END'},
  q{CREATE FUNCTION polymorphic(v anyelement) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v; END'},
  'CREATE TABLE words (v text)', 'CREATE INDEX ON words (assigned(v))', 'CREATE INDEX ON polymorphic (polymorphic(v))',
  'CREATE TABLE numbers (v int)', 'CREATE INDEX ON numbers (polymorphic(v))', 'GRANT ALL ON words TO guest';

$n1->sql("$LOCAL; CREATE CAST (grade AS int) WITH FUNCTION rank_of AS ASSIGNMENT", %guest);
$n1->sql("INSERT INTO numbers VALUES (1)");
$n2->sql('INSERT INTO numbers VALUES (2)');
is($c->same_everywhere('SELECT count(*) FROM numbers', 'a local cast of another type'), 2, 'does not stop its node');

my $s = $n1->session(%guest);
$s->query(q{SET paxos.statement_timeout = '10s'});
like($s->query("INSERT INTO $_ VALUES ('a')"), qr/42501/, "$_: no row is written with it") for qw(words polymorphic);
$s->query(q{DO $$DECLARE g grade := 'a'; n int := g; BEGIN END$$});
$n1->sql("$LOCAL; DROP CAST (grade AS int)", %guest);
like($s->query(q{INSERT INTO words VALUES ('a')}), qr/22P02/, 'nor with what PL/pgSQL has kept of it');
$s->close;

$n1->sql("$LOCAL; CREATE CAST (grade AS int) WITH INOUT", %guest);
$n1->sql(q{CREATE FUNCTION verified(grade) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1::int'}, %guest);
$n1->fails('CREATE INDEX ON verified (verified(v))', '0A000', qr/cast from grade to integer, which is local/, 'no index is created with it', %guest);
$n1->fails($_, '0A000', qr/cast from \S*grade to integer cannot be part/, $_, %guest)
  for 'ALTER TABLE verified ADD CHECK (v::int > 0)', 'ALTER TABLE verified ALTER v TYPE int USING v::int', q{CREATE TABLE defaulted (n int DEFAULT '1'::grade::int)},
  'CREATE POLICY p ON verified USING (v::int > 0)', 'CREATE VIEW w AS SELECT v::int FROM verified',
  'CREATE TRIGGER t BEFORE UPDATE ON verified FOR EACH ROW WHEN (old.v::int > 0) EXECUTE FUNCTION suppress_redundant_updates_trigger()';
$c->await_equal;

done_testing();
