# Any role can give itself large settings.  They do not keep a superuser from altering it, although that makes a local
# role replicated (src/features/roles/origin.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE edge LOGIN', database => 'template1', options => '-c paxos.ddl=tables');

# No session has the value, because PostgreSQL 18 would report it, and libpq takes no such message.
sub set_path
{
	my ($role, $where, $length, $database) = @_;
	return $n1->try("DO \$\$BEGIN PERFORM set_config('search_path', repeat('x', $length), true); ALTER ROLE $role $where SET search_path FROM CURRENT; END\$\$",
		database => $database // 'template1', options => '-c search_path=public' . ($database ? '' : ' -c paxos.ddl=tables'), user => $role)->{sqlstate};
}

sub state_of
{
	my ($role) = @_;
	return $n2->sql_after_barrier("SELECT rolcanlogin, ARRAY(SELECT length(s) - length('search_path=') FROM pg_db_role_setting, unnest(setconfig) s"
		  . " WHERE setrole = r.oid ORDER BY setdatabase) FROM pg_roles r WHERE rolname = '$role'");
}

set_path('app', '', 900_000);
set_path('app', 'IN DATABASE postgres', 800_000);
is($n1->try('ALTER ROLE app NOLOGIN')->{sqlstate}, '00000', 'the settings of a role can exceed one command');
is(state_of('app'), 'f|{900000,800000}', 'all of them arrive');

set_path('edge', '', 1024 * 1024 - 10);
like($n1->try('ALTER ROLE edge CONNECTION LIMIT 5')->{err}, qr/\AWARNING: .*"search_path" of role "edge" is too large(?!.*ERROR)/s,
	'a value that leaves no room for the rest of its command is left out');
is(state_of('edge'), 't|{}', 'the role arrives without it');

is(set_path('edge', '', 700_000, 'postgres'), '00000', 'one large value replaces another');
is(state_of('edge'), 't|{700000}', 'on all nodes');
is(set_path('edge', '', 1_100_000, 'postgres'), '54000', 'a statement that sets too large a value is rejected');
$c->await_equal;

done_testing;
