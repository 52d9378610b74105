# Two replicated databases on the same servers share their roles: the rules of docs/roles.md, "Several clusters on one server".
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, database => 'shop', conf => "paxos.database = 'shop, mail'\nmax_worker_processes = 16\nmax_connections = 120\n");
my ($n1, $n2) = $c->nodes;

# The methods of PaxosCluster use this database.
sub in_mail { my ($code) = @_; local $c->{database} = 'mail'; return $code->(); }

sub settle { $c->await_equal; return in_mail(sub { $c->await_equal }); }
sub limit_of { my ($node, $role) = @_; return $node->sql("SELECT rolconnlimit FROM pg_roles WHERE rolname = '$role'", database => 'postgres'); }

for my $node ($n1, $n2)
{
	$node->sql('CREATE DATABASE mail', database => 'postgres');
	$node->sql('CREATE EXTENSION paxos_ext', database => 'mail');
}
in_mail(sub { $c->form });
$n1->sql('SELECT paxos_replicate_database()', database => $_) for qw(shop mail);

$n1->sql('CREATE ROLE shared CONNECTION LIMIT 1; CREATE ROLE of_shop CONNECTION LIMIT 1');
settle();
is(limit_of($n2, 'shared'), 1, 'a role reaches the other server');
is($n2->try('CREATE ROLE shared', database => 'mail')->{sqlstate}, '42710', 'and exists for the other cluster');
$n2->sql('CREATE TABLE letter (id int PRIMARY KEY); ALTER TABLE letter OWNER TO shared; ALTER ROLE shared', database => 'mail');
$n2->sql('ALTER ROLE shared CONNECTION LIMIT 2', database => 'mail');
settle();
is(limit_of($n1, 'shared'), 2, 'it can be changed through the other cluster, too');
is($n1->try('DROP ROLE shared')->{sqlstate}, '2BP01', 'and is not dropped while it owns a table there');

$n1->sql('ALTER ROLE of_shop CONNECTION LIMIT 4; ALTER DATABASE mail SET work_mem = 77; ALTER ROLE CURRENT_USER CONNECTION LIMIT -1', database => 'postgres');
is(limit_of($n2, 'of_shop') . $n2->sql('SHOW work_mem', database => 'mail'), '477kB', 'a statement from a third database goes to the cluster that it concerns');
$n1->fails('ALTER ROLE shared CONNECTION LIMIT 4', '0A000', qr/several clusters/, 'and is rejected if it concerns both', database => 'postgres');

# This server is a member of one cluster only.
my $n3 = $c->add_server;
$n3->start;
$n3->sql('CREATE DATABASE mail', database => 'postgres');
in_mail(sub { $n3->create_extension });
in_mail(sub {
	$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'three')");
	PaxosSchema::await_snapshot($n3, 0);
	$c->await_equal;
});
is(limit_of($n3, 'shared'), 2, 'a new member gets a role that ALTER ROLE has named in its cluster');
is(limit_of($n3, 'of_shop'), '', 'but no other role of the first cluster');

$n1->sql('ALTER ROLE shared CONNECTION LIMIT 3');
$n2->sql('SELECT paxos_barrier()');
is(join(' ', map { limit_of($_, 'shared') } $n1, $n2, $n3), '3 3 2', 'a change reaches the members of the cluster in which it was made');

$n1->sql('DROP TABLE letter', database => 'mail');
in_mail(sub { $c->await_equal });
$n1->sql('DROP ROLE shared');
$n2->sql('SELECT paxos_barrier()');
$n3->sql('ALTER ROLE shared CONNECTION LIMIT 4; CREATE TABLE later (id int PRIMARY KEY)', database => 'mail');
in_mail(sub { is($_->sql_after_barrier('SELECT count(*) FROM later'), 0, "node $_->{number} goes on after the other cluster has dropped the role") for $n1, $n2 });
done_testing;
