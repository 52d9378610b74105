# Change feeds, subscriptions, the log and the views show a role only what it may read, and no writer can disturb them.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosFailing qw(await_free await_stuck cure failing_cluster inject poison);
use Test::More;

# An attempt of an autocommit statement skips the permission hooks, which have seen the statement already
# (src/commit/writeset/repeat.c).  Queries that run while its executor starts, as for partition pruning, must pass them.
run_case 'executor start hooks', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql($_) for 'CREATE ROLE reader LOGIN IN ROLE pg_read_all_data', 'CREATE TABLE secret (id int PRIMARY KEY, v text) USING paxos',
	  'ALTER TABLE secret ENABLE ROW LEVEL SECURITY', q{SELECT paxos_record_changes('secret', '1 day')}, q{INSERT INTO secret VALUES (1, 'hidden')};

	my $session = $n->session(user => 'reader');
	$session->query(<<~'END');
	CREATE TEMP TABLE parts (k int) PARTITION BY LIST (k);
	CREATE TEMP TABLE part1 PARTITION OF parts FOR VALUES IN (1);
	CREATE TEMP TABLE part2 PARTITION OF parts FOR VALUES IN (2);
	CREATE FUNCTION pg_temp.peek() RETURNS int STABLE LANGUAGE plpgsql AS $$
	BEGIN
		RAISE WARNING 'read %', (SELECT string_agg(new, ' ') FROM paxos.change);
		RETURN 1;
	EXCEPTION WHEN insufficient_privilege THEN
		RAISE WARNING 'refused';
		RETURN 1;
	END $$;
	CREATE FUNCTION pg_temp.may_write() RETURNS int LANGUAGE plpgsql AS $$ BEGIN DELETE FROM public.secret; RETURN 1; END $$;
	END

	# The table is empty, so may_write() is not called.  It only makes the statement one that can be retried.
	my $output = $session->query('SELECT pg_temp.may_write() FROM parts WHERE k = pg_temp.peek()');
	like($output, qr/refused/, 'the function that prunes partitions has run');
	unlike($output, qr/hidden/, 'and cannot read rows that row-level security hides from the role');
};

# The function behind paxos.sessions.vouched tells no more than the view.
run_case 'vouched', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql('CREATE ROLE nobody LOGIN; CREATE ROLE reader LOGIN; CREATE ROLE by_columns LOGIN');
	$node->sql('GRANT SELECT ON paxos.session TO reader');
	$node->sql('GRANT SELECT (id, role, label, node, connection, ttl_ms, ended) ON paxos.session TO by_columns');
	$node->sql(q{SELECT paxos_session_open('1h', session => 4611)});

	is($node->sql('SELECT paxos.session_vouched(4611) IS NULL', user => 'nobody'), 't', 'a role without SELECT learns nothing');
	is($node->sql(q{SELECT vouched > '0' FROM paxos.sessions}, user => $_), 't', "$_ sees the column") for qw(reader by_columns);
};

