# A replicated object gets the default privileges of its owner, and not those of the superuser that
# the learner runs as (src/features/privileges/defaults.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 30s\npaxos.log_retention_slots = 0\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');

my $roles = <<'END' . join '', map { "ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO stranger;\n" } qw(TABLES SEQUENCES FUNCTIONS TYPES SCHEMAS);
CREATE ROLE app LOGIN;
CREATE ROLE stranger LOGIN;
CREATE ROLE friend;
GRANT CREATE ON DATABASE postgres TO app;
GRANT CREATE ON SCHEMA public TO app;
ALTER DEFAULT PRIVILEGES FOR ROLE app REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA public GRANT SELECT ON TABLES TO friend;
ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT USAGE ON TYPES TO friend;
END
$_->sql($roles) for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE TABLE local_t (id int)', %app);

sub objects
{
	my ($prefix, $table) = @_;
	return <<"END";
CREATE VIEW ${prefix}_view AS SELECT * FROM $table;
CREATE SEQUENCE ${prefix}_sequence;
CREATE FUNCTION ${prefix}_function() RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 1;
CREATE PROCEDURE ${prefix}_procedure() LANGUAGE sql AS 'SELECT 1';
CREATE TYPE ${prefix}_composite AS (a int);
CREATE DOMAIN ${prefix}_domain AS int;
CREATE SCHEMA ${prefix}_schema;
END
}

sub privileges
{
	my ($prefix) = @_;
	return <<"END";
SELECT substr(name, length('$prefix') + 2), a.grantee::regrole::text, a.privilege_type
FROM (SELECT relname, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner))
      FROM pg_class WHERE relkind IN ('v', 'S')
      UNION ALL SELECT proname, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
      UNION ALL SELECT typname, coalesce(typacl, acldefault('T', typowner)) FROM pg_type
      UNION ALL SELECT nspname, coalesce(nspacl, acldefault('n', nspowner)) FROM pg_namespace) o (name, acl), aclexplode(acl) a
WHERE starts_with(name, '${prefix}_') AND name <> 'local_t'
ORDER BY 1, 2, 3
END
}

# Local objects show what PostgreSQL does.
$n1->sql(objects('local', 'local_t'), %app);
my $expected = $n1->sql(privileges('local'));
like($expected, qr/^view\|friend\|SELECT$/m, "a local view has its owner's default privileges");

$n1->sql("SET paxos.ddl = 'all';\n" . objects('alone', 't') . "BEGIN;\n" . objects('block', 't') . 'COMMIT', %app);
for my $prefix (qw(alone block))
{
	is($_->sql_after_barrier(privileges($prefix)), $expected, "$prefix: so have replicated objects") for $c->nodes;
}
$n2->fails('TABLE alone_view', '42501', qr/permission denied for view/, "the superuser's do not open a user's view", user => 'stranger');

$n1->sql(<<'END', %app);
SET paxos.ddl = 'all';
REVOKE SELECT ON alone_view FROM friend;
CREATE OR REPLACE VIEW alone_view AS SELECT * FROM t WHERE id > 0;
END
is($n2->sql_after_barrier("SELECT has_table_privilege('friend', 'alone_view', 'SELECT')"), 'f', 'CREATE OR REPLACE keeps the privileges');

$n1->sql(<<'END');
CREATE FUNCTION closed(int) RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 1;
REVOKE ALL ON FUNCTION closed FROM PUBLIC;
SET paxos.ddl = 'all';
CREATE OR REPLACE FUNCTION closed(int) RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 2;
END
is($_->sql_after_barrier("SELECT has_function_privilege('app', 'closed(int)', 'EXECUTE')"),
	'f', 'a local function that becomes replicated stays closed to PUBLIC') for $c->nodes;
$n1->sql('REVOKE ALL ON FUNCTION closed FROM stranger');

my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$n3->sql($roles);
$n1->fill_log(20);
$c->cut_logs(1, $n1, $n2);
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "')");
$n3->poll_sql("SELECT state = 'member' FROM paxos.status");
is($n3->sql_after_barrier(privileges('block')), $expected, 'a node that loads a snapshot has the same privileges');
is($_->sql("SELECT count(*) FROM pg_shdepend WHERE refobjid = 'stranger'::regrole AND classid <> 'pg_default_acl'::regclass"),
	0, 'and no dependency on the role remains') for $c->nodes;

done_testing;
