# GRANT ... ON ALL FUNCTIONS IN SCHEMA does not reach the extension's functions if the schemas' owner exchanges their
# names meanwhile (src/features/ddl/origin/object_split.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; ALTER DATABASE postgres OWNER TO app; SELECT paxos_replicate_database()');
my $function = $n1->sql(q{SELECT 'paxos_add_member'::regproc::oid});
$n1->sql(<<'END', %app);
CREATE SCHEMA a;
CREATE FUNCTION a.gate() RETURNS int RETURN 1;
CREATE FUNCTION public.gate() RETURNS int RETURN 1;
SET paxos.ddl = tables;
CREATE FUNCTION a.paxos_add_member(text, text, boolean) RETURNS int RETURN 1
END

my ($admin, $owner) = ($n1->session, $n1->session(%app));
$owner->query('BEGIN; ALTER FUNCTION a.gate() COST 5');
$admin->ask('GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA a TO app');
$n1->poll_sql("SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $admin->{pid} AND NOT granted)");
my $renamed = $owner->query('ALTER SCHEMA a RENAME TO x; ALTER SCHEMA public RENAME TO a; COMMIT');
like($renamed . $admin->answer, qr/40P01/, 'the schema cannot be renamed while the GRANT waits');
is($n1->sql("SELECT has_function_privilege('app', $function, 'EXECUTE')"), 'f', 'the role may not add a member');

done_testing();
