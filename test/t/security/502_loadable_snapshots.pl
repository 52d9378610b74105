# Nothing that an ordinary role defines or stores keeps a snapshot from loading.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 60s\npaxos.ddl = all\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $setup = "SET paxos.ddl = 'tables'; CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app;"
  . 'CREATE EXTENSION isn; CREATE EXTENSION seg';
$_->sql($setup) for $c->nodes;

# ---- values without a working binary form ----

$n1->sql(<<'END', %app);
CREATE DOMAIN book AS isbn13;
CREATE TYPE pair AS (a int, b int2vector);
CREATE TABLE isbns (id int PRIMARY KEY, v isbn13, note text, bytes bytea, at timestamptz, f float8, twice int GENERATED ALWAYS AS (id * 2) STORED) USING paxos;
INSERT INTO isbns VALUES (1, '978-0-393-04002-9', E'a\tb\nc\rd\\N\\', '\x00ff5c', '2020-01-01 12:00+05', 0.1::float8 + 0.2),
	(2, NULL, E'\\.', '', 'infinity', 'NaN'), (3, NULL, '', NULL, NULL, NULL);
INSERT INTO isbns (id, note) SELECT i, repeat('x', 1000) FROM generate_series(4, 2500) i;
CREATE TABLE books (v book[]) USING paxos;
INSERT INTO books VALUES ('{978-0-393-04002-9}'), (NULL);
CREATE TABLE vectors (v int2vector) USING paxos;
INSERT INTO vectors VALUES (''), ('1 2'), ('');
CREATE TABLE pairs (v pair) USING paxos;
INSERT INTO pairs VALUES (ROW(1, ''));
CREATE TABLE segs (v seg) USING paxos;
INSERT INTO segs VALUES ('1 .. 2');
END

# ---- objects that cannot be created in any order ----

$n1->sql(<<'END', %app);
CREATE VIEW a AS SELECT 1 AS x;
CREATE VIEW b AS SELECT x FROM a;
CREATE FUNCTION from_b() RETURNS int RETURN (SELECT x FROM b);
CREATE FUNCTION seven() RETURNS int RETURN 7;
CREATE DOMAIN counted AS int DEFAULT seven();
CREATE FUNCTION zero() RETURNS counted RETURN 0;
CREATE TABLE counts (n counted) USING paxos;
END
$n1->fails($_, '0A000', qr/would depend on itself/, $_, %app)
  for 'CREATE OR REPLACE VIEW a AS SELECT x FROM b', 'CREATE OR REPLACE VIEW a AS SELECT from_b() AS x',
  'CREATE OR REPLACE VIEW a AS SELECT x FROM a', 'CREATE OR REPLACE FUNCTION seven() RETURNS int RETURN seven()',
  q{CREATE OR REPLACE VIEW a AS SELECT 'a'::regclass::int AS x}, q{CREATE OR REPLACE VIEW a AS SELECT ('(1)'::a).x},
  'ALTER DOMAIN counted SET DEFAULT 1::counted + 1', 'ALTER DOMAIN counted SET DEFAULT zero()', 'BEGIN; CREATE OR REPLACE VIEW a AS SELECT x FROM b; COMMIT';
$n1->fails($_, '0A000', qr/would depend on a consensus table/, $_, %app)
  for 'CREATE OR REPLACE FUNCTION seven() RETURNS int RETURN (SELECT count(*) FROM counts)',
  'CREATE FUNCTION rows() RETURNS int RETURN (SELECT count(*) FROM segs); CREATE DOMAIN late AS int DEFAULT rows()';

# ---- a long chain with 2^110 paths, whose oldest object has to come last ----

$n1->sql(<<'END', %app);
CREATE VIEW top AS SELECT 1 AS x;
CREATE FUNCTION f0() RETURNS int RETURN 1;
CREATE FUNCTION f1() RETURNS int RETURN 1;
DO $$ BEGIN FOR i IN 2 .. 110 LOOP
	EXECUTE format('CREATE FUNCTION f%s() RETURNS int RETURN f%s() + f%s()', i, i - 1, i - 2);
END LOOP; END $$;
CREATE OR REPLACE VIEW top AS SELECT f110() AS x;
END

my $new = $c->add_server;
$new->start;
$new->create_extension;
$new->sql($setup);
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
ok($new->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded'), 'a new node loads a snapshot');
for (qw(isbns books vectors pairs segs paxos.objects))
{
	my $row = $_ eq 'paxos.objects' ? 'definition' : 't::text';
	my $digest = "SELECT count(*), md5(string_agg($row, '|' ORDER BY $row)) FROM $_ t";
	is($new->sql($digest), $n1->sql($digest), "with the same $_");
}

done_testing();
