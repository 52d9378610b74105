# Who follows a table, and comes back to a cluster that was made from a dump, is told to begin anew, also when its
# log has passed the old position.  Without the mark in positions (feed/position.c) changes are missed silently.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($c, $new) = map { PaxosCluster->new(nodes => 1) } 1 .. 2;
my ($old, $n) = map { $_->node(1) } $c, $new;
$old->sql('CREATE TABLE item (id int PRIMARY KEY, n int) USING paxos');
my $first = $old->sql("SELECT paxos_record_changes('item', '1 day')");
$old->sql("INSERT INTO item VALUES ($_, $_)") for 1 .. 3;
my $known = $old->sql('SELECT paxos_snapshot_position()');
my ($read) = $old->sql("SELECT position FROM paxos_changes('item', $first, most => 1) WHERE op = 'P'");
my $heard = $old->sql("SELECT paxos_wait('item')");
$old->sql("INSERT INTO paxos.subscription VALUES ('mailer', $known)");
is($old->sql("SELECT behind FROM paxos.subscriptions"), '00:00:00', 'its own position says how far a program is');

$old->run('dump', 'pg_dump', '-d', $old->conninfo, '-f', "$old->{dir}/dump.sql");
$n->run('restore', 'psql', '-X', '-v', 'ON_ERROR_STOP=1', '-d', $n->conninfo, '-f', "$old->{dir}/dump.sql");
is($n->sql('SELECT count(*) FROM item'), 3, 'a cluster made from a dump');
my $since = $n->sql("SELECT paxos_record_changes('item', '1 day')");
my $i = 10;
$n->sql('INSERT INTO item VALUES (' . $i++ . ', 1)') while $n->sql("SELECT paxos_snapshot_position() <= $known") eq 't';

for my $position ($first, $read, $known)
{
	$n->fails("SELECT paxos_changes('item', $position)", '72000', qr/another cluster|are no longer available/, "position $position");
	$n->fails("SELECT paxos_changes('item', $position, wait => '1s')", '72000', qr/another cluster|are no longer available/, 'nor does it wait with that');
}
cmp_ok($n->sql("SELECT paxos_wait('item', $heard + 6553600000, '10min')"), '<', $heard + 6553600000, 'paxos_wait() does not sleep with it');
$n->sql("INSERT INTO paxos.subscription VALUES ('mailer', $known), ('other', $since)");
is($n->sql("SELECT string_agg(name, ' ') FROM paxos.subscriptions WHERE behind IS NULL"), 'mailer', 'and the view shows who has to begin anew');
my $now = $n->sql('SELECT paxos_snapshot_position()');
$n->sql('UPDATE item SET n = 7 WHERE id = 1');
is($n->sql("SELECT string_agg(op || coalesce(new ->> 'n', ''), ' ') FROM paxos_changes('item', $now)"), 'U7 P', 'who has begun anew follows it');
done_testing;
