# Any role can give itself large settings.  They do not keep the database from being replicated (src/features/roles/origin.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE later LOGIN');

# No session has the value, because PostgreSQL 18 would report it, and libpq takes no such message.
sub set_path
{
	my ($role, $where, $length) = @_;
	$n1->sql("DO \$\$BEGIN PERFORM set_config('search_path', repeat('x', $length), true); ALTER ROLE $role $where SET search_path FROM CURRENT; END\$\$",
		database => 'template1', options => '-c search_path=public -c paxos.ddl=tables', user => $role);
	return;
}

my $LENGTHS = q{SELECT string_agg(format('%s %s', setrole::regrole, length(s) - length('search_path=')), ', ' ORDER BY setrole::regrole::text, setdatabase)
	FROM pg_db_role_setting, unnest(setconfig) s WHERE s LIKE 'search_path=%'};

set_path('app', '', 900_000);
set_path('app', 'IN DATABASE postgres', 800_000);
set_path('later', '', 200_000);
is($n1->try('SELECT paxos_replicate_database()')->{sqlstate}, '00000', 'the settings of a role can fill several commands');
$c->await_equal;
is($n2->sql($LENGTHS), 'app 900000, app 800000, later 200000', 'all of them arrive');

sub peak_kb { return PaxosCluster::Node::slurp('/proc/' . $n2->worker_pid('learner') . '/status') =~ /VmHWM:\s+(\d+)/ ? $1 : die 'no VmHWM'; }
my $before = peak_kb();
$n1->sql('BEGIN; ' . join('', map { "ALTER ROLE app SET work_mem = '${_}MB';" } 1 .. 50) . 'ALTER ROLE app RESET work_mem; COMMIT',
	options => '-c search_path=public', user => 'app');
$c->await_equal;
cmp_ok(peak_kb() - $before, '<', 100_000, 'other nodes do not keep a copy of them for each change in a transaction');

set_path('later', '', 1024 * 1024 - 10);
like($n1->try('SELECT paxos_replicate_database()')->{err}, qr/\AWARNING: .*"search_path" of role "later" is too large(?!.*ERROR)/s,
	'a value that leaves no room for the rest of its command is left out');
$c->await_equal;
is($n2->sql($LENGTHS), 'app 900000, app 800000', 'the others stay');

done_testing;
