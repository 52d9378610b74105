# Before its minor releases of 2026, PostgreSQL lets an overload be dropped while a new definition is bound to it.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION ok(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT true'};
$c->await_equal;
$n2->sql("$LOCAL CREATE FUNCTION ok(int) RETURNS bool RETURN false", user => 'guest');

# This has the same effect in any release.
$n2->sql(qq{$LOCAL CREATE FUNCTION vanish() RETURNS event_trigger LANGUAGE plpgsql AS
		'BEGIN DELETE FROM pg_proc WHERE proname = ''ok'' AND proowner = ''guest''::regrole; END';
	CREATE EVENT TRIGGER vanish ON ddl_command_end EXECUTE FUNCTION vanish(); ALTER EVENT TRIGGER vanish ENABLE REPLICA});
my $at = $n2->log_size;
$n2->stop;
$n1->sql('CREATE FUNCTION caller() RETURNS bool RETURN ok(1)');
$n2->start;
PaxosCluster::poll('node 2 to parse the statement',
	sub { $n2->log_since($at) =~ /was dropped while/ || $n2->sql("$LOCAL SELECT to_regproc('caller') IS NOT NULL") eq 't' });
$n2->sql("$LOCAL DROP FUNCTION IF EXISTS ok(int)");
$c->await_equal;
is($n2->try('SELECT caller()')->{out} =~ s/\s+//r, 't', 'the node applies the statement again');

done_testing;
