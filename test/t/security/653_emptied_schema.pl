# Emptying the extension's schema leaves nothing of other roles in it (src/features/extensions/schema.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app', 'GRANT CREATE ON DATABASE postgres TO app';
keep_extensions_local($n->{cluster});
$n->sql('CREATE SCHEMA app', user => 'app');
create_local_extension([ $c->alive ], 'tcn SCHEMA app', user => 'app');
$n->sql(<<'SQL', user => 'app');
SET paxos.ddl = tables;
CREATE FUNCTION public.lower(varchar) RETURNS text RETURN 'planted';
ALTER EXTENSION tcn ADD FUNCTION public.lower;
SQL
$n->sql('DROP SCHEMA public CASCADE; CREATE SCHEMA public');
is($n->sql(q{SELECT lower('X'::varchar)}), 'x', 'a member of an extension in another schema is dropped');

done_testing;
