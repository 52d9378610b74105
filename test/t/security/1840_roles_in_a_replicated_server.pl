# A replicated server gives no role more than it has been granted, in any database or on a node that lags.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosServer;
use Test::More;

# Replicating or creating a database changes no privilege of a user's role.  Guards install() and found() in src/features/server/further.c.
run_case 'privileges of further databases', sub {
	my $c = whole_cluster(room => 4);
	my ($n1, $n2, $n3) = $c->nodes;

	my sub everywhere { my ($sql, %opt) = @_; return join ' ', map { $_->sql($sql, %opt) } $c->alive; }
	my sub calls { my ($database) = @_; return join ' ', map { $_->try('SELECT public.salary()', database => $database, user => 'guest')->{sqlstate} } $c->alive; }

	my $closes = q{SET paxos.ddl = tables; REVOKE ALL ON SCHEMA public FROM PUBLIC; CREATE FUNCTION salary() RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 5000};
	my $reads_kv = q{SELECT has_table_privilege('app', 'paxos.kv', 'SELECT')};
	my $reads_expiry = $reads_kv =~ s/kv/kv_expiry/r;

	$n1->sql('CREATE ROLE guest LOGIN; CREATE ROLE app LOGIN');
	$n1->sql('SET paxos.ddl = tables; CREATE DATABASE payroll OWNER app');
	$n1->sql($closes, database => 'payroll');
	$n1->sql('SET paxos.ddl = tables; CREATE DATABASE model');
	$n1->sql($closes, database => 'model');

	$n3->stop;
	$n1->sql(q{SELECT paxos_add_database('payroll')});
	$n1->sql('CREATE DATABASE of_local TEMPLATE model');
	$n3->start;
	$n1->sql('SET paxos.ddl = tables; DROP DATABASE model');
	await_databases('of_local payroll', $c->nodes);
	is(calls('payroll'), '42501 42501 42501', 'a closed schema stays closed, also on a node that was down');
	is(calls('of_local'), '42501 42501 42501', 'and in the copy of a local template');

	$n3->sql('CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES', database => 'payroll', user => 'app');
	is(everywhere('SELECT count(*) FROM t', database => 'payroll'), '1 1 1', 'the nodes need no privilege on it');
	is(everywhere($reads_kv, database => 'payroll'), 't t t', 'the owner can dump the new paxos.kv');
	is(everywhere($reads_expiry, database => 'payroll'), 't t t', 'and its times to live');

	$n1->sql('CREATE DATABASE open_copy TEMPLATE payroll OWNER app');
	is(calls('open_copy') . ' ' . everywhere($reads_kv, database => 'open_copy'), '42501 42501 42501 t t t', 'a copy has the privileges of a replicated template');
	$n1->sql('DROP DATABASE open_copy');
	$n1->sql('REVOKE ALL ON paxos.kv, paxos.kv_expiry FROM pg_database_owner', database => 'payroll');
	$n1->sql('CREATE DATABASE closed_copy TEMPLATE payroll OWNER app');
	is(everywhere($reads_kv, database => 'closed_copy'), 'f f f', 'also if paxos.kv is closed in it');
	is(everywhere($reads_expiry, database => 'closed_copy'), 'f f f', 'with its times to live');

	# ---- a schema that is created for the extension ----
	my $may_use = q{SELECT has_schema_privilege('guest', extnamespace, 'USAGE') FROM pg_extension WHERE extname = 'paxos_ext'};
	for my $case ([ 'GRANT USAGE ON SCHEMA public TO PUBLIC', 't t t' ], [ 'REVOKE ALL ON SCHEMA public FROM PUBLIC', 'f f f' ])
	{
		my ($in_root, $wanted) = @$case;
		$n1->sql($in_root);
		$n1->sql('SET paxos.ddl = tables; CREATE DATABASE bare');
		$n1->sql('DROP SCHEMA public', database => 'bare');
		$n1->sql(q{SELECT paxos_add_database('bare')});
		is(everywhere($may_use, database => 'bare'), $wanted, "a new schema is like the root's after $in_root");
		$n1->sql('DROP DATABASE bare');
	}
};

