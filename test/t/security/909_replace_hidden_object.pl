# CREATE OR REPLACE is about the object in the creation schema, whichever one the search path finds (src/features/ddl/origin/object_statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app';
$n1->sql($_, %app) for 'CREATE FUNCTION public.abs(int) RETURNS int RETURN 1', 'CREATE VIEW v AS SELECT 1 AS a',
  'CREATE FUNCTION f() RETURNS int RETURN 1';

$n1->sql('SET paxos.ddl = tables; CREATE OR REPLACE FUNCTION abs(int) RETURNS int RETURN 2', %app);
is($n2->sql_after_barrier('SELECT public.abs(0)'), 2, 'a function that pg_catalog hides is replaced on all nodes');

my $session = $n1->session(%app);
$session->query($_) for 'SET paxos.ddl = tables', 'CREATE OR REPLACE TEMP VIEW v AS SELECT 3 AS a', 'CREATE OR REPLACE VIEW v AS SELECT 2 AS a';
is($n2->sql_after_barrier('TABLE v'), 2, 'so is a view that a temporary one hides');
is($session->query('TABLE v'), 3, 'which stays');
$session->query($_) for 'DROP VIEW pg_temp.v', 'CREATE TEMP TABLE brief AS SELECT 4 AS a', 'CREATE OR REPLACE VIEW v AS TABLE brief';
is($session->query('SELECT * FROM v, public.v AS replicated'), '4|2', 'a view of a temporary table is temporary, and replaces nothing');

$n1->sql('CREATE SCHEMA app AUTHORIZATION app');
$n1->sql(q{SET statement_timeout = '20s'; CREATE OR REPLACE FUNCTION f() RETURNS int RETURN 2}, %app);
is($n2->sql_after_barrier('SELECT app.f(), public.f()'), '2|1', 'a function in a later schema is left alone');

done_testing;
