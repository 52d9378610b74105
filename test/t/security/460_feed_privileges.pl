# The change feed, results of request ids, the log and the extension's tables reveal nothing that SELECT
# would refuse.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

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

sub as_clerk { my ($sql) = @_; return $n2->sql_after_barrier($sql, user => 'clerk') }

sub feed
{
	my ($table, $since, $filter) = @_;
	return as_clerk("SELECT new FROM paxos_changes('$table', $since" . ($filter ? ", $filter" : '') . ") WHERE op = 'I'");
}

sub request { my ($n) = @_; return sprintf q{'00000000-0000-0000-0000-%012d'}, $n }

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
sub after_wait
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
done_testing;
