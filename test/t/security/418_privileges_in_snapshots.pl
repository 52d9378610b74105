# A node that joins or loads a snapshot has the privileges of the cluster.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A privilege that was passed on keeps its grantor on a node that joins, so that REVOKE ... CASCADE removes it there,
# too (src/features/privileges/snapshot.c).
run_case 'snapshot grantors', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	$n1->sql('CREATE ROLE holder; CREATE ROLE first; CREATE ROLE second; CREATE ROLE friend; SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE local_holder', database => 'template1', options => '-c paxos.ddl=tables');
	$n1->sql(<<~'END');
	CREATE SCHEMA closed; GRANT USAGE ON SCHEMA closed TO holder;
	CREATE TABLE closed.t (id serial); CREATE FUNCTION closed.f() RETURNS int RETURN 1;
	CREATE TABLE chain (a int); CREATE VIEW chained_view AS SELECT 1 AS a; CREATE TABLE by_local (a int);
	REVOKE ALL ON FUNCTION closed.f FROM PUBLIC;
	GRANT SELECT ON closed.t, closed.t_id_seq, chain, chained_view TO holder WITH GRANT OPTION;
	GRANT EXECUTE ON FUNCTION closed.f TO holder WITH GRANT OPTION;
	GRANT SELECT ON by_local TO local_holder WITH GRANT OPTION;

	SET ROLE local_holder; GRANT SELECT ON by_local TO friend;
	SET ROLE holder; GRANT SELECT ON closed.t, closed.t_id_seq TO friend; GRANT EXECUTE ON FUNCTION closed.f TO friend;

	-- The grant to friend ends up before the option that it rests on.
	GRANT SELECT ON chain, chained_view TO first WITH GRANT OPTION;
	SET ROLE first; GRANT SELECT ON chain, chained_view TO friend;
	SET ROLE holder; GRANT SELECT ON chain, chained_view TO second WITH GRANT OPTION;
	SET ROLE second; GRANT SELECT ON chain, chained_view TO first WITH GRANT OPTION;
	SET ROLE holder; REVOKE SELECT ON chain, chained_view FROM first;
	RESET ROLE; REVOKE USAGE ON SCHEMA closed FROM holder;
	END

	my $n2 = $c->add_server;
	$n2->start;
	$n2->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $n2->member_conninfo . "', 'two')");
	PaxosSchema::await_snapshot($n2, 0);
	$c->await_equal;

	my %privilege = map { $_ => "has_table_privilege('friend', '$_', 'SELECT')" } qw(closed.t closed.t_id_seq chain chained_view);
	$privilege{'closed.f'} = q{has_function_privilege('friend', 'closed.f()', 'EXECUTE')};
	is($n2->sql("SELECT $privilege{$_}"), 't', "$_: the privilege has arrived") for sort keys %privilege;
	is($n2->sql(q{SELECT has_schema_privilege('holder', 'closed', 'USAGE')}), 'f', 'the grantor has gained nothing');
	is($n2->sql(q{SELECT has_table_privilege('friend', 'by_local', 'SELECT')}), 'f', 'what a missing role has granted is left out');

	$n1->sql('REVOKE ALL ON closed.t, closed.t_id_seq, chain, chained_view FROM holder CASCADE; REVOKE ALL ON FUNCTION closed.f FROM holder CASCADE');
	$c->await_equal;
	is(join(' ', map { $n1->sql("SELECT $privilege{$_}") } sort keys %privilege), 'f f f f f', 'CASCADE revokes the privileges');
	is($n2->sql("SELECT $privilege{$_}"), 'f', "$_: also on the new node") for sort keys %privilege;
};

# A local user cannot go on calling a dropped function after a rejoin (src/entry/admin/leave.c).
run_case 'rejoin definer', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, undef, $n3) = $c->nodes;
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO app',
	  q{CREATE FUNCTION s.dropped() RETURNS bool LANGUAGE internal AS 'pg_reload_conf'},
	  q{CREATE TYPE s.e AS ENUM ('a'); CREATE SEQUENCE s.q}, q{CREATE FUNCTION s.kept(s.e) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'};
	$c->await_equal;

	my sub remove
	{
		$n1->sql(q{SELECT paxos_remove_member('node3')});
		$n3->poll_sql(q{SELECT state = 'removed' FROM paxos.status});
		return;
	}

	my $session = $n3->session(user => 'app');
	is($session->query(q{CREATE TEMP VIEW f AS SELECT s.dropped(), s.kept('a'); CREATE TEMP VIEW q AS SELECT nextval('s.q')}), '', 'local users');
	remove();
	$n1->sql('DROP FUNCTION s.dropped');
	like($n3->try(q{CALL paxos_rejoin('} . $n3->member_conninfo . q{')})->{err}, qr/WARNING.*s.dropped\(\) stays/, 'the node warns of what stays');
	$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
	$c->await_equal;
	like($session->query('SELECT s.dropped()'), qr/42501/, 'the dropped function cannot be called');
	is($session->query(q{SELECT s.kept('a')}), 1, 'the other has the privileges of the cluster');

	remove();
	like($n3->try('SELECT paxos_leave_cluster()')->{err}, qr/WARNING.*s.kept\(s.e\) stays/, 'a node that leaves warns, too');
	$n3->sql('ALTER DATABASE postgres RESET paxos.closed');
	is($session->query(q{SELECT s.kept('a')}), 1, 'and keeps the privileges');
	$session->close;
};