# A role that has been locked out gets nothing from a node that had not applied that at its login (src/features/roles/login.c).
run_case 'login during lag', sub {
	my $c = whole_cluster(room => 1);
	my $leader = $c->await_followers;
	my ($late) = grep { $_ != $leader } $c->nodes;
	my $hba = $late->datadir . '/pg_hba.conf';
	my $lines = PaxosCluster::Node::slurp($hba);
	open my $f, '>', $hba or die "$hba: $!\n";
	print $f "host all rotated 127.0.0.1/32 scram-sha-256\n$lines\n";
	close $f;
	$late->reload;
	$ENV{PGPASSWORD} = 'former';

	# Other clients of a replicated server are not let in at all (1913).
	$ENV{PGOPTIONS} = '-c paxos.read_consistency=linearizable';

	my $PLAN = 'CREATE TABLE plan (what text PRIMARY KEY); GRANT ALL ON plan TO PUBLIC';
	$leader->sql('CREATE DATABASE d');
	$leader->sql("CREATE ROLE $_ LOGIN PASSWORD 'former'") for qw(locked revoked rotated web);
	$leader->sql('ALTER ROLE locked REPLICATION');
	$_->sql('SET paxos.ddl = tables; GRANT CONNECT ON DATABASE postgres TO node') for $c->nodes;
	$leader->sql("$PLAN; GRANT ALL ON paxos.kv TO PUBLIC; REVOKE CONNECT ON DATABASE postgres FROM PUBLIC; GRANT CONNECT ON DATABASE postgres TO locked, revoked, rotated, web");
	await_databases('d', $c->nodes);
	$leader->sql($PLAN, database => 'd');
	$c->await_equal;
	my %early = map { $_ => $late->session(user => $_) } qw(locked revoked rotated);

	my $LOCKED = qr/FATAL:  28000: role "locked" is not permitted to log in/;
	my (%session, $further);
	my $learner = worker_of($late, 'learner');
	PaxosCluster::stand_still($learner);
	$leader->sql(q{ALTER ROLE locked NOLOGIN; ALTER ROLE rotated PASSWORD 'new'; REVOKE CONNECT ON DATABASE postgres FROM revoked;
		INSERT INTO plan VALUES ('secret'); SELECT paxos_kv_put('k', '"secret"')});
	$leader->sql(q{INSERT INTO plan VALUES ('secret')}, database => 'd');
	$session{$_} = $late->session(user => $_) for qw(locked revoked rotated web);
	$session{$_} = $late->session(user => 'locked') for qw(reads writes calls local);
	$session{other} = $late->session(user => 'locked', database => 'template1');
	$further = $late->start_sql('TABLE plan', user => 'locked', database => 'd');
	$late->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'locked' AND datname = 'd' AND state = 'active'}, 1);
	my $stream = $late->start_sql('TABLE plan', user => 'locked', database => 'postgres replication=database');
	$late->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'object' AND classid = 'pg_database'::regclass AND mode = 'RowExclusiveLock'}, 1);
	is($session{web}->query('SET paxos.read_consistency = local; SELECT count(*) FROM plan; RESET paxos.read_consistency'), 0, 'a node that lags serves local reads');
	$session{local}->query('SET paxos.read_consistency = local');
	$session{reads}->ask('TABLE plan');
	$session{writes}->ask(q{INSERT INTO plan VALUES ('mine')});
	$session{calls}->ask(q{SELECT paxos_kv_get('k')});
	$late->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'locked' AND datname = 'postgres' AND state = 'active'}, 3);
	kill 'CONT', $learner;
	like($session{$_}->answer, $LOCKED, "a statement that $_ ends its session when the node catches up") for qw(reads writes calls);
	is($session{web}->query('TABLE plan'), 'secret', 'another role keeps its session');
	like($session{locked}->query('TABLE plan'), $LOCKED, 'NOLOGIN');
	like($session{local}->query('TABLE plan'), $LOCKED, 'also with local reads');
	like($session{revoked}->query('TABLE plan'), qr/FATAL:  42501: permission denied for database/, 'REVOKE CONNECT');
	like($session{rotated}->query('TABLE plan'), qr/FATAL:  57P03: the password of user "rotated" has changed/, 'a former password');
	like($late->finish_sql($further)->{err}, $LOCKED, 'a further database waits for the root');
	like($late->finish_sql($stream)->{err}, qr/role "locked" is not permitted to log in/, 'a replication connection waits for its node');
	like($session{other}->query('SELECT 1'), $LOCKED, 'in a local database');
	is($early{$_}->query('TABLE plan'), 'secret', "as in PostgreSQL, an earlier session of $_ stays") for sort keys %early;
};

done_testing();
