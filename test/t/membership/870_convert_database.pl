# paxos_replicate_database() on a member that has data, in a cluster of three and a witness; and the way back.
use strict;
use warnings;
use PaxosCluster;
use PaxosMoving;
use Test::More;

my $c = PaxosCluster->new(nodes => 4, initdb => [qw(-E UTF8)], prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 4; });
my ($n1, $n2, $n3, $witness) = $c->nodes;
my $convert = 'SELECT paxos_replicate_database()';
my $obstacles = q{SELECT object || ': ' || message FROM paxos_conversion_obstacles() ORDER BY 1};

# The access method and the extension's own rows are all that a conversion may change in a dump.
sub application
{
	my ($node) = @_;
	return dump_of($node, qw(--no-table-access-method --exclude-schema paxos --exclude-table-data paxos.*));
}

$n1->sql(application_sql());
$n1->sql('CREATE TABLE other (id int PRIMARY KEY) USING paxos');
$n1->sql('CREATE TABLE counter (id serial PRIMARY KEY, client text)');
$n1->sql(<<'END');
SET paxos.ddl = 'all';
CREATE FUNCTION is_client(text) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN $1 <> $$nobody$$; END';
ALTER FUNCTION is_client OWNER TO pg_monitor;
CREATE DOMAIN client AS text CHECK (is_client(VALUE));
RESET paxos.ddl;
CREATE TABLE regular AS SELECT 'somebody'::client;
END
$n1->sql('CHECKPOINT');    # or a crash would advance the sequences, as on any server
my $original = dump_of($n1);
my $files = q{SELECT string_agg(relfilenode::text, ' ' ORDER BY oid) FROM pg_class WHERE relnamespace = 'shop'::regnamespace
	AND relname NOT IN ('item_name', 'coupon_sale_to_tsvector_idx')};
my $original_files = $n1->sql($files);

sub is_as_before
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n1->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.becoming)');
	is(dump_of($n1), $original, "$name: the database is as it was");
	is( $c->same_everywhere(
			q{SELECT paxos_database_is_replicated(), (SELECT count(*) FROM paxos.object), (SELECT count(*) FROM paxos.replicated_role)},
			"$name: all nodes agree", $n1, $n2, $n3),
		'f|2|0', "$name: nothing is replicated");
	is($n3->sql(q{SELECT to_regnamespace('shop'), to_regrole('clerk')}), '|', "$name: other nodes have got nothing");
	return;
}

# ---- the dry run ----
my $writer = $n1->session;
$writer->query(q{BEGIN; UPDATE shop.customer SET notes = 'x' WHERE id = 2; INSERT INTO shop.visit VALUES (0, 'epoch')});
is($n1->sql($obstacles), '', 'no obstacles, and the dry run does not wait for writers');
$writer->query('ROLLBACK');

