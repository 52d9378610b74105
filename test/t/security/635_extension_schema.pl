# An extension is not put into a schema that a third role has created under the same name on another node, and from
# which that role could drop it (src/extensions/on_members.c, src/ddl/origin/members.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions 'keep_extensions_local';
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $local = 'SET paxos.ddl = tables;';
$n1->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO guest; SELECT paxos_replicate_database()');
keep_extensions_local($c);
$n1->sql("$local CREATE SCHEMA taken; CREATE SCHEMA shared");
$n2->sql("$local CREATE SCHEMA shared");
$n2->sql("$local CREATE SCHEMA taken", user => 'guest');
my $objection = qr/schema "taken" of that node belongs to role "guest"/;

like($n1->try('CREATE EXTENSION hstore SCHEMA taken')->{err}, qr/WARNING.*$objection/, 'CREATE EXTENSION');
$n1->sql('CREATE EXTENSION citext');
$n1->fails('ALTER EXTENSION citext SET SCHEMA taken', '55000', $objection, 'SET SCHEMA');
like($n1->try('CREATE EXTENSION IF NOT EXISTS hstore')->{err}, qr/WARNING.*$objection/, 'a repeated CREATE EXTENSION');
$n1->sql("$local CREATE EXTENSION tcn; CREATE EXTENSION lo");
$n1->sql($_) for 'CREATE EXTENSION IF NOT EXISTS tcn SCHEMA taken', 'SET search_path = taken; CREATE EXTENSION IF NOT EXISTS lo';
is($n2->sql(q{SELECT extnamespace::regnamespace FROM pg_extension WHERE extname IN ('tcn', 'lo')}),
	"public\npublic", 'an extension that is elsewhere on this node goes there');
is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extnamespace = 'taken'::regnamespace}), 0, 'the schema has got none');

is($n1->try('CREATE EXTENSION unaccent SCHEMA shared; ALTER EXTENSION citext SET SCHEMA shared')->{err}, '', 'a schema with the same owner');
is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extnamespace = 'shared'::regnamespace}), 2, 'gets both');

done_testing;
