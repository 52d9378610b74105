# Replicated roles meet local ones, ordinary roles, and each other.  Nobody gains a privilege or sees a
# password, and no node gets stuck.
use strict;
use warnings;
use PaxosCluster;
use PaxosRoles;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE manager LOGIN CREATEROLE; CREATE ROLE reader LOGIN IN ROLE pg_read_all_data, pg_monitor; CREATE TABLE t (id int PRIMARY KEY)');
sub locally { my ($n, $sql) = @_; return $n->sql($sql, database => 'template1', options => '-c paxos.ddl=tables'); }
sub attribute { my ($n, $role, $what) = @_; return $n->sql("SELECT $what FROM pg_authid WHERE rolname = '$role'"); }

# ---- privileges ----

for my $sql ('CREATE ROLE mine', 'ALTER ROLE app CREATEDB', 'GRANT manager TO app', 'DROP ROLE manager', 'ALTER ROLE manager RENAME TO boss',
	'ALTER ROLE manager SET jit = off', 'ALTER ROLE app SET log_statement = none', 'ALTER DATABASE postgres SET jit = off', 'ALTER DATABASE postgres OWNER TO app')
{
	$n2->fails($sql, '42501', qr/./, "an ordinary role cannot $sql", user => 'app');
}
$n2->fails('CREATE ROLE boss SUPERUSER', '42501', qr/superuser/i, 'CREATEROLE makes no superuser', user => 'manager');

locally($n2, 'ALTER ROLE app CREATEDB; GRANT CREATE ON DATABASE postgres TO app');
locally($n1, 'ALTER ROLE app SET log_statement = ddl');
$n2->sql(q{ALTER ROLE app PASSWORD 'mine'; ALTER ROLE app RESET log_statement; GRANT CONNECT ON DATABASE postgres TO app}, user => 'app');
is(attribute($n1, 'app', 'rolpassword'), attribute($n2, 'app', 'rolpassword'), 'a role changes its own password');
is($n1->sql(q{SELECT rolcreatedb, has_database_privilege(oid, 'postgres', 'CREATE'), rolconfig FROM pg_roles WHERE rolname = 'app'}),
	'f|f|{log_statement=ddl}', 'but spreads nothing that it has on one node');
$n1->sql('ALTER ROLE app NOCREATEDB; REVOKE CREATE ON DATABASE postgres FROM app');
$n2->sql('ALTER ROLE app RESET log_statement');
same_roles('a statement that changes nothing on its node repairs the others', $n1, $n2, $n3);

$n1->sql('CREATE ROLE promoted', user => 'manager');
locally($n2, 'ALTER ROLE promoted SUPERUSER');
$n1->sql(q{ALTER ROLE promoted LOGIN PASSWORD 'known'; GRANT promoted TO app}, user => 'manager');
is(join(' ', map { attribute($_, 'promoted', q{rolcanlogin, pg_has_role('app', oid, 'MEMBER')}) } $n3, $n2), 't|t f|f',
	'an ordinary role changes no superuser of another node');
$n1->sql('DROP ROLE promoted');

# ---- passwords ----

$n1->sql(q{ALTER ROLE app PASSWORD 'plain as day'; SELECT paxos_replicate_database()});
my ($stored_key) = attribute($n2, 'app', 'rolpassword') =~ /^SCRAM-SHA-256\$.*\$(.*):/ or die 'no verifier';
$n2->await_log_table;
is($n2->sql(q{SELECT count(*) FROM paxos.log_entry WHERE position('plain as day' IN value) > 0}), 0, 'the log has no password');
unlike($n2->sql('TABLE paxos.log'), qr/SCRAM/, 'paxos.log shows no verifier');
$n2->fails('TABLE paxos.log_entry', '42501', qr/permission denied/, 'the log is closed to pg_read_all_data', user => 'reader');
unlike(join('', map { $_->log_since(0) } $c->nodes), qr/plain as day|\Q$stored_key\E/, 'no server log has either');

# ---- local roles of the same name ----

locally($n3, 'CREATE ROLE alice LOGIN; CREATE ROLE bob; CREATE TABLE diary (); ALTER TABLE diary OWNER TO alice');
my ($alice, $bob) = map { attribute($n3, $_, 'oid') } qw(alice bob);
$n1->fails('CREATE ROLE alice', '55000', qr/a local role "alice" exists there/, 'an ordinary role cannot take the name of a local one', user => 'manager');
$n1->fails('ALTER ROLE app RENAME TO alice', '55000', qr/a local role "alice" exists there/, 'nor can a rename');
locally($n3, 'CREATE ROLE admin; CREATE ROLE mole IN ROLE admin');
$n1->fails('CREATE ROLE admin SUPERUSER', '55000', qr/"admin" with members/, 'a superuser does not promote the members of a local role');
locally($n3, 'DROP ROLE mole, admin');
$n3->stop;
$n1->sql('CREATE ROLE alice; GRANT alice TO app', user => 'manager');
$n1->sql('CREATE ROLE bob LOGIN');
$n3->start;
same_roles('with a node that is down', $n1, $n3);
is($n3->sql("SELECT ${alice}::regrole, pg_has_role('app', $alice, 'MEMBER')"), "alice_local_$alice|f", 'its role is renamed, not taken over');
is(attribute($n3, 'bob', "oid = $bob, rolcanlogin, ${bob}::regrole"), "f|t|$bob", "a superuser's role replaces one that is not in use");

