# Replicated roles meet local ones, and nobody gains a privilege.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosRoles;
use PaxosSchema;
use Test::More;

# A role without privileges cannot hold up or undo what administrators do to other roles, or to the database
# (src/features/roles/origin.c, src/features/roles/deparse.c).
run_case 'role interference', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim LOGIN; CREATE ROLE team; CREATE ROLE manager LOGIN CREATEROLE; SELECT paxos_replicate_database()');
	my sub goes_ahead { my ($sql, $name) = @_; return is($n1->try("SET lock_timeout = '3s'; $sql")->{sqlstate}, '00000', $name); }

	# ---- locks ----

	my ($holder, $other) = map { $n2->session(user => 'app') } 1, 2;
	for my $sql ('GRANT team TO victim, app', 'REVOKE team FROM victim, app', 'DROP ROLE victim, app', 'ALTER GROUP victim ADD USER app',
		'CREATE ROLE fresh ROLE victim, app')
	{
		# A statement that locked both roles would wait for the second, and hold the first.
		$holder->query(q{BEGIN; ALTER ROLE app SET work_mem = '1MB'});
		$other->ask($sql);
		$n2->poll_sql("SELECT paxos_is_blocked($other->{pid}) OR (SELECT state = 'idle' AND starts_with(query, '$sql') FROM pg_stat_activity WHERE pid = $other->{pid})");
		goes_ahead('ALTER ROLE victim NOLOGIN', "$sql: the other role is not locked");
		$holder->query('ROLLBACK');
		like($other->answer, qr/42501/, 'and the statement is rejected');
	}

	for my $sql ('GRANT CONNECT ON DATABASE postgres TO victim', 'ALTER DATABASE postgres OWNER TO postgres', 'DROP OWNED BY app', 'REASSIGN OWNED BY app TO app')
	{
		unlike($holder->query("BEGIN; $sql"), qr/ERROR/, "$sql succeeds, and changes nothing");
		goes_ahead(q{ALTER DATABASE postgres SET work_mem = '2MB'}, 'the database is not locked');
		$holder->query('ROLLBACK');
	}
	$_->close for $holder, $other;

	# ---- reserved roles ----

	$n2->sql('CREATE ROLE paxos_invited ROLE victim', database => 'template1', options => '-c paxos.ddl=tables', user => 'manager');
	$n1->sql('ALTER ROLE victim CONNECTION LIMIT 5');
	$c->await_equal;
	is($n2->sql(q{SELECT rolconnlimit FROM pg_roles WHERE rolname = 'victim'}), 5, 'membership in a group of that name does not make a role an invitation');

	# ---- settings that no command could carry ----

	# The session does not keep the value, which PostgreSQL 18 would report to a client that cannot take it.
	my $LARGE = q{DO $$BEGIN PERFORM set_config('search_path', repeat('x', 2000000), true); ALTER ROLE app SET search_path FROM CURRENT; END$$};
	my $SETTINGS = q{SELECT left(rolconfig::text, 40) FROM pg_roles WHERE rolname = 'app'};
	$n2->sql($LARGE, database => 'template1', options => '-c paxos.ddl=tables', user => 'app');
	$n1->sql(q{ALTER ROLE app SET work_mem = '3MB'}, user => 'app');
	$c->await_equal;
	is($n2->sql($SETTINGS), '{work_mem=3MB}', 'an oversized local setting makes room for replicated ones');

	$n1->sql($LARGE, database => 'template1', options => '-c paxos.ddl=tables', user => 'app');
	PaxosSchema::resync($c, $n2);
	is($n2->sql($SETTINGS), '{work_mem=3MB}', 'and is left out of a snapshot');
	ok($n1->try('SELECT paxos_replicate_database()')->{ok}, 'and of paxos_replicate_database()');
};

# A snapshot is not described while its roles have other names than at its slot (src/features/snapshot/schemas.c).
run_case 'snapshot role renames', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(<<~'END');
	CREATE ROLE alice LOGIN; CREATE ROLE bob; CREATE TABLE t (x int); GRANT SELECT ON t TO alice;
	CREATE POLICY p ON t AS RESTRICTIVE TO bob USING (false); CREATE SEQUENCE s; GRANT USAGE ON s TO alice;
	END
	my $SWAP = 'BEGIN; ALTER ROLE alice RENAME TO carol; ALTER ROLE bob RENAME TO alice; ALTER ROLE carol RENAME TO bob; COMMIT';
	my $open = $n2->sql(q{SELECT format('SELECT applied FROM paxos.snapshot_open(%L, %s, %s)', cluster_id, protocol_speaks, node_id) FROM paxos.status});
	my $peer = $n1->session;

	$peer->query("BEGIN; $open");
	$n1->sql($SWAP);
	like($peer->query(q{SELECT grants, afterwards FROM paxos.snapshot_parts() WHERE name = 't'}), qr/40001: role "\w+" was changed concurrently/,
		'the privileges and policies of one role are not sent with the name of another');
	$peer->query('ROLLBACK');

	$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
	$n1->sql($SWAP);
	like($peer->query('SELECT rest FROM paxos.snapshot_objects()'), qr/40001/, 'nor are those on objects');
	$peer->query('ROLLBACK');

	$peer->query("BEGIN; $open");
	$n1->sql(q{ALTER ROLE alice PASSWORD 'new'}, user => 'alice');
	unlike($peer->query('SELECT count(*) FROM paxos.snapshot_parts()'), qr/40001/, 'a role cannot delay a snapshot by changing its password');
	$peer->close;
};

