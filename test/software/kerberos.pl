# Nodes log in with tickets of MIT Kerberos, and GSSAPI encrypts all that goes between them.  It cuts messages
# into packets of 16 kB, and keeps what it has deciphered where no socket shows it.
#
# Fails without input_can_be_seen() in src/log/acceptor/direct_call.c.
use strict;
use warnings;
use File::Temp qw(tempdir);
use FindBin;
use lib $FindBin::RealBin;
use PaxosCluster;
use Program qw(spew start ends);
use Test::More;

plan skip_all => 'MIT Kerberos is not installed' if !-x '/usr/sbin/krb5kdc' || !-x '/usr/sbin/kadmin.local';
plan skip_all => 'PostgreSQL is built without GSSAPI' if qx('$PaxosCluster::BINDIR/pg_config' --configure) !~ /--with-gssapi/;
$ENV{PATH} .= ':/usr/sbin';

# ---- a realm of the test's own, which asks no name server ----
my $realm = { dir => tempdir('realmXXXXXX', DIR => $ENV{PAXOS_WORK}) };
my ($dir, $port) = ($realm->{dir}, PaxosCluster::free_port());
spew($realm, 'krb5.conf', <<"END");
[libdefaults]
default_realm = PAXOS.TEST
dns_lookup_realm = false
dns_lookup_kdc = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
[realms]
PAXOS.TEST = {
	kdc = 127.0.0.1:$port
	kdc_listen = 127.0.0.1:$port
	kdc_tcp_listen = 127.0.0.1:$port
	database_name = $dir/principals
	key_stash_file = $dir/stash
}
[logging]
default = FILE:$dir/log
END
local @ENV{qw(KRB5_CONFIG KRB5_KDC_PROFILE KRB5RCACHEDIR KRB5CCNAME KRB5_CLIENT_KTNAME)} =
  ("$dir/krb5.conf", "$dir/krb5.conf", $dir, 'MEMORY:tickets', "$dir/client.keytab");

sub must
{
	my (@command) = @_;
	my ($good, $said) = ends(start($realm, @command));
	die "@command: $said" if !$good;
	return;
}

must('kdb5_util', 'create', '-s', '-P', 'secret');
for ([ 'node', 'client' ], [ 'postgres/127.0.0.1', 'server' ])
{
	must('kadmin.local', 'addprinc', '-randkey', $_->[0]);
	must('kadmin.local', 'ktadd', '-k', "$dir/$_->[1].keytab", $_->[0]);
}
my $kdc = start($realm, 'krb5kdc', '-n');
END { kill 'KILL', $kdc->{pid} if $kdc }
PaxosCluster::poll('the KDC is there', sub { PaxosCluster::Node::slurp("$dir/log") =~ /commencing operation/ });

# ---- nodes that get in no other way ----
my $c = PaxosCluster->new(
	nodes => 3,
	conf => "krb_server_keyfile = '$dir/server.keytab'\ntrack_functions = all",
	prepare => sub { spew($_[0], 'data/pg_hba.conf', "hostgssenc all node 127.0.0.1/32 gss include_realm=0\nhost all postgres 127.0.0.1/32 trust\n") });
my $leader = $c->await_followers;
my ($node, $other) = grep { $_ != $leader } $c->nodes;
$c->load_table;
is($_->sql(q{SELECT bool_and(gss_authenticated AND encrypted) FROM pg_stat_gssapi JOIN pg_stat_activity USING (pid) WHERE usename = 'node'}),
	't', "connections to node $_->{number} are authenticated and encrypted")
  for $node, $other;

my $writes = 300;
my $writer = $node->session;
$writer->query("SELECT paxos_kv_put('a', '$_')") for 1 .. $writes;
$writer->close;
$leader->sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'node'");    # they report
cmp_ok($leader->sql("SELECT sum(calls) FROM pg_stat_user_functions WHERE funcname = 'forward_batches'"),
	'>=', $writes, 'PostgreSQL makes every call itself');
$c->await_followers;

# ---- messages of many packets, in the log and in a snapshot ----
my $noise = q{(SELECT string_agg(md5(i || ' ' || j), '') FROM generate_series(1, 40 * i) j)};
$node->sql('CREATE TABLE page (id int PRIMARY KEY, body text) USING paxos');
$node->sql("INSERT INTO page SELECT i, $noise FROM generate_series(1, 50) i");
$c->misses_the_log($other, sub { $node->sql("INSERT INTO page SELECT i, $noise FROM generate_series(51, 100) i") });
$c->await_equal;
is($_->sql("SELECT count(*) FROM page p(i, body) WHERE body = $noise"), 100, "node $_->{number} has all of the long rows") for $c->nodes;

# ---- the leader is killed while clients write ----
my $load = $c->start_load(clients => 4, statement => $PaxosCluster::LOAD_INSERT);
$c->await_acknowledged($load, 300);
$leader = $c->await_leader;
$leader->kill9;
$c->await_acknowledged($load, 300, PaxosCluster::now());
$leader->start;
$c->await_followers;
$c->check_inserts($c->finish_load($load), 'under GSSAPI');
done_testing;
