# A cluster of 1.0 has the library of this build, and one member still has the script of 1.0.  What
# needs a later script is refused and says so; advisory locks are local until all members have one.
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $first = $ENV{PAXOS_FIRST_BINDIR} or die "PAXOS_FIRST_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->run_build($first) });
my @n = $c->nodes;
$n[0]->sql('CREATE TABLE a (id serial PRIMARY KEY) USING paxos; CREATE TABLE b (id int PRIMARY KEY) USING paxos');
$c->await_equal;
$c->restart_all_with(undef);
$_->sql('ALTER EXTENSION paxos_ext UPDATE') for @n[ 0, 1 ];

# Who of two clients, on two nodes, gets an advisory lock.
sub get_it
{
	my @s = map { $_->session } @n[ 0, 1 ];
	my $got = join ' ', map { $_->query('SELECT pg_try_advisory_lock(1)') } @s;
	$_->query('SELECT pg_advisory_unlock_all()'), $_->close for @s;
	return $got;
}
$n[0]->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL);
is(get_it(), 't t', 'an advisory lock is local until the last member has the script');
my $with_position = 'CREATE TABLE c (id bigint PRIMARY KEY DEFAULT paxos_position()) USING paxos';
$n[0]->fails($with_position, '55000', qr/paxos_ext/, 'a default calls a function that the script of one node does not make yet');
my $old = $n[2]->session;
$old->query('PREPARE lock AS SELECT pg_try_advisory_lock(2)');
is($old->query('EXECUTE lock; SELECT pg_advisory_unlock(2)'), "t\nt", 'one that a client has prepared, too');
$n[2]->sql('ALTER EXTENSION paxos_ext UPDATE');
$n[0]->sql("$with_position; INSERT INTO c DEFAULT VALUES");
is($c->same_everywhere('SELECT count(*) FROM c', 'the row is everywhere'), 1, 'when it does, the table can be made');
$n[0]->sql('ALTER TABLE b ADD a int REFERENCES a');
$n[0]->sql("SELECT setval('a_id_seq', 200)");
cmp_ok($_->sql_after_barrier("SELECT nextval('a_id_seq')"), '>', 200, "with all upgraded: node $_->{number}") for @n;
is(get_it(), 't f', 'an advisory lock is one of all nodes');
is($old->query('EXECUTE lock') . $n[0]->sql('SELECT pg_try_advisory_lock(2)'), 'tf', 'and so is what was prepared before');
$old->close;
$c->await_equal;
done_testing();
