# In a replicated database, DDL does not leave a sequence on one node, or lose rows, without an error.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 1);
$cluster->await_leader;
my $node = $cluster->node(1);
$node->sql(q{SET paxos.ddl = 'database'; CREATE UNLOGGED SEQUENCE earlier});
$node->sql('SELECT paxos_replicate_new_objects()');
$node->sql('CREATE TABLE t (id int NOT NULL); SET paxos.ddl = tables; CREATE TABLE audit (id int, tag text) USING heap; RESET paxos.ddl');

is($node->sql(q{CREATE UNLOGGED SEQUENCE logged; SELECT paxos_sequence_mode('logged')}), 'ordered', 'an unlogged sequence is replicated');
is($node->sql(q{SET paxos.ddl = 'tables'; CREATE UNLOGGED SEQUENCE u; SELECT paxos_sequence_mode('u') IS NULL}), 't', 'a local one can be asked for');
like($node->try('CREATE UNLOGGED SEQUENCE IF NOT EXISTS u')->{err}, qr/NOTICE: .*already exists/, 'and IF NOT EXISTS finds it');
is($node->sql(q{SET paxos.ddl = tables; CREATE UNLOGGED TABLE l (id serial) USING heap; RESET paxos.ddl; CREATE SEQUENCE ls OWNED BY audit.id; SELECT nextval('ls')}), 1,
	'local tables have local sequences');
is($node->sql(q{CREATE SEQUENCE s OWNED BY NONE; SELECT paxos_sequence_mode('s')}), 'ordered', 'OWNED BY NONE is replicated');
is($node->sql(q{CREATE SEQUENCE o OWNED BY t.id; SELECT paxos_sequence_mode('o')}), 'ordered', 'OWNED BY a consensus table');
like($node->try('ALTER SEQUENCE s SET LOGGED; ALTER SEQUENCE s SET UNLOGGED')->{err}, qr/\ANOTICE: .*UNLOGGED is ignored/, 'SET UNLOGGED is ignored');
is($node->sql(q{SELECT relpersistence FROM pg_class WHERE relname = 's'}), 'p', 'and leaves the sequence logged');

$node->sql(<<'END');
SET paxos.ddl = 'tables';
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO public.audit (tag) VALUES (tg_tag); END$$;
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
END
$node->sql($_) for 'CREATE TABLE first (id int)', 'BEGIN; ALTER TABLE t ADD v int; COMMIT', 'CREATE SCHEMA a', 'SET paxos.ddl = tables; CREATE TABLE b () USING heap; RESET paxos.ddl';
is($node->sql(q{SELECT string_agg(tag, ', ') FROM audit}), 'CREATE TABLE, ALTER TABLE, CREATE SCHEMA, CREATE TABLE', 'an event trigger keeps a local table');
$node->sql('TRUNCATE audit; ALTER EVENT TRIGGER audit ENABLE ALWAYS');
is($node->sql('CREATE TABLE a (id int); SELECT tag FROM audit'), 'CREATE TABLE', 'with ENABLE ALWAYS the row is written once');
is($node->sql('TRUNCATE audit; BEGIN; CREATE TABLE c (id int); COMMIT; SELECT tag FROM audit'), 'CREATE TABLE', 'in a transaction, too');

$node->sql(q{DROP EVENT TRIGGER audit; CREATE TYPE mood AS ENUM ('ok')});
$node->fails(q{UPDATE pg_enum SET enumlabel = 'fine'}, '0A000', qr/system catalog pg_enum/, 'a direct change of a catalog');
$node->fails(q{UPDATE pg_class SET reltuples = 5 WHERE relname = 't'}, '0A000', qr/system catalog pg_class/, '... also of its statistics');

is($node->try(<<'END')->{err}, '', 'DDL on temporary objects does not count as a local change');
BEGIN;
INSERT INTO t VALUES (1);
CREATE TEMP TABLE stage (id serial);
ALTER SEQUENCE stage_id_seq RESTART 5;
CREATE TRIGGER quiet BEFORE UPDATE ON stage FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
ALTER TABLE stage RENAME TO staged;
CREATE TYPE pg_temp.pair AS (a int, b int);
DROP TYPE pair;
COMMIT;
END

done_testing();
