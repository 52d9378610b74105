# A replicated database with a witness, which also leads, and with a node that joins later.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $witness) = $c->nodes;
$n1->sql('CREATE TABLE entry (id serial PRIMARY KEY) USING paxos; CREATE TABLE counter (k int PRIMARY KEY, n int) USING paxos');
$witness->fails('SELECT paxos_replicate_database()', '55000', qr/witness/, 'a witness refuses the call');
is($n2->try('SELECT paxos_replicate_database()')->{err}, '', 'on another node it gives no warning');
$n1->sql('INSERT INTO counter VALUES (1, 0)');
is(join(' ', map { $_->sql('INSERT INTO entry DEFAULT VALUES RETURNING id') } $n1, $n2), '1 2', 'an existing sequence has become ordered');
like($witness->try('SELECT * FROM entry')->{err}, qr/ERROR/, 'a witness has no tables');
is($witness->sql('SELECT count(*) FROM paxos.lock_waits'), 0, 'but shows the lock waits');

# Row locks, table locks and transparent reads between two nodes.
my $columns = 0;
sub locks_work
{
	my ($holder_node, $waiter_node, $when, $meanwhile) = @_;
	my ($holder, $waiter) = map { $_->session } $holder_node, $waiter_node;
	my $waits = sub { $waiter_node->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE pid = $waiter->{pid}"); };

	my $n = $holder->query('BEGIN; UPDATE counter SET n = n + 1 RETURNING n');
	$waiter->ask('BEGIN; UPDATE counter SET n = n + 1 RETURNING n; COMMIT');
	$waits->();
	$meanwhile->() if $meanwhile;
	is($holder->end . $waiter->answer, $n + 1, "$when: a writer waits for a row lock");

	my $column = 'c' . ++$columns;
	my $id = $holder->query('BEGIN; INSERT INTO entry DEFAULT VALUES RETURNING id');
	$waiter->ask("ALTER TABLE entry ADD $column int DEFAULT 7");
	$waits->();
	is($holder->end . $waiter->answer, '', "$when: DDL waits for a writer");
	is($holder->query("SELECT $column FROM entry WHERE id = $id"), 7, "$when: the new column can be read at once");
	is($waiter->query('INSERT INTO entry DEFAULT VALUES RETURNING id'), $id + 1, "$when: the sequence counts on");
	return;
}

# A witness leads for two election timeouts, and manages the row locks meanwhile.
sub let_witness_lead
{
	PaxosCluster::poll('the witness as lock manager', sub {
		$c->await_leader->try(q{SELECT paxos_transfer_leadership('3')});
		return $n2->sql('SELECT paxos.row_lock_manager()') eq '3';
	});
	return;
}
locks_work($n1, $n2, 'while the witness leads', \&let_witness_lead);

$n1->kill9;
is($n2->sql(q{SET paxos.statement_timeout = '60s'; BEGIN; UPDATE counter SET n = 0; INSERT INTO entry DEFAULT VALUES; TRUNCATE entry; COMMIT; SELECT n FROM counter}),
	0, 'one data node and the witness can lock, draw and read');
$n1->start;
$c->await_followers;

my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$_->sql('SELECT paxos_truncate_log(0)') for $n1, $n2, $witness;
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
$n4->poll_sql('SELECT can_write AND paxos_database_is_replicated() FROM paxos_health()');
locks_work($n4, $n1, 'a new node holds');
locks_work($n2, $n4, 'a new node waits');

is($n4->try('SELECT paxos_unreplicate_database()')->{err}, '', 'the call is undone without a warning');
my %ids = map { $_->sql('INSERT INTO entry DEFAULT VALUES RETURNING id') => 1 } ($n1, $n2, $n4) x 2;
is(scalar keys %ids, 6, 'and the nodes draw numbers of their own');

done_testing;
