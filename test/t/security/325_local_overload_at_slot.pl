# A local overload on one node does not decide whether ALTER FUNCTION is retried (src/features/ddl/bindings/loadable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %replicated = (options => '-c paxos.ddl=all');
$n1->sql('CREATE FUNCTION f(int) RETURNS int RETURN 1', %replicated);
$n2->sql_after_barrier('CREATE FUNCTION f(text) RETURNS int RETURN 2');

# The trial of ALTER FUNCTION waits at a gate, while a view with a call is created without locks on other nodes.
$n1->sql(<<'SQL');
CREATE TABLE gate ();
CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM public.gate; END';
CREATE EVENT TRIGGER pause ON ddl_command_end WHEN TAG IN ('ALTER FUNCTION') EXECUTE FUNCTION pause();
ALTER EVENT TRIGGER pause ENABLE ALWAYS;
SQL
my $gate = $n1->session;
$gate->query('BEGIN; LOCK gate');
my $alter = $n1->start_sql('ALTER FUNCTION f(int) COST 7', %replicated);
$n1->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted}, 1);
$n2->sql('SET paxos.row_locks = local; CREATE VIEW v AS SELECT f(1)', %replicated);
$gate->close;
is($n1->finish_sql($alter)->{err}, '', 'the statement succeeds');
is($c->same_everywhere(q{SELECT procost FROM pg_proc WHERE oid = 'f(int)'::regprocedure}, 'on both nodes'), 7, 'and has its effect');
done_testing;
