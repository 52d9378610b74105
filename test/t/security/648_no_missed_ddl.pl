# No local object or privilege makes one node skip another role's DDL (src/features/ddl/apply/alter.c, src/features/ddl/apply/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.ddl = 'all'\n");
my ($n, $m) = $c->nodes;
$_->sql('SET paxos.ddl = tables; CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; CREATE SCHEMA own; GRANT ALL ON SCHEMA own TO app') for $c->nodes;

$m->sql('CREATE TABLE t_id_seq () USING heap');
$n->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');
is($n->try('CREATE SEQUENCE t_id_seq')->{sqlstate}, '42P07', "the name of a column's sequence is taken on the origin");
$n->sql('CREATE SEQUENCE IF NOT EXISTS t_id_seq');
is($n->sql(q{SELECT pg_get_serial_sequence('t', 'id')}), 'public.t_id_seq', 'and stays with it');
$n->sql('CREATE SEQUENCE IF NOT EXISTS t_id_seq1 MAXVALUE 777');
is($m->sql_after_barrier(q{SELECT max_value FROM pg_sequences WHERE sequencename = 't_id_seq1'}), 777, 'on another node it gives way');

$n->sql('CREATE VIEW whole AS SELECT t FROM t');
$c->await_equal;
my $guest = $m->session(user => 'guest');
$guest->query('CREATE TEMP TABLE nested (w whole)');
$n->sql('ALTER TABLE t ADD s serial, ENABLE ROW LEVEL SECURITY');
$m->poll_sql('SELECT stuck FROM paxos.status');
$guest->close;
$c->await_equal;
is($m->sql(q{SELECT relrowsecurity FROM pg_class WHERE relname = 't'}), 't', 'a node waits for a temporary table that uses the row type');

# The trigger takes USAGE away just before the statement is executed.
$n->sql('CREATE TABLE own.card (id int PRIMARY KEY) USING paxos; GRANT SELECT ON own.card TO guest', user => 'app');
$m->sql_after_barrier(<<'SQL');
SET paxos.ddl = tables;
CREATE FUNCTION close_schema() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql
AS $$BEGIN UPDATE pg_namespace SET nspacl = NULL WHERE nspname = 'own'; END$$;
CREATE EVENT TRIGGER close_schema ON ddl_command_start WHEN TAG IN ('REVOKE') EXECUTE FUNCTION close_schema();
ALTER EVENT TRIGGER close_schema ENABLE REPLICA;
SQL
$n->sql('REVOKE SELECT ON own.card FROM guest', user => 'app');
$m->poll_sql('SELECT stuck FROM paxos.status');
$m->sql('ALTER EVENT TRIGGER close_schema DISABLE');
$c->await_equal;
is($m->sql(q{SELECT has_table_privilege('guest', 'own.card', 'SELECT')}), 'f', 'and for USAGE on a local schema');

$n->sql('CREATE SCHEMA t');
$guest = $m->session(user => 'guest');
$guest->query('CREATE FUNCTION pg_temp.id() RETURNS int RETURN 1');
my $late = $n->session;
$late->query('SET paxos.row_locks = local; SET paxos.read_consistency = local');
is($n->overtaken($late, 'CREATE VIEW aliased AS SELECT t.id FROM t', sub { $m->sql('CREATE DOMAIN t.id AS int') }), '', 'concurrent DDL succeeds');
is($m->sql_after_barrier(q{SELECT to_regclass('aliased')}), 'aliased', 'also on a node with a temporary function of that name');
$_->close for $guest, $late;

$n->sql(q{CREATE TABLE grid (id int PRIMARY KEY, a int[]) USING paxos; INSERT INTO grid VALUES (1, '{{1},{2}}')});
$c->await_equal;
$guest = $m->session(user => 'guest');
$guest->query(q{CREATE FUNCTION pg_temp.of_row(grid) RETURNS int LANGUAGE sql AS 'SELECT 1'});
is($n->try('ALTER TABLE grid ADD CHECK (array_position(a, 1) > 0)')->{sqlstate}, '23514', 'a value is not supported');
is($m->sql_after_barrier('SELECT stuck FROM paxos.status'), 'f', 'which does not stop a node with a local user of the row type');
$guest->close;

done_testing;
