# Prepared transactions on a replicated server: they keep their database, and the roles that they may name.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 1, conf => "max_prepared_transactions = 2\n");
my ($n1, $n2, $n3) = $c->nodes;
my @d = (database => 'd');
$n1->sql('CREATE DATABASE d; CREATE ROLE reader; CREATE ROLE idle');
$n1->sql(q{BEGIN; CREATE TABLE t (id int); INSERT INTO t VALUES (1); GRANT SELECT ON t TO reader; PREPARE TRANSACTION 'p'}, @d);

is($n2->sql('SELECT gid, database FROM pg_prepared_xacts', @d), 'p|d', 'another node lists it');
is($n2->sql('SELECT gid, database FROM pg_prepared_xacts'), 'p|d', 'also in the root');
$n3->fails('DROP DATABASE d WITH (FORCE)', '55006', qr/prepared transactions/, 'its database stays');
my $drop = $n3->start_sql('DROP ROLE reader');
await_in($n3, 'd', q{SELECT count(*) FROM paxos.activity WHERE waits_for = 'prepared'}, 1);
$n2->sql(q{COMMIT PREPARED 'p'}, @d);
like($n3->finish_sql($drop)->{sqlstate}, qr/^(2BP01|40001)$/, 'DROP ROLE waits for it, and then fails');
is($_->sql('SET ROLE reader; TABLE t', @d), 1, 'it is committed on node ' . $_->id) for $c->nodes;

$n1->fails(q{BEGIN; DROP ROLE idle; PREPARE TRANSACTION 'q'}, '0A000', qr/dropped, renamed or revoked/, 'DROP ROLE is not prepared');
$n2->sql('DROP ROLE idle; DROP DATABASE d; CREATE DATABASE d');
is($n1->sql('SELECT count(*) FROM pg_prepared_xacts', @d), 0, 'afterwards roles and databases can go');

# ---- one is prepared while the last member detaches the root ----
$_->kill9 for $n2, $n3;
$n1->sql('SELECT paxos_recover_from_majority_loss(true)');
await_in($n1, 'd', 'SELECT count(*) FROM paxos.members', 1);
$n1->sql('CREATE TABLE t (id int)', @$_) for [], \@d;
my $reader = $n1->session;
$reader->query('BEGIN; TABLE t');
my $detach = $n1->start_sql('SELECT paxos_detach_database()');
$n1->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass AND NOT granted}, 1);
$n1->sql(q{BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'late'}, @d);
$reader->close;
like($n1->finish_sql($detach)->{err}, qr/55000.*"late".*database "d"/s, 'a detachment stops at a transaction that was prepared meanwhile');
$n1->sql(q{COMMIT PREPARED 'late'}, @d);
$n1->sql('SELECT paxos_detach_database()');
is($n1->sql(q{SELECT id, amname FROM t, pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, @d), '2|heap', '... and can be repeated after its commit');
done_testing();
