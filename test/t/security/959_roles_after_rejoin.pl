# A node that rejoins loses the roles that were dropped or renamed while it was away (src/admin/leave.c).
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
done_testing;
