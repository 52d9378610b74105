# Roles are replicated through the root, and definitions of further databases stay in order with them on a node that lags.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;
my @d = (database => 'd');
$n1->sql(q{SELECT paxos_transfer_leadership('node1'); CREATE DATABASE d; CREATE DATABASE e});

sub everywhere { my ($sql, %opt) = @_; return join ',', map { $_->sql($sql, %opt) } $c->alive; }
sub has_role { return "SET paxos.read_consistency = local; SELECT count(*) FROM pg_roles WHERE rolname = '$_[0]'"; }

sub same_again
{
	my ($name) = @_;
	await_databases('d e', $n3);
	$n1->sql('CREATE TABLE probe (id int); DROP TABLE probe', @d);
	await_in($n3, 'd', q{SELECT count(*) FROM paxos.alarms WHERE alarm IN ('stuck', 'divergence', 'command failed')}, 0);
	is(everywhere(q{SELECT count(*) FROM pg_tables WHERE tablename = 'probe'}, @d), '0,0,0', $name);
}

# ---- statements ----
$n2->sql(q{CREATE ROLE app LOGIN; ALTER ROLE app IN DATABASE e SET work_mem = '6MB'; ALTER DATABASE d OWNER TO app}, @d);
is(everywhere('SHOW work_mem', database => 'e', user => 'app'), '6MB,6MB,6MB', 'statements in a further database about roles and other databases');
$n3->sql(q{BEGIN; CREATE ROLE web LOGIN; REVOKE CONNECT ON DATABASE d FROM PUBLIC; GRANT CONNECT ON DATABASE d TO web; COMMIT});
is(everywhere('SELECT current_user', @d, user => 'web'), 'web,web,web', 'a transaction of the root about a role and a further database');
$n3->sql(q{BEGIN; CREATE ROLE mixed; CREATE TABLE in_root (id int); GRANT ALL ON in_root TO mixed; COMMIT});
$n3->sql(q{BEGIN; CREATE TABLE t (id int); GRANT TEMP ON DATABASE d TO mixed; COMMIT}, @d);
is(everywhere(q{SELECT datacl::text ~ 'mixed=T' FROM pg_database WHERE datname = 'd'}, @d), 't,t,t', 'what is at home can be mixed with other changes');
$n1->fails($_, '0A000', qr/together with other changes/, 'that of another database is rejected', @d)
  for 'BEGIN; INSERT INTO t VALUES (1); GRANT TEMP ON DATABASE e TO web; COMMIT',
  'BEGIN; CREATE ROLE x; GRANT TEMP ON DATABASE e TO x; INSERT INTO t VALUES (1); COMMIT';
is(everywhere(has_role('x')) . $n1->sql('SELECT count(*) FROM t', @d), '0,0,00', 'and has no effect');

$n1->sql('GRANT SELECT ON t TO web', @d);
$n2->fails('DROP ROLE web', '2BP01', qr/database d/, 'a role that a further database needs stays', database => $_) for $c->{database}, 'e';
$n2->sql('ALTER ROLE web RENAME TO site', database => 'e');
is(everywhere('SELECT count(*) FROM t', @d, user => 'site'), '0,0,0', 'a rename');
$n2->sql('REASSIGN OWNED BY app TO site; DROP ROLE app', database => 'e');
$_->poll_sql(has_role('app'), 0) for $c->nodes;
is(everywhere(q{SELECT datdba::regrole FROM pg_database WHERE datname = 'd'}), 'site,site,site', 'REASSIGN OWNED reaches other databases');

# ---- the root lags ----
my $learner = worker_of($n3, 'learner');
PaxosCluster::stand_still($learner);
$n1->sql('CREATE ROLE early');
$n1->sql('SET paxos.read_consistency = local; CREATE TABLE mine (id int); ALTER TABLE mine OWNER TO postgres', @d);
is($n3->sql(q{SET paxos.read_consistency = local; SELECT to_regclass('mine') IS NULL}, @d), 't', 'a definition waits for the roles of its origin');
kill 'CONT', $learner;
same_again('and is applied after them');

# ---- the further database lags ----
sub lag_and_drop
{
	my ($role) = @_;
	$n1->sql("CREATE ROLE $role");
	$n1->sql("CREATE TABLE of_$role (id int)" . ($role eq 'needed' ? "; GRANT ALL ON of_$role TO $role" : ''), @d);
	$n3->sql('SELECT paxos_barrier()', @d);
	my $pid = worker_of($n3, 'learner', 'd');
	PaxosCluster::stand_still($pid);
	$n1->sql("GRANT SELECT ON of_$role TO $role; DROP TABLE of_$role", @d);
	return ($pid, $n1->start_sql("DROP ROLE $role"));
}

