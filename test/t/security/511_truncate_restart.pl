# TRUNCATE ... RESTART IDENTITY restarts the sequences of the tables that it has emptied, even if a trigger makes
# their names refer to other tables (src/entry/hooks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; CREATE SCHEMA mine AUTHORIZATION app') for $c->nodes;
$n->sql('CREATE TABLE t (id serial PRIMARY KEY) PARTITION BY HASH (id) USING paxos');
$n->sql('CREATE TABLE t0 PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0)');
$other->sql('SELECT paxos_barrier()');
$other->sql('INSERT INTO t DEFAULT VALUES') for 1 .. 3;
my $position = 'SELECT last_value FROM t_id_seq';
my $before = $other->sql($position);

$n->sql(<<'END', user => 'app');
CREATE TEMP TABLE t (i int);
CREATE FUNCTION pg_temp.redirect() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN SET search_path = public, pg_temp; RETURN NULL; END';
CREATE TRIGGER g AFTER TRUNCATE ON t EXECUTE FUNCTION pg_temp.redirect();
TRUNCATE t RESTART IDENTITY;
END
$other->sql('SELECT paxos_barrier()');
is($other->sql($position), $before, 'a role without privileges has not restarted the sequence');
is($other->try('INSERT INTO t DEFAULT VALUES')->{err}, '', 'inserts work');

$n->sql_after_barrier('TRUNCATE t RESTART IDENTITY');
$other->sql('SELECT paxos_barrier()');
cmp_ok($other->sql($position), '<', $before, 'the owner can restart it');

done_testing();
