# After an upgrade from 1.1 with all nodes stopped, the nodes update their scripts one after the other.
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ], conf => "deadlock_timeout = 200ms\n");
my ($new, $old) = $c->nodes;
$_->sql('CREATE ROLE ada LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$new->sql(<<'SQL');
CREATE TABLE person (id int PRIMARY KEY, card text, name text) USING paxos;
GRANT SELECT (id, name) ON person TO ada;
GRANT ALL ON paxos.subscription TO ada, bob;
CREATE TABLE news (id int PRIMARY KEY) USING paxos;
SQL
my $since = $new->sql(q{SELECT paxos_record_changes('person', '1 day')});
$new->sql(q{INSERT INTO person VALUES (1, 'secret', 'a'); ALTER TABLE person DROP card; INSERT INTO person VALUES (2, 'b')});
$new->sql(q{INSERT INTO paxos.subscription VALUES ('old', 1)}, user => 'ada');
my $plain_version = $new->sql('SELECT xmin FROM person WHERE id = 1');
$c->restart_all_with(undef);

# ---- the update ----
my $updater = $new->session;
$updater->query('BEGIN; ALTER EXTENSION paxos_ext UPDATE');
$old->sql('BEGIN; INSERT INTO news VALUES (1); NOTIFY news; COMMIT');
my $waits = q{FROM pg_locks WHERE relation = 'paxos.notification'::regclass AND pid = } . $new->worker_pid('learner');
$new->poll_sql("SELECT count(*) > 0 $waits");
my $began = $new->sql('SELECT now()');
$new->poll_sql("SELECT count(*) > 0 $waits AND NOT granted AND now() > timestamptz '$began' + '300 ms'");
is($updater->query(q{COMMIT; SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'}),
	$PaxosCluster::EXTENSION, 'a notification does not cancel the update');
is($new->sql('SELECT extension_version FROM paxos.cluster'), "$PaxosCluster::EXTENSION\n1.1", 'paxos.cluster shows both scripts');

# ---- row versions, changes and subscriptions ----
is($new->sql("SELECT new FROM paxos_changes('person', $since) WHERE op = 'I'", user => 'ada'),
	qq({"id": 1, "name": "a"}\n{"id": 2, "name": "b"}), 'a dropped column is removed from changes that 1.1 recorded');
isnt($c->same_everywhere('SELECT xmin FROM person WHERE id = 1', 'row versions agree'), $plain_version, '... and have a key');
$old->sql(q{INSERT INTO paxos.subscription VALUES ('new', 1)}, user => 'ada');
$old->sql(q{UPDATE paxos.subscription SET position = 2 WHERE name = 'old'}, user => 'bob');
is($new->sql_after_barrier(q{SELECT string_agg(concat_ws(':', name, position, owner), ' ' ORDER BY name) FROM paxos.subscriptions}),
	'new:1:ada old:2', 'a subscription of 1.1 has no owner, and can be used as before');
is($new->sql(q{SELECT bool_and(agrees) FROM paxos_verify('paxos.subscription')}), 't', 'the nodes agree');

# ---- locks ----
my %session = (new => $new->session, old => $old->session);
for my $pair ([qw(old new)], [qw(new old)])
{
	my ($earlier, $later) = @session{ @{$pair} };
	$earlier->query('BEGIN; SELECT pg_advisory_xact_lock(1)');
	$later->query('BEGIN; SELECT pg_advisory_xact_lock(2)');
	$earlier->ask('SELECT pg_advisory_xact_lock(2)');
	$old->poll_sql('SELECT count(*) = 1 FROM paxos.locks WHERE NOT held');
	$later->ask('SELECT pg_advisory_xact_lock(1)');
	my %errors = errors($earlier, $later);
	is(join(' ', map { /ERROR:  (\w+)/ } values %errors), '40P01', "a deadlock that is closed under the $pair->[1] script has one victim");
}
is($new->try('CREATE TABLE event (id bigint PRIMARY KEY DEFAULT paxos_position()) USING paxos')->{err},
	'', 'a default can call a function of 1.1');

# ---- a replicated database ----
my $replicate = 'SELECT paxos_replicate_database()';
$new->fails($replicate, '55000', qr/ALTER EXTENSION paxos_ext UPDATE/, 'the database is replicated only when all have the new script');
is($session{old}->query('SHOW paxos.ddl'), 'tables', 'the library works without its table');
$old->sql('ALTER EXTENSION paxos_ext UPDATE');
$new->sql($replicate);
$c->await_equal;
is($session{old}->query('SHOW paxos.ddl'), 'database', 'a connection from before the update gets the new defaults');

done_testing;
