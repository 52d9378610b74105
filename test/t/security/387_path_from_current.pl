# SET search_path FROM CURRENT keeps its meaning on all nodes, however the path is spelled (src/features/ddl/deparse/function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

sub with_path
{
	my ($path, $sql) = @_;
	return $n1->sql("SELECT set_config('search_path', \$\$$path\$\$, false); $sql");
}

# The name and the default of the argument look like the clause.
sub create
{
	my ($name, $path) = @_;
	return with_path($path, qq{CREATE FUNCTION public.$name("'\n SET search_path TO " text = '"\n SET search_path TO ')}
		  . ' RETURNS name[] SET search_path FROM CURRENT RETURN current_schemas(false)');
}

$n1->sql(q{SET paxos.ddl = 'all'; CREATE SCHEMA admin; CREATE SCHEMA "It's"; CREATE TABLE t (id int PRIMARY KEY, path name[]) USING paxos});
with_path('Admin', 'CREATE FUNCTION public.stamp() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT'
	  . q{ AS 'BEGIN NEW.path := current_schemas(false); RETURN NEW; END'});
$n1->sql('CREATE TRIGGER stamp BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION stamp()');
$n2->sql('SELECT paxos_barrier()');
is($n2->sql('INSERT INTO t VALUES (1) RETURNING path'), '{admin}', 'a trigger function that CREATE TRIGGER copies');
$c->await_equal;
$c->add_newcomer('n3', cut => -1);
is($c->node(3)->sql('INSERT INTO t VALUES (2) RETURNING path'), '{admin}', '... or a snapshot');

create('converted', q{Admin,"It's"});
$n1->sql('SELECT paxos_replicate_database()');
create('created', q{Admin,"It's"});
create('empty', '');
is($c->same_everywhere("SELECT $_()", "a function that is $_"), q{{admin,It's}}, '... has both schemas') for qw(converted created);
is($c->same_everywhere('SELECT empty()', 'an empty path'), '{}', '... stays empty');

done_testing;
