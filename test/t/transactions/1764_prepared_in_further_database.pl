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
done_testing();
