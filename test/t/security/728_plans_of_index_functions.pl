# When a name in the function of an index gets another meaning, no session keeps the old one in a cached plan.  Its rows
# could fail on all other nodes (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION folded(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql SET search_path = public AS 'BEGIN RETURN lower(v); END'},
  'CREATE TABLE t (v varchar)', 'CREATE INDEX ON t (folded(v))', 'GRANT INSERT ON t TO guest';
$c->await_equal;

my @sessions = map { $_->session(user => 'guest') } $n1, $n2;
is($_->query(q{SET paxos.statement_timeout = '10s'; SELECT folded('A')}), 'a', 'a session has a plan') for @sessions;
$n1->sql('CREATE FUNCTION lower(v varchar) RETURNS text IMMUTABLE RETURN (1 / (length(v) - 1))::text', user => 'guest');
$c->await_equal;
like($_->query(q{INSERT INTO t VALUES ('A')}), qr/22012/, 'the row fails on its origin') for @sessions;
$_->close for @sessions;

done_testing();
