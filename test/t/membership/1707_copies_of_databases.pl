# A replicated database as a template, and its owner's dump: the copy is what the original was.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.max_databases = 4\nmax_prepared_transactions = 2");
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
my @pattern = (database => 'pattern');

sub everywhere { my ($sql, %opt) = @_; return join ',', map { $_->sql($sql, %opt) } $c->nodes; }

# ---- event triggers ----
$n1->sql('CREATE DATABASE pattern');
$n1->sql(<<'SQL', @pattern);
CREATE TABLE audit (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), tag text);
CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit (tag) VALUES (tg_tag); END';
CREATE EVENT TRIGGER note ON ddl_command_end EXECUTE FUNCTION note();
SQL
$n1->sql(q{SELECT paxos_replicate_server(); SELECT paxos_add_database('pattern')});
is(everywhere('SELECT count(*) FROM audit', @pattern), '0,0,0', 'event triggers do not fire for a conversion');

# ---- what a copy keeps ----
$n1->sql(<<'SQL', @pattern);
CREATE TABLE here (id serial PRIMARY KEY);
CREATE TABLE there (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n int);
CREATE TABLE worker (host text PRIMARY KEY, lease bigint NOT NULL REFERENCES paxos.session ON DELETE CASCADE);
SELECT paxos_record_changes('here', keep => '1 day');
INSERT INTO here SELECT FROM generate_series(1, 100);
SELECT paxos_kv_put('port', '80', request_id => '00000000-0000-0000-0000-000000000001');
SELECT paxos_session_open('10 min', 'mailer', 7);
INSERT INTO worker VALUES ('of the template', 7);
DELETE FROM audit;
SQL
$n2->sql('INSERT INTO there (n) SELECT generate_series(1, 100)', @pattern);

my @copying = map { $n1->start_sql("CREATE DATABASE copy$_ TEMPLATE pattern") } 1 .. 3;
is(join('', map { $n1->finish_sql($_)->{err} } @copying), '', 'three copies are made at once');
await_databases('copy1 copy2 copy3 pattern', $c->nodes);
is(everywhere('SELECT count(*) FROM here', database => "copy$_"), '100,100,100', "copy $_ has the rows") for 1 .. 3;

my @copy = (database => 'copy1');
is(everywhere('SELECT count(*) FROM audit', @copy), '0,0,0', 'event triggers do not fire for a copy');
my $since = $n3->sql('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT paxos_snapshot_position(); COMMIT', @copy);
is($n1->sql('INSERT INTO here DEFAULT VALUES RETURNING id', @copy), 101, 'a sequence goes on where it stood');
is($n3->sql('INSERT INTO there (n) VALUES (0) RETURNING id', @copy), 101, 'also one that another node was counting');
is($n3->sql("SELECT op, new->>'id' FROM paxos_changes('here', $since, wait => '60 s') WHERE op <> 'P'", @copy), 'I|101', 'the change feed goes on');
is($n3->sql(q{SELECT paxos_kv_get('port')}, @copy), 80, 'paxos.kv is copied');
is($n2->sql(q{SELECT applied FROM paxos_kv_put('port', '81', request_id => '00000000-0000-0000-0000-000000000001')}, @copy), 't', 'request ids are not');
await_in($n3, 'copy1', 'SELECT count(*) = 0 FROM worker');
is($n3->sql('SELECT count(*) FROM worker', @pattern), 1, 'the leases of the template end in the copy alone');
$n2->sql(q{SELECT paxos_session_open('1 min', 'mailer', 8); INSERT INTO worker VALUES ('of the copy', 8); SELECT paxos_session_close(8)}, @copy);
await_in($n3, 'copy1', 'SELECT count(*) = 0 FROM worker');
$n2->sql('CREATE VIEW one AS SELECT 1', @copy);
is(everywhere('SELECT tag FROM audit', @copy), 'CREATE VIEW,CREATE VIEW,CREATE VIEW', 'event triggers fire for users');
is($n1->sql(q{SELECT count(*) FROM paxos_verify('here') WHERE NOT agrees}, @copy) . everywhere('SELECT count(*) FROM paxos.alarms', @copy), '00,0,0', 'the nodes agree');
isnt($n1->sql('SELECT cluster_id FROM paxos.node', @copy), $n1->sql('SELECT cluster_id FROM paxos.node', @pattern), 'it is a cluster of its own');
$n1->restart;
await_in($n1, 'copy1', 'INSERT INTO here DEFAULT VALUES RETURNING id > 101');
pass('and its founder restarts');
$n1->sql('DROP DATABASE copy1; DROP DATABASE copy2; DROP DATABASE copy3');

