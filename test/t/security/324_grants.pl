# Default privileges and grantors are the same on all nodes, and nodes and administrators need only the documented grants.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A grant has the grantor that PostgreSQL chooses on the issuing node, whatever the order of the roles' OIDs on the
# others (src/features/privileges/grantor.c).
run_case 'grantor', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my @roles = qw(owner first second member guest reader);
	$n1->sql("CREATE ROLE $_ LOGIN") for @roles;
	$n2->sql("CREATE ROLE $_ LOGIN") for reverse @roles;
	$_->sql('GRANT first, second TO member; GRANT CREATE ON SCHEMA public TO owner') for $c->nodes;

	my $number = 0;

	# Runs the steps, [role, statement], on local objects and on replicated ones.  @t and @u are tables, @v is a view, and @f a function.
	my sub like_postgresql
	{
		my ($name, @steps) = @_;
		my (%acls, %states);
		for my $kind ('local', 'replicated')
		{
			my $prefix = $kind . ++$number;
			my $using = $kind eq 'local' ? 'heap' : 'paxos';
			my $ddl = $kind eq 'local' ? 'tables' : 'all';
			my $create = "SET paxos.ddl = '$ddl'; CREATE TABLE \@t (a int, b int) USING $using; CREATE TABLE \@u (a int) USING $using;
				CREATE VIEW \@v AS SELECT 1 AS a; CREATE FUNCTION \@f() RETURNS int RETURN 1";
			$n1->sql($create =~ s/@/$prefix/gr, user => 'owner');
			$states{$kind} = join ' ', map { $n1->try($_->[1] =~ s/@/$prefix/gr, user => $_->[0])->{sqlstate} } @steps;
			$acls{$kind} = "SELECT relacl FROM pg_class WHERE relname LIKE '${prefix}_' ORDER BY relname;
				SELECT attacl FROM pg_attribute WHERE attrelid = '${prefix}t'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum;
				SELECT proacl FROM pg_proc WHERE proname = '${prefix}f'";
		}
		is($states{replicated}, $states{local}, "$name: the same errors");
		my $expected = $n1->sql($acls{local});
		is($_->sql_after_barrier($acls{replicated}), $expected, "$name: the same privileges on node " . $_->id) for $c->nodes;
		return;
	}

	my @both = map { [ owner => "GRANT $_ TO first, second WITH GRANT OPTION" ] } 'SELECT ON @t', 'SELECT ON @v', 'EXECUTE ON FUNCTION @f';
	my @granted = map { [ member => "GRANT $_ TO guest" ] } 'SELECT ON @t', 'ALL ON @v', 'EXECUTE ON FUNCTION @f';
	like_postgresql('two roles have the option', @both, @granted);
	like_postgresql('revoking from each', @both, @granted,
		[ owner => 'BEGIN; REVOKE SELECT ON @t FROM second; COMMIT' ],
		[ owner => 'REVOKE SELECT ON @v FROM first' ],
		[ owner => 'REVOKE SELECT ON @v FROM first CASCADE' ]);
	like_postgresql('options on a column',
		[ owner => 'GRANT SELECT (a) ON @t TO first, second WITH GRANT OPTION' ],
		[ member => 'GRANT SELECT (a) ON @t TO guest, reader' ],
		[ member => 'REVOKE SELECT (a) ON @t FROM reader' ]);
	like_postgresql('the role with more options is chosen', @both,
		[ owner => 'GRANT UPDATE ON @t TO second WITH GRANT OPTION' ],
		[ member => 'GRANT SELECT, UPDATE, DELETE ON @t TO guest' ]);
	like_postgresql('one grantor for each table', @both,
		[ owner => 'GRANT SELECT ON @u TO second WITH GRANT OPTION' ],
		[ member => 'GRANT SELECT ON @t, @u TO guest' ]);

	like_postgresql('a table is named twice',
		[ owner => 'GRANT SELECT ON @t TO first WITH GRANT OPTION' ],
		[ member => 'GRANT SELECT ON @t, @t TO second WITH GRANT OPTION' ]);
	like_postgresql('columns that the statement does not change',
		[ owner => 'GRANT SELECT (b) ON @t TO first WITH GRANT OPTION; ALTER TABLE @t DROP b; GRANT UPDATE (a) ON @t TO reader' ],
		[ owner => 'GRANT SELECT ON @t TO first WITH GRANT OPTION; GRANT SELECT, DELETE ON @t TO second WITH GRANT OPTION' ],
		[ member => 'GRANT SELECT, DELETE ON @t TO guest, reader' ],
		[ member => 'REVOKE SELECT, DELETE ON @t FROM guest' ]);
	like_postgresql('the grantor has no privilege on the columns',
		[ owner => 'GRANT DELETE, TRUNCATE ON @t TO first WITH GRANT OPTION; GRANT SELECT ON @t TO second WITH GRANT OPTION' ],
		[ member => 'GRANT DELETE ON @t TO guest' ],
		[ member => 'REVOKE ALL ON @t FROM guest' ]);
	like_postgresql('one grantor for each column',
		[ owner => 'GRANT SELECT (a) ON @t TO first WITH GRANT OPTION; GRANT SELECT (b) ON @t TO second WITH GRANT OPTION' ],
		[ member => 'GRANT SELECT (a, b) ON @t TO guest' ]);

	$_->sql('GRANT owner TO reader') for $c->nodes;
	like_postgresql('a member of the owner prefers its own option',
		[ owner => 'GRANT SELECT ON @t TO reader WITH GRANT OPTION' ],
		[ reader => 'GRANT SELECT ON @t TO guest, first' ],
		[ reader => 'REVOKE SELECT ON @t FROM first' ],
		[ reader => 'GRANT UPDATE ON @t TO guest' ]);

	$n1->sql(<<~'END', user => 'owner');
	CREATE TABLE t (a int, b int) USING paxos;
	GRANT SELECT (a) ON t TO first, second WITH GRANT OPTION; GRANT SELECT (b) ON t TO second WITH GRANT OPTION
	END
	$n1->fails('GRANT SELECT (a, b) ON t TO guest', '0A000', qr/several grantors/, 'different grantors are rejected if the OIDs would decide', user => 'member');
};

