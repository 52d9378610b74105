# RENAME, the options and the comment of a replicated server's databases, also on a node that is late, full, down or killed.
use strict;
use warnings;
use File::Copy qw(copy);
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 3, conf => 'max_connections = 60');
my ($n1, $n2, $n3) = $c->nodes;
my @owner = (user => 'seller');

sub everywhere { my ($sql, %opt) = @_; return join ',', map { $_->sql($sql, %opt) } $c->alive; }
sub options_of { my ($name) = @_; return everywhere("SELECT datallowconn, datconnlimit FROM pg_database WHERE datname = '$name'"); }
sub has { my ($names, $database, $item, $what) = @_; await_databases($names, $c->nodes); return is(everywhere('TABLE item', database => $database), "$item,$item,$item", $what); }

$n1->sql('CREATE ROLE seller LOGIN CREATEDB; CREATE ROLE buyer LOGIN CREATEDB');
for my $name (qw(shop restored))
{
	$n1->sql("CREATE DATABASE $name", @owner);
	$n1->sql("CREATE TABLE item (name text PRIMARY KEY); INSERT INTO item VALUES ('of $name')", database => $name, @owner);
}

# ---- options ----
$n1->sql('BEGIN; ALTER DATABASE shop CONNECTION LIMIT 50; COMMIT', @owner);
$n2->sql('BEGIN; ALTER DATABASE shop CONNECTION LIMIT 60; ROLLBACK', database => 'shop', @owner);
is(options_of('shop'), 't|50,t|50,t|50', 'an option is part of its transaction');
$n2->sql('BEGIN; ALTER DATABASE shop ALLOW_CONNECTIONS false; COMMIT', database => 'restored', @owner);
like($_->try('SELECT', database => 'shop', @owner)->{err}, qr/not currently accepting/, 'a closed database admits no client') for $c->nodes;
$n3->restart;
await_databases('restored shop', $n3);
is(options_of('shop'), 'f|50,f|50,f|50', 'but its workers and the other nodes');
$n3->stop;
$n1->sql(q{ALTER DATABASE shop ALLOW_CONNECTIONS true CONNECTION LIMIT -1; COMMENT ON DATABASE shop IS 'orders'}, @owner);
$n3->start;
await_in($n3, 'shop', q{SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'shop'}, 'orders');
is(options_of('shop'), 't|-1,t|-1,t|-1', 'a node that was down follows');
$n2->sql("ALTER DATABASE $c->{database} CONNECTION LIMIT 40");
is(options_of($c->{database}), 't|40,t|40,t|40', 'the root has options, too');
$n1->fails("ALTER DATABASE $c->{database} ALLOW_CONNECTIONS false", '22023', qr/cannot disallow/, 'but cannot be closed', database => 'shop');
$n2->sql('CREATE DATABASE sealed ALLOW_CONNECTIONS false');
is(options_of('sealed'), 'f|-1,f|-1,f|-1', 'a database can be created closed');
$n3->sql('DROP DATABASE sealed');

# ---- RENAME ----
$n2->sql('ALTER DATABASE shop RENAME TO former; ALTER DATABASE restored RENAME TO shop', @owner);
is(everywhere('TABLE item', database => 'shop') . ' ' . everywhere('TABLE item', database => 'former'),
	'of restored,of restored,of restored of shop,of shop,of shop', 'all nodes have the new names at once');
$n1->fails('ALTER DATABASE shop RENAME TO former', '42P04', qr/already exists/, 'a name that is taken');
$n2->sql('SET paxos.ddl = tables; CREATE DATABASE mine');
$n1->fails('ALTER DATABASE shop RENAME TO mine', '42P04', qr/local database/, 'also by a local database of another node');
$n2->sql('DROP DATABASE mine');
$n1->fails('ALTER DATABASE shop RENAME TO x', '42501', qr/owner/, 'only the owner renames', user => 'buyer');
$n1->fails('BEGIN; ALTER DATABASE shop RENAME TO x', '25001', qr/transaction block/, 'outside a transaction block');
my $session = $n3->session(database => 'shop');
$n1->fails('ALTER DATABASE shop RENAME TO x', '55006', qr/other users.*node3/s, 'a session on another node is in the way');
$session->close;

$n3->stop;
$n1->sql('ALTER DATABASE shop RENAME TO x; ALTER DATABASE former RENAME TO shop; ALTER DATABASE x RENAME TO former');
$n3->start;
is(PaxosCluster::poll('a login', sub { $n3->sql('TABLE item', database => 'shop') }), 'of shop', 'a node that has missed a swap never serves the wrong database');
has('former shop', 'former', 'of restored', 'and follows');

PaxosCluster::stand_still(launcher_of($n3));
my $statement = $n3->start_sql('ALTER DATABASE former RENAME TO old');
await_databases('old shop', $n1);
$n3->kill9;
$n3->finish_sql($statement);
$n3->start;
has('old shop', 'old', 'of restored', 'the origin is killed after the decision');

my $places = $n3->datadir . '/paxos_places';
copy($places, "$places.before") or BAIL_OUT("$places: $!");
$n1->sql('ALTER DATABASE old RENAME TO older');
$n3->kill9;
rename "$places.before", $places or BAIL_OUT("$places: $!");
$n3->start;
has('older shop', 'older', 'of restored', 'a node is killed between its catalog and its place');

# ---- DROP ----
my $learner = worker_of($n3, 'learner', 'older');
PaxosCluster::stand_still($learner);
$n1->sql('ALTER DATABASE older OWNER TO buyer', database => 'older');
$statement = $n3->start_sql('DROP DATABASE older', @owner);
PaxosCluster::poll('the statement waits or ends', sub { !$n3->running_sql($statement) || $n3->sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos errand' AND backend_start < now() - interval '0.3 s'}) });
kill 'CONT', $learner;
isnt($n3->finish_sql($statement)->{err}, '', 'a former owner cannot drop the database through a node that is late');
has('older shop', 'older', 'of restored', 'it stays');

my @clients;
while ($n3->try('SELECT', database => 'older')->{err} eq '')
{
	push @clients, eval { $n3->session(database => 'older') } // last;
}
$n1->fails('DROP DATABASE older', '55006', qr/other users.*node3/s, 'a node whose connections are all taken still objects');
$_->close for @clients;
$n3->sql('DROP DATABASE older', user => 'buyer', database => 'shop') if PaxosCluster::poll('room', sub { $n3->sql('SELECT 1') });
is(join(',', map { databases_of($_) } $c->nodes), 'shop,shop,shop', 'the new owner drops it');

done_testing();