# A snapshot leaves exactly the privileges of its source, also those that GRANT and REVOKE cannot produce or undo
# (src/formats/tables/acl.c, src/features/privileges/snapshot.c).
run_case 'stale privileges', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	my $common = q{CREATE FUNCTION common() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'};
	$_->sql("CREATE ROLE bob; CREATE ROLE carol; CREATE ROLE dave; CREATE ROLE promoted; $common; GRANT EXECUTE ON FUNCTION common TO carol")
	  for $c->nodes;

	my sub replicated { return $n1->sql("SET paxos.ddl = 'all';\n$_[0]"); }

	# Only the options of bob and carol to each other remain, and bob's from the owner.
	my sub cycle
	{
		my ($target) = @_;
		return qq{GRANT ALL ON $target TO bob, carol WITH GRANT OPTION;
			SET ROLE bob; GRANT ALL ON $target TO carol WITH GRANT OPTION;
			SET ROLE carol; GRANT ALL ON $target TO bob WITH GRANT OPTION;
			RESET ROLE; REVOKE ALL ON $target FROM carol;};
	}

	replicated(<<~'END');
	CREATE TABLE t (id serial PRIMARY KEY) USING paxos; CREATE TABLE passed (id int PRIMARY KEY) USING paxos;
	CREATE VIEW v AS SELECT 1 AS a; CREATE SCHEMA s; CREATE DOMAIN d AS int; CREATE TYPE e AS ENUM ();
	CREATE PROCEDURE p(int) LANGUAGE sql AS '';
	GRANT SELECT ON v TO bob WITH GRANT OPTION; GRANT SELECT ON paxos.kv TO bob WITH GRANT OPTION; GRANT USAGE ON SCHEMA paxos TO bob;
	GRANT ALL ON paxos.session, paxos.lock, paxos.subscription TO dave;
	GRANT SELECT ON passed TO promoted WITH GRANT OPTION;
	SET ROLE bob; GRANT SELECT (a) ON v TO dave; GRANT SELECT (value) ON paxos.kv TO dave;
	SET ROLE promoted; GRANT SELECT ON passed TO dave;
	END
	$c->await_equal;
	$_->sql('ALTER ROLE promoted SUPERUSER') for $c->nodes;

	$c->misses_the_log($n3, sub {
		$n1->poll_sql('SELECT true FROM paxos_barrier()');
		replicated('SET ROLE bob; REVOKE SELECT (a) ON v FROM dave; REVOKE SELECT (value) ON paxos.kv FROM dave');
		replicated('REVOKE ALL ON paxos.session, paxos.lock, paxos.subscription FROM dave');
		replicated(($common =~ s/CREATE/CREATE OR REPLACE/r) . '; REVOKE ALL ON FUNCTION common FROM PUBLIC, carol');
		replicated(cycle($_)) for 't', 'SEQUENCE t_id_seq', 'SCHEMA s', 'DOMAIN d', 'TYPE e', 'PROCEDURE p';
		replicated('REVOKE ALL ON SCHEMA s FROM bob');
	});
	$c->await_equal;

	is($n3->sql(q{SELECT has_column_privilege('dave', 'v', 'a', 'SELECT'), has_column_privilege('dave', 'paxos.kv', 'value', 'SELECT')}),
		'f|f', 'a column privilege that another role has revoked meanwhile');
	is($n3->sql("SELECT has_table_privilege('dave', 'paxos.$_', 'DELETE')"), 'f', "a privilege on paxos.$_") for qw(session lock subscription);
	is($n3->sql(q{SELECT has_function_privilege('carol', 'common()', 'EXECUTE')}), 'f', 'a privilege from before the object was replicated');

	my $acls = q{SELECT relacl FROM pg_class WHERE relname IN ('t', 't_id_seq', 'passed') UNION ALL SELECT nspacl FROM pg_namespace WHERE nspname = 's'
		UNION ALL SELECT typacl FROM pg_type WHERE typname IN ('d', 'e') UNION ALL SELECT proacl FROM pg_proc WHERE proname = 'p'};
	my $entries = "SELECT item::text FROM ($acls) a (acl), unnest(acl) item ORDER BY 1";
	is($n3->sql($entries), $n1->sql($entries), 'cycles of grant options, and their grantors');

	$_->sql('ALTER ROLE promoted NOSUPERUSER') for $c->nodes;
	$n1->sql('REVOKE ALL ON passed FROM promoted CASCADE');
	is($n3->sql_after_barrier(q{SELECT has_table_privilege('dave', 'passed', 'SELECT')}), 'f', 'a grantor that was a superuser during the snapshot');
	like($n3->try('DROP ROLE carol')->{err}, qr/privileges for table t\b/, 'the dependencies on roles are recorded');
};

