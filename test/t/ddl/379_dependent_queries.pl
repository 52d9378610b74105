# Only the origin judges the queries that depend on an altered table, and it misses none (src/features/ddl/bindings/loadable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

# ---- a view is created after the origin has looked ----

$n1->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TABLE member (name text PRIMARY KEY) USING paxos;
CREATE FUNCTION members() RETURNS SETOF member LANGUAGE sql AS 'TABLE public.member';
SQL
$c->await_equal;
my $view = q{SET paxos.ddl = 'all'; CREATE VIEW numbered AS SELECT n FROM members() WITH ORDINALITY m (name, n)};
like($c->overtake($n2, $view, $n1, 'ALTER TABLE member ADD salary int')->{err}, qr/0A000: .* would invalidate .*numbered/, 'the new view is checked');

# ---- the view has a generated alias on one node only ----

$n1->sql($_) for 'CREATE TABLE t (a int PRIMARY KEY)', 'CREATE VIEW v AS SELECT a FROM t', 'ALTER TABLE t RENAME TO old', 'SELECT paxos_replicate_database()';
$c->await_equal;
$_->sql("ALTER TABLE old ADD by_$_->{number} int") for $n2, $n1;
is($_->sql_after_barrier(q{SELECT relnatts FROM pg_class WHERE relname = 'old'}), 3, "node $_->{number} has the new columns") for $n1, $n2;
done_testing;
