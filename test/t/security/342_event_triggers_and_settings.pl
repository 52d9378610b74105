# An event trigger that uses an unqualified name can reach a function of the issuing role.  That must not run with our
# settings (src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
for my $node ($c->nodes)
{
	$node->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; CREATE SCHEMA own AUTHORIZATION app');
	$node->sql(<<'SQL', %app);
CREATE FUNCTION own.loud() RETURNS int LANGUAGE plpgsql AS $$BEGIN
	RAISE LOG 'runs for % as %', session_user, current_setting('session_replication_role'); RETURN 1; END$$;
CREATE TABLE own.audit (tag text, x int DEFAULT own.loud());
SQL
}
$n1->sql('CREATE TABLE own.t (id int PRIMARY KEY) USING paxos', %app);
$c->await_equal;
$_->sql(<<'SQL') for $c->nodes;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
	PERFORM FROM pg_event_trigger_ddl_commands() WHERE objid <> 0;
	IF to_regtype('captured') IS NOT NULL THEN EXECUTE 'SELECT 1::captured'; END IF;
	IF to_regclass('audit') IS NOT NULL THEN INSERT INTO audit VALUES (tg_tag); END IF;
	RAISE LOG 'default role %', (SELECT reset_val FROM pg_settings WHERE name = 'session_replication_role'); END$$;
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
ALTER EVENT TRIGGER audit ENABLE ALWAYS;
SQL

for my $sql (
	'CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()',
	q{COMMENT ON TABLE t IS 'x'}, 'CREATE TABLE child (id int PRIMARY KEY REFERENCES t) USING paxos')
{
	my $from = $n1->log_size;
	is($n1->try("SET search_path = own; $sql", %app)->{err}, '', $sql);
	unlike($n1->log_since($from), qr/runs for app as replica/, '... has not called it with the settings of a worker');
}

$_->sql('DROP TABLE own.audit') for $c->nodes;
PaxosSchema::resync($c, $n2);
$n1->sql('CREATE TABLE later (id int PRIMARY KEY) USING paxos');
$c->await_equal;
is(($n2->log_since(0) =~ /learner LOG: +default role (\w+)/g)[-1], 'origin', 'the settings for a snapshot end with it');
done_testing;
