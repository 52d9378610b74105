# NOTIFY reaches all nodes even if its transaction changes no table.
#
# Fails without: propose_notifications() in writeset/propose.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $witness) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$n1->sql($_) for 'CREATE TABLE own (id int)', 'CREATE TABLE shared (id int PRIMARY KEY, v int) USING paxos', 'INSERT INTO shared VALUES (1, 0)';
$c->await_equal($n1, $n2);

my %listener = map { $_->id => $_->session } $n1, $n2;
$_->query('LISTEN x') for values %listener;

# The payloads that a node has received before the final one.
sub received
{
	my ($node) = @_;
	my @payloads;
	PaxosCluster::poll('the final notification', sub {
		push @payloads, $listener{ $node->id }->query('SELECT 1') =~ /notification "x" with payload "(.*?)" received/g;
		return @payloads && $payloads[-1] eq 'final';
	});
	pop @payloads;
	return "@payloads";
}

sub delivers
{
	my ($name, $sql, $here, $there, @options) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n1->sql($sql, @options);
	$n1->sql("BEGIN; UPDATE shared SET v = v + 1; NOTIFY x, 'final'; COMMIT");
	return is(received($n1) . ' | ' . received($n2), "$here | $there", $name);
}

delivers('NOTIFY by an ordinary role', "NOTIFY x, 'a'", 'a', 'a', user => 'app');
delivers('pg_notify(), without duplicates', "SELECT pg_notify('x', p) FROM unnest('{a,b,a}'::text[]) p", 'a b', 'a b');
delivers("a transaction that is $_", "BEGIN $_; SELECT * FROM shared; NOTIFY x, 'a'; COMMIT", 'a', 'a')
  for 'READ ONLY', 'ISOLATION LEVEL REPEATABLE READ', 'ISOLATION LEVEL SERIALIZABLE';
delivers('an UPDATE that finds no row', "BEGIN; UPDATE shared SET v = 0 WHERE v < 0; NOTIFY x, 'a'; COMMIT", 'a', 'a');
delivers('a savepoint', "BEGIN; NOTIFY x, 'a'; SAVEPOINT s; DELETE FROM shared; NOTIFY x, 'b'; ROLLBACK TO s; COMMIT", 'a', 'a');
delivers('a rollback', "BEGIN; NOTIFY x, 'a'; ROLLBACK", '', '');
delivers('commits in a procedure', q{DO $$BEGIN NOTIFY x, 'a'; COMMIT; NOTIFY x, 'a'; END$$}, 'a a', 'a a');
delivers('a temporary table', "BEGIN; CREATE TEMP TABLE t AS SELECT 1; NOTIFY x, 'a'; COMMIT", 'a', 'a');
delivers('more than fits into one command', "SELECT pg_notify('y', i || repeat('.', 7000)) FROM generate_series(1, 100) i UNION ALL SELECT pg_notify('x', 'a')",
	'a', 'a');
delivers('with a change of a local table, it stays on its node', "BEGIN; INSERT INTO own VALUES (1); NOTIFY x, 'a'; COMMIT", 'a', '');
delivers('... and with paxos.notify = off', "SET paxos.notify = off; NOTIFY x, 'a'", 'a', '');
like($witness->sql("LISTEN x; NOTIFY x, 'a'"), qr/payload "a"/, '... and on a witness');
ok($c->await_equal($n1, $n2), 'the nodes are equal');

$_->stop for $n2, $witness;
like($n1->try("SET paxos.statement_timeout = '200ms'; NOTIFY x, 'a'")->{err}, qr/57P03|40003/, 'without a majority, it fails like a write');
ok($n1->sql("SET paxos.notify = off; LISTEN x; NOTIFY x, 'a'"), '... unless paxos.notify is off');

done_testing();
