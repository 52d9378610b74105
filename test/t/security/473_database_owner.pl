# What the owner of a database can set does not reach workers and connections between nodes
# (src/base/worker_settings.c), and a role does not gain the privileges of a superuser who has its
# name on another node.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, database => 'app', conf => "paxos.log_retention_slots = 0\n");
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE owner LOGIN; ALTER DATABASE app OWNER TO owner; CREATE ROLE alice LOGIN; GRANT CREATE ON SCHEMA public TO alice')
  for $c->nodes;

# ---- a superuser of the same name ----

my %alice = (user => 'alice', options => '-c paxos.ddl=all');
$n2->sql('ALTER ROLE alice SUPERUSER');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT SELECT, TRIGGER ON t TO alice');
$n1->sql("CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN NEW; END'", user => 'alice');
my $trigger = 'CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()';
$n1->fails($trigger, '55000', qr/"alice" is a superuser there/, "CREATE TRIGGER does not bring a function that would be a superuser's", %alice);
$n2->sql('ALTER ROLE alice NOSUPERUSER');
ok($n1->try($trigger, %alice)->{ok}, 'it does if the role is the same on both nodes');

# ---- ALTER DATABASE ... SET ----

my %set = (
	'paxos.connection_lock' => 'migration',
	'paxos.ddl' => 'database',
	'paxos.read_consistency' => 'linearizable',
	session_authorization => 'owner',
	role => 'owner',
	search_path => 'public, pg_catalog',
	standard_conforming_strings => 'off',
	array_nulls => 'off',
	quote_all_identifiers => 'on');
my %plain = (options => '-c paxos.connection_lock= -c role=none -c paxos.read_consistency=local');
for my $n ($c->nodes)
{
	$n->sql(join(";\n", map { "ALTER DATABASE app SET $_ = '$set{$_}'" } sort keys %set), user => 'owner', database => 'postgres');
}
local $ENV{PGOPTIONS} = $plain{options} . ' -c standard_conforming_strings=on -c search_path=public -c quote_all_identifiers=off';
$_->restart for $c->nodes;
$c->await_followers;

is($n1->sql("SELECT string_agg(DISTINCT usename, ' ') FROM pg_stat_activity WHERE backend_type ~ '^paxos'"), 'postgres',
	'the workers remain superusers');
like($n1->sql('SELECT pg_advisory_lock(1), paxos_session()'), qr/^\|\d+$/, 'the keeper works');
$n1->sql(<<'END');
CREATE TABLE held (session bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
SELECT paxos_session_open('1h', session => 77);
INSERT INTO held VALUES (77);
SELECT paxos_session_close(77);
END
$n1->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.session WHERE id = 77)');
is($n1->sql('SELECT count(*) FROM held'), 0, 'and the rows of a closed session are deleted');

$n1->sql('CREATE ROLE only_here');
$n1->fails('GRANT SELECT ON t TO only_here', '55000', qr/role "only_here" does not exist/,
	'other nodes are asked while the client holds the connection lock', options => "$ENV{PGOPTIONS} -c paxos.connection_lock=migration");

my $r = $n1->try(q{CREATE VIEW v AS SELECT '\' AS backslash FROM t; ALTER TABLE t ADD COLUMN v text CHECK (v <> '\')});
is($r->{err}, '', 'another node reads string constants as they were written');

my $n3 = $c->add_server;
$n3->start;
$n3->sql('CREATE DATABASE app', database => 'postgres');
$n3->create_extension;
$n3->sql('CREATE ROLE alice; CREATE ROLE owner');
$n1->fill_log(100);
$c->cut_logs(1, $n1, $n2);
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "')");
$n3->poll_sql("SELECT state = 'member' FROM paxos.status");
$c->same_everywhere("SELECT pg_get_viewdef('v'), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 't_v_check'",
	'and so does a node that loads a snapshot');

done_testing;