# A replicated object gets the default privileges of its owner, and not those of the superuser that
# the learner runs as (src/features/privileges/defaults.c).
run_case 'default privileges', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.statement_timeout = 30s\npaxos.log_retention_slots = 0\n");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');

	my $roles = <<~'END' . join '', map { "ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO stranger;\n" } qw(TABLES SEQUENCES FUNCTIONS TYPES SCHEMAS);
	CREATE ROLE app LOGIN;
	CREATE ROLE stranger LOGIN;
	CREATE ROLE friend;
	GRANT CREATE ON DATABASE postgres TO app;
	GRANT CREATE ON SCHEMA public TO app;
	ALTER DEFAULT PRIVILEGES FOR ROLE app REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
	ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA public GRANT SELECT ON TABLES TO friend;
	ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT USAGE ON TYPES TO friend;
	END
	$_->sql($roles) for $c->nodes;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE TABLE local_t (id int)', %app);

	my sub objects
	{
		my ($prefix, $table) = @_;
		return <<~"END";
	CREATE VIEW ${prefix}_view AS SELECT * FROM $table;
	CREATE SEQUENCE ${prefix}_sequence;
	CREATE FUNCTION ${prefix}_function() RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 1;
	CREATE PROCEDURE ${prefix}_procedure() LANGUAGE sql AS 'SELECT 1';
	CREATE TYPE ${prefix}_composite AS (a int);
	CREATE DOMAIN ${prefix}_domain AS int;
	CREATE SCHEMA ${prefix}_schema;
	END
	}

	my sub privileges
	{
		my ($prefix) = @_;
		return <<~"END";
	SELECT substr(name, length('$prefix') + 2), a.grantee::regrole::text, a.privilege_type
	FROM (SELECT relname, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner))
	      FROM pg_class WHERE relkind IN ('v', 'S')
	      UNION ALL SELECT proname, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
	      UNION ALL SELECT typname, coalesce(typacl, acldefault('T', typowner)) FROM pg_type
	      UNION ALL SELECT nspname, coalesce(nspacl, acldefault('n', nspowner)) FROM pg_namespace) o (name, acl), aclexplode(acl) a
	WHERE starts_with(name, '${prefix}_') AND name <> 'local_t'
	ORDER BY 1, 2, 3
	END
	}

	# Local objects show what PostgreSQL does.
	$n1->sql(objects('local', 'local_t'), %app);
	my $expected = $n1->sql(privileges('local'));
	like($expected, qr/^view\|friend\|SELECT$/m, "a local view has its owner's default privileges");

	$n1->sql("SET paxos.ddl = 'all';\n" . objects('alone', 't') . "BEGIN;\n" . objects('block', 't') . 'COMMIT', %app);
	for my $prefix (qw(alone block))
	{
		is($_->sql_after_barrier(privileges($prefix)), $expected, "$prefix: so have replicated objects") for $c->nodes;
	}
	$n2->fails('TABLE alone_view', '42501', qr/permission denied for view/, "the superuser's do not open a user's view", user => 'stranger');

	$n1->sql(<<~'END', %app);
	SET paxos.ddl = 'all';
	REVOKE SELECT ON alone_view FROM friend;
	CREATE OR REPLACE VIEW alone_view AS SELECT * FROM t WHERE id > 0;
	END
	is($n2->sql_after_barrier("SELECT has_table_privilege('friend', 'alone_view', 'SELECT')"), 'f', 'CREATE OR REPLACE keeps the privileges');

	$n1->sql(<<~'END');
	CREATE FUNCTION closed(int) RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 1;
	REVOKE ALL ON FUNCTION closed FROM PUBLIC;
	SET paxos.ddl = 'all';
	CREATE OR REPLACE FUNCTION closed(int) RETURNS int LANGUAGE sql SECURITY DEFINER RETURN 2;
	END
	is($_->sql_after_barrier("SELECT has_function_privilege('app', 'closed(int)', 'EXECUTE')"),
		'f', 'a local function that becomes replicated stays closed to PUBLIC') for $c->nodes;
	$n1->sql('REVOKE ALL ON FUNCTION closed FROM stranger');

	my $n3 = $c->add_server;
	$n3->start;
	$n3->create_extension;
	$n3->sql($roles);
	$n1->fill_log(20);
	$c->cut_logs(1, $n1, $n2);
	$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "')");
	$n3->poll_sql("SELECT state = 'member' FROM paxos.status");
	is($n3->sql_after_barrier(privileges('block')), $expected, 'a node that loads a snapshot has the same privileges');
	is($_->sql("SELECT count(*) FROM pg_shdepend WHERE refobjid = 'stranger'::regrole AND classid <> 'pg_default_acl'::regclass"),
		0, 'and no dependency on the role remains') for $c->nodes;
};