my ($pid, $drop) = lag_and_drop('brief');
$n2->poll_sql(has_role('brief'), 0);
is($n3->sql(has_role('brief')), 1, 'DROP ROLE waits for the definitions before it');
kill 'CONT', $pid;
ok($n1->finish_sql($drop)->{ok}, 'and succeeds');
$n3->poll_sql(has_role('brief'), 0);
same_again('on the node that has lagged, too');

for my $role (qw(unneeded needed))
{
	($pid, $drop) = lag_and_drop($role);
	$n1->finish_sql($drop);
	$n3->poll_sql("SET paxos.read_consistency = local; SELECT count(*) FROM paxos.replicated_role WHERE rolname = '$role'", 0);
	my $overtaken = $n3->log_size;
	$n1->sql('CREATE ROLE further');
	$n1->sql('DROP ROLE further');
	$n3->sql('SELECT paxos_barrier()');
	unlike($n3->log_since($overtaken), qr/before a role is changed/, 'the root waits only once for a database that stands still');
	kill 'CONT', $pid;
	same_again("a database that has been overtaken catches up ($role)");
	$n3->poll_sql(has_role($role), 0);
}

$n3->stop;
for (1 .. 3)
{
	$n1->sql('CREATE ROLE missed');
	$n1->sql('CREATE TABLE of_missed (id int); GRANT ALL ON of_missed TO missed; DROP TABLE of_missed', @d);
	$n1->sql('DROP ROLE missed');
}
my $logged = $n3->log_size;
$n3->start;
same_again('a node that was down applies both logs in turn');
unlike($n3->log_since($logged), qr/snapshot/, 'without a snapshot');
is(everywhere(q{SELECT count(*) FROM pg_roles WHERE rolname IN ('brief', 'needed', 'unneeded', 'missed')}), '0,0,0', 'no role has come back');

# ---- races ----
for my $i (1 .. 10)
{
	$n1->sql("CREATE ROLE r$i");
	my $grant = $n2->start_sql('SELECT pg_sleep(' . 0.02 * (10 - $i) . '); ' . ($i % 2 ? 'BEGIN; ' : '') . "GRANT SELECT ON t TO r$i; COMMIT", @d);
	my @results = ($n3->try("DROP ROLE r$i"), $n2->finish_sql($grant));
	like("$results[0]{sqlstate} $results[1]{sqlstate}", qr/^(00000 (42704|40001|55000)|(2BP01|40001) (00000|40001))$/, 'of DROP ROLE and GRANT, at most one succeeds');
}
same_again('and no node is stuck');
my @roles = split /,/, everywhere(q{SELECT string_agg(rolname, ' ' ORDER BY rolname), (SELECT md5(relacl::text) FROM pg_class WHERE relname = 't') FROM pg_roles}, @d);
is("$roles[1],$roles[2]", "$roles[0],$roles[0]", 'all nodes have the same roles and privileges');

# ---- local roles of one name ----
$n1->sql('SET paxos.ddl = tables; CREATE ROLE namesake LOGIN');
$n2->sql('SET paxos.ddl = tables; CREATE ROLE namesake SUPERUSER');
my $session = $n2->session(@d);
is($n1->sql("SELECT query FROM paxos.stat_activity WHERE NOT self AND pid = $session->{pid}", database => 'e', user => 'namesake'),
	'<insufficient privilege>', 'a local role does not get the further privileges of its namesake');
$session->close;

# ---- a database is dropped while a launcher waits for its log ----
$n1->sql('CREATE ROLE leaver; GRANT CREATE ON DATABASE e TO leaver');
my $proposer = worker_of($n3, 'proposer', 'e');
$n3->sql_after_barrier('SELECT', database => 'e');
PaxosCluster::stand_still($proposer);
$n3->sql('DROP OWNED BY leaver');
worker_of($n3, 'errand', 'e');
my $dropping = $n1->start_sql('DROP DATABASE e WITH (FORCE)');
await_databases('d', $n1, $n2);
kill 'CONT', $proposer;
is($n1->finish_sql($dropping)->{err} . databases_of($n3), 'd', 'a launcher does not wait for a database that is gone');

# ---- or while a role statement does ----
$n1->sql('GRANT pg_monitor TO leaver');
for my $statement ('REVOKE pg_monitor FROM leaver', 'DROP ROLE leaver')
{
	$n1->sql('CREATE DATABASE e');
	await_databases('d e', $n3);
	$proposer = worker_of($n3, 'proposer', 'e');
	PaxosCluster::stand_still($proposer);
	my $taking = $n3->start_sql($statement);
	worker_of($n3, 'errand', 'e');
	$dropping = $n1->start_sql('DROP DATABASE e WITH (FORCE)');
	await_databases('d', $n1, $n2);
	kill 'CONT', $proposer;
	is($n1->finish_sql($dropping)->{err} . $n3->finish_sql($taking)->{err}, '', "nor does $statement");
}

done_testing();
