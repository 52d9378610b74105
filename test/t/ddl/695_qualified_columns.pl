# DDL can qualify a column with the schema of its table, also where the origin computes the rows (src/features/ddl/origin/rewrite.c).
use strict;
use warnings;
use PaxosPlain;
use Test::More;

my $c = PaxosPlain::cluster();
my $n = $c->node(1);
PaxosPlain::same_output($n, 'the statements have the results of PostgreSQL', <<'SQL');
CREATE SCHEMA s
CREATE TABLE s.t (id int PRIMARY KEY, a int, b int)
INSERT INTO s.t VALUES (1, 2, 3)
ALTER TABLE s.t ADD CHECK (s.t.a > 0), ADD CHECK (s.t.* IS DISTINCT FROM NULL)
ALTER TABLE s.t ADD c int CHECK (s.t.c > 0), ADD d int GENERATED ALWAYS AS (s.t.id + 1) STORED
ALTER TABLE s.t ALTER b TYPE bigint USING s.t.b + 1
ALTER TABLE s.t ALTER b TYPE numeric USING s.t.b + floor(random())
ALTER TABLE s.t ADD EXCLUDE ((s.t.a + 1) WITH =) WHERE (s.t.b > 0)
ALTER TABLE s.t ADD CHECK (public.t.a > 0)
ALTER TABLE s.t ADD CHECK (s.t.missing > 0)
ALTER TABLE s.t ADD CHECK (s.other.a > 0)
CREATE TABLE s.p (k int, v int) PARTITION BY LIST (k)
CREATE TABLE s.rest PARTITION OF s.p DEFAULT
CREATE TABLE s.one PARTITION OF s.p (CHECK (s.one.v > 0)) FOR VALUES IN (1) PARTITION BY LIST ((s.one.k + 1))
CREATE INDEX ON s.p ((s.p.k + 1)) WHERE s.p.k > 0
INSERT INTO s.p VALUES (2, 5)
ALTER TABLE s.p ALTER v TYPE bigint USING s.p.v + floor(random())
SQL
PaxosPlain::same_contents($c, 'on all nodes');
is($n->try('ALTER TABLE s.t ADD CHECK (postgres.s.t.id > 0)')->{err}, '', 'the database can be named, too');

$n->sql('CREATE FUNCTION ok(s.t) RETURNS bool RETURN true');
$n->fails('ALTER TABLE s.t ADD CHECK (ok(s.t.*))', '0A000', qr/refers to a consensus table itself/, 'a call with the whole row is still checked');

$n->sql('SELECT paxos_unreplicate_database()');
is($n->try('CREATE POLICY positive ON s.t USING (s.t.a > 0)')->{err}, '', 'a policy, in a database that is not replicated');

done_testing;
