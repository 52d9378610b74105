# While ALTER TABLE stores the rows of a table again, no query sees a part of them (src/features/ddl/origin/rewrite.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql('SELECT paxos_replicate_database()');
$n->sql(<<'SQL');
CREATE TABLE parent (k int PRIMARY KEY);
CREATE TABLE t (k int PRIMARY KEY REFERENCES parent);
CREATE TABLE parted (k int) PARTITION BY LIST (k);
CREATE TABLE one PARTITION OF parted FOR VALUES IN (1);
CREATE TABLE others PARTITION OF parted DEFAULT;
INSERT INTO parent VALUES (1), (2), (3);
INSERT INTO t TABLE parent;
INSERT INTO parted TABLE parent;
CREATE FUNCTION n_stable() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM public.t';
CREATE FUNCTION run(query text, OUT result bigint) LANGUAGE plpgsql AS 'BEGIN EXECUTE query INTO result; END';
SQL
my $s = $n->session;
like($s->query("ALTER TABLE $_"), qr/55006: cannot access table/, $_)
  for 't ADD a bigint DEFAULT n_stable(), ADD id serial',
  q{t ADD b bigint DEFAULT run('SELECT count(*) FROM t')},
  q{t ADD c serial CHECK (n_stable() = 0)},
  q{t ADD d bigint DEFAULT run('DELETE FROM parent WHERE k = 3 RETURNING k')},
  q{parted ADD e bigint DEFAULT run('SELECT count(*) FROM others')};
is($s->query('SELECT count(*) FROM t JOIN parent USING (k)'), 3, 'the foreign key holds');
is($s->query(q{ALTER TABLE t ADD f bigint DEFAULT run('SELECT count(*) FROM parted'); SELECT sum(f) FROM t}), 9, 'a default can read other tables');
is($s->query('ALTER TABLE t ALTER f TYPE int USING f + n_stable(); SELECT sum(f) FROM t'), 18, 'a conversion can read its table');
$s->close;
done_testing;
