# An event trigger that rejects DDL keeps it from taking effect, also if the statement needs no trial.
#
# Fails without paxos_utility_try_events().
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; CREATE ROLE other; GRANT other TO app; GRANT ALL ON SCHEMA public TO app, other');
$n->sql('CREATE SCHEMA s AUTHORIZATION app');
$n->sql(<<'END', %app);
CREATE TABLE t (id serial PRIMARY KEY, v int) USING paxos;
CREATE TABLE child (id int PRIMARY KEY CONSTRAINT k REFERENCES t) USING paxos;
CREATE TABLE plain (id int PRIMARY KEY) USING paxos;
CREATE TABLE local (id int PRIMARY KEY);
CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
END
$n->sql(q{CREATE FUNCTION veto() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN IF current_user = 'app' THEN RAISE 'no DDL'; END IF; END$$});

# Any change of these catalogs leaves a row with a new xmin, or removes one.
my $versions = 'SELECT ' . join ', ',
  map {"(SELECT sum(xmin::text::bigint) FROM pg_$_)"} qw(class trigger constraint description sequence attrdef);

for my $event (qw(ddl_command_start ddl_command_end))
{
	$n->sql("CREATE EVENT TRIGGER veto ON $event EXECUTE FUNCTION veto()");
	for my $sql (
		'ALTER TABLE t DISABLE TRIGGER g', q{COMMENT ON TABLE t IS 'x'}, 'ALTER TRIGGER g ON t RENAME TO h',
		'ALTER INDEX t_pkey SET (fillfactor = 50)', 'ALTER SEQUENCE t_id_seq CACHE 5', 'ALTER TABLE child DROP CONSTRAINT k',
		'ALTER TABLE plain SET ACCESS METHOD heap', 'ALTER TABLE child SET SCHEMA s', 'ALTER TABLE t OWNER TO other',
		'ALTER TABLE t RENAME TO u', 'ALTER TABLE local SET ACCESS METHOD paxos', 'ALTER TABLE parent ATTACH PARTITION plain DEFAULT')
	{
		my $before = $n->sql($versions);
		is($n->try($sql, %app)->{sqlstate} . ' ' . $n->sql($versions), "P0001 $before", "$event prevents $sql");
	}
	$n->sql('DROP EVENT TRIGGER veto');
}

# paxos.setval() sends a command, which does not count as the statement's (src/features/ddl/origin/retry.c).
$n->sql(<<'END');
CREATE SEQUENCE attempts;
CREATE FUNCTION conflict() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
	IF current_setting('session_replication_role') = 'replica' THEN RETURN; END IF;
	PERFORM paxos.setval('public.t_id_seq', 100, true);
	IF nextval('public.attempts') = 1 THEN RAISE serialization_failure; END IF;
END$$;
CREATE EVENT TRIGGER conflict ON ddl_command_end EXECUTE FUNCTION conflict();
ALTER EVENT TRIGGER conflict ENABLE ALWAYS;
END
is($n->try('CREATE TABLE later (id int PRIMARY KEY) USING paxos')->{sqlstate}, '00000', 'a statement is retried after such a call in its trial');

done_testing;