# A replicated role gives nothing to those who could act as a local role of its name, on a node that was down or joins
# later.  And no ordinary role gets a local superuser renamed (src/features/roles/apply.c).
run_case 'role takeover', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE manager LOGIN CREATEROLE');
	my sub locally { my ($n, $sql, @options) = @_; return $n->sql($sql, database => 'template1', options => '-c paxos.ddl=tables', @options); }

	my sub members
	{
		my ($n, $role) = @_;
		return $n->sql("SELECT string_agg(member::regrole::text, ' ' ORDER BY member::regrole::text) FROM pg_auth_members WHERE roleid = '$role'::regrole");
	}

	my $squat = <<~'END';
	CREATE ROLE mole LOGIN; CREATE ROLE grouped ROLE mole; CREATE ROLE definer; CREATE ROLE chief ROLE mole;
	CREATE FUNCTION is_super() RETURNS bool SECURITY DEFINER RETURN (SELECT rolsuper FROM pg_roles WHERE rolname = current_user);
	ALTER FUNCTION is_super OWNER TO definer;
	CREATE ROLE known; CREATE ROLE team ROLE known, mole;
	END

	my sub gains_nothing
	{
		my ($n, $when) = @_;
		is(members($n, 'grouped') . members($n, 'chief'), '', "$when: the members of a local role are not promoted");
		is(locally($n, 'SELECT is_super()', user => 'mole'), 'f', "$when: nor are its functions");
		is(members($n, 'team'), 'known', "$when: a role that is taken over keeps the members that it has on the origin");
		return;
	}

	# ---- a node that is down ----

	locally($n3, "$squat CREATE ROLE visited ROLE mole");
	$n1->fails('CREATE ROLE definer SUPERUSER', '55000', qr/"definer" with members, objects or privileges/, 'a node that is up objects');
	locally($_, 'CREATE ROLE known; CREATE ROLE team ROLE known; CREATE ROLE chief SUPERUSER') for $n1, $n2;

	my $mole = $n3->session(user => 'mole');
	$mole->query('SET ROLE visited');
	locally($n3, 'REVOKE visited FROM mole');
	$n1->sql('CREATE ROLE visited SUPERUSER');
	$c->await_equal;
	like($mole->query('SELECT count(*) FROM pg_authid'), qr/42501/, 'a session of the local role is not promoted');
	$mole->close;

	$n3->stop;
	$n1->sql('CREATE ROLE grouped CREATEDB IN ROLE pg_read_all_data; CREATE ROLE definer SUPERUSER; ALTER ROLE team; ALTER ROLE chief');
	$n3->start;
	$c->await_equal;
	gains_nothing($n3, 'from the log');
	like($n3->log_since(0), qr/role "team" was revoked from role "mole"/, 'with a warning');

	locally($n3, 'GRANT team TO mole');
	PaxosSchema::resync($c, $n3);
	is(members($n3, 'team'), 'known mole', 'a snapshot leaves local grants of a role that was replicated already');
	locally($n3, 'REVOKE team FROM mole');    # a node that joins can get its snapshot from this one

	# ---- a local superuser ----

	locally($n3, 'CREATE ROLE dba SUPERUSER LOGIN');
	$n3->stop;
	$n1->sql('CREATE ROLE dba', user => 'manager');
	$n3->start;
	$n3->poll_sql(q{SET paxos.read_consistency = local; SELECT count(*) FROM paxos.alarms WHERE alarm = 'stuck'}, 1);
	like($n3->log_since(0), qr/local superuser "dba" blocks replication/, 'the node waits for its administrator');
	is(locally($n3, 'SHOW is_superuser', user => 'dba'), 'on', 'who can still log in');
	locally($n3, 'ALTER ROLE dba RENAME TO dba3');
	$c->await_equal;
	is($n3->sql(q{SELECT rolsuper FROM pg_roles WHERE rolname = 'dba'}), 'f', 'and goes on after a rename');

	# ---- a node that joins ----

	my $n4 = $c->add_server;
	$n4->start;
	$n4->create_extension;
	locally($n4, $squat);
	$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
	$n4->poll_sql('SELECT can_write FROM paxos_health()');
	gains_nothing($n4, 'on joining');
};

# A snapshot of a database that is no longer replicated has no roles.  A node that may have missed changes says so.
run_case 'roles after unreplicate', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE admin LOGIN SUPERUSER');
	$c->await_equal;

	$c->misses_the_log($n3, sub { $n1->sql($_) for 'DROP ROLE admin', 'SELECT paxos_unreplicate_database()' });
	is($n3->sql(q{SELECT count(*) FROM pg_roles WHERE rolname = 'admin'}), 1, 'the node keeps its copy of the role');
	like(join('', $n3->log_since(0)), qr/WARNING:.*roles of this node may be outdated/, 'and logs a warning');
};

# Replicated roles meet local ones, ordinary roles, and each other.  Nobody gains a privilege or sees a
# password, and no node gets stuck.
run_case 'role conflicts', sub {
	my $c = PaxosCluster->new(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE manager LOGIN CREATEROLE; CREATE ROLE reader LOGIN IN ROLE pg_read_all_data, pg_monitor; CREATE TABLE t (id int PRIMARY KEY)');
	my sub locally { my ($n, $sql) = @_; return $n->sql($sql, database => 'template1', options => '-c paxos.ddl=tables'); }
	my sub attribute { my ($n, $role, $what) = @_; return $n->sql("SELECT $what FROM pg_authid WHERE rolname = '$role'"); }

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
};

# A node that rejoins loses the roles that were dropped or renamed while it was away (src/entry/admin/leave.c, src/features/roles/former.c).
run_case 'roles after rejoin', sub {
	my $c = PaxosCluster->new(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(<<~'END');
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
};

done_testing();
