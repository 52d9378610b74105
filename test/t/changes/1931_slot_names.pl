# A logical slot cannot get the name of another member's, whose rows it would skip (src/features/logical/slot_names.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "wal_level = logical\n");
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;

my %create = (
	sql => sub { my ($n, $name) = @_; return $n->try("SELECT FROM pg_create_logical_replication_slot('$name', 'test_decoding')") },
	protocol => sub { my ($n, $name) = @_; return walsender($n, "CREATE_REPLICATION_SLOT $name LOGICAL test_decoding") },
	snapshot => sub {
		my ($n, $name) = @_;
		return walsender($n, "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ; CREATE_REPLICATION_SLOT $name LOGICAL test_decoding (SNAPSHOT 'use'); COMMIT");
	});
my @ways = sort keys %create;
my $slots = 'SELECT count(*) FROM pg_replication_slots';

sub walsender { my ($n, $sql) = @_; return $n->try($sql, database => 'postgres replication=database') }
sub recorded { my ($name) = @_; return "SELECT count(*) FROM paxos.logical_progress WHERE name = '$name'" }

is($create{$_}->($n3, "by_$_")->{err}, '', "a slot is created by $_") for @ways;
like($create{$_}->($n1, "by_$_")->{err}, qr/55000.*"by_$_" exists on member "node3"/, "... and refused on another node by $_") for @ways;
is($n1->sql($slots), 0, 'which is left without a slot');
is($n1->try(q{SELECT FROM pg_create_logical_replication_slot('by_sql', 'test_decoding', temporary => true)})->{err}, '', 'a temporary slot continues nothing');
$n1->poll_sql($slots, 0);

$n1->sql('CREATE DATABASE plain');
is($n1->try(q{SELECT FROM pg_create_logical_replication_slot('by_sql', 'test_decoding'); SELECT FROM pg_drop_replication_slot('by_sql')},
	database => 'plain')->{err}, '', 'nor does one of a local database');

$create{sql}->($n3, 'moved');
$n3->sql(q{SELECT pg_drop_replication_slot('moved')});
is($create{sql}->($n2, 'moved')->{err}, '', 'the name of a dropped slot is free at once');

$n2->fails(q{SELECT pg_copy_logical_replication_slot('moved', 'by_sql')}, '55000', qr/exists on member "node3"/, 'a copy cannot take a name either');
is($n2->sql($slots), 1, '... and does not stay');

$create{sql}->($n3, 'dropped');
$n3->sql(q{SELECT pg_drop_replication_slot('dropped'); BEGIN; SELECT pg_copy_logical_replication_slot('by_sql', 'copied'); ROLLBACK});
$n1->poll_sql(recorded('copied'), 1);
$n1->poll_sql(recorded('dropped'), 0);

is($create{protocol}->($n3, 'last')->{err}, '', 'a slot is created just before its node fails');
$n3->kill9;
$c->await_leader(except => $n3);
like($create{$_}->($n1, 'last')->{err}, qr/55000.*exists on member "node3"/, "its name is refused by $_") for @ways;
like($create{sql}->($n1, 'copied')->{err}, qr/55000/, 'so is that of a slot which the node has found by itself');
is($create{sql}->($n1, 'dropped')->{err}, '', 'but not that of a dropped one');
$n1->sql(q{SELECT paxos_remove_member('node3')});
is($create{sql}->($n1, 'last')->{err}, '', 'a member that is removed gives up its names');
done_testing;
