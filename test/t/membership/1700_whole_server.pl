# paxos_replicate_server(): CREATE, ALTER and DROP DATABASE on all nodes, templates, conversions, and the limit.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.max_databases = 3');
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
my $root = $c->{database};

sub everywhere { my ($sql, %opt) = @_; return join ',', map { $_->sql($sql, %opt) } $c->alive; }
sub all_databases { return join ',', map { databases_of($_) } $c->alive; }

# ---- before the call ----
$n1->sql('CREATE DATABASE old');
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY, v text); INSERT INTO t (v) SELECT g FROM generate_series(1, 1000) g', database => 'old');
is(all_databases() . $n1->sql('SELECT count(*) FROM paxos.databases'), 'old,,0', 'before the call, a new database is local');
$n1->fails(q{SELECT paxos_add_database('old')}, '55000', qr/not replicated/, 'and cannot be added');
$n1->sql('CREATE ROLE app LOGIN CREATEDB; CREATE ROLE other LOGIN');
$n1->fails('SELECT paxos_replicate_server()', '42501', qr/permission denied/, 'the call is for superusers', user => 'app');
is($n1->try('SELECT paxos_replicate_server()')->{err}, '', 'the call') for 1, 2;
is($n1->sql('SELECT name, state FROM paxos.databases WHERE name <> \'postgres\' OR state = \'root\''), "$root|root\nold|local", 'leaves other databases local');

# ---- CREATE ----
$n3->sql(q{CREATE DATABASE shop TEMPLATE template0 ENCODING LATIN1 LOCALE 'C' CONNECTION LIMIT 50}, user => 'app');
is(everywhere(q{SELECT datdba::regrole, encoding, datconnlimit FROM pg_database WHERE datname = 'shop'}), 'app|8|50,app|8|50,app|8|50', 'an ordinary role creates a database on all nodes');
my @shop = (database => 'shop', user => 'app');
$n2->sql(q{CREATE TABLE item (id serial PRIMARY KEY, name text); INSERT INTO item (name) VALUES ('a')}, @shop);
is(everywhere('SELECT name FROM item', @shop), 'a,a,a', 'it is replicated at once');
ok($_->run('try', 'pg_dump', '-d', $_->conninfo . ' dbname=shop user=app', '-f', "$_->{dir}/shop.sql"), 'its owner can dump it') for $n1, $n3;
is($n1->sql(q{SELECT count(*) FROM paxos.cluster_databases WHERE name = 'shop' AND usable AND voter AND voters = 3}, user => 'other'), 3, 'and all members vote in it');

$n1->fails('CREATE DATABASE shop', '42P04', qr/already exists/, 'a name that is taken');
$n2->fails('CREATE DATABASE old', '42P04', qr/local database of that node/, 'a name that another member has for a local database');
$n1->fails('CREATE DATABASE x', '42501', qr/permission denied/, 'a role without CREATEDB', user => 'other');
$n1->fails('CREATE DATABASE x ENCODING nonsense', '42704', qr/encoding/, 'a bad option');
$n1->fails('BEGIN; CREATE DATABASE x', '25001', qr/transaction block/, 'a transaction block');
is(all_databases(), 'old shop,shop,shop', 'none of these leaves anything');
$n2->sql('SET paxos.ddl = tables; CREATE DATABASE mine');
is(all_databases(), 'old shop,mine shop,shop', 'with paxos.ddl = tables it stays local');
$n2->sql('DROP DATABASE mine');

# ---- ALTER ----
$n1->sql('ALTER DATABASE shop IS_TEMPLATE true CONNECTION LIMIT 60', @shop);
is(everywhere(q{SELECT datistemplate, datconnlimit FROM pg_database WHERE datname = 'shop'}), 't|60,t|60,t|60', 'ALTER DATABASE');
$n2->fails('DROP DATABASE shop', '42809', qr/template/, 'a template cannot be dropped');
$n2->fails('ALTER DATABASE shop IS_TEMPLATE false', '42501', qr/owner/, 'nor altered by others', user => 'other');
$n2->sql('ALTER DATABASE shop IS_TEMPLATE false');
$n1->sql('GRANT SET ON PARAMETER log_duration TO other', database => 'shop');
$n1->sql(q{COMMENT ON DATABASE shop IS 'ours'});
is($n3->sql_after_barrier(q{SELECT has_parameter_privilege('other', 'log_duration', 'SET')}), 't', 'the root carries privileges on parameters');
is($n3->sql_after_barrier(q{SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'shop'}, @shop), 'ours', 'a database carries its comment');
$n1->sql('DROP OWNED BY other');
$n1->fails($_, '0A000', qr/not supported/, $_) for 'ALTER DATABASE shop SET TABLESPACE pg_default', 'SET paxos.ddl = tables; DROP DATABASE shop';
$n1->fails("DROP DATABASE $root", '2BP01', qr/replicated through/, 'the root stays', database => 'shop');
$n1->fails('SELECT paxos_unreplicate_database()', '55000', qr/replicated server/, 'and stays replicated');
$n1->fails(q{SELECT paxos_remove_member('node3')}, '55000', qr/Call it in database/, 'members are changed in the root', database => 'shop');

