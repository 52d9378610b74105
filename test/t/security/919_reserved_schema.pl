# The CREATE privilege on schema paxos lets no role put an object of any kind there (src/features/guard/install.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql('CREATE ROLE app LOGIN; GRANT ALL ON SCHEMA paxos, public TO app; GRANT CREATE ON DATABASE postgres TO app');
$n->sql(q{CREATE TABLE t (a int, b int); CREATE COLLATION mine (locale = 'C')}, user => 'app');

like($n->try($_, user => 'app')->{err}, qr/schema "paxos" is reserved/, $_)
  for 'CREATE OPERATOR paxos.=== (function = int4eq, leftarg = int, rightarg = int)',
  q{CREATE COLLATION paxos.c (locale = 'C')}, 'ALTER COLLATION mine SET SCHEMA paxos',
  'CREATE TEXT SEARCH CONFIGURATION paxos.c (copy = simple)', 'CREATE STATISTICS paxos.s ON a, b FROM t',
  'CREATE EXTENSION citext SCHEMA paxos',
  q{SET paxos.ddl = 'all'; CREATE FUNCTION paxos.f() RETURNS int RETURN 1},
  q{SET paxos.ddl = 'all'; CREATE VIEW paxos.v AS SELECT 1},
  'CREATE TABLE paxos.t (id int PRIMARY KEY) USING paxos';

done_testing;