# A new table or other object has the origin's privileges on all nodes, whatever their own default privileges are.
# Guards paxos_privileges_apply() in src/features/privileges/defaults.c.
run_case 'privileges of origin', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	$c->await_followers;
	my %app = (user => 'app');
	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE "Reader, 1"; CREATE ROLE stranger; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n1->sql(<<~'END', %app);
	ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO "Reader, 1" WITH GRANT OPTION;
	ALTER DEFAULT PRIVILEGES REVOKE TRUNCATE ON TABLES FROM app;
	ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT USAGE ON SEQUENCES TO PUBLIC;
	CREATE TABLE model (id serial);
	END
	$n2->sql("ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO stranger", %app) for qw(TABLES SEQUENCES);

	my sub acl_query { my ($relation) = @_; return "SELECT coalesce(relacl::text, 'built in') FROM pg_class WHERE oid = '$relation'::regclass"; }
	my sub acls { my ($relation) = @_; return [ map { $_->sql_after_barrier(acl_query($relation)) } $c->nodes ]; }
	my ($of_table, $of_sequence) = map { $n1->sql(acl_query($_)) } qw(model model_id_seq);

	for (
		[ 'CREATE TABLE t (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY) USING paxos', 't', 't_id_seq', 't_n_seq' ],
		[ 'ALTER TABLE t ADD COLUMN s serial', 't', 't_s_seq' ],
		[ 'ALTER TABLE t ADD COLUMN i int NOT NULL; ALTER TABLE t ALTER i ADD GENERATED ALWAYS AS IDENTITY', 't', 't_i_seq' ],
		[ 'BEGIN; CREATE TABLE in_block (id serial PRIMARY KEY) USING paxos; COMMIT', 'in_block', 'in_block_id_seq' ],
		[ 'CREATE TABLE filled USING paxos AS SELECT 1 AS id', 'filled' ],
		[ 'SET default_table_access_method = paxos; CREATE TABLE parted (id serial PRIMARY KEY) PARTITION BY HASH (id)', 'parted', 'parted_id_seq' ],
		[ 'CREATE TABLE part PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 0)', 'part' ],
		[ 'CREATE TABLE adopted (id serial PRIMARY KEY) PARTITION BY HASH (id)' ],
		[ 'CREATE TABLE attached (id int PRIMARY KEY) USING paxos' ],
		[ 'ALTER TABLE adopted ATTACH PARTITION attached FOR VALUES WITH (MODULUS 2, REMAINDER 0)', 'adopted', 'adopted_id_seq' ],
		[ 'CREATE VIEW v AS TABLE t', 'v' ],
		[ 'CREATE MATERIALIZED VIEW m USING paxos AS SELECT id FROM t', 'm' ],
		[ q{SET paxos.ddl = 'all'; CREATE SEQUENCE alone}, undef, 'alone' ],
		[ 'CREATE TABLE given (id int PRIMARY KEY) USING paxos' ],
		[ 'CREATE SEQUENCE given_id_seq' ],
		[ 'ALTER SEQUENCE given_id_seq OWNED BY given.id', 'given', 'given_id_seq' ])
	{
		my ($sql, $table, @sequences) = @$_;
		$n1->sql($sql, %app);
		is_deeply(acls($table), [ ($of_table) x 3 ], "$table has the privileges of a local table on the origin") if $table;
		is_deeply(acls($_), [ ($of_sequence) x 3 ], "$_ has those of a local sequence") for @sequences;
	}

	$n3->sql('CREATE TABLE closed (id serial PRIMARY KEY) USING paxos', %app);
	is_deeply(acls($_), [ ('built in') x 3 ], "$_: an origin without default privileges") for qw(closed closed_id_seq);

	$n3->sql('CREATE ROLE only_here; ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT ALL ON SEQUENCES TO only_here');
	$n3->fails($_, '55000', qr/role "only_here" does not exist/, "a grantee that a member lacks: $_", %app)
	  for 'CREATE TABLE lacking (id serial PRIMARY KEY) USING paxos', 'ALTER TABLE closed ADD COLUMN s serial';
	is($n3->try('ALTER TABLE closed ADD COLUMN n int', %app)->{err}, '', 'does not matter without a new sequence');
};

