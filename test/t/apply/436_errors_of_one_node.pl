# Some errors look like a command's own although one node alone may get them: a regular expression
# that exhausts the stack, and an allocation of an invalid size.  They must not become the result of
# the command on that node while the others apply it.
use strict;
use warnings;
use List::Util qw(first);
use PaxosCluster;
use PaxosFailing qw(await_free);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, initdb => PaxosCluster::no_checksums(), conf => "paxos.statement_timeout = '60s'\n");
my ($n, undef, $odd) = $c->nodes;

sub pattern { my ($depth) = @_; return "repeat('(?:', $depth) || 'a' || repeat(')', $depth)"; }

# Runs the statement on node 1, and returns whether node 3 has stopped before its slot.
sub stops_at
{
	my ($sql) = @_;
	$n->sql($sql);
	my $slot = $n->sql('SELECT applied FROM paxos.status');
	$odd->poll_sql("SELECT stuck OR applied >= $slot FROM paxos.status");
	return $odd->sql("SELECT applied < $slot FROM paxos.status") eq 't';
}

$n->sql(q{CREATE TABLE rules (id int PRIMARY KEY, pattern text CHECK ('a' ~ pattern)) USING paxos});
$n->sql(q{CREATE TABLE padded (id int PRIMARY KEY, width int CHECK (pg_catalog.bpchar('a'::bpchar, width, true) = 'a')) USING paxos});
$n->sql('CREATE TABLE notes (id int PRIMARY KEY, body text) USING paxos');
$n->sql(q{INSERT INTO notes VALUES (1, repeat('damage', 50))});

# ---- all nodes get the error ----
$n->fails(q{INSERT INTO rules VALUES (1, '(')}, '2201B', qr/not balanced/, 'a malformed pattern');
is($n->sql('SELECT apply_retries FROM paxos.stats'), 0, 'fails at once');
$n->fails('INSERT INTO rules VALUES (1, ' . pattern(200_000) . ')', '2201B', qr/too complex/, 'a pattern that fits on no stack');
$n->fails('INSERT INTO padded VALUES (1, 2000000000)', 'XX000', qr/invalid memory alloc/, 'a value of more than 1 GB');
$c->await_equal;

# ---- one node has a smaller stack ----
my $depth = first { !$n->try("SET max_stack_depth = '3MB'; SELECT 'a' ~ (" . pattern($_) . ')')->{ok} }
  map { int(2000 * 1.5**$_) } 0 .. 10;
my $learner = $odd->worker_pid('learner');
system('prlimit', '--pid', $odd->postmaster_pid, '--stack=' . 2560 * 1024) == 0 or die "prlimit failed\n";
$odd->sql("SELECT pg_terminate_backend($learner)");
$odd->poll_sql("SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND pid <> $learner");
ok(stops_at('INSERT INTO rules VALUES (1, ' . pattern($depth) . ')'), 'a node whose stack is too small does not skip the row')
  or die "node 3 has diverged\n";
$odd->restart;
await_free($odd);
is($c->same_everywhere('SELECT count(*) FROM rules', 'it is given more stack'), 1, 'and has the row');

# ---- one node has a damaged row ----
my $path = $odd->datadir . '/' . $odd->sql(q{SELECT pg_relation_filepath('notes')});
$odd->stop;
open my $file, '+<:raw', $path or die "$path: $!\n";
read $file, my $page, 8192 or die "$path: $!\n";
seek $file, index($page, 'damage') - 4, 0 or die "$path: $!\n";
print $file "\0" x 4;    # the length of the value
close $file or die "$path: $!\n";
$odd->start;
ok(stops_at('DELETE FROM notes WHERE id = 1'), 'a node that cannot read the row does not skip its deletion')
  or die "node 3 has diverged\n";

done_testing();
