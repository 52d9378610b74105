# The text of IS DISTINCT FROM and similar constructs does not name their operator.  A policy must not come to hide other
# rows than its author has said, nor a constraint differ between nodes (src/tables/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
$n1->sql($_) for 'CREATE EXTENSION citext', 'CREATE TABLE t (id int, c citext) USING paxos', q{CREATE TABLE kept (c citext CHECK (c IS DISTINCT FROM 'a'))};

$n1->fails($_, '0A000', qr/with operator \S+ cannot be part of a replicated definition/, $_)
  for q{CREATE POLICY p ON t USING (c IS DISTINCT FROM 'secret')}, q{CREATE UNIQUE INDEX ON t (nullif(c, 'a'))},
  q{ALTER TABLE t ADD CHECK ((id, c) < (1, 'a'))}, 'ALTER TABLE kept SET ACCESS METHOD paxos',
  map { "CREATE VIEW v AS SELECT $_" } q{CASE c WHEN 'a' THEN 1 END FROM t}, '1 FROM t JOIN t u USING (id, c)', '(id, c) IN (TABLE t) FROM t';

$n1->sql(q{INSERT INTO t VALUES (1, 'A')});
$n1->sql(q{CREATE VIEW v AS SELECT c = 'a' AND c IN (SELECT c FROM t) AND (c, c) <= ('a', 'a') AND id IS DISTINCT FROM 2 FROM t});
is($n1->sql('TABLE v'), 't', 'operators that the text can name are accepted');

done_testing();