# Nodes need no privilege of PUBLIC on the extension (src/sql/1.2/73-peer-privileges.sql).
run_case 'revoked from public', sub {
	my $c = PaxosCluster->new(nodes => 2, form => 0);
	my ($n1, $n2) = $c->nodes;
	$_->sql(<<~'SQL') for $n1, $n2;
	REVOKE ALL ON SCHEMA paxos FROM PUBLIC;
	REVOKE ALL ON ALL ROUTINES IN SCHEMA paxos, public FROM PUBLIC;
	SELECT format('REVOKE ALL ON %s FROM PUBLIC', oid::regclass) FROM pg_class
	WHERE relnamespace = 'paxos'::regnamespace AND relkind IN ('r', 'v') AND has_table_privilege('public', oid, 'SELECT') \gexec
	SQL
	is($n1->try('TABLE paxos.status; TABLE paxos.members', user => 'node')->{err}, '', 'a peer can read the status') or die "no cluster would form\n";
	$c->form;
	$n1->sql(q{SELECT paxos_replicate_database(); CREATE TYPE e AS ENUM ('a'); CREATE TABLE t (id serial PRIMARY KEY, v e); CREATE INDEX CONCURRENTLY ON t (v)});
	$n2->sql(q{BEGIN; LOCK t; INSERT INTO t (v) VALUES ('a'); COMMIT; SELECT paxos_verify('t')});
	PaxosSchema::same_after_snapshot($c);
	is($n1->sql('SELECT count(*) FROM paxos.cluster WHERE reachable AND alarms IS NOT NULL', user => 'node'), 2, 'all members report');
	is(join('', map { $_->log_since(0) =~ /(permission denied.*\n)/g } $n1, $n2), '', 'no node has been denied anything');
};

