# Row versions, subscriptions and recorded changes of version 1.1, beside a member of 1.1 and after its upgrade.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or plan skip_all => 'no build of the last release';
my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ]);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE ada LOGIN; CREATE ROLE bob LOGIN') for $n1, $n2;
$n1->sql($_) for 'CREATE TABLE person (id int PRIMARY KEY, card text, name text) USING paxos', 'GRANT SELECT (id, name) ON person TO ada',
  'GRANT ALL ON paxos.subscription TO ada, bob', 'CREATE TABLE news (id int PRIMARY KEY) USING paxos';
my $since = $n1->sql(q{SELECT paxos_record_changes('person', '1 day')});
$n1->sql($_) for q{INSERT INTO person VALUES (1, 'secret', 'a')}, 'ALTER TABLE person DROP card', q{INSERT INTO person VALUES (2, 'b')};
$n1->sql(q{INSERT INTO paxos.subscription VALUES ('old', 1)}, user => 'ada');

$n1->restart_with(undef);
$c->await_followers;
my $updater = $n1->session;
$updater->query('BEGIN; ALTER EXTENSION paxos_ext UPDATE');
$n2->sql(q{BEGIN; INSERT INTO news VALUES (1); NOTIFY news; COMMIT});
my $waits = q{FROM pg_locks WHERE relation = 'paxos.notification'::regclass AND pid = } . $n1->worker_pid('learner');
$n1->poll_sql("SELECT count(*) > 0 $waits");
my $began = $n1->sql('SELECT now()');
$n1->poll_sql("SELECT count(*) > 0 $waits AND NOT granted AND now() > timestamptz '$began' + '300 ms'");
is($updater->query(q{COMMIT; SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'}), $PaxosCluster::EXTENSION, 'a notification does not cancel the update');
is($n1->sql("SELECT new FROM paxos_changes('person', $since) WHERE op = 'I'", user => 'ada'),
	qq({"id": 1, "name": "a"}\n{"id": 2, "name": "b"}), 'a dropped column is removed from changes that 1.1 recorded');
my $version = $n2->sql_after_barrier('SELECT xmin FROM person WHERE id = 1');
my $next = $n1->sql("UPDATE person SET name = 'c' WHERE id = 1 AND xmin = '$version' RETURNING xmin");
is($n2->sql_after_barrier('SELECT xmin FROM person WHERE id = 1'), $next, 'a row read on 1.1 is saved on 1.2, and the versions agree');
$n1->sql(q{INSERT INTO paxos.subscription VALUES ('keyed', 1); BEGIN; INSERT INTO paxos.subscription VALUES ('block', 1); COMMIT}, user => 'ada');
is($n2->sql_after_barrier('SELECT count(*) FROM paxos.subscription'), 3, 'the member of 1.1 gets no owner rows');

$n2->restart_with(undef);
$c->await_followers;
$_->poll_sql('SELECT min(protocol_speaks) >= 4 FROM paxos.members') for $n1, $n2;
isnt($c->same_everywhere('SELECT xmin FROM person WHERE id = 1', 'xmin'), $next, 'versions have a key when all members run 1.2');
$n2->sql(q{INSERT INTO paxos.subscription VALUES ('new', 1)}, user => 'ada');
$n2->sql(q{UPDATE paxos.subscription SET position = 2 WHERE name = 'old'; UPDATE paxos.subscription SET position = 3 WHERE name IN ('keyed', 'block')}, user => 'bob');
is($n1->sql_after_barrier(q{SELECT string_agg(concat_ws(':', name, position, owner), ' ' ORDER BY name) FROM paxos.subscriptions}),
	'block:3 keyed:3 new:1:ada old:2', 'earlier subscriptions have no owner, and can be used as before');
is($n1->sql(q{SELECT bool_and(agrees) FROM paxos_verify('paxos.subscription')}), 't', 'the nodes agree');
done_testing;