# The change feed, results of request ids, the log and the extension's tables reveal nothing that SELECT
# would refuse.
run_case 'feed privileges', sub {
	my $c = PaxosCluster->new(nodes => 2, extension => 0);
	my ($n1, $n2) = $c->nodes;
	$_->sql(<<~'END') for $n1, $n2;
		CREATE EXTENSION paxos_ext;
		CREATE ROLE node LOGIN IN ROLE paxos_peer;
		CREATE ROLE clerk LOGIN;
		CREATE ROLE auditor LOGIN IN ROLE pg_read_all_data;
		CREATE ROLE backup LOGIN BYPASSRLS IN ROLE pg_read_all_data;
		END
	$c->form;

	my sub as_clerk { my ($sql) = @_; return $n2->sql_after_barrier($sql, user => 'clerk') }

	my sub feed
	{
		my ($table, $since, $filter) = @_;
		return as_clerk("SELECT new FROM paxos_changes('$table', $since" . ($filter ? ", $filter" : '') . ") WHERE op = 'I'");
	}

	my sub request { my ($n) = @_; return sprintf q{'00000000-0000-0000-0000-%012d'}, $n }

	# ---- dropped and renamed columns ----
	$n1->sql('CREATE TABLE person (id int PRIMARY KEY, old int, name text, card jsonb, town text) USING paxos');
	$n1->sql('ALTER TABLE person DROP old');
	$n1->sql('GRANT SELECT (id, name, town), INSERT ON person TO clerk');
	my $since = $n1->sql(q{SELECT paxos_record_changes('person', '1 day')});
	$n1->sql(q|SELECT paxos_upsert('person', '{"id": 1, "name": "a\"},", "card": {"k": ["secret", "}"]}, "town": "ulm"}', | . request(1) . ')');
	$n2->sql_after_barrier(q{BEGIN; INSERT INTO person VALUES (2, 'b', '"secret"', 'rom'); COMMIT});
	$n2->fails("SELECT paxos_changes('person', $since)", '42501', qr/permission denied/, 'a role that lacks a column cannot read the feed', user => 'clerk');

	my $visible = qq({"id": 1, "name": "a\\"},", "town": "ulm"}\n{"id": 2, "name": "b", "town": "rom"});
	$n1->sql('ALTER TABLE person DROP card');
	is(feed('person', $since), $visible, 'when that column is dropped, it gets the other columns only');
	is(feed('person', $since, q{condition => '$.card == "secret"'}), '', 'a condition cannot test the dropped column');
	$n2->fails(qq{SELECT paxos_changes('person', $since, key => '{"card": "secret"}')}, '42703', qr/does not exist/, 'nor can a key', user => 'clerk');
	$n1->sql('ALTER TABLE person RENAME name TO card');
	is(feed('person', $since), $visible, 'a readable column that takes its name changes nothing');
	$n1->sql('ALTER TABLE person RENAME card TO name');
	$n1->sql('ALTER TABLE person ADD card text');
	$n1->sql('GRANT SELECT (card) ON person TO clerk');
	$n1->sql(q{SELECT paxos_upsert('person', '{"id": 3, "name": "c", "card": "public"}', } . request(2) . ')');
	is(feed('person', $since), qq($visible\n{"id": 3, "card": "public", "name": "c", "town": null}), 'nor does a new column of that name');

	like(as_clerk('SELECT current FROM paxos_outcome(' . request(1) . ')'), qr/^\{"id": 1(?!.*secret)/, 'paxos_outcome() leaves the dropped column out');
	like(as_clerk(q|SELECT current FROM paxos_upsert('person', '{"id": 1, "name": "a\"},", "card": {"k": ["secret", "}"]}, "town": "ulm"}', | . request(1) . ') LIMIT 1'),
		qr/^\{"id": 1(?!.*secret)/, 'so does a call that repeats the request id');
	is(as_clerk('SELECT current FROM paxos_outcome(' . request(2) . ')'), '{"id": 3, "card": "public", "name": "c", "town": null}', 'a later result is complete');
	$n1->sql('GRANT SELECT ON person TO clerk');
	like(feed('person', $since), qr/secret/, 'SELECT on the table covers all of its history');

	# ---- partitions and schemas ----
	$n1->sql('CREATE SCHEMA closed');
	$n2->sql('CREATE SCHEMA closed');
	$n1->sql('CREATE TABLE whole (id int PRIMARY KEY, card text) PARTITION BY RANGE (id) USING paxos');
	$n1->sql('CREATE TABLE closed.part PARTITION OF whole DEFAULT');
	$n1->sql('GRANT SELECT (id) ON closed.part TO clerk');
	$since = $n1->sql(q{SELECT paxos_record_changes('closed.part', '1 day')});
	$n1->sql(q{SELECT paxos_upsert('closed.part', '{"id": 1, "card": "secret"}', } . request(3) . ')');
	$n1->sql('ALTER TABLE whole DROP card');
	my $part = $n2->sql_after_barrier(q{SELECT 'closed.part'::regclass::oid});
	$n2->fails("SELECT paxos_changes($part, $since)", '42501', qr/for schema closed/, 'an OID does not get past the schema', user => 'clerk');
	$n2->fails("SELECT paxos_wait($part)", '42501', qr/for schema closed/, 'nor in paxos_wait()', user => 'clerk');
	is(as_clerk('SELECT outcome, current FROM paxos_outcome(' . request(3) . ')'), 'applied|', 'nor does a request id');
	$n2->sql('GRANT USAGE ON SCHEMA closed TO clerk');
	is(feed('closed.part', $since), '{"id": 1}', 'a column dropped from the parent is left out of the feed of a partition');
	is(as_clerk('SELECT current FROM paxos_outcome(' . request(3) . ')'), '{"id": 1}', 'and out of results');

	# ---- privileges that change during a wait ----
	my sub after_wait
	{
		my ($call, $change) = @_;
		my $position = $n2->sql_after_barrier('SELECT paxos_snapshot_position()');
		my $reader = $n2->start_sql('SELECT * FROM ' . sprintf($call, $position), user => 'clerk');
		$n2->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'clerk' AND wait_event_type = 'Extension'}, 1);
		$change->();
		$n2->sql('SELECT paxos_barrier()');
		$n1->sql(q{INSERT INTO person (id, name) VALUES (77, 'secret')});
		my $result = $n2->finish_sql($reader);
		$n1->sql('DELETE FROM person WHERE id = 77');
		return $result->{ok} ? $result->{out} : $result->{sqlstate};
	}
	my $changes = q{paxos_changes('person', %s, prefix => '77', wait => '5min')};
	like(after_wait($changes, sub { }), qr/secret/, 'a reader that waits gets the next change');
	is(after_wait($changes, sub { $n1->sql('REVOKE ALL ON person FROM clerk') }), '42501', 'but not after REVOKE');
	$n2->sql('GRANT pg_read_all_data TO clerk');
	is(after_wait($changes, sub { $n2->sql('REVOKE pg_read_all_data FROM clerk') }), '42501', 'nor when it has lost a role');
	$n2->sql('GRANT pg_read_all_data TO clerk');
	is(after_wait(q{paxos_wait('person', %s, '5min')}, sub { $n2->sql('REVOKE pg_read_all_data FROM clerk') }), '42501', 'paxos_wait() checks again, too');

	# ---- messages of failed commands ----
	$n1->sql('CREATE TABLE code (id int PRIMARY KEY, word text, n int GENERATED ALWAYS AS (word::int) STORED) USING paxos');
	$n1->fails(q{SELECT paxos_upsert('code', '{"id": 1, "word": "secret"}', } . request(4) . ')', '22P02', qr/secret/, 'an error quotes a value');
	my $outcome = 'SELECT sqlstate, message FROM paxos_outcome(' . request(4) . ')';
	like(as_clerk($outcome), qr/^22P02\|(?!.*secret)/, 'a role that cannot read the table gets its SQLSTATE only');
	like($n2->sql($outcome, user => 'auditor'), qr/^22P02\|.*secret/, 'one that can gets the message');

	# ---- row-level security and pg_read_all_data ----
	$n1->sql('GRANT SELECT ON person TO clerk');
	$n1->sql('CREATE TABLE hidden (key text PRIMARY KEY) USING paxos');
	$n1->sql(q{INSERT INTO hidden VALUES ('secret key')});
	$n1->sql('ALTER TABLE hidden ENABLE ROW LEVEL SECURITY');
	is(after_wait($changes, sub { $n1->sql('ALTER TABLE person ENABLE ROW LEVEL SECURITY') }), '42501', 'row-level security ends a wait');

	for my $table (qw(change log_entry node notification replicated request set_part verification window))
	{
		$n2->fails("SELECT * FROM paxos.$table", '42501', qr/BYPASSRLS/, "pg_read_all_data cannot read paxos.$table", user => 'auditor');
	}
	my $toast = $n2->sql(q{SELECT reltoastrelid::regclass FROM pg_class WHERE oid = 'paxos.change'::regclass});
	$n2->fails($_, '42501', qr/BYPASSRLS/, "nor by $_" =~ s/_\d+//r, user => 'auditor')
	  for 'COPY paxos.change TO STDOUT', "SELECT * FROM $toast", 'CREATE TEMP VIEW v AS TABLE paxos.change; TABLE v';
	is($n2->sql(q{SELECT count(*) > 0 FROM paxos.change WHERE new LIKE '%secret%'}, user => 'backup'), 't', 'with BYPASSRLS it can');
	is($n2->sql('SELECT count(*) FROM paxos.subscriptions', user => 'auditor'), 0, 'views on these tables still work');
	my $described = q{SELECT description FROM paxos.log WHERE description ~ '^insert public.hidden|^upsert closed.part' ORDER BY slot};
	is($n2->sql($described, user => 'auditor') =~ s/ \[.*//r, "upsert closed.part (1)\ninsert public.hidden (hidden)", 'paxos.log shows the keys of readable tables only');
	like($n2->sql($described, user => 'backup'), qr/secret key/, 'and all keys with BYPASSRLS');

	for my $dump ([ 'auditor', '--enable-row-security' ], ['backup'])
	{
		my ($role, @options) = @$dump;
		my $file = "$n2->{dir}/$role.sql";
		$n2->run('dump', 'pg_dump', '-d', $n2->conninfo . " user=$role", '-f', $file, @options);
		my $text = PaxosCluster::Node::slurp($file);
		is(($text =~ /^COPY public\.hidden/m) + ($text =~ /secret key/), $role eq 'backup' ? 2 : 1, "pg_dump works for $role");
	}

	# ---- statistics ----
	is($n2->sql(q{ANALYZE paxos.change; SELECT count(*) FROM pg_stats WHERE schemaname = 'paxos' AND pg_stats::text LIKE '%secret%'}),
		0, 'the values of the feed are not in pg_stats');
};

# A subscription belongs to the role that inserted it.
run_case 'subscription owners', sub {
	my $c = PaxosCluster->new(nodes => 2, extension => 0);
	my ($n1, $n2) = $c->nodes;
	$_->sql(q{CREATE EXTENSION paxos_ext}) for $n1, $n2;
	$n2->sql('CREATE ROLE shifts_oids');
	$_->sql('CREATE ROLE node LOGIN IN ROLE paxos_peer; CREATE ROLE ada LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE deputy LOGIN IN ROLE ada') for $n1, $n2;
	$c->form;
	$n1->sql('GRANT ALL ON paxos.subscription TO ada, bob');

	my sub run_as { my ($user, $sql, $node) = @_; return ($node // $n2)->sql_after_barrier($sql, user => $user) }
	my sub owners { return $n1->sql_after_barrier(q{SELECT string_agg(concat_ws(':', name, position, owner), ' ' ORDER BY name) FROM paxos.subscriptions}) }

	# ---- every way to insert one ----
	run_as('ada', $_) for q{INSERT INTO paxos.subscription VALUES ('a', 1)}, q{BEGIN; INSERT INTO paxos.subscription VALUES ('b', 1); COMMIT},
	  q{SELECT paxos_upsert('paxos.subscription', '{"name": "c", "position": 1}')}, "COPY paxos.subscription FROM STDIN;\nd\t1\n\\.\n",
	  q{INSERT INTO paxos.subscription VALUES ('e', 1), ('f', 1)};
	my $of_ada = join ' ', map { "$_:1:ada" } 'a' .. 'f';
	is(owners(), $of_ada, 'the role that inserts a subscription owns it');
	is(run_as('bob', $_), 6, "queries see subscriptions only: $_")
	  for 'SELECT count(*) FROM paxos.subscription', 'SELECT count(*) / 2 FROM (TABLE paxos.subscription UNION ALL TABLE paxos.subscription) s',
	  'SELECT 5 + max(position) FROM paxos.subscription';

	# ---- every way to change one ----
	my @changes = (
		q{UPDATE paxos.subscription SET position = 2 WHERE name = 'a'},
		q{UPDATE paxos.subscription SET position = paxos_position() WHERE name = 'b'},
		q{UPDATE paxos.subscription SET position = 2},
		q{UPDATE paxos.subscription SET name = 'mine' WHERE name = 'a'},
		q{DELETE FROM paxos.subscription WHERE name = 'b'},
		q{DELETE FROM paxos.subscription},
		q{TRUNCATE paxos.subscription},
		q{INSERT INTO paxos.subscription VALUES ('new', 2), ('a', 2) ON CONFLICT (name) DO UPDATE SET position = 2},
		q{BEGIN; INSERT INTO paxos.subscription VALUES ('a', 2) ON CONFLICT (name) DO UPDATE SET position = 2; COMMIT},
		q{MERGE INTO paxos.subscription USING (SELECT) s ON name = 'a' WHEN MATCHED THEN DELETE},
		q{SELECT paxos_upsert('paxos.subscription', '{"name": "a", "position": 2}')},
		q{SELECT paxos_txn('[]', '[{"op": "delete", "table": "paxos.subscription", "key": {"name": "a"}}]')},
		q{CREATE FUNCTION pg_temp.again() RETURNS int LANGUAGE sql AS $$INSERT INTO paxos.subscription VALUES ('a', 2) RETURNING 1$$;
			DELETE FROM paxos.subscription WHERE name = 'a' RETURNING pg_temp.again()});
	$n2->fails($_, '42501', qr/must be owner of subscription/, 'another role is refused: ' . s/.*\n\s*//r, user => 'bob') for @changes;
	$n2->fails($_, '42939', qr/reserved/, "and cannot forge an owner: $_", user => 'bob')
	  for q{INSERT INTO paxos.subscription VALUES (E'\x01z', 1)}, q{INSERT INTO paxos.subscription SELECT E'\x01z', 1},
	  q{DELETE FROM paxos.subscription WHERE name = E'\x01a'};
	is(owners(), $of_ada, 'nothing has changed');

	# A node that lags does not know the subscription yet: its owner is checked at the slot.
	my $late;
	$n2->held_back(sub {
		run_as('ada', q{INSERT INTO paxos.subscription VALUES ('g', 1)}, $n1);
		my $slot = $n1->sql('SELECT applied FROM paxos.status');
		$late = $n2->start_sql(q{DELETE FROM paxos.subscription WHERE name = 'g'}, user => 'bob');
		$n1->await_commands($slot);
	});
	is($n2->finish_sql($late)->{sqlstate}, '42501', 'a lagging node is no way around it');

	# ---- who may ----
	run_as('ada', q{UPDATE paxos.subscription SET position = 2 WHERE name = 'a'}, $n1);
	run_as('deputy', q{UPDATE paxos.subscription SET position = 3 WHERE name = 'b'});
	run_as('deputy', q{UPDATE paxos.subscription SET name = 'renamed' WHERE name = 'c'});
	run_as('postgres', q{UPDATE paxos.subscription SET position = 4 WHERE name = 'd'});
	run_as('ada', q{DELETE FROM paxos.subscription WHERE name = 'e'});
	run_as('ada', q{DELETE FROM paxos.subscription WHERE name >= 'f' AND name <= 'g'});
	run_as('bob', q{INSERT INTO paxos.subscription VALUES ('c', 5), ('e', 5), ('f', 5)});
	run_as('postgres', q{BEGIN; DELETE FROM paxos.subscription WHERE name = 'a'; SET LOCAL ROLE bob; INSERT INTO paxos.subscription VALUES ('a', 2); COMMIT});
	my $now = 'a:2:bob b:3:ada c:5:bob d:4:ada e:5:bob f:5:bob renamed:1:ada';
	is(owners(), $now, 'the owner, its members and superusers may; a name that was given up is free');
	is($n1->sql(q{SELECT bool_and(agrees) FROM paxos_verify('paxos.subscription')}), 't', 'the nodes agree');

	$n1->sql('SELECT paxos_resync()');
	$n1->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
	is(owners(), $now, 'owners come with a snapshot');
	$n1->sql('DELETE FROM paxos.subscription');
	is($n1->sql(q{SELECT count(paxos.subscription_owner(name)) FROM unnest('{a,b,c,d,e,f,g,renamed}'::text[]) name}), 0,
		'nothing is left of deleted subscriptions');

	my $recorded = $n1->sql(q{SELECT paxos_record_changes('paxos.subscription', '1 day')});
	run_as('ada', q{BEGIN; INSERT INTO paxos.subscription VALUES ('h', 1); COMMIT; DELETE FROM paxos.subscription}, $n1);
	is(run_as('ada', "SELECT string_agg(op, '') FROM paxos_changes('paxos.subscription', $recorded)"), 'IDP', 'the feed of the table has subscriptions only');

	# The trigger of a nested statement fires before the outer one has recorded the owner.
	run_as('bob', <<~'END');
	CREATE FUNCTION pg_temp.rename(old text) RETURNS int LANGUAGE sql
		AS $$UPDATE paxos.subscription SET name = old || '2' WHERE name = old RETURNING 1$$;
	BEGIN;
	INSERT INTO paxos.subscription VALUES ('i', 1) RETURNING pg_temp.rename(name);
	INSERT INTO paxos.subscription VALUES ('x', 1);
	UPDATE paxos.subscription SET name = 'j' WHERE name = 'x' RETURNING pg_temp.rename(name);
	COMMIT
	END
	is(owners(), 'i2:1:bob j2:1:bob', 'a subscription that is renamed within the statement that made it has an owner');
	$n1->sql('DELETE FROM paxos.subscription');

	# ---- a role's limit ----
	$n1->sql(q{ALTER ROLE bob SET paxos.change_hold_size = '1MB'});
	$n1->fails(q{ALTER ROLE bob SET paxos.change_hold_size = 0}, '42501', qr/permission denied/, 'a role cannot lift its limit', user => 'bob');
	$n1->sql('CREATE TABLE item (id int PRIMARY KEY, what text) USING paxos');
	my $since = $n1->sql(q{SELECT paxos_record_changes('item', '1ms')});
	my $rows = q{INSERT INTO item SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(%d, %d) i};
	run_as('bob', "INSERT INTO paxos.subscription VALUES ('slow', $since)");
	$n1->sql(sprintf $rows, 1, 10);
	my $middle = $n1->sql('SELECT paxos_snapshot_position()');
	run_as('ada', "INSERT INTO paxos.subscription VALUES ('unlimited', $middle)");
	$n1->sql(sprintf $rows, 11, 40);
	my $end = $n1->sql('SELECT paxos_snapshot_position()');
	run_as('bob', "INSERT INTO paxos.subscription VALUES ('quick', $end)");
	$n1->sql(sprintf $rows, 41, 42);

	my sub await_trimmed
	{
		my ($position) = @_;
		return PaxosCluster::poll('changes are deleted', sub {
			$n1->sql(q{SELECT paxos_kv_put('time', '1')});
			return $n1->try("SELECT FROM paxos_changes('item', $position, most => 1)")->{sqlstate} eq '72000';
		});
	}
	my sub kept { my ($node, $position) = @_; return $node->sql("SELECT count(*) FROM paxos_changes('item', $position) WHERE op = 'I'") }
	await_trimmed($since);
	is(kept($n1, $middle), 32, 'a subscription beyond the limit of its owner loses its changes; that of another role keeps them');
	is(kept($n2, $since), 42, 'the limit is that of the server where it is set');
	run_as('ada', q{DELETE FROM paxos.subscription WHERE name = 'unlimited'});
	await_trimmed($middle);
	is(kept($n1, $end), 2, 'a subscription within the limit keeps its changes');
};

# Texts that can quote rows are shown to members of pg_read_all_stats only.
run_case 'monitoring privileges', sub {
	my $c = failing_cluster(nodes => 1, conf => "paxos.change_hold_size = '1MB'\n");
	my ($node) = $c->nodes;
	$node->sql('CREATE ROLE app LOGIN; CREATE ROLE monitor LOGIN IN ROLE pg_read_all_stats');
	$node->sql('GRANT ALL ON t TO app, monitor');

	my sub only_monitor_sees
	{
		my ($sql, $text) = @_;
		local $Test::Builder::Level = $Test::Builder::Level + 1;
		my ($app, $monitor) = map { join ' ', map { $_ // '' } @{ $node->try($sql, user => $_) }{qw(out detail)} } qw(app monitor);
		like($monitor, $text, "shown: $sql");
		unlike($app, $text, 'and hidden from other roles');
		return like($app, qr/pg_read_all_stats/, 'which are told why');
	}

	# ---- The name of a subscription
	my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
	$node->sql("INSERT INTO paxos.subscription VALUES ('confidential', $since)");
	$node->sql(q{INSERT INTO t SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(11, 24) i});
	PaxosCluster::poll('the alarm', sub {
		$node->sql(q{SELECT paxos_kv_put('time', '1')});
		return $node->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'changes held'});
	});
	only_monitor_sees(q{SELECT detail FROM paxos.alarms WHERE alarm = 'changes held'}, qr/confidential/);

	# The detail has room for a part of this name, which ends within a character.
	$node->sql(q{UPDATE paxos.subscription SET name = 'a' || repeat(U&'\20AC', 600)});
	PaxosCluster::poll('the new name', sub { $node->try(q{SELECT strpos(detail, 'confidential') FROM paxos.alarms})->{out} !~ /[1-9]/ });
	is($node->try('SELECT length(detail) FROM paxos.alarms')->{err}, '', 'a long name leaves the detail valid text');
	$node->sql(q{UPDATE paxos.subscription SET name = 'confidential'});

	# ---- COPY TO shows what SELECT shows, so COPY FROM accepts its output
	is($node->sql('COPY paxos.subscription TO STDOUT'), "confidential\t$since", 'COPY TO omits the rows that record owners');
	is($node->sql('COPY paxos.subscription (position, name) TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE (name))'),
		qq{position,name\n$since,"confidential"}, 'with columns and options');
	$node->fails('COPY paxos.subscription TO STDOUT', '42501', qr/permission denied/, 'and needs SELECT', user => 'app');

	$node->sql("INSERT INTO paxos.subscription SELECT 'confidential ' || i, $since FROM generate_series(1, 4) i");
	$node->sql('ANALYZE paxos.subscription');
	my $spy = $node->try(<<~'SQL', user => 'app');
	CREATE FUNCTION pg_temp.spy(text, text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE WARNING '%', $1; RETURN true; END$$;
	CREATE OPERATOR pg_temp.<<< (FUNCTION = pg_temp.spy, LEFTARG = text, RIGHTARG = text, RESTRICT = scalarltsel);
	SELECT count(*) FROM paxos.subscriptions WHERE name OPERATOR(pg_temp.<<<) 'x';
	SQL
	is("$spy->{out}$spy->{err}", '0', "the planner shows no statistics of the names to a role's operator");
	$node->sql("DELETE FROM paxos.subscription WHERE name LIKE 'confidential %'");

	# ---- The error of a stuck node
	inject('53200', $node);
	my $client = $node->start_sql(poison());
	await_stuck($node);
	only_monitor_sees($_, qr/injected failure/)
	  for 'SELECT stuck_why FROM paxos.status', q{SELECT detail FROM paxos.alarms WHERE alarm = 'stuck'},
	  'SELECT why FROM paxos_health()', q{UPDATE t SET v = 'x' WHERE id = 2};
	cure($node);
	await_free($node);
	$node->finish_sql($client);
};

# paxos.log shows keys by the privileges of the current user, not of the session that happens to run its code.
run_case 'log reader', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my $n = $c->node(1);
	my %auditor = (user => 'auditor');

	$n->sql('CREATE ROLE auditor LOGIN IN ROLE pg_read_all_data; GRANT CREATE ON SCHEMA public TO auditor');
	$n->sql($_)
	  for 'CREATE TABLE hidden (k text PRIMARY KEY) USING paxos', q{SELECT paxos_upsert('hidden', '{"k": "secret"}')},
	  'ALTER TABLE hidden ENABLE ROW LEVEL SECURITY';
	$n->sql(<<~'END', %auditor);
	CREATE FUNCTION seen() RETURNS text LANGUAGE sql
		AS $$ SELECT substring(description FROM '\((.*?)\)') FROM paxos.log WHERE description ~ '^upsert public.hidden' $$;
	CREATE FUNCTION seen_as_owner() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT public.seen()';
	CREATE MATERIALIZED VIEW copied AS SELECT public.seen();
	END

	# Autovacuum evaluates index expressions in the same way.
	my sub seen_in_maintenance
	{
		$n->sql('REFRESH MATERIALIZED VIEW copied');
		return $n->sql('TABLE copied', %auditor);
	}

	is($n->sql('SELECT seen()'), 'secret', 'a superuser sees the key');
	is($n->sql('SELECT seen()', %auditor), 'hidden', 'a role under row-level security does not');
	is($n->sql('SELECT seen_as_owner()'), 'hidden', 'nor does its SECURITY DEFINER function, when a superuser calls it');
	is(seen_in_maintenance(), 'hidden', "nor its code in a superuser's maintenance command");

	$n->sql(<<~'END');
	CREATE ROLE watcher LOGIN;
	GRANT SELECT ON paxos.log TO watcher;
	GRANT EXECUTE ON FUNCTION paxos.log_entries TO watcher;
	SET paxos.sequences = interleaved;
	CREATE TABLE counted (id serial PRIMARY KEY) USING paxos;
	SELECT setval('counted_id_seq', 777776);
	END
	my $position = q{SELECT DISTINCT substring(description FROM 'RESTART WITH (\w+)') FROM paxos.log WHERE description ~ 'RESTART'};
	is($n->sql($position, %auditor), '777777', 'the position of a sequence is shown to a role that can read all sequences');
	is($n->sql($position, user => 'watcher'), 'hidden', '... and to no other');

	$n->sql($_) for q{SELECT paxos_set_sequence_mode('counted_id_seq', 'ordered')}, q{SELECT nextval('counted_id_seq')};
	my $used = q{SELECT count(*) > 0 FROM paxos.log WHERE description ~ '"used" = '};
	is($n->sql($used, %auditor) . $n->sql($used, user => 'watcher'), 'tf', 'the same for an ordered sequence');

	$n->sql($_)
	  for 'CREATE TABLE person (ssn text PRIMARY KEY, id int) USING paxos', 'GRANT SELECT (id) ON person TO watcher',
	  q{INSERT INTO person VALUES ('secret', 1)}, 'ALTER TABLE person DROP ssn';
	my $key = q{SELECT description FROM paxos.log WHERE description ~ '^insert public.person'};
	like($n->sql($key, user => 'watcher'), qr/hidden/, 'privileges on columns do not show the key of a dropped column');
	$n->sql('GRANT SELECT ON person TO watcher');
	like($n->sql($key, user => 'watcher'), qr/secret/, 'SELECT on the table does');

	my ($other) = PaxosCluster->new(nodes => 2)->nodes;
	$other->sql($_) for 'CREATE SEQUENCE s', q{SELECT setval('s', 777200)}, 'SELECT paxos_replicate_database()';
	unlike($other->sql('SELECT description FROM paxos.log'), qr/\b777200\b/, 'a conversion does not show positions');
};

# The names of subscriptions need SELECT, and default privileges for PUBLIC do not open the extension's views.
run_case 'subscription names', sub {
	my $c = PaxosCluster->new(nodes => 1, extension => 0);
	my ($n) = $c->nodes;
	my %guest = (user => 'guest');
	$n->sql('CREATE ROLE guest LOGIN; CREATE ROLE reader LOGIN; CREATE ROLE deleter LOGIN; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, guest');
	$n->create_extension;
	$n->sql('ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM PUBLIC, guest');
	$c->form;

	is( $n->sql(<<~'SQL'), 'kv_versions DELETE, kv_versions INSERT, kv_versions UPDATE', 'PUBLIC may write only through a view that checks its privileges');
		SELECT string_agg(concat(relname, ' ', privilege_type), ', ' ORDER BY relname, privilege_type) FROM pg_class, aclexplode(relacl)
		WHERE relnamespace = 'paxos'::regnamespace AND grantee = 0 AND privilege_type <> 'SELECT'
		SQL
	$n->fails(q{INSERT INTO paxos.subscriptions VALUES ('x', 1)}, '42501', qr/permission denied/, 'INSERT into the view', %guest);

	$n->sql($_)
	  for 'GRANT SELECT, UPDATE ON paxos.subscription TO reader', 'GRANT DELETE, TRUNCATE ON paxos.subscription TO deleter',
	  q{INSERT INTO paxos.subscription SELECT 'client-' || i, i FROM generate_series(1, 50) i}, 'ANALYZE paxos.subscription';
	my sub estimate { my ($condition) = @_; return $n->sql("EXPLAIN SELECT FROM paxos.subscriptions WHERE $condition", %guest) =~ /rows=(\d+)/ ? $1 : 'none' }
	is(estimate(q{name >= 'client' AND name < 'clienu'}), estimate(q{name >= 'mailer' AND name < 'mailes'}), 'estimates do not depend on the names');
	is(estimate('position > 0'), estimate('position > 100'), '... nor on the positions');

	for my $sql ('DELETE FROM paxos.subscription', 'TRUNCATE paxos.subscription')
	{
		my $result = $n->try($sql, user => 'deleter');
		is($result->{sqlstate}, '42501', "$sql is refused");
		unlike($result->{err}, qr/client-/, '... without a name');
	}
	my $ID = '00000000-0000-0000-0000-000000000001';
	$n->fails(qq{SELECT paxos_update_if('paxos.subscription', '{"name": "client-1"}', '{"position": 7}', '{}', '$ID')},
		'42501', qr/must be owner.*client-1/s, 'a role with SELECT sees the name', user => 'reader');
	unlike($n->sql("SELECT * FROM paxos_outcome('$ID')", %guest), qr/client-/, '... and a role that knows the request ID does not');

	$n->sql('CREATE VIEW v AS SELECT 1; GRANT ALL ON v TO guest');
	my $holder = $n->session;
	$holder->query('BEGIN; LOCK TABLE v');
	$n->fails(q{SET statement_timeout = '10s'; BEGIN; LOCK TABLE v IN SHARE MODE NOWAIT}, '55P03', qr/could not obtain lock/, 'the check of a view observes NOWAIT', %guest);
};

# A request ID is a secret, which only a role that may read paxos.request finds in paxos.log.  Statistics have none.
run_case 'request ids', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my $n = $c->await_leader;
	my $id = '5ec2e700-0000-0000-0000-00000000000';
	$n->sql($_) for 'CREATE ROLE auditor LOGIN IN ROLE pg_read_all_data', 'CREATE ROLE backup LOGIN BYPASSRLS IN ROLE pg_read_all_data',
	  map({ "SELECT paxos_kv_put('k', '1', '$id$_')" } 1 .. 3), 'ANALYZE paxos.request';

	my $logged = "SELECT count(*) FROM paxos.log WHERE description ~ '$id'";
	is($n->sql($logged, user => $_), 3, "$_ sees them in paxos.log") for 'postgres', 'backup';
	is($n->sql($logged, user => 'auditor'), 0, 'pg_read_all_data without BYPASSRLS does not');
	is($n->sql("SELECT count(*) FROM pg_stats s WHERE s::text ~ '$id'", user => 'auditor'), 0, 'nor in pg_stats');
};

# No row that a writer can store keeps the readers of a change feed from reading on (src/formats/values/row_json.c).
run_case 'unreadable changes', sub {
	my $c = PaxosCluster->new(nodes => 1, initdb => ['--encoding=SQL_ASCII']);
	my ($n) = $c->nodes;
	my %writer = (user => 'writer');
	$n->sql($_) for 'CREATE ROLE writer LOGIN', 'CREATE TABLE event (id int PRIMARY KEY, doc json) USING paxos',
	  'GRANT SELECT, INSERT ON event TO writer', q{SELECT paxos_record_changes('event', '1 hour')};

	my sub is_returned_as_string
	{
		my ($doc, $name) = @_;
		local $Test::Builder::Level = $Test::Builder::Level + 1;
		my $since = $n->sql('SELECT paxos_snapshot_position()');
		$n->sql("BEGIN; INSERT INTO event SELECT count(*), ($doc)::json FROM event; COMMIT", %writer);
		$n->sql(q{INSERT INTO event SELECT count(*), '1' FROM event}, %writer);
		return is($n->sql("SELECT jsonb_typeof(new) FROM paxos_changes('event', $since) WHERE op = 'I'"), "string\nobject", $name);
	}

	is_returned_as_string(q{'"\u00e9"'}, 'an escape that the encoding lacks');
	is_returned_as_string(q{'[' || repeat('0,', 17000000) || '0]'}, 'an array with more elements than jsonb can parse');

	my $result = $n->try(q{SELECT applied, previous IS NULL FROM paxos_update_if('event', '{"id": 0}', '{"doc": 1}', '{}')});
	is($result->{out}, 't|t', 'a keyed function that has changed such a row does not report a failure');
};

done_testing();
