# A base backup of a server that is replicated as a whole: "open" and "recover" cover all of its databases.
use strict;
use warnings;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
spew($_, slurp($_) . "\nhost replication postgres 127.0.0.1/32 trust\n") for $n1->datadir . '/pg_hba.conf';
my $plain = slurp($n1->datadir . '/postgresql.conf');
ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-server --restart) ], 'init');
join_cluster($n2, invite($n1));
$c->{database} = 'app';
$n1->sql('CREATE DATABASE wiki');
psql($n1, $_, 'CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES') for qw(app wiki);

sub back_up
{
	my ($name) = @_;
	return $n1->copy($name, sub { $n1->run('base backup', 'pg_basebackup', '-d', $n1->conninfo, '-D', $_[0]->datadir, qw(-c fast --no-sync)) });
}
my $allow = 'SET paxos.ddl = tables; ALTER DATABASE app ALLOW_CONNECTIONS';
psql($n1, 'template1', "$allow false");
my $opened = back_up('opened');
psql($n1, 'template1', "$allow true");
my $restored = back_up('restored');
my $write = 'INSERT INTO t DEFAULT VALUES; SELECT count(*) FROM t';

$opened->{running} = 1;
ctl_ok($opened, [ 'open', $opened->datadir ], 'open');
my @socket = (PGHOST => $opened->datadir, PGPORT => 5432);
is(psql($opened, 'template1', "SELECT datallowconn FROM pg_database WHERE datname = 'app'; $allow true", @socket), 'f', '... keeps ALLOW_CONNECTIONS');
is(psql($opened, $_, "$write; SELECT count(*) FROM pg_extension WHERE extname = 'paxos_ext'", @socket),
	"2\n0", "... makes $_ an ordinary database") for qw(app wiki);

# As on Debian, the backup lacks the configuration.
$_->kill9 for $n1, $n2;
spew($restored->datadir . '/postgresql.conf', "$plain\nport = $restored->{port}\n");
unlink $restored->datadir . '/paxosctl.conf' or die "paxosctl.conf: $!\n";
$restored->start;
ctl_ok($restored, [ qw(recover --accept-loss --dbname app --restart), @here ], 'recover, at another address');
is(psql($restored, $_, $write), 2, "... makes $_ work") for qw(app wiki);

$n2->start;
ctl_ok($n2, [qw(leave --force)], 'a former member leaves');
join_cluster($n2, invite($restored));
is(psql($n2, 'wiki', $write), 3, '... and gets all databases again');

done_testing;
