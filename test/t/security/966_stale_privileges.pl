# A snapshot leaves exactly the privileges of its source, also those that GRANT and REVOKE cannot produce or undo
# (src/formats/tables/acl.c, src/features/privileges/snapshot.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my $common = q{CREATE FUNCTION common() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'};
$_->sql("CREATE ROLE bob; CREATE ROLE carol; CREATE ROLE dave; CREATE ROLE promoted; $common; GRANT EXECUTE ON FUNCTION common TO carol")
  for $c->nodes;

sub replicated { return $n1->sql("SET paxos.ddl = 'all';\n$_[0]"); }

# Only the options of bob and carol to each other remain, and bob's from the owner.
sub cycle
{
	my ($target) = @_;
	return qq{GRANT ALL ON $target TO bob, carol WITH GRANT OPTION;
		SET ROLE bob; GRANT ALL ON $target TO carol WITH GRANT OPTION;
		SET ROLE carol; GRANT ALL ON $target TO bob WITH GRANT OPTION;
		RESET ROLE; REVOKE ALL ON $target FROM carol;};
}

replicated(<<'END');
CREATE TABLE t (id serial PRIMARY KEY) USING paxos; CREATE TABLE passed (id int PRIMARY KEY) USING paxos;
CREATE VIEW v AS SELECT 1 AS a; CREATE SCHEMA s; CREATE DOMAIN d AS int; CREATE TYPE e AS ENUM ();
CREATE PROCEDURE p(int) LANGUAGE sql AS '';
GRANT SELECT ON v TO bob WITH GRANT OPTION; GRANT SELECT ON paxos.kv TO bob WITH GRANT OPTION; GRANT USAGE ON SCHEMA paxos TO bob;
GRANT ALL ON paxos.session, paxos.lock, paxos.subscription TO dave;
GRANT SELECT ON passed TO promoted WITH GRANT OPTION;
SET ROLE bob; GRANT SELECT (a) ON v TO dave; GRANT SELECT (value) ON paxos.kv TO dave;
SET ROLE promoted; GRANT SELECT ON passed TO dave;
END
$c->await_equal;
$_->sql('ALTER ROLE promoted SUPERUSER') for $c->nodes;

$c->misses_the_log($n3, sub {
	$n1->poll_sql('SELECT true FROM paxos_barrier()');
	replicated('SET ROLE bob; REVOKE SELECT (a) ON v FROM dave; REVOKE SELECT (value) ON paxos.kv FROM dave');
	replicated('REVOKE ALL ON paxos.session, paxos.lock, paxos.subscription FROM dave');
	replicated(($common =~ s/CREATE/CREATE OR REPLACE/r) . '; REVOKE ALL ON FUNCTION common FROM PUBLIC, carol');
	replicated(cycle($_)) for 't', 'SEQUENCE t_id_seq', 'SCHEMA s', 'DOMAIN d', 'TYPE e', 'PROCEDURE p';
	replicated('REVOKE ALL ON SCHEMA s FROM bob');
});
$c->await_equal;

is($n3->sql(q{SELECT has_column_privilege('dave', 'v', 'a', 'SELECT'), has_column_privilege('dave', 'paxos.kv', 'value', 'SELECT')}),
	'f|f', 'a column privilege that another role has revoked meanwhile');
is($n3->sql("SELECT has_table_privilege('dave', 'paxos.$_', 'DELETE')"), 'f', "a privilege on paxos.$_") for qw(session lock subscription);
is($n3->sql(q{SELECT has_function_privilege('carol', 'common()', 'EXECUTE')}), 'f', 'a privilege from before the object was replicated');

my $acls = q{SELECT relacl FROM pg_class WHERE relname IN ('t', 't_id_seq', 'passed') UNION ALL SELECT nspacl FROM pg_namespace WHERE nspname = 's'
	UNION ALL SELECT typacl FROM pg_type WHERE typname IN ('d', 'e') UNION ALL SELECT proacl FROM pg_proc WHERE proname = 'p'};
my $entries = "SELECT item::text FROM ($acls) a (acl), unnest(acl) item ORDER BY 1";
is($n3->sql($entries), $n1->sql($entries), 'cycles of grant options, and their grantors');

$_->sql('ALTER ROLE promoted NOSUPERUSER') for $c->nodes;
$n1->sql('REVOKE ALL ON passed FROM promoted CASCADE');
is($n3->sql_after_barrier(q{SELECT has_table_privilege('dave', 'passed', 'SELECT')}), 'f', 'a grantor that was a superuser during the snapshot');
like($n3->try('DROP ROLE carol')->{err}, qr/privileges for table t\b/, 'the dependencies on roles are recorded');
done_testing;
