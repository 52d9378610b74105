# Beside a member of 1.2, a node neither creates an index that the member could not maintain, nor asks it to interrupt a command.
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure poison await_free);
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = failing_cluster(nodes => 3, builds => [ ($previous) x 3 ], conf => "paxos.statement_timeout = 0\n");
my @all = my ($new, $other, $old) = $c->nodes;

sub upgrade
{
	my ($node) = @_;
	$node->restart_with(undef);
	$node->sql('ALTER EXTENSION paxos_ext UPDATE');
	$c->await_followers;
	$c->await_equal;
	return;
}

upgrade($_) for $new, $other;

# ---- a command that does not end ----
$new->sql(q{ALTER SYSTEM SET paxos.watchdog_timeout = '500ms'});
$new->reload;
inject('sleep', @all);
my $client = $new->start_sql(poison());
my $alarm = q{FROM paxos.alarms WHERE alarm = 'held up'};
$new->poll_sql("SELECT count(slot) $alarm", 1);
$new->fails("SELECT paxos_fail_command(slot) $alarm", '55000', qr/node 3 has not reported.*version 1\.2/s, 'it cannot be failed while a member of 1.2 is in it');
cure(@all);
$new->finish_sql($client);
await_free(@all);
isnt($c->same_everywhere('SELECT v FROM t WHERE id = 1', 'when it ends, the nodes are equal'), 'a', '... and have its effect');

# ---- functions of indexes ----
$old->sql('SELECT paxos_replicate_database(); CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest');
$c->await_equal;
my $function = 'CREATE OR REPLACE FUNCTION %s(v text) RETURNS text IMMUTABLE RETURN %s';
my $subquery = '(SELECT max(s) FROM unnest(ARRAY[v, upper(v)]) s)';
my $index = 'CREATE INDEX ON words (nested(v))';
$old->sql(
	join(';', 'CREATE TABLE words (v text)', sprintf($function, 'plain', 'lower(v) || 1'), sprintf($function, 'nested', $subquery),
		'CREATE INDEX ON words (plain(v))'),
	user => 'guest');
$new->fails($_, '55000', qr/during an upgrade/, "a function that 1.2 cannot execute: $_", user => 'guest')
  for $index, "BEGIN; $index; COMMIT", $index =~ s/INDEX/INDEX CONCURRENTLY/r, sprintf($function, 'plain', $subquery);
is($new->try($_)->{err}, '', "$_ needs no other function") for 'CREATE INDEX ON words (v)', 'REINDEX TABLE words', 'VACUUM FULL words', 'TRUNCATE words';
$_->sql(q{INSERT INTO words VALUES ('A')}) for @all;
is($c->same_everywhere(q{SET enable_seqscan = off; SELECT count(*) FROM words WHERE plain(v) = 'a1'}, 'an index of 1.2'), 3, '... has the rows of both versions');

upgrade($old);
$new->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL);
is($new->try($index, user => 'guest')->{err}, '', 'after the last upgrade, the index is accepted');
$c->await_equal;

done_testing();
