# Many sessions of one role that wait for many others do not keep the deadlocks of other roles from being detected (src/keeper/wait_report.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $SESSIONS = 60;
my $c = PaxosCluster->new(nodes => 3);
$c->node(1)->sql('SELECT paxos_replicate_database()');
my $leader = $c->await_leader;
my @followers = grep { $_ != $leader } $c->nodes;
my $long = q{"} . q{""} x 63 . q{"};
$leader->sql("CREATE ROLE guest LOGIN; CREATE SCHEMA $long AUTHORIZATION guest; CREATE TABLE account (id int PRIMARY KEY); INSERT INTO account VALUES (1), (2)");
$leader->sql("CREATE TABLE $long.$long (id int PRIMARY KEY); INSERT INTO $long.$long VALUES (1)", user => 'guest');
$c->await_equal;

my @holders = map { $c->node($_ % 3 + 1)->session(user => 'guest') } 1 .. $SESSIONS;
my @waiters = map { $c->node($_ % 3 + 1)->session(user => 'guest') } 1 .. $SESSIONS;
$_->query("BEGIN; SELECT FROM $long.$long FOR KEY SHARE; SELECT FROM $long.$long FOR SHARE") for @holders;
$_->ask("SELECT FROM $long.$long FOR UPDATE") for @waiters;
my $WAITING = 'SELECT count(DISTINCT (node, pid)) FROM paxos.lock_waits';
$leader->poll_sql($WAITING, $SESSIONS);
my $seen = $followers[0]->try($WAITING);
is("$seen->{out}$seen->{err}", $SESSIONS, 'a follower sees all waits');

my @rivals = map { $_->session } @followers;
$rivals[$_]->query("SET statement_timeout = '30s'; BEGIN; DELETE FROM account WHERE id = 1 + $_") for 0, 1;
$rivals[$_]->ask("DELETE FROM account WHERE id = 2 - $_; ROLLBACK") for 0, 1;
like(join('', map { $_->answer } @rivals), qr/40P01/, 'a deadlock between the followers is detected');

$_->query('ROLLBACK') for @holders;
$_->answer for @waiters;
done_testing();