locally($n3, 'CREATE ROLE carol');
my $carol = attribute($n3, 'carol', 'oid');
$c->misses_the_log($n3, sub { $n1->sql('CREATE ROLE carol', user => 'manager'); });
is($n3->sql("SELECT ${carol}::regrole"), "carol_local_$carol", 'a snapshot renames it, too');

# ---- a role that owns local objects ----

locally($n3, 'ALTER TABLE diary OWNER TO bob');
$n1->fails('DROP ROLE bob', '55000', qr/some objects of that node depend on it/, 'a role with objects on another node is not dropped');
$n3->stop;
$n1->sql(q{ALTER ROLE bob PASSWORD 'x'; GRANT pg_monitor TO bob; DROP ROLE bob});
$n3->start;
is(attribute($n3, 'bob', q{rolcanlogin, rolpassword, pg_has_role(oid, 'pg_monitor', 'MEMBER')}), 'f||f', 'a node that was down disables it');
like($n3->log_since(0), qr/role "bob" was disabled, but not dropped/, 'and says so');
locally($n3, 'DROP TABLE diary; DROP ROLE bob');

locally($n3, 'DROP ROLE carol');
$n1->sql('ALTER ROLE carol LOGIN; GRANT carol TO app; ALTER ROLE carol SET jit = off');
is(attribute($n3, 'carol', 'count(*)'), 0, 'a node that lacks a role goes on');
$n1->sql('SELECT paxos_replicate_database()');
same_roles('and gets it from another call', $n1, $n3);

# ---- open transactions ----

my $other_database = $n2->session(user => 'app', database => 'template1');
$other_database->query(q{BEGIN; ALTER ROLE app PASSWORD 'held'; ALTER ROLE app SET jit = on});
$n1->sql(q{ALTER ROLE app PASSWORD 'new'; ALTER ROLE app SET jit = off});
same_roles('an open transaction of another database does not block a change', $n1, $n2);

# Without cluster-wide locks, certification decides.  test/t/ddl/547_object_locks.pl has the waits.
local $ENV{PGOPTIONS} = '-c paxos.row_locks=local';
my ($one, $two) = map { $_->session } $n1, $n2;
$two->query('BEGIN; REVOKE reader FROM app');
$n1->sql('GRANT reader TO app');
$n2->poll_sql(q{SELECT pg_has_role('app', 'reader', 'MEMBER')});
like($two->end, qr/40001/, 'of two changes of one role the uncommitted one fails');

$one->query('BEGIN; CREATE ROLE first; GRANT reader TO first');
$two->query('BEGIN; CREATE ROLE second');
is($one->end . $two->end, '', 'changes of different roles both commit');

$one->query('BEGIN; CREATE ROLE twin LOGIN');
$two->query('BEGIN; CREATE ROLE twin');
like($one->end . '/' . $two->end, qr{^/.*40001}, 'one of two roles of the same name is created');

$two->query('BEGIN; GRANT SELECT ON t TO first');
$n1->sql('ALTER ROLE first RENAME TO renamed');
like($two->end, qr/40001/, 'DDL fails if its role is renamed before it commits');

$two->query('BEGIN; DROP ROLE second');
$n1->sql('GRANT SELECT ON t TO second');
like($two->end, qr/40001/, 'DROP ROLE fails if the role gets a privilege before it commits');

# Node 2 has not applied the DROP when it sends the REVOKE, and no other node can object in advance.
locally($n3, 'CREATE TABLE kept (); ALTER TABLE kept OWNER TO twin');
$n3->stop;
$n1->sql('SET paxos.ddl = tables; REVOKE EXECUTE ON FUNCTION paxos.check_roles FROM paxos_peer');
$_->query('SET paxos.read_consistency = local') for $one, $two;
$c->await_equal;
my $answer = $n2->overtaken($two, 'REVOKE SELECT ON t FROM twin', sub { is($one->query('DROP ROLE twin'), '', 'DROP ROLE is decided first') });
like($answer, qr/42704: role "twin" does not exist/, 'a statement that is decided after DROP ROLE is retried');
$n3->start;
locally($n3, 'DROP TABLE kept') if attribute($n3, 'twin', 'count(*)');
locally($n3, 'DROP ROLE twin');

same_roles('at the end', $n1, $n2, $n3);
$c->await_equal;
is(join('', map { $_->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm IN ('stuck', 'divergence')}) } $c->nodes), '000', 'no node is stuck');

done_testing;
