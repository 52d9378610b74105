# A conversion makes unlogged tables and sequences logged, and keeps their rows.
use strict;
use warnings;
use PaxosCluster;
use PaxosMoving;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2) = $c->nodes;

$n1->sql(<<'SQL');
CREATE TABLE queue (name text PRIMARY KEY);
CREATE UNLOGGED TABLE client (id serial PRIMARY KEY, queue text REFERENCES queue, leader int, notes text,
    twice int GENERATED ALWAYS AS (leader * 2) STORED);
CREATE UNLOGGED TABLE leader (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, client int REFERENCES client);
ALTER TABLE client ADD FOREIGN KEY (leader) REFERENCES leader, ALTER notes SET STORAGE EXTERNAL;
CREATE UNLOGGED SEQUENCE tick START 5;
CREATE TABLE hit (n int) PARTITION BY LIST (n);
CREATE UNLOGGED TABLE hit_any PARTITION OF hit DEFAULT;
INSERT INTO queue VALUES ('mail');
INSERT INTO leader DEFAULT VALUES;
INSERT INTO client (queue, leader, notes) VALUES ('mail', 1, repeat('x', 100000)), (NULL, NULL, 'short');
INSERT INTO hit VALUES (nextval('tick')), (5);
CREATE FUNCTION same(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT n';
CREATE FUNCTION unqualified(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT same(n)';
ALTER TABLE client ADD CHECK (notes <> 'short') NOT VALID;
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION $$fired$$; END';
CREATE TRIGGER refuse BEFORE INSERT OR TRUNCATE ON leader EXECUTE FUNCTION refuse();
SQL
$n1->sql('CREATE INDEX ON client (unqualified(leader))') if $n1->sql('SHOW server_version_num') < 170_000;
$n1->sql('CREATE UNLOGGED TABLE parts (n int PRIMARY KEY) PARTITION BY LIST (n)') if $n1->sql('SHOW server_version_num') < 180_000;
my $rows = q{SELECT (SELECT array_agg((id, queue, twice, length(notes)) ORDER BY id) FROM client), ARRAY(TABLE hit), ARRAY(SELECT id FROM leader)};
my $unlogged = q{SELECT count(*) FROM pg_class WHERE relpersistence = 'u' AND relname NOT LIKE 'notification%'
	AND oid NOT IN (SELECT unnest(ARRAY[indrelid, indexrelid]) FROM pg_index, pg_class WHERE indrelid = reltoastrelid AND relname = 'notification')};
my $expected = '{"(1,mail,2,100000)","(2,,,5)"}|{5,5}|{1}';
my $original = dump_of($n1);

is($n1->sql('SELECT count(*) FROM paxos_conversion_obstacles()'), 0, 'they are no obstacles');
$n2->sql('CREATE TABLE client_pkey ()');
$n1->fails('SELECT paxos_replicate_database()', '55000', qr/could not apply/, 'a conversion fails on another node');
$n2->sql('DROP TABLE client_pkey');
$n1->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.becoming)');
is(dump_of($n1), $original, 'and leaves them unlogged, with their rows');

my $brake = pause_on($n2);
my $conversion = $n1->start_sql('SELECT paxos_replicate_database()');
$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'});
is($n1->sql('TABLE queue'), 'mail', 'a logged table can be read during the conversion');
$n1->fails(q{SET lock_timeout = '10ms'; TABLE client}, '55P03', qr/lock timeout/, 'an unlogged one cannot');
$brake->query('ROLLBACK');
like($n1->finish_sql($conversion)->{err}, qr/NOTICE: .*unlogged table client becomes logged/, 'the conversion says what it does');
$n2->sql('SET paxos.ddl = tables; DROP SCHEMA pause CASCADE');
is($c->same_everywhere($unlogged, 'unlogged relations'), 0, 'none is left');
is($c->same_everywhere(q{SELECT string_agg(relname, ' ') FROM pg_class WHERE relreplident = 'f' AND relnamespace = 'public'::regnamespace}, 'identities'),
	'hit_any', 'one without a key can still be updated if it is published');
$n1->kill9;
$n1->start;
$c->await_leader;
is($c->same_everywhere($rows, 'rows'), $expected, 'survive a crash');
is($n2->sql(q{INSERT INTO client (notes) VALUES ('new') RETURNING id > 2, nextval('tick') > 5}), 't|t', 'the sequences continue');
PaxosSchema::same_after_snapshot($c);
$n1->sql($_) for 'CREATE TABLE leased (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE)', q{INSERT INTO leased VALUES (paxos_session_open('1h'))};
like($n1->try('SELECT paxos_detach_database(force => true)')->{err}, qr/dropping constraint leased_s_fkey/, 'the way back drops a foreign key to leases');
is($n1->sql('SELECT count(*) FROM leased; DROP TABLE leased'), 1, 'and keeps the rows, in a table that can be dropped');
is($n1->sql($unlogged) . '|' . $n1->sql('SELECT count(*) FROM client'), '0|3', 'the way back leaves them logged');

done_testing;
