# An extension is not put into a schema that a third role has created under the same name on another node, and from
# which that role could drop it (src/features/ddl/origin/members.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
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

create_local_extension([ $c->alive ], 'citext');
$n1->fails('ALTER EXTENSION citext SET SCHEMA taken', '55000', $objection, 'SET SCHEMA');
is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extnamespace = 'taken'::regnamespace}), 0, 'the schema has got none');

is($n1->try('ALTER EXTENSION citext SET SCHEMA shared')->{err}, '', 'a schema with the same owner');
is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extnamespace = 'shared'::regnamespace}), 1, 'gets it');

done_testing;
