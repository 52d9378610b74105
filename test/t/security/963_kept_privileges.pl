# An object keeps its privileges when it becomes replicated or local, although it is created again
# (src/features/privileges/kept_privileges.c).  Nor does a table lose its row-level security.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %alice = (user => 'alice');
for my $n ($n1, $n2)
{
	$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE carol; GRANT CREATE ON SCHEMA public TO alice');
	$n->sql("ALTER DEFAULT PRIVILEGES FOR ROLE alice GRANT SELECT ON $_ TO carol, PUBLIC") for qw(TABLES SEQUENCES);
}

sub privileges
{
	my ($table) = @_;
	return qq{SELECT c.relacl, a.attacl, s.relacl FROM pg_class c, pg_attribute a, pg_class s
		WHERE c.relname = '$table' AND a.attrelid = c.oid AND a.attname = 'v' AND s.relname = '${table}_id_seq'};
}

# Returns the privileges.
sub create_closed
{
	my ($table, $clauses) = @_;
	$n1->sql($_, %alice)
	  for "CREATE TABLE $table (id serial PRIMARY KEY, v int) $clauses", "REVOKE ALL ON $table, ${table}_id_seq FROM carol, PUBLIC",
	  "GRANT INSERT, SELECT (v) ON $table TO bob", "GRANT USAGE ON ${table}_id_seq TO bob";
	return $n1->sql(privileges($table));
}

my $before = create_closed('plain', '');
$n1->sql('ALTER TABLE plain SET ACCESS METHOD paxos', %alice);
is($_->sql_after_barrier(privileges('plain')), $before, 'SET ACCESS METHOD does not bring default privileges back') for $n1, $n2;

$before = create_closed('leaving', 'PARTITION BY LIST (id) USING paxos');
$n1->sql($_, %alice) for 'CREATE TABLE leaving1 (id int PRIMARY KEY, v int)', 'ALTER TABLE leaving ATTACH PARTITION leaving1 DEFAULT';
is($n1->sql(privileges('leaving')), $before, 'nor does a first partition that is local');

$before = create_closed('adopted', 'PARTITION BY LIST (id)');
$n1->sql($_, %alice)
  for 'ALTER TABLE adopted ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY', 'CREATE TABLE adopted1 (id int PRIMARY KEY, v int) USING paxos',
  'ALTER TABLE adopted ATTACH PARTITION adopted1 DEFAULT';
for my $n ($n1, $n2)
{
	is($n->sql_after_barrier(privileges('adopted')), $before, 'nor one that is a consensus table');
	is($n->sql(q{SELECT relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname = 'adopted'}), 't|t', 'row-level security stays on');
}

# ---- other local objects that become replicated ----
$_->sql('ALTER DEFAULT PRIVILEGES FOR ROLE alice GRANT EXECUTE ON FUNCTIONS TO carol') for $n1, $n2;
$n1->sql($_, %alice)
  for 'CREATE SEQUENCE taken', 'CREATE VIEW shown AS SELECT 1 AS id', 'REVOKE ALL ON taken, shown FROM carol, PUBLIC', 'GRANT USAGE ON taken TO bob',
  q{CREATE FUNCTION secret() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'}, 'REVOKE ALL ON FUNCTION secret FROM carol, PUBLIC',
  'CREATE TABLE taker (id int PRIMARY KEY) USING paxos', 'ALTER SEQUENCE taken OWNED BY taker.id',
  'CREATE OR REPLACE VIEW shown AS SELECT id FROM taker', 'CREATE OR REPLACE VIEW shown AS SELECT id FROM taker WHERE id > 0',
  q{SET paxos.ddl = 'all'; CREATE OR REPLACE FUNCTION secret() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 2'};
for my $n ($n1, $n2)
{
	is($n->sql_after_barrier(q{SELECT relacl FROM pg_class WHERE oid = pg_get_serial_sequence('taker', 'id')::regclass}),
		'{alice=rwU/alice,bob=U/alice}', 'a sequence that is given to a column');
	is($n->sql(q{SELECT has_table_privilege('carol', 'shown', 'SELECT'), has_function_privilege('carol', 'secret()', 'EXECUTE')}),
		'f|f', 'a view and a function that are replaced');
}

# ---- what cannot be kept ----
$n1->sql($_, %alice) for 'ALTER DEFAULT PRIVILEGES GRANT INSERT, UPDATE ON TABLES TO bob', 'CREATE VIEW partly AS SELECT 1 AS id',
  'REVOKE UPDATE ON partly FROM bob';
$n1->fails('CREATE OR REPLACE VIEW partly AS SELECT id FROM taker', '0A000', qr/bob has only some/, 'a default privilege that is partly revoked');
$n1->sql('ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM bob', %alice);

$n1->sql('CREATE TABLE passed (id int PRIMARY KEY); GRANT UPDATE ON passed TO bob WITH GRANT OPTION', %alice);
$n1->sql('GRANT UPDATE ON passed TO carol', user => 'bob');
$n1->fails('ALTER TABLE passed SET ACCESS METHOD paxos', '0A000', qr/role "bob" has granted/, 'a privilege does not change its grantor');

$n1->sql($_, %alice) for 'CREATE TABLE guarded (id int PRIMARY KEY) PARTITION BY LIST (id)', 'CREATE TABLE guarded1 (id int PRIMARY KEY) USING paxos';
my $attach = 'ALTER TABLE guarded ATTACH PARTITION guarded1 DEFAULT';
for my $case (
	[ 'CREATE POLICY nothing ON guarded USING (false)', 'DROP POLICY nothing ON guarded' ],
	[ 'ALTER TABLE guarded ADD CONSTRAINT later CHECK (true) NOT VALID', 'ALTER TABLE guarded DROP CONSTRAINT later' ],
	[ 'CREATE TRIGGER quiet BEFORE UPDATE ON guarded FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()', 'DROP TRIGGER quiet ON guarded' ])
{
	$n1->sql($case->[0]);
	$n1->fails($attach, '0A000', qr/cannot get a consensus table as its partition/, "not lost: $case->[0]");
	$n1->sql($case->[1]);
}
$n1->sql($attach);
$c->await_equal;
done_testing;
