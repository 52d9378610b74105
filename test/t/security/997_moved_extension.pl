# A role can add its own objects to its extension on one node.  Moving the extension does not put them into a schema
# that is closed to the role (src/features/extensions/apply.c, src/features/extensions/snapshot.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions 'keep_extensions_local';
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
plan skip_all => 'hstore is not installed' if !$n1->sql(q{SELECT count(*) FROM pg_available_extensions WHERE name = 'hstore'});
$n1->sql('SELECT paxos_replicate_database()');
keep_extensions_local($c);
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
$c->await_equal;

my %locally = (options => '-c paxos.ddl=tables');
$n2->sql('CREATE SCHEMA admin', %locally);
$n1->sql('CREATE SCHEMA admin; CREATE EXTENSION hstore SCHEMA admin', %locally, user => 'app');
$n2->sql(<<'SQL', %locally, user => 'app');
CREATE SCHEMA own;
CREATE EXTENSION hstore SCHEMA own;
CREATE FUNCTION own.job() RETURNS int LANGUAGE sql AS 'SELECT 1';
ALTER EXTENSION hstore ADD FUNCTION own.job();
SQL

my $SCHEMA = q{SELECT pronamespace::regnamespace FROM pg_proc WHERE proname = 'job'};
my $MOVE = 'ALTER EXTENSION hstore SET SCHEMA admin';
like($n1->try($MOVE, user => 'app')->{err}, qr/permission denied for schema admin/, 'the other node objects');
is($n2->sql_after_barrier($SCHEMA), 'own', "the role's function is not in the superuser's schema");

for my $node ($n1, $c->node(3))
{
	$node->sql('DROP SCHEMA IF EXISTS admin CASCADE; CREATE SCHEMA admin; CREATE EXTENSION hstore SCHEMA admin', %locally);
}
like($n1->try($MOVE)->{err}, qr/extension hstore of this node belongs to role "app"/, "it does not stand for a superuser's extension");
is($n2->sql_after_barrier($SCHEMA), 'own', 'the function stays');
PaxosSchema::resync($c, $n2);
is($n2->sql($SCHEMA), 'own', 'nor does a snapshot move it');

$n2->sql('DROP EXTENSION hstore; CREATE EXTENSION hstore SCHEMA own', %locally);
$n1->sql($MOVE);
is($n2->sql_after_barrier(q{SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'hstore'}),
	'admin', "a superuser's extension is moved");

$n2->sql('CREATE FUNCTION admin.shared() RETURNS int RETURN 1; ALTER EXTENSION hstore ADD FUNCTION admin.shared()', %locally);
$n1->sql('CREATE OR REPLACE FUNCTION admin.shared() RETURNS int RETURN 1');
for my $node ($n1, $n2)
{
	like($node->try('ALTER EXTENSION hstore SET SCHEMA public')->{err},
		qr/replicated function .*shared\(\) belongs to an extension/, 'a replicated object is not moved on one node only');
}

$_->sql('ALTER EXTENSION hstore SET SCHEMA public', %locally) for $n1, $c->node(3);
PaxosSchema::resync($c, $n2);
is($n2->sql(q{SELECT pronamespace::regnamespace FROM pg_proc WHERE proname = 'shared'}), 'admin', 'nor by a snapshot');

done_testing;
