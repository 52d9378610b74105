# A node that rejoins loses the roles that were dropped or renamed while it was away (src/entry/admin/leave.c, src/features/roles/former.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'END');
CREATE ROLE admin LOGIN SUPERUSER; CREATE ROLE reader LOGIN IN ROLE pg_read_all_data; CREATE ROLE old_name LOGIN CREATEROLE;
CREATE ROLE promoted LOGIN; CREATE TABLE t (id int PRIMARY KEY); GRANT SELECT ON t TO reader; ALTER TABLE t OWNER TO old_name;
END
$c->await_equal;
$n3->sql('SET paxos.ddl = tables; CREATE ROLE only_here; CREATE SCHEMA own AUTHORIZATION promoted');

$n1->sql(q{SELECT paxos_remove_member('node3')});
$n3->poll_sql(q{SELECT state = 'removed' FROM paxos.status});
$n1->sql($_) for 'DROP OWNED BY reader', 'DROP ROLE admin, reader', 'ALTER ROLE old_name RENAME TO new_name', 'ALTER ROLE promoted SUPERUSER';
$n3->sql(q{CALL paxos_rejoin('} . $n3->member_conninfo . q{')});
$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});

my $roles = q{SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles WHERE rolname !~ '^pg_' AND rolname <> 'only_here'};
is($n3->sql_after_barrier($roles), $n1->sql($roles), 'it has the roles of the cluster');
is($n3->sql(q{SELECT count(*) FROM pg_roles WHERE rolname = 'only_here'}), 1, 'and its local role');
is($n3->sql(q{SELECT nspowner::regrole FROM pg_namespace WHERE nspname = 'own'}), 'promoted', 'a role keeps its local objects');
$c->same_everywhere('SELECT * FROM paxos.replicated_role ORDER BY 1', 'the list of replicated roles');

# ---- as for a major upgrade, which drops the extension ----

my $settings = q{SELECT count(*) FROM pg_roles WHERE rolconfig::text ~ 'former_id'};
for my $leave ('SELECT paxos_leave_cluster();', '')
{
	my $how = $leave ? 'after leaving' : 'after DROP EXTENSION alone';
	$n1->sql('CREATE ROLE gone LOGIN SUPERUSER; CREATE ROLE before1 LOGIN; CREATE ROLE before2 LOGIN; CREATE ROLE before3 LOGIN');
	$c->await_equal;
	$n3->sql('SET paxos.ddl = tables; CREATE SCHEMA kept AUTHORIZATION before1');
	$n1->sql(q{SELECT paxos_remove_member('node3')});
	$n3->poll_sql(q{SELECT state = 'removed' FROM paxos.status});
	$n3->sql("$leave DROP EXTENSION paxos_ext CASCADE");
	$n1->sql(join ';', 'DROP ROLE gone', map { "ALTER ROLE before$_ RENAME TO after$_" } 1 .. 3);

	# "paxosctl join" copies the roles that are missing.
	$n3->sql('SET paxos.ddl = tables; CREATE ROLE after1 LOGIN; CREATE ROLE after2 LOGIN; GRANT CREATE ON DATABASE postgres TO after2');
	$n3->sql('CREATE EXTENSION paxos_ext');
	$n1->sql(q{SELECT paxos_add_member('} . $n3->member_conninfo . q{', 'node3')});
	$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
	is($n3->sql_after_barrier($roles), $n1->sql($roles), "$how, it has the roles of the cluster");
	is($n3->sql(q{SELECT nspowner::regrole, to_regrole('only_here') FROM pg_namespace WHERE nspname = 'kept'}),
		'after1|only_here', '... a renamed one has its local objects, and the local role stays');
	is($n3->sql($settings), 0, '... and no role is marked any more');
	$n3->sql('SET paxos.ddl = tables; DROP SCHEMA kept');
	$n1->sql('DROP ROLE after1, after2, after3');
}

my $other = PaxosCluster->new(nodes => 1)->await_leader;
$other->sql('SELECT paxos_replicate_database()');
$n3->sql('SELECT paxos_leave_cluster(force => true)');
$other->sql(q{SELECT paxos_add_member('} . $n3->member_conninfo . q{')});
$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
is($n3->sql_after_barrier(q{SELECT to_regrole('new_name')}), 'new_name', 'another cluster drops no role');
done_testing;