# A trigger function that a snapshot creates does not get the default privileges of the superuser who loads it
# (src/features/snapshot/functions.c).  A view that stays gets the column defaults of the source (snapshot/objects.c).
run_case 'defaults in snapshots', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	$_->sql('CREATE ROLE alice; CREATE ROLE bob; GRANT CREATE ON SCHEMA public TO alice; ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO bob')
	  for $c->nodes;
	$n1->sql(q{SET paxos.ddl = 'all'; CREATE VIEW v AS SELECT 1 AS dropped, 2 AS changed, 3 AS added;
		ALTER VIEW v ALTER dropped SET DEFAULT 1; ALTER VIEW v ALTER changed SET DEFAULT 2});
	$c->await_equal;

	$c->misses_the_log($n3, sub {
		$n1->poll_sql('SELECT true FROM paxos_barrier()');
		$_->sql(q{SET ROLE alice; CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN NEW; END';
			REVOKE ALL ON FUNCTION audit FROM PUBLIC}) for $n1, $n2;
		$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE TRIGGER audit BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit()');
		$n1->sql("ALTER VIEW v ALTER $_") for 'dropped DROP DEFAULT', 'changed SET DEFAULT 20', 'added SET DEFAULT 30';
	});
	$c->await_equal;

	is($n3->sql(q{SELECT proacl FROM pg_proc WHERE proname = 'audit'}), '{alice=X/alice}', 'only the owner can use the trigger function');
	is($n3->sql(q{SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'v'::regclass ORDER BY 1}),
		"2|20\n3|30", 'the defaults of the view');
};

# In a replicated database, a node that joins has the same privileges on schema public as the others,
# even if the database was empty when it became replicated.
run_case 'public privileges', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql(q{CREATE ROLE app LOGIN; CREATE ROLE outsider LOGIN;
		REVOKE ALL ON SCHEMA public FROM PUBLIC; GRANT ALL ON SCHEMA public TO app});
	$node->sql('SELECT paxos_replicate_database()');
	$node->sql($_, user => 'app')
	  for 'CREATE TABLE t (id int PRIMARY KEY)', 'INSERT INTO t VALUES (42)',
	  q{CREATE FUNCTION f() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT id FROM public.t'};
	$c->add_newcomer('second', cut => -1);
	$c->same_everywhere(q{SELECT nspacl FROM pg_namespace WHERE nspname = 'public'}, 'the privileges are equal');
	$_->fails('SELECT public.f()', '42501', qr/schema public/, 'the schema is closed on node ' . $_->id, user => 'outsider')
	  for $c->nodes;
	is($node->try('CREATE TABLE u (id int PRIMARY KEY)', user => 'app')->{err}, '', 'the grantee can still create tables');
	my ($empty) = PaxosCluster->new(nodes => 1)->nodes;
	$empty->sql('SELECT paxos_replicate_database()');
	is($empty->sql('SELECT count(*) FROM paxos.objects'), 0, 'with the initial privileges, there is nothing to convert');

	$c = PaxosCluster->new(nodes => 1, extension => 0);
	$c->node(1)->sql('DROP SCHEMA public; CREATE SCHEMA public AUTHORIZATION pg_database_owner');
	$c->node(1)->create_extension;
	$c->form;
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	is($c->add_newcomer('second', cut => -1)->sql(q{SELECT has_schema_privilege('public', 'public', 'USAGE')}), 'f', 'a schema public that was created again');

	my ($renamed) = PaxosCluster->new(nodes => 1)->nodes;
	$renamed->sql('ALTER SCHEMA public RENAME TO app; SELECT app.paxos_replicate_database()');
	is($renamed->sql('SELECT count(*) FROM paxos.objects'), 1, 'a renamed one is converted');
};

# A node that skips DROP SCHEMA public does not keep the privileges on it (src/features/snapshot/objects.c).
run_case 'dropped public', sub {
	my $c = PaxosCluster->new(nodes => 3, form => 0);
	for my $node ($c->nodes)
	{
		$node->sql($_)
		  for 'DROP EXTENSION paxos_ext CASCADE', 'CREATE SCHEMA consensus; GRANT USAGE ON SCHEMA consensus TO PUBLIC',
		  'CREATE EXTENSION paxos_ext SCHEMA consensus', 'ALTER DATABASE postgres SET search_path = public, consensus';
	}
	$c->form;
	$c->await_followers;
	my ($n1, undef, $n3) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO PUBLIC', 'CREATE TABLE t (n int)';
	$c->await_equal;
	$c->misses_the_log($n3, sub { $n1->sql('DROP SCHEMA public CASCADE') });
	$c->await_equal;
	is($n3->sql(q{SELECT to_regnamespace('public')}), '', 'the schema is dropped');
	is($n1->try('CREATE SCHEMA public')->{err}, '', 'and can be created again');
};

done_testing();
