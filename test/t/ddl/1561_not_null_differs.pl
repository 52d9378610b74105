# Version 1.3 has left it to each node to name NOT NULL constraints.  DDL means the origin's nevertheless, and
# paxos_replicate_not_null() repairs the rest.
use strict;
use warnings;
use PaxosCluster;
use PaxosNotNull;
use Test::More;

plan skip_all => 'needs PostgreSQL 18' if qx('$PaxosCluster::BINDIR/postgres' --version) =~ /\) 1[5-7]/;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE TABLE item (a int CONSTRAINT one NOT NULL, b int CONSTRAINT two NOT NULL);
CREATE TABLE other (a int CONSTRAINT one NOT NULL, b int CONSTRAINT two NOT NULL NO INHERIT);
CREATE TABLE heir () INHERITS (other);
CREATE DOMAIN code AS int CONSTRAINT one NOT NULL;
CREATE DOMAIN amount AS int CONSTRAINT one NOT NULL;
SQL
$c->await_equal;
$n2->sql(<<'SQL');
SET paxos.ddl = tables;
UPDATE pg_constraint SET conname = 'three' WHERE conname = 'one';
UPDATE pg_constraint SET conname = 'one', connoinherit = false WHERE conname = 'two';
SQL
$_->sql(q{SET paxos.ddl = tables; UPDATE pg_constraint SET coninhcount = 0, conislocal = true WHERE conrelid = 'heir'::regclass}) for $c->nodes;

$n1->sql($_) for 'ALTER TABLE item DROP CONSTRAINT one', 'ALTER DOMAIN code DROP CONSTRAINT one';
is($c->same_everywhere(q{SELECT pg_get_constraintdef(oid), conname FROM pg_constraint WHERE conrelid = 'item'::regclass}, 'DROP CONSTRAINT'),
	'NOT NULL b|two', '... means the column that it means on its origin');

$n1->sql('SELECT paxos_replicate_not_null()');
$c->await_equal;
is_deeply(
	PaxosNotNull::listing($_),
	[   'amount one NOT NULL local',
		'heir one NOT NULL a 1',
		'item two NOT NULL b local',
		'other one NOT NULL a local',
		'other two NOT NULL b NO INHERIT local'
	],
	'the repair reaches node ' . $_->id) for $c->nodes;
done_testing;
