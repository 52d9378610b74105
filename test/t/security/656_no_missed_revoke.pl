# No local object makes one node skip a REVOKE (src/entry/hooks/dependents.c, src/features/gate/function_names.c, src/base/error.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest LOGIN',
  'GRANT CREATE ON SCHEMA public TO app', 'CREATE SCHEMA guest AUTHORIZATION guest';
$n->sql('CREATE VIEW _v AS SELECT 1; CREATE TABLE card (id int); GRANT SELECT ON _v, card TO guest', user => 'app');

$n->sql('CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq)', user => 'guest');
is($n->try('SET paxos.ddl = tables; CREATE OPERATOR =#= (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq, COMMUTATOR = ===)', user => 'guest')->{sqlstate},
	'0A000', 'a local operator cannot be linked to a replicated one');

$n->sql(<<'SQL', user => 'guest');
SET paxos.ddl = tables;
CREATE DOMAIN _v AS int;
RESET paxos.ddl;
CREATE DOMAIN v AS int;
CREATE FUNCTION mentions(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true /* _v */';
CREATE DOMAIN checked AS int CHECK (mentions(VALUE));
SQL
$n->sql('REVOKE SELECT ON _v FROM guest', user => 'app');
is($m->sql_after_barrier(q{SELECT has_table_privilege('guest', '_v', 'SELECT')}), 'f', 'the name of an array type decides nothing');

$m->sql(<<'SQL');
SET paxos.ddl = tables;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'DECLARE i int; BEGIN SELECT 1 INTO STRICT i FROM pg_authid WHERE false; END';
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
ALTER EVENT TRIGGER audit ENABLE REPLICA;
SQL
$n->sql('REVOKE SELECT ON card FROM guest', user => 'app');
$m->poll_sql('SELECT stuck FROM paxos.status');
$m->sql(q{SET paxos.ddl = tables; ALTER FUNCTION audit SECURITY DEFINER});
$m->poll_sql(q{SELECT stuck_why ~ 'no rows' FROM paxos.status});
$m->sql('ALTER EVENT TRIGGER audit DISABLE');
$c->await_equal;
is($m->sql(q{SELECT has_table_privilege('guest', 'card', 'SELECT')}), 'f', 'a node waits if its event trigger fails');

$_->sql(<<'SQL') for $c->nodes;
SET paxos.ddl = tables;
CREATE FUNCTION reject() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'bad name'; END$$;
CREATE EVENT TRIGGER reject ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION reject();
ALTER EVENT TRIGGER reject ENABLE REPLICA;
SQL
like($n->try('ALTER TABLE card RENAME TO bad', user => 'app')->{err}, qr/bad name/, 'a trigger can reject a statement on all nodes');
is($n->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'which needs no vote of all members');

done_testing;
