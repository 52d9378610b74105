# The databases of a replicated server have one list of prepared transactions.  Role statements wait for those, and for CREATE DATABASE.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 3, conf => "max_prepared_transactions = 5\n");
my ($n1, $n2, $n3) = $c->nodes;
my $root = $c->{database};
my @all = ('d', 'e', $root);
$n1->sql('CREATE DATABASE d; CREATE DATABASE e; CREATE ROLE manager LOGIN; CREATE ROLE other LOGIN; CREATE ROLE intern');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY); GRANT ALL ON t TO manager', database => $_) for @all;
$n1->sql("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'in $_'", database => $_, user => 'manager') for @all;

is($n2->sql(q{SELECT string_agg(concat_ws('/', gid, database, owner), ' ' ORDER BY gid) FROM pg_prepared_xacts}, database => $_, user => 'other'),
	join(' ', map { "in $_/$_/manager" } sort @all), "the list in $_")
  for @all;
$n2->fails("COMMIT PREPARED 'in d'", '0A000', qr/belongs to another database/, 'finishing one of another database', database => 'e', user => 'manager');
$n2->fails("ROLLBACK PREPARED 'in $root'", '42501', qr/permission denied/, 'and of another role', database => 'e', user => 'other');
$n2->fails("BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'in d'", '42710', qr/already in use/, "a name of another database, in $_", database => $_)
  for 'e', $root;
$n2->fails("BEGIN; PREPARE TRANSACTION 'paxos_ext: commit 1'", '42939', qr/reserved/, 'a hidden name', database => 'd');
$n2->fails("BEGIN; CREATE ROLE x; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'x'", '0A000', qr/being prepared/, 'roles of a further database', database => 'd');
$n3->sql("COMMIT PREPARED 'in $_'", database => $_, user => 'manager') for @all;
is($n1->sql('SELECT count(*) FROM pg_prepared_xacts', database => 'd'), 0, 'each is finished in its own');

# ---- role statements ----
$n1->sql(q{BEGIN; CREATE TABLE u (); PREPARE TRANSACTION 'migration'}, database => 'd');
$n2->fails("SET statement_timeout = '1s'; DROP ROLE intern", '57014', qr/cancel/, "DROP ROLE in $_ obeys statement_timeout", database => $_) for $root, 'e';
$n1->sql(q{COMMIT PREPARED 'migration'}, database => 'd');
is($n3->sql(q{SELECT to_regrole('intern')}), 'intern', 'and the role stays');

my @launchers = map { launcher_of($_) } $n2, $n3;
PaxosCluster::stand_still(@launchers);
my $create = $n1->start_sql('CREATE DATABASE f');
$n1->poll_sql(q{SELECT state FROM paxos.server_database WHERE name = 'f'}, 'creating');
my $drop = $n1->start_sql(q{SET paxos.statement_timeout = '1s'; DROP ROLE intern}, name => 'drop');
PaxosCluster::poll('its time is over', sub {
	!$n1->running_sql($drop) || $n1->sql(q{SELECT now() > query_start + interval '2.5s' FROM pg_stat_activity WHERE application_name = 'drop'}) eq 't';
});
ok($n1->running_sql($drop), 'DROP ROLE waits for CREATE DATABASE beyond paxos.statement_timeout');

# A worker of the root waits in place of this session, with the role locked.
my $delegated = $n1->start_sql('ALTER ROLE other NOINHERIT', database => 'd');
$n1->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos role statement' AND backend_xid IS NOT NULL
	AND wait_event_type = 'Extension' AND now() > backend_start + interval '1s'}, 1);
$n2->sql('SET paxos.row_locks = local; ALTER ROLE other CREATEDB');
is($n1->finish_sql($delegated)->{sqlstate}, '40001', 'one that is in the way of the log meanwhile can be retried');
kill 'CONT', @launchers;
is($n1->finish_sql($create)->{err} . $n1->finish_sql($drop)->{err}, '', 'and both succeed');

done_testing();
