# Clients neither see the extension's processes in their database, nor pay for them.  Guards each trick of src/features/guard/unseen.c.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'autovacuum = off');
my ($n1, $n2) = $c->nodes;
$c->await_equal;
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE crowd LOGIN');
my @outside = (database => 'template1');
my @app = (user => 'app');

# With two members, a write needs both servers.
sub reconnects
{
	my ($what) = @_;
	$n1->sql(q{SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'node' OR backend_type ~ '^paxos '}, @outside);
	return writes($what);
}

sub writes
{
	my ($what) = @_;
	return ok(PaxosCluster::poll($what, sub { $n2->sql(q{SELECT paxos_kv_put('key', '1')}); 1 }), $what);
}

sub await_nobody { return await_in($n1, 'template1', q{SELECT count(*) FROM pg_stat_activity WHERE datname = 'postgres'}, 0) }

# ---- pg_stat_activity ----

$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE usename = 'node'});
await_nobody();
is($n1->sql(q{SELECT application_name FROM pg_stat_activity WHERE backend_type = 'paxos learner'}), 'paxos: postgres', 'a worker names its database');

my $victim = $n1->session(@app);
is($n1->sql(q{SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = 'postgres' AND pid <> pg_backend_pid()}, @outside, @app),
	't', "the usual query ends an ordinary role's session, and meets no other process");
is($n1->sql(q{SELECT datname FROM pg_stat_activity WHERE pid = pg_backend_pid()}, name => 'paxosctl', @app),
	'postgres', 'a false name hides no client');

# ---- CONNECTION LIMIT ----

await_nobody();
$n1->sql('ALTER DATABASE postgres CONNECTION LIMIT 2', @outside);
my @pool = map { $n1->session(user => 'crowd') } 1 .. 2;
is($n1->sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'crowd'}, @outside), 2, 'clients get the whole limit');
like($n1->try('SELECT 1', @app)->{err}, qr/too many connections for database/, '... and no more');

$n1->sql('ALTER DATABASE postgres CONNECTION LIMIT 1; ALTER ROLE node CONNECTION LIMIT 0', @outside);
reconnects('nodes get in although clients exceed the limit, and their role has one');

# ---- ALLOW_CONNECTIONS ----

$n1->sql('ALTER DATABASE postgres ALLOW_CONNECTIONS false', @outside);
like($n1->try('SELECT 1')->{err}, qr/not currently accepting connections/, 'a closed database refuses a superuser');
like($n1->try('SELECT 1', name => 'paxos node', @app)->{err}, qr/not currently accepting/, '... and a false node');
reconnects('... but neither nodes nor workers');

# The first logins after a crash cannot use the indexes of the catalogs.
$n1->kill9;
$n1->start;
writes('... also after a crash');

done_testing;
