# The extension's queries on the catalogs are not compiled.  With a large schema, that would make a conversion take
# minutes, during which writes wait (src/base/own_objects.c, src/features/ddl/deparse/query.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my $n = $c->node(1);
plan skip_all => 'this server has no JIT compiler' if $n->sql('SELECT pg_jit_available()') ne 't';
$n->sql('CREATE TABLE t (id serial PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE t1 PARTITION OF t DEFAULT');

my $session = $n->session;
sub has_compiled { return PaxosCluster::Node::slurp("/proc/$session->{pid}/maps") =~ /llvmjit/ ? 1 : 0; }

$session->query('SET jit = on; SET jit_above_cost = 100');
is($session->query('SELECT paxos_replicate_database()') . has_compiled(), '0', 'a conversion');
is($session->query('ALTER TABLE t ADD v int') . has_compiled(), '0', 'DDL');
is($session->query('SELECT count(*) FROM generate_series(1, 100000)') . has_compiled(), '1000001', "the session's own queries are compiled");

done_testing;