# EXECUTE is all that a role needs for an administrative function, unless the reference says "Superusers only".
run_case 'execute is enough', sub {
	my $c = PaxosCluster->new(nodes => 3, form => 0);
	my ($n1, $n2, $n3) = $c->nodes;
	my @routines = qw(create_cluster add_member demote_member promote_member alter_member transfer_leadership remove_member rejoin
	  leave_cluster verify fail_command resync truncate_log trust_node recover_from_majority_loss);
	my $signatures = $n1->sql(q{SELECT string_agg(oid::regprocedure::text, ', ') FROM pg_proc WHERE proname ~ '^paxos_(} . join('|', @routines) . q{)$'});
	$_->sql("CREATE ROLE admin LOGIN; GRANT EXECUTE ON ROUTINE $signatures TO admin") for $c->nodes;

	my sub calls
	{
		my ($node, $sql, $sqlstate) = @_;
		my $result = $node->try($sql, user => 'admin');
		return is($result->{sqlstate}, $sqlstate // '00000', $sql =~ /(paxos_\w+)/ && $1) || diag $result->{err};
	}

	my sub is_removed
	{
		my ($node) = @_;
		$c->await_followers;
		calls($n1, q{SELECT paxos_remove_member('third')});
		return $node->poll_sql(q{SELECT state <> 'member' FROM paxos.status});
	}

	calls($n1, 'SELECT paxos_create_cluster(ARRAY[' . $c->members($n1, $n2) . q{], '{first, second}')});
	$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'INSERT INTO t VALUES (1)', 'GRANT SELECT ON t TO admin';
	calls($n1, 'SELECT paxos_add_member(' . $c->members($n3) . q{, 'new')});
	$c->await_equal;
	calls($n1, $_)
	  for q{SELECT paxos_alter_member('new', name => 'third')}, q{SELECT paxos_demote_member('third')},
	  q{SELECT paxos_promote_member('third')}, q{SELECT paxos_transfer_leadership('second')}, q{SELECT paxos_verify('t')},
	  'SELECT paxos_truncate_log()';
	calls($n1, $_, '55000') for 'SELECT paxos_fail_command(1)', 'SELECT paxos_trust_node(true)';    # the node needs neither

	is_removed($n3);
	calls($n3, 'CALL paxos_rejoin()');
	$c->await_equal;
	is_removed($n3);
	calls($n3, 'SELECT paxos_leave_cluster()');
	$n3->stop;

	calls($n2, 'SELECT paxos_resync()');
	$n2->stop;
	calls($n1, 'SELECT paxos_recover_from_majority_loss(true)');
	$n1->poll_sql(q{SELECT state = 'member' FROM paxos.status});
	is($n1->sql('INSERT INTO t VALUES (2); SELECT count(*) FROM t'), 2, 'the survivor takes writes');
};

done_testing();
