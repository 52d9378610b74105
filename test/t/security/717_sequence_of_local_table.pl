# A replicated sequence cannot be linked to a relation on one node, nor get another owner or schema there together with
# a local table (src/features/ddl/origin/object_statement.c, src/entry/hooks/dependents.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE other', 'CREATE ROLE app LOGIN IN ROLE other',
  'CREATE SCHEMA more', 'GRANT ALL ON SCHEMA public, more TO app, other';
$n1->sql($_, %app) for 'SET paxos.ddl = tables; CREATE TABLE here (id int) USING heap; RESET paxos.ddl', 'CREATE VIEW v AS SELECT 1 AS id',
  'CREATE TABLE t (id int PRIMARY KEY)';

my $app = $n1->session(%app);
for my $mode ('ordered', 'interleaved')
{
	$n1->sql("CREATE SEQUENCE $mode", %app);
	$n1->sql("SELECT paxos_set_sequence_mode('$mode', '$mode')", %app);
	like($app->query("ALTER SEQUENCE $mode OWNED BY $_.id"), qr/0A000.*a view or a local table/, "$mode: OWNED BY $_")
	  for 'here', 'v';
}
like($app->query('ALTER SEQUENCE interleaved OWNED BY NONE OWNED BY t.id'), qr/42601/, 'OWNED BY twice');

my $restore =
  $n1->try(q{SET check_function_bodies = off; SELECT set_config('search_path', '', false);
	ALTER SEQUENCE public.ordered OWNED BY public.here.id}, %app);
like($restore->{err}, qr/WARNING.*OWNED BY is ignored/, 'a dump with a local table can be restored');
is($n1->sql(q{SELECT pg_get_serial_sequence('here', 'id')}), '', 'without the link');

# Version 1.1 can have left such a link.
$n1->sql('CREATE SEQUENCE linked', %app);
$n1->sql(q{SET paxos.ddl = tables;
	INSERT INTO pg_depend VALUES ('pg_class'::regclass, 'linked'::regclass, 0, 'pg_class'::regclass, 'here'::regclass, 1, 'a')});
$n2->sql('SELECT paxos_barrier()');
like($app->query("ALTER TABLE here $_"), qr/0A000.*sequence \S*linked, which exists on every node/, $_)
  for 'OWNER TO other', 'SET SCHEMA more';
is($_->sql(q{SELECT relowner::regrole, relnamespace::regnamespace FROM pg_class WHERE relname = 'linked'}),
	'app|public', 'the sequence is unchanged')
  for $c->nodes;

done_testing;
