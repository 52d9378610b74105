# What a dropped attribute or column leaves behind must not make a node that joins differ
# (src/features/ddl/deparse/object.c, src/features/ddl/origin/alter.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

$n1->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TYPE c AS (x int, a int, y text);
ALTER TYPE c DROP ATTRIBUTE x, DROP ATTRIBUTE y;
SQL
PaxosSchema::join_anew($c, $n2);
is($_->sql('SELECT ROW(pg_backend_pid())::c IS NOT NULL'), 'f', 'a snapshot keeps dropped attributes: node ' . $_->id) for $n1, $n2;

$n1->sql('CREATE TYPE converted AS (x int, a int); ALTER TYPE converted DROP ATTRIBUTE x; SELECT paxos_replicate_database()');
is($n2->sql_after_barrier('SELECT ROW(pg_backend_pid())::converted IS NOT NULL'), 'f', 'so does the conversion of a database');

$n1->sql('CREATE TABLE t (id int PRIMARY KEY, x text); ALTER TABLE t DROP x');
PaxosSchema::same_after_snapshot($c);
is(join(' ', map { $_->sql(q{SELECT reltoastrelid <> 0 FROM pg_class WHERE relname = 't'}) } $n1, $n2), 't f', 'only one node has a TOAST table');
$_->fails('ALTER TABLE t ADD y int, SET (toast.bogus = 1)', '22023', qr/bogus/, 'an invalid option for it: node ' . $_->id) for $n1, $n2;
is($n2->try('ALTER TABLE t ADD y int, SET (toast.autovacuum_enabled = off)')->{err}, '', 'a valid one');
$c->same_everywhere(q{SELECT relnatts FROM pg_class WHERE relname = 't'}, 'the nodes have the same columns');
done_testing;
