# A function does not get the exemptions of an event trigger by its result type (src/features/gate/user_code.c).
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
for my $step ('SELECT', q{CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION f()}, 'ALTER EVENT TRIGGER e DISABLE')
{
	$node->sql("SET paxos.ddl = tables; $step");
	is($node->try('BEGIN; CREATE TABLE t (g bool GENERATED ALWAYS AS (f() IS NULL) STORED); ROLLBACK', user => 'app')->{sqlstate},
		'42501', "an expression cannot call it after $step");
}

done_testing;
