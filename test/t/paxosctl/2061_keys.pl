# A removed server cannot log in with its keys, nor with a certificate that it signs.  Clients notice nothing of their replacement.
#
# Fails without: the third round in keys/replace.c, the links of successor_of(), revoke_keys() in remove and join.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(5);
my ($n1, $n2, $n3, $n4, $n5) = $c->nodes;
ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-server --max-databases 1 --restart) ], 'init');
join_cluster($n2, invite($n1), qw(--valid-for 90d));
join_cluster($n3, invite($n1), '--witness');
join_cluster($n4, invite($n1));
$c->{database} = 'app';
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY)');

sub shell
{
	my ($command) = @_;
	my $r = finish_program(start_program($n1, [ 'sh', '-ec', $command ]));
	die "$command\n$r->{err}\n" if $r->{code};
	return $r->{out};
}

# Copies a server's keys, and signs another node's certificate with them.
my $copies = 0;
sub keep_keys
{
	my ($n) = @_;
	my $copy = "$c->{dir}/keys" . ++$copies;
	shell("cp -a '" . $n->datadir . "/paxosctl' $copy; cd $copy; umask 077
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=paxos_node -CA ca.crt -CAkey ca.key -keyout own.key -out own.crt
		cat own.crt node.pem | sed '/BEGIN PRIVATE/,\$d' | cat - own.key >signed.pem");
	return $copy;
}

sub logins
{
	my ($keys, @nodes) = @_;
	my $count = 0;
	for my $file ("$keys/node.pem", "$keys/signed.pem")
	{
		$count += grep { try_psql($_, 'app', '', PGUSER => 'paxos_node', PGSSLMODE => 'require', PGSSLCERT => $file, PGSSLKEY => $file)->{code} == 0 } @nodes;
	}
	return $count;
}

sub verifying { my ($keys) = @_; return (PGSSLMODE => 'verify-full', PGSSLROOTCERT => "$keys/ca.crt") }
sub healthy { return ok(PaxosCluster::poll('a healthy cluster', sub { my $r = paxosctl($n1, ['doctor']); $r->{code} == 0 or die "$r->{out}\n" }), 'doctor is content') }

# ---- remove, while a client connects and writes ----

my $first = keep_keys($n4);
is(logins($first, $n1, $n2, $n3), 6, "a member's keys admit a node, and so does a certificate that it signs");
my $token = ctl_ok($n1, [qw(replace node2)], 'a token for later')->{out};
my $client = start_program($n2, [ 'sh', '-ec', "until [ -e $c->{dir}/enough ]; do psql -XAtqc 'INSERT INTO t DEFAULT VALUES RETURNING 1'; done" ],
	env => { verifying($first), PGHOST => '127.0.0.1', PGPORT => $n2->{port}, PGDATABASE => 'app' });
$n1->poll_sql('SELECT count(*) > 0 FROM t');
ok(ctl_ok($n1, [qw(remove node4 --json)], 'remove')->{json}{keys_replaced}, '... replaces the keys');
is(logins($first, $n1, $n2, $n3), 0, 'no member admits the removed server, not even the witness');
my $second = keep_keys($n1);
ctl_ok($n3, ['rekey'], 'rekey');
is(logins($second, $n1, $n2, $n3), 0, '... makes a backup of a member useless');
my $rows = $n1->sql('SELECT count(*) FROM t');
$n1->poll_sql("SELECT count(*) > $rows + 1 FROM t");
spew("$c->{dir}/enough", '');
my $written = finish_program($client);
is("$written->{code}$written->{err}", '0', 'a client with the first root certificate has had no error');
is(psql($n1, 'app', 'SELECT count(*) FROM t', verifying($second)), $written->{out} =~ tr/1//, '... and one with the second finds its rows');
like(shell("openssl x509 -noout -checkend 8000000 -in '" . $n2->datadir . "/paxosctl/node.pem' || true"), qr/will expire/, 'a certificate keeps its lifetime');

is($n4->sql('SELECT state FROM paxos.status'), 'removed', 'the removed server has heard of it');
ctl_fails($n4, [$_], $_ eq 'doctor' ? 5 : 1, qr/has replaced the keys.*leave --force/s, "$_ tells it what to do") for qw(rejoin doctor);
ctl_fails($n4, [qw(recover --accept-loss)], 1, qr/has replaced the keys/, 'it does not take the cluster for lost');
ctl_ok($n4, ['leave'], 'it can leave');
$n4->stop;

# ---- what is refused ----

my $third = keep_keys($n2);
my $holder = $n2->session;
$holder->query('SELECT paxos.store_keys(NULL, NULL)');
ctl_fails($n1, ['rekey'], 1, qr/another paxosctl is replacing/, 'a second run at once');
$holder->close;
$n1->fails(q{SELECT paxos.store_keys('../PG_VERSION', '')}, '22023', qr/not a file of paxosctl/, 'another file');
ctl_ok($n1, [ qw(config set pg_hba), 'hostssl app web all cert' ], 'clients get certificates');
ctl_fails($n1, ['rekey'], 1, qr/Clients log in with certificates.*--force/s, '... which might be of this authority');
ctl_ok($n1, [ qw(config set pg_hba), 'hostssl replication standby all cert' ], 'so does a standby');
ctl_fails($n1, ['rekey'], 1, qr/Clients log in with certificates/, '... which counts as a client');
ctl_ok($n1, [qw(config reset pg_hba)], 'reset');

# ---- a run that stops in the second round ----

my $obstacle = $n3->datadir . '/paxosctl/ca.key.paxos-new';
mkdir $obstacle or die "$obstacle: $!\n";
ctl_fails($n1, ['rekey'], 1, qr/"node3" could not be replaced/, 'a run fails');
rmdir $obstacle;
my $hba = $n1->datadir . '/pg_hba.conf';
my $lines = slurp($hba);
spew($hba, "host all paxos_node all reject\n$lines");
$n1->reload;
my $advice = PaxosCluster::poll('a refused login', sub { my $out = paxosctl($n3, ['doctor'])->{out}; $out =~ /rejects connection|has replaced the keys/ && $out });
unlike($advice, qr/leave --force/, 'a member that still has the former key is not told to leave when another refuses it');
spew($hba, $lines);
$n1->reload;
$n3->restart;
ok(PaxosCluster::poll('one problem', sub { my $out = paxosctl($n1, ['doctor'])->{out}; $out =~ /\Acluster: needs new keys: .* has not finished\n.*\z/ or die "$out\n" }),
	'the members still log in to each other, and doctor knows what is left');
follow_doctor($n2, qr/needs new keys/, 'another run finishes it');
is(logins($third, $n1, $n2, $n3), 0, '... and ends the former keys');

# ---- replace, with a token that is older than the authority ----

my $fourth = keep_keys($n2);
like(join_cluster($n5, $token, qw(--name node5))->{err}, qr/has new keys/, 'a server replaces a member');
is(logins($fourth, $n1, $n3, $n5), 0, '... whose keys end with that');
$n2->stop;
is(psql($n5, 'postgres', 'CREATE TABLE more (); SELECT 1', verifying($first)), 1, 'the first root certificate verifies the new server, in a further database');
ctl_ok($n5, ['renew'], 'renew');
is(psql($n5, 'app', 'SELECT 1', verifying($first)), 1, '... keeps it so');
healthy();

# ---- a member is down ----

$n4->start;
join_cluster($n4, invite($n5), qw(--name node4));
my $fifth = keep_keys($n4);
$n3->stop;
like(ctl_ok($n1, [qw(remove node4 --force)], 'remove')->{err}, qr/new keys are due.*"node3" is down.*paxosctl rekey/s, '... says what is due');
ctl_fails($n1, ['rekey'], 1, qr/"node3" is down/, 'rekey needs all members');
$n3->start;
PaxosCluster::poll('all are up', sub { paxosctl($n1, ['status'])->{code} == 0 });
follow_doctor($n5, qr/needs new keys: former member "node4"/, 'doctor remembers it');
is(logins($fifth, $n1, $n3, $n5), 0, '... and its fix keeps that server out');

# ---- the chain has a limit ----

my $runs = 0;
$runs++ while $runs < 9 && paxosctl($n1, ['rekey'])->{code} == 0;
is(psql($n5, 'app', 'SELECT 1', verifying($first)), 1, 'the first root certificate works after eight replacements');
ctl_fails($n1, ['rekey'], 1, qr/so often.*--force/s, 'the ninth needs consent');
my $last = keep_keys($n1);
ctl_ok($n1, [qw(rekey --force)], '--force');
is(psql($n5, 'app', 'SELECT 1', verifying($last)), 1, '... and the root certificate before it');

my ($key) = slurp($n1->datadir . '/paxosctl/ca.key') =~ /^-----.*\n.*\n(.{40})/ or die;
is(scalar(grep { index(slurp($_->logfile), $key) >= 0 } $c->nodes), 0, 'no log has the key');

done_testing;
