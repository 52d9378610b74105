# The recorded changes, subscriptions and row versions of 1.1 after an upgrade.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ]);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE ada LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE person (id int PRIMARY KEY, card text, name text) USING paxos;
GRANT SELECT (id, name) ON person TO ada;
GRANT ALL ON paxos.subscription TO ada, bob;
SQL
my $since = $n1->sql(q{SELECT paxos_record_changes('person', '1 day')});
$n1->sql(q{INSERT INTO person VALUES (1, 'secret', 'a'); ALTER TABLE person DROP card; INSERT INTO person VALUES (2, 'b')});
$n1->sql(q{INSERT INTO paxos.subscription VALUES ('old', 1)}, user => 'ada');
my $plain_version = $n1->sql('SELECT xmin FROM person WHERE id = 1');
$c->restart_all_with(undef);

is($n1->sql("SELECT new FROM paxos_changes('person', $since) WHERE op = 'I'", user => 'ada'),
	qq({"id": 1, "name": "a"}\n{"id": 2, "name": "b"}), 'a dropped column is removed from changes that 1.1 recorded');
isnt($c->same_everywhere('SELECT xmin FROM person WHERE id = 1', 'row versions agree'), $plain_version, '... and have a key');
$n2->sql(q{INSERT INTO paxos.subscription VALUES ('new', 1)}, user => 'ada');
$n2->sql(q{UPDATE paxos.subscription SET position = 2 WHERE name = 'old'}, user => 'bob');
is($n1->sql_after_barrier(q{SELECT string_agg(concat_ws(':', name, position, owner), ' ' ORDER BY name) FROM paxos.subscriptions}),
	'new:1:ada old:2', 'a subscription of 1.1 has no owner, and can be used as before');
is($n1->sql(q{SELECT bool_and(agrees) FROM paxos_verify('paxos.subscription')}), 't', 'the nodes agree');

done_testing;
