# Watchers sleep until there is a change that concerns them, and cost the log nothing.  A node that joins
# by a snapshot has the history; one that is behind first catches up; a position that nobody has come to is
# an error.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE TABLE job (id int PRIMARY KEY, state text) USING paxos; CREATE TABLE other (id int PRIMARY KEY) USING paxos');
my $since = $n1->sql("SELECT paxos_record_changes('job', '1 day')");
$c->await_equal;

my $event = $n3->sql("SHOW server_version_num") >= 170000 ? 'PaxosChange' : 'Extension';
my @watchers = map { $n3->session } 1 .. 20;
sub all_sleep { return $n3->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = '$event' AND query LIKE '%paxos_changes(%'", scalar @watchers) }

my @filters = ('', q{, key => '{"state": "done"}'}, q{, condition => '$.id == 1'}, q{, prefix => '1'});
my $what = 0;
$_->ask("SELECT string_agg(op || coalesce(new ->> 'state', ''), ' ') FROM paxos_changes('job', $since" . $filters[$what++ % 4] . ", wait => '10min')") for @watchers;
all_sleep();
my $commands = $n3->sql('SELECT applied_commands FROM paxos.stats');
$n1->sql('INSERT INTO other VALUES (1)');
$c->await_equal;
is((grep { $_->answered } @watchers), 0, 'another table wakes nobody');
$n1->sql(q{INSERT INTO job VALUES (2, 'new')});
is($watchers[ 4 * $_ ]->answer, 'Inew P', 'a change wakes who wants all') for 0 .. 4;
$n2->sql(q{BEGIN; INSERT INTO job VALUES (1, 'new'); COMMIT});
is($watchers[ 4 * $_ + 2 ]->answer, 'Inew P', 'one that meets a condition, who waits for it') for 0 .. 4;
is($watchers[ 4 * $_ + 3 ]->answer, 'Inew P', 'and for the beginning of a key') for 0 .. 4;
$n3->sql(q{BEGIN; UPDATE job SET state = 'done' WHERE id = 2; COMMIT});
is($watchers[ 4 * $_ + 1 ]->answer, 'Udone P', 'and for the values of columns') for 0 .. 4;
cmp_ok($n3->sql('SELECT applied_commands FROM paxos.stats') - $commands, '<', 10, 'waiting puts nothing into the log');
is($watchers[0]->query("SELECT op, position > $since FROM paxos_changes('job', $since, key => '{\"id\": 7}', wait => '10ms')"),
	'P|t', 'time is over: the caller knows up to where there was nothing');
$_->close for @watchers;

# A copy of the table, and what comes behind it.
my $position = $n2->sql(q{BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT paxos_snapshot_position(); COMMIT});
$n1->sql(q{UPDATE job SET state = 'again' WHERE id = 1});

# A node that does not apply is asked with a position of another.
my $ahead = $n1->sql("SELECT max(position) FROM paxos_changes('job', $position)");
my $s = $n3->session;
$n3->held_back(sub {
	$n1->sql(q{INSERT INTO job VALUES (3, 'behind')});
	$ahead = $n1->sql("SELECT max(position) FROM paxos_changes('job', $position)");
	$n1->sql(q{INSERT INTO job VALUES (4, 'next')});
	$s->ask("SELECT string_agg(op || coalesce(new ->> 'state', ''), ' ') FROM paxos_changes('job', $ahead)");
	$n3->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}");
	ok(!$s->answered, 'a node that is behind the position does not answer');
});
is($s->answer, 'Inext P', 'it goes on exactly there when it has caught up');
$n1->fails("SELECT paxos_changes('job', $ahead + 6553600000)", '72000', qr/past the end of the log/, 'no node has come so far');

# The history is part of a snapshot.
my $history = "SELECT string_agg(concat_ws(' ', position, op, old, new, log_time), E'\\n' ORDER BY o)
	FROM paxos_changes('job', $since) WITH ORDINALITY x(position, op, old, new, log_time, o) WHERE op <> 'P'";
$c->misses_the_log($n3, sub { $n1->sql(q{INSERT INTO job VALUES (5, 'missed')}) });
$c->await_equal;
is($n3->sql($history), $n1->sql($history), 'a node that has loaded a snapshot has all of it');
$n3->sql(q{INSERT INTO job VALUES (6, 'here'); BEGIN; UPDATE job SET state = 'there' WHERE id = 6; COMMIT});
$c->await_equal;
is($_->sql($history), $n1->sql($history), 'and goes on recording') for $n2, $n3;
like($n3->sql($history), qr/missed.*here.*there/s, 'both');

# Ended while it was away.
$c->misses_the_log($n3, sub { $n1->sql("SELECT paxos_record_changes('job', NULL)") });
$n3->fails("SELECT paxos_changes('job', $since)", '55000', qr/not recorded/, 'a node hears by a snapshot that nothing is recorded any more');

done_testing;
