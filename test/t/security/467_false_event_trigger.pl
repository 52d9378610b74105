# A function does not get the exemptions of an event trigger by its result type (src/hooks/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $node = $c->node(1);

# Like PL/Perl, and unlike PL/pgSQL, this language lets an expression call such a function.
$node->sql($_)
  for q{CREATE FUNCTION lenient() RETURNS language_handler LANGUAGE internal AS 'pg_backend_pid'},
  'CREATE TRUSTED LANGUAGE lenient HANDLER lenient', map { "ALTER EXTENSION plpgsql ADD $_ lenient" } qw(FUNCTION LANGUAGE);
$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';

$node->sql(q{CREATE FUNCTION f() RETURNS event_trigger IMMUTABLE LANGUAGE lenient AS ''}, user => 'app');
is($node->try('BEGIN; CREATE TABLE t (g bool GENERATED ALWAYS AS (f() IS NULL) STORED); COMMIT', user => 'app')->{sqlstate},
	'42501', 'the call is rejected before it reaches the language');

done_testing;
