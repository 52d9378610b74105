# The advance check looks for a cast even if the nodes' role has no USAGE on the schema of its type (src/features/ddl/origin/members.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %alice = (user => 'alice');

# Without a cast of the same kind, the check need not look up the type.
$_->sql('CREATE ROLE alice LOGIN; CREATE CAST (int AS point) WITH INOUT') for $n1, $n2;
$n1->sql(q{SET paxos.ddl = 'all'; CREATE SCHEMA app AUTHORIZATION alice});
$n1->sql(q{SET paxos.ddl = 'all'; CREATE TYPE app."it's" AS ENUM ('1')}, %alice);
for my $type (q{app."it's"}, q{app."it's"[]})
{
	my $cast = "CREATE CAST (int AS $type) WITH INOUT";
	my $table = "CREATE TABLE app.t (id int PRIMARY KEY, v $type DEFAULT (1 + 0)::$type) USING paxos";
	$n1->sql($cast, %alice);
	$c->await_equal;
	like($n1->try($table, %alice)->{err}, qr/missing or differs/, "$type: a node lacks the cast");
	$n2->sql($cast, %alice);
	is($n1->try($table, %alice)->{err}, '', "$type: all nodes have it");
	$n1->sql('DROP TABLE app.t');
}
$n1->sql(q{SET paxos.ddl = 'all'; CREATE TYPE e AS ENUM ('1'); RESET paxos.ddl; CREATE CAST (int AS e) WITH INOUT});
$c->await_equal;
$n1->fails('CREATE TABLE app.t (v e DEFAULT (1 + 0)::e) USING paxos', '55000', qr/missing or differs/, "the cast of a superuser's type", %alice);
done_testing;
