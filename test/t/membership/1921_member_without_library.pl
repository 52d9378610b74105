# A member that starts without the library serves no replicated database.  The setting that sees to that disturbs nothing else.
#
# Fails without replicated/session_preload.c or guard/not_preloaded.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'app', conf => "session_preload_libraries = 'auto_explain'\n");
my ($n1, $n2, $n3) = $c->nodes;
my $entry = q{SELECT count(*) FROM pg_db_role_setting WHERE 'session_preload_libraries=paxos_ext' = ANY (setconfig)};
my $not_loaded = qr/must be loaded when the server starts/;
my @web = (user => 'web');

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(q{CREATE ROLE web LOGIN; GRANT CREATE ON SCHEMA public TO web});
$n1->sql(q{CREATE SEQUENCE invoice; CREATE TABLE price (id int PRIMARY KEY); INSERT INTO price VALUES (1)}, @web);
$n1->sql('ALTER ROLE ALL SET jit = off; ALTER ROLE ALL RESET ALL');
is($n3->sql_after_barrier($entry), 1, 'a member has the setting, which RESET ALL leaves');
is($n3->sql(q{SELECT count(*) FROM pg_settings WHERE name = 'auto_explain.log_min_duration'}), 1, 'the libraries of postgresql.conf are still loaded');

# ---- without the library ----
$n3->conf("shared_preload_libraries = ''");
$n3->restart;
like($n3->try($_, @web)->{err}, qr/FATAL: .*$not_loaded/, "a client is turned away: $_")
  for 'TABLE price', q{SELECT nextval('invoice')}, 'BEGIN READ WRITE; CREATE TABLE orders (id int); COMMIT';
is($n3->sql('SHOW transaction_read_only', @web), 'on', 'a driver that looks for a writable server goes on');
$n3->fails('TABLE price', '55000', $not_loaded, 'a superuser reads no old rows');
$n3->fails(q{SELECT nextval('invoice')}, '25006', qr/read-only/, 'and draws no numbers');
is($n3->sql('CREATE TEMP TABLE other (); SELECT 1', @web, database => 'postgres'), 1, 'other databases work');
$n3->sql('ALTER SYSTEM SET shared_preload_libraries = paxos_ext');
$n3->restart;
$c->await_followers;
is($n3->sql('TABLE price', @web), 1, 'a superuser can repair it');

# ---- the ways out, after which the package may go ----
$n1->sql("SELECT paxos_remove_member('3')");
$n3->sql('SELECT paxos_leave_cluster(force => true)');
is($n3->sql($entry), 0, 'leaving removes the setting');
$n1->sql("SELECT paxos_remove_member('2')");
$n2->sql('DROP DATABASE app WITH (FORCE)', database => 'postgres');
is($n2->sql($entry, database => 'postgres'), 0, 'so does DROP DATABASE');
$n1->sql('SELECT paxos_detach_database()');
is($n1->sql($entry), 0, 'and the way back');
$n1->sql('ALTER SYSTEM SET shared_preload_libraries = auto_explain');
$n1->restart;
is($n1->sql('INSERT INTO price VALUES (2) RETURNING id', @web), 2, 'after which the server needs no library');
is($n1->sql('SELECT count(*) FROM paxos.kv'), 0, 'not even for a dump');

done_testing;