# ---- a template that is in use ----
my $client = $n1->session(@pattern);
my $learner = worker_of($n1, 'learner', 'pattern');
$n1->fails('CREATE DATABASE copy TEMPLATE pattern', '55006', qr/other users/, 'a template with a client is not copied');
is(worker_of($n1, 'learner', 'pattern'), $learner, 'and its workers have gone on');
$client->close;
$n2->sql(q{BEGIN; INSERT INTO here DEFAULT VALUES; PREPARE TRANSACTION 'pending'}, @pattern);
$n1->fails('CREATE DATABASE copy TEMPLATE pattern', '55006', qr/prepared/, 'nor one with a prepared transaction');
$n2->sql(q{ROLLBACK PREPARED 'pending'}, @pattern);

$n1->sql('CREATE TABLE of_root (id serial PRIMARY KEY); INSERT INTO of_root DEFAULT VALUES');
$n2->sql("CREATE DATABASE copy TEMPLATE $c->{database}");
is($n3->sql('INSERT INTO of_root DEFAULT VALUES RETURNING id, (SELECT count(*) FROM paxos.server_database)', database => 'copy'), '2|0', 'the root can be copied');

# With a member down, each statement about a database or role also writes to the template's log.
$n1->sql('DROP DATABASE copy');
$n3->stop;
await_in($n1, 'pattern', 'SELECT true FROM here LIMIT 1');
@copying = map { $n1->start_sql(join '', ("CREATE DATABASE copy$_ TEMPLATE pattern; ALTER DATABASE copy$_ CONNECTION LIMIT 5; DROP DATABASE copy$_;") x 2) } 1 .. 3;
is(join('', map { $n1->finish_sql($_)->{err} } @copying), '', 'test runners copy and drop while a member is down');
$n3->start;
await_databases('pattern', $c->nodes);

# ---- an owner who is no superuser restores a dump ----
$n1->sql('CREATE ROLE wiki LOGIN CREATEDB');
$n1->sql('CREATE DATABASE wiki; CREATE DATABASE restored', user => 'wiki');
$n1->sql(q{CREATE TABLE page (id serial PRIMARY KEY, title text); INSERT INTO page (title) VALUES ('first'); INSERT INTO paxos.kv (key, value) VALUES ('mode', '1')},
	database => 'wiki', user => 'wiki');
my $dump = "$n1->{dir}/wiki.dump";
$n1->run('dump', 'pg_dump', '-Fc', '-f', $dump, '-d', $n1->conninfo . ' dbname=wiki user=wiki');
$n1->sql(q{UPDATE page SET title = 'spoiled'; UPDATE paxos.kv SET value = '2'}, database => 'wiki', user => 'wiki');
for my $restore (['restored'], [ 'wiki', '--clean', '--if-exists' ])
{
	my ($database, @options) = @$restore;
	$n2->run('restore', 'pg_restore', '--single-transaction', @options, '-d', $n2->conninfo . " dbname=$database user=wiki", $dump);
	is($n3->sql('SELECT title, value FROM page, paxos.kv', database => $database), 'first|1', "pg_restore @options");
}

done_testing();
