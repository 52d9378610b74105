# On PostgreSQL 18, a conversion by version 1.3 gives NOT NULL constraints other names on the other nodes.
use strict;
use warnings;
use PaxosCluster;
use PaxosNotNull;
use Test::More;

my $release = $ENV{PAXOS_1_3_BINDIR} or die "PAXOS_1_3_BINDIR is not set (run scripts/test)\n";
plan skip_all => 'needs PostgreSQL 18' if qx('$PaxosCluster::BINDIR/postgres' --version) =~ /\) 1[5-7]/;

my $c = PaxosCluster->new(nodes => 3, builds => [ ($release) x 3 ]);
my ($n1, undef, $n3) = $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE item (price int NOT NULL, note text);
ALTER TABLE item RENAME price TO old_price;
ALTER TABLE item ADD price numeric NOT NULL;
CREATE TABLE person (name text CONSTRAINT named NOT NULL NO INHERIT);
SELECT paxos_replicate_database();
SQL
$c->await_equal;

$c->restart_all_with(undef);
$n1->sql($_) for 'ALTER TABLE item ALTER note SET NOT NULL', 'CREATE TABLE new (id serial CONSTRAINT numbered NOT NULL)';
$n1->sql('ALTER TABLE item DROP CONSTRAINT item_price_not_null');
my $alarm = q{SELECT substring(detail, '\S*$') FROM paxos.alarms WHERE alarm = 'constraints unchecked'};
ok($n3->poll_sql($alarm, 'public.person'), 'an alarm names the table that no DDL has made equal');
$n1->sql('SELECT paxos_replicate_not_null()');
$c->await_equal;
is_deeply(
	PaxosNotNull::listing($_),
	[   'item item_note_not_null NOT NULL note local',
		'item item_price_not_null1 NOT NULL price local',
		'new numbered NOT NULL id local',
		'person named NOT NULL name NO INHERIT local'
	],
	'after the repair: node ' . $_->id) for $c->nodes;
ok($_->poll_sql($alarm, ''), 'the alarm ends on node ' . $_->id) for $c->nodes;
done_testing;
