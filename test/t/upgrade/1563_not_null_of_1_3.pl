# On PostgreSQL 18, a conversion by version 1.3 gives NOT NULL constraints other names on the other nodes.
use strict;
use warnings;
use PaxosCluster;
use PaxosNotNull;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or plan skip_all => 'no build of the previous version';
plan skip_all => 'needs PostgreSQL 18' if qx('$PaxosCluster::BINDIR/postgres' --version) =~ /\) 1[5-7]/;

my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ]);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE item (price int NOT NULL, note text);
ALTER TABLE item RENAME price TO old_price;
ALTER TABLE item ADD price numeric NOT NULL;
CREATE TABLE person (name text CONSTRAINT named NOT NULL NO INHERIT);
SELECT paxos_replicate_database();
SQL
$c->await_equal;

sub upgrade
{
	my ($node) = @_;
	$node->restart_with(undef);
	$node->sql('ALTER EXTENSION paxos_ext UPDATE');
	$c->await_followers;
	return;
}

upgrade($n1);
$n1->fails($_, '55000', qr/needs paxos_ext 1\.4 on all members/, "beside version 1.3: $_")
  for 'ALTER TABLE item DROP CONSTRAINT item_price_not_null', 'ALTER TABLE item ADD NOT NULL note NOT VALID';
$n1->sql($_) for 'ALTER TABLE item ALTER note SET NOT NULL', 'CREATE TABLE new (id serial CONSTRAINT numbered NOT NULL)';

upgrade($_) for $n2, $n3;
$n1->poll_sql('SELECT protocol_version > 5 FROM paxos.status');
$n1->sql('ALTER TABLE item DROP CONSTRAINT item_price_not_null');
$n3->poll_sql(q{SELECT detail ~ ': public.person$' FROM paxos.alarms WHERE alarm = 'constraints differ'});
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
done_testing;