$n1->sql(<<'END');
CREATE SCHEMA bad;
CREATE TABLE bad.columns (id int PRIMARY KEY, a regclass, b regproc);
ALTER TABLE bad.columns ADD EXCLUDE (id WITH =);
CREATE MATERIALIZED VIEW bad.innocent_summary AS SELECT id FROM bad.columns;
CREATE MATERIALIZED VIEW bad.summary AS SELECT 'int'::regtype AS c;
CREATE FUNCTION bad.hour(timestamptz) RETURNS text LANGUAGE sql IMMUTABLE RETURN to_char($1, 'HH24');
CREATE FUNCTION bad.looks_up(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN (SELECT count(*) FROM public.other); END';
CREATE FUNCTION bad.unverified(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1; END';
ALTER FUNCTION bad.unverified OWNER TO clerk;
CREATE TABLE bad.code (at timestamptz, n int) PARTITION BY LIST (bad.hour(at));
CREATE TABLE bad.noon PARTITION OF bad.code FOR VALUES IN ('12');
CREATE INDEX by_hour ON bad.noon (bad.hour(at));
CREATE INDEX ON bad.noon (bad.looks_up(n));
CREATE INDEX ON bad.noon (bad.unverified(n));
SET TimeZone = 'UTC+2';
INSERT INTO bad.code VALUES ('2020-01-01 12:00', 1);
CREATE FUNCTION bad.overloaded(a int) RETURNS int LANGUAGE sql RETURN 1;
CREATE VIEW bad.ambiguous AS SELECT bad.overloaded(1);
CREATE FUNCTION bad.overloaded(a int, b int DEFAULT 0) RETURNS int LANGUAGE sql RETURN 2;
CREATE TABLE bad.innocent (id int REFERENCES bad.columns);
CREATE VIEW bad.innocent_view AS SELECT * FROM bad.columns;
CREATE TABLE bad.doubled (id serial);
ALTER TABLE bad.doubled ALTER id SET DEFAULT nextval('bad.doubled_id_seq') * 2;
CREATE ACCESS METHOD bad TYPE TABLE HANDLER heap_tableam_handler;
CREATE TABLE bad.stored (id int PRIMARY KEY) USING bad;
CREATE TYPE bad.shell;
CREATE LANGUAGE bad HANDLER plpgsql_call_handler;
END
$n2->sql('CREATE TABLE counter ()');
my @expected = (
	qr/^language bad: .*cannot be replicated/,
	qr/^other members: .*table public.counter exists there/,
	qr/^materialized view bad.summary: column "c" of type regtype/,
	qr/^table bad.code: the values of the partition key/, qr/^table bad.noon: the values of index "by_hour"/,
	qr/^table bad.noon: cannot use "other"/, qr/^table bad.noon: not every node could execute function bad.unverified/,
	qr/^view bad.ambiguous: /, qr/^function bad.overloaded\(integer\): /, qr/^function bad.overloaded\(integer,integer\): /,
	qr/^table bad.columns: column "a" of type regclass/, qr/^table bad.columns: column "b" of type regproc/,
	qr/^access method bad: /, qr/^table bad.stored: .*access method bad/, qr/^type bad.shell: /);
my @found = split /\n/, $n1->sql("SET TimeZone = 'UTC+2'; $obstacles");
is(scalar @found, scalar @expected, 'the dry run lists all obstacles, and nothing that merely uses one') or diag(join "\n", @found);
for my $pattern (@expected) { is(scalar(grep { $_ =~ $pattern } @found), 1, "obstacle $pattern") }
$n1->fails($convert, '0A000', qr/because of \d+ obstacles.*bad\.columns/s, 'the conversion names them');
$n1->sql('DROP SCHEMA bad CASCADE; DROP ACCESS METHOD bad; DROP LANGUAGE bad');
$n2->sql('DROP TABLE counter');
is_as_before('after obstacles');

$n1->sql('GRANT EXECUTE ON FUNCTION paxos_conversion_obstacles, paxos_detach_database, paxos_replicate_new_objects TO PUBLIC');
$n1->fails("SELECT paxos_$_()", '42501', qr/must be superuser/, "$_ needs a superuser", user => 'clerk')
  for qw(conversion_obstacles detach_database replicate_new_objects);
$n1->sql('REVOKE EXECUTE ON FUNCTION paxos_conversion_obstacles, paxos_detach_database, paxos_replicate_new_objects FROM PUBLIC');

# ---- failures ----
# A conflict that the dry run does not see: the name of an index.
$n2->sql('CREATE TABLE counter_pkey ()');
$n1->fails($convert, '55000', qr/node 2 could not apply/, 'the conversion fails if a member cannot load the tables');
$n2->sql('DROP TABLE counter_pkey');
is_as_before('after a failure on another node');

# Starts the conversion, and returns when node 2 is in the middle of loading.  It goes on when 'release' is called.
my $brake = pause_on($n2);
$brake->query('ROLLBACK');

sub start_and_pause
{
	$brake->query('BEGIN; LOCK pause.sign IN ROW SHARE MODE');
	my $session = $n1->session;
	$session->ask("SET client_encoding = LATIN1; $convert");
	$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos parallel apply' AND wait_event = 'PgSleep'});
	return $session;
}
sub release { return $brake->query('ROLLBACK') }

my $session = start_and_pause();
$n1->sql("SELECT pg_cancel_backend($session->{pid})");
like($session->answer, qr/57014/, 'it can be canceled');
release();
is_as_before('after a cancel');

$session = start_and_pause();
$n1->kill9;
release();
$n1->start;
$c->await_leader;
is_as_before('after a crash');

# ---- the conversion ----
my $before = application($n1);
$n3->stop;
$c->await_leader;
$session = start_and_pause();
is($n1->sql('SELECT pid, dry_run, phase, objects_checked = objects, tables, tables_sent, rows_sent FROM paxos.conversion_progress'),
	"$session->{pid}|f|committing|t|17|17|2218", 'progress is shown');
is($n1->sql('SELECT length(notes), (SELECT count(*) FROM shop.revenue), (SELECT last_value FROM shop.invoice_number) FROM shop.customer WHERE id = 1'),
	'1600000|100|10990', 'reads go on');
$_->sql('INSERT INTO other VALUES (' . $_->id . ')') for $n1, $n2;
is($n2->sql_after_barrier('SELECT count(*) FROM other'), 2, 'the nodes apply the log meanwhile');

my @waiting = map { $n1->session } 1 .. 3;
$waiting[0]->ask(q{INSERT INTO counter (client) VALUES ('insert')});
$waiting[1]->ask(q{COPY counter (client) FROM PROGRAM 'echo copy'});
$waiting[2]->ask('CREATE TABLE latecomer ()');
$n1->poll_sql(q{SELECT count(*) = 3 FROM pg_stat_activity WHERE wait_event_type = 'Lock'});
release();
is($session->answer, '', 'the conversion succeeds');
is($n2->sql('SELECT paxos_database_is_replicated(), count(*) FROM shop.orders'), 't|1000', 'another node has it at once');
is($waiting[0]->answer . $waiting[1]->answer, '', 'writes have waited');
like($waiting[2]->answer, qr/40001/, 'DDL that has waited creates no local table');
$n3->start;
is($c->same_everywhere(q{SELECT string_agg(id::text, ' ' ORDER BY id) FROM counter}, 'their rows are replicated', $n1, $n2, $n3), '1 2', 'with the next numbers');
is($n1->sql($files), $original_files, 'no file has been rewritten, except for indexes with users\' code');
is($n1->sql('SELECT count(*) FROM paxos.conversion_progress'), 0, 'the progress is gone');
like($n2->log_since(0), qr/parallel apply: committed/, 'a worker has loaded the tables');
unlike($n3->log_since(0), qr/parallel apply: committed|loading a snapshot/, 'a member that was down has loaded them from the log');
$c->same_everywhere('SELECT array_agg((table_id, relid) ORDER BY table_id) FROM paxos.tables', 'under the same numbers', $n1, $n2, $n3);
$witness->poll_sql(q{SELECT paxos_database_is_replicated() AND to_regrole('clerk') IS NOT NULL});

$n2->sql('SET paxos.ddl = tables; DROP SCHEMA pause CASCADE');
$n1->sql('DELETE FROM other');
$n1->sql('TRUNCATE counter RESTART IDENTITY');
is(application($_), $before, 'node ' . $_->id . ' has the original dump') for $n1, $n2, $n3;
$c->same_everywhere(q{SELECT rolpassword FROM pg_authid WHERE rolname = 'clerk'}, 'and the roles', $n1, $n2, $n3);

# ---- the way back, from a node that has got everything through the log ----
$n3->fails('SELECT paxos_detach_database()', '55000', qr/other members/, 'a member does not detach by accident');
$n3->sql('SELECT paxos_detach_database(force => true)');
is(application($n3), $before, 'a detached node keeps everything');
is($n3->sql(q{INSERT INTO shop.customer DEFAULT VALUES RETURNING id, paxos_database_is_replicated()}), '101|f', 'as local objects');

# ---- it works as a replicated database ----
is($n2->sql('INSERT INTO shop.orders (customer, net) VALUES (1, 10) RETURNING id, invoice, gross', user => 'clerk'),
	'1500|11000|12.000', 'sequences continue on another node');
is($n1->sql(q{SELECT count(*) FROM shop.audit WHERE what = 'order 1500'}), 1, 'the trigger has fired once');
$n2->fails('INSERT INTO shop.orders (customer) VALUES (4711)', '23503', qr/foreign key/, 'foreign keys hold');
$n2->sql(q{UPDATE shop.customer SET notes = 'moved' WHERE id = 3; UPDATE shop.audit SET what = 'both' WHERE what = 'twice'});
$n2->sql('REFRESH MATERIALIZED VIEW CONCURRENTLY shop.best; REFRESH MATERIALIZED VIEW shop.later');
is($n1->sql('TABLE shop.later'), $n2->sql('SELECT count(*) FROM shop.revenue WHERE sum > 5000'), 'materialized views can be refreshed');
is($n2->sql('INSERT INTO shop.complaint DEFAULT VALUES RETURNING ticket, item'), '2|4', 'owned and shared sequences continue');
$n2->fails(q{INSERT INTO shop.item (name) VALUES ('SPOON')}, '23505', qr/item_name/, 'an index calls its function');
$n2->fails(q{INSERT INTO shop.coupon VALUES ('much too long', 'sale')}, '23514', qr/domain/, 'and so does a domain');
$n2->fails(q{INSERT INTO regular VALUES ('nobody')}, '23514', qr/domain/, 'also one that was replicated before');
is($n2->sql(q{SELECT count(*) FROM paxos.object WHERE classid = 'pg_policy'::regclass}), 2, 'policies are objects');
$n2->sql('ALTER TABLE shop.item ADD price shop.price; DROP TABLE shop.visit CASCADE');
$n2->sql('ALTER TABLE shop.customer ADD vip boolean; DROP VIEW shop.revenue; ALTER TYPE shop.state ADD VALUE $$lost$$');
$c->await_equal($n1, $n2);

# Each node puts a new row where it has room.
sub with_sorted_rows { my ($dump) = @_; return $dump =~ s/^COPY .* FROM stdin;\n\K((?s:.*?))(?=^\\\.$)/join '', sort split m{^}, $1/mger }
is(with_sorted_rows(application($n1)), with_sorted_rows(application($n2)), 'writes and DDL on converted objects are replicated');

done_testing;
