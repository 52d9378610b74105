# A superuser can alter a table whose owner has no privileges on the schema.  Every restore does that, because a dump grants
# privileges last (src/features/privileges/owner_privileges.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $plain = PaxosCluster->new(nodes => 1, extension => 0, conf => "shared_preload_libraries = ''\n")->node(1);
my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE member LOGIN IN ROLE app') for $plain, $n1;
$plain->sql(<<'END');
CREATE SCHEMA closed;
CREATE TYPE closed.state AS ENUM ('new');
CREATE FUNCTION closed.one() RETURNS int LANGUAGE sql IMMUTABLE RETURN 1;
CREATE TABLE closed.t (id serial PRIMARY KEY, state closed.state);
CREATE TABLE closed.p (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE closed.p1 PARTITION OF closed.p DEFAULT;
CREATE TABLE u (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, t int REFERENCES closed.t, state closed.state);
CREATE INDEX ON u (state);
CREATE POLICY positive ON closed.t USING (id >= closed.one());
ALTER TABLE closed.t ENABLE ROW LEVEL SECURITY, OWNER TO app;
ALTER TABLE closed.p OWNER TO app;
ALTER TABLE closed.p1 OWNER TO app;
ALTER TABLE u OWNER TO app;
ALTER FUNCTION closed.one OWNER TO app;
REVOKE EXECUTE ON FUNCTION closed.one FROM PUBLIC;
GRANT SELECT ON closed.t TO PUBLIC;
INSERT INTO closed.t DEFAULT VALUES;
END

sub schema
{
	my ($node) = @_;
	return join '', map { $_->{text} } grep { $_->{header} !~ /paxos/ } PaxosSchema::entries($node);
}

my $dump = "$plain->{dir}/dump.sql";
$plain->run('dump', 'pg_dump', '-d', $plain->conninfo, '-f', $dump);
my $restore = $n1->try("\\i $dump");
ok($restore->{ok}, 'the dump is restored') or diag($restore->{err});
is(schema($n2), schema($plain), 'with the same definitions, owners and privileges');
is($n2->sql('INSERT INTO closed.t DEFAULT VALUES RETURNING id'), '2', 'and inserts work');

for my $ddl (
	q{ALTER TABLE u ADD n serial UNIQUE, ADD next closed.state DEFAULT 'new'}, 'CREATE INDEX CONCURRENTLY ON u (next)',
	'ALTER INDEX u_pkey RENAME TO u_key', 'ALTER SEQUENCE u_n_seq RENAME TO u_n',
	'ALTER TABLE closed.t ADD CONSTRAINT small CHECK (id < 10) NOT VALID', 'ALTER TABLE closed.t VALIDATE CONSTRAINT small',
	'ALTER TABLE closed.p ADD r uuid DEFAULT gen_random_uuid()', 'ALTER TABLE u SET SCHEMA closed')
{
	$plain->sql($ddl);
	is($n1->try($ddl)->{sqlstate}, '00000', $ddl);
}
is(schema($n2), schema($plain), 'these have the same result');

$n1->sql('GRANT ALL ON SCHEMA closed TO member');
$n1->fails($_, '42501', qr/permission denied for schema closed/, "no superuser acts for a member: $_", user => 'member')
  for 'CREATE INDEX ON closed.t (state)', 'ALTER TABLE closed.t ADD x int';
$n1->sql('GRANT INSERT ON closed.t TO PUBLIC', user => 'member');
is($n2->sql_after_barrier(q{SELECT grantor = relowner FROM pg_class, aclexplode(relacl)
	WHERE oid = 'closed.t'::regclass AND grantee = 0 AND privilege_type = 'INSERT'}), 't', 'a member can grant for the owner');

PaxosSchema::same_after_snapshot($c);
done_testing;