# ---- templates ----
$n1->sql('CREATE DATABASE copy TEMPLATE shop ENCODING LATIN1', user => 'app');
$n3->sql(q{INSERT INTO item (name) VALUES ('b')}, database => 'copy', user => 'app');
is(everywhere('SELECT count(DISTINCT id) FROM item', database => 'copy') . ' ' . everywhere('SELECT count(*) FROM item', @shop), '2,2,2 1,1,1', 'a copy is replicated, and independent');

# ---- a conversion ----
my $session = $n1->session(database => 'old');
$n1->fails(q{SELECT paxos_add_database('old')}, '55006', qr/other users/, 'a database with sessions is not converted');
$session->close;
my $launcher = launcher_of($n2);
my $other_launcher = launcher_of($n3);
PaxosCluster::stand_still($launcher, $other_launcher);
my $converting = $n1->start_sql(q{SELECT paxos_add_database('old')}, name => 'converting');
$n1->poll_sql(q{SELECT state = 'converting' AND applied > 1 FROM paxos.databases WHERE name = 'old'});
like($n1->try('SELECT', database => 'old')->{err}, qr/being created, renamed or dropped/, 'nobody gets in meanwhile');
$n1->sql(q{SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE application_name = 'converting'});
is($n1->finish_sql($converting)->{sqlstate}, '57014', 'a conversion is canceled');
kill 'CONT', $launcher, $other_launcher;
await_in($n1, 'old', 'SELECT count(*), (SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = \'t\') FROM t', '1000|heap');
pass('and leaves a local database with its rows');
await_databases('copy shop', $n2, $n3);

$n2->sql('SET paxos.ddl = tables; CREATE DATABASE old');
$session = $n1->session(database => 'old');
$n1->sql(q{SELECT paxos_add_database('old', force => true)});
$n3->sql(q{INSERT INTO t (v) VALUES ('new')}, database => 'old');
is(everywhere('SELECT count(*) FROM t', database => 'old'), '1001,1001,1001', 'a conversion, which takes over an empty database of that name');
$n1->fails(q{SELECT paxos_add_database('old')}, '42P04', qr/replicated already/, 'only once');

# ---- the limit ----
$n2->fails('CREATE DATABASE x', '53400', qr/HINT: .*paxos.max_databases/, 'one database too many');
is(all_databases(), 'copy old shop,copy old shop,copy old shop', 'leaves nothing');

# ---- restarts ----
$n2->conf('paxos.max_databases = 1');
$n2->restart;
kill 'KILL', worker_of($n3, 'keeper', 'shop');
PaxosCluster::poll('the crash', sub { $n3->log_since(0) =~ /reinitializing/ });
await_databases('copy old shop', $n2, $n3);
is(everywhere('SELECT count(*) FROM item', @shop), '1,1,1', 'places survive a crash, and a lower setting');

# ---- DROP ----
$n1->fails('DROP DATABASE shop', '42501', qr/owner/, 'only the owner drops', user => 'other');
$session = $n3->session(database => 'shop', user => 'other');
$n1->fails('DROP DATABASE shop', '55006', qr/other users.*node3/s, 'a session on another node is in the way', user => 'app');
$n1->fails('DROP DATABASE shop WITH (FORCE)', '42501', qr/terminate/, 'FORCE needs the right to end it', user => 'app');
$n1->sql('DROP DATABASE shop WITH (FORCE)');
is(all_databases(), 'copy old,copy old,copy old', 'WITH (FORCE)');
$n2->sql('DROP DATABASE IF EXISTS shop; DROP DATABASE copy', database => 'old');
is(all_databases(), 'old,old,old', 'from a further database');
is(scalar(() = glob($n2->datadir . '/paxos_ext.node.*')), 1, 'their files are gone');

# ---- a namesake on a member that was down ----
$n3->sql('SET paxos.ddl = tables; CREATE DATABASE clash');
$n3->sql('SET paxos.ddl = tables; CREATE TABLE precious AS SELECT 1 AS v', database => 'clash');
$n3->stop;
$c->await_leader;
await_databases('old', $n1, $n2);
$n1->sql('CREATE DATABASE clash');
$n3->start;
$n3->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'database'}, 1);
like($n3->sql(q{SELECT problem FROM paxos.databases WHERE name = 'clash' AND state = 'ready'}), qr/in the way/, 'a local database of the same name raises an alarm');
is($n3->sql("SET ROLE pg_$_->[0]; SELECT problem ~ 'in the way' FROM paxos.$_->[1] WHERE name = 'clash' AND problem IS NOT NULL AND NOT usable"),
	$_->[0] eq 'read_all_stats' ? 't' : 'f', "... whose reason in paxos.$_->[1] needs a privilege: $_->[0]")
  for map { ([ 'read_all_stats', $_ ], [ 'signal_backend', $_ ]) } qw(databases cluster_databases);
unlink $n3->datadir . '/global/pg_internal.init';
is($n3->sql('TABLE precious', database => 'clash'), 1, 'a superuser can use it, also as the first to log in after a VACUUM');
$n1->sql('DROP DATABASE clash');
$n3->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'database'}, 0);
is($n3->sql('TABLE precious', database => 'clash'), 1, 'and is never dropped');

done_testing();
