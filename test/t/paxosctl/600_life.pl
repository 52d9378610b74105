# The life of a cluster under paxosctl: five commands from empty servers to a replicated row, two to
# replace the first server when it is dead, then renew, transfer and remove.  All names and paths
# have characters that need quoting somewhere.
use strict;
use warnings;
use MIME::Base64 qw(decode_base64url);
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $odd = qq{ it's "\xc3\xa9" \\ #\$x};
my ($db, $owner, $password) = map { "$_$odd" } qw(app owner password);
sub identifier { my ($name) = @_; return '"' . $name =~ s/"/""/gr . '"' }
sub literal { my ($text) = @_; return "'" . $text =~ s/'/''/gr . "'" }

# pg_ctl cannot start a server whose path has a double quote or a dollar sign.
my $c = empty_servers(4, suffix => " it's \xc3\xa9 #");
my ($n1, $n2, $n3, $n4) = $c->nodes;
my @tokens;

# ---- five commands ----

ctl_ok($n1, [ 'init', @here, '--dbname', $db, '--name', "first$odd", '--restart', '--replicate-database' ], 'init');
psql($n1, $db, 'CREATE ROLE readers; CREATE ROLE ' . identifier($owner) . ' LOGIN IN ROLE readers PASSWORD ' . literal($password) . ';'
	  . 'CREATE TABLE seat (id int PRIMARY KEY, holder text); ALTER TABLE seat OWNER TO ' . identifier($owner) . ';'
	  . 'REVOKE TEMPORARY ON DATABASE ' . identifier($db) . " FROM PUBLIC; INSERT INTO seat VALUES (1, 'ada')");
my $first_start = $n1->postmaster_pid;
for my $n ($n2, $n3)
{
	push @tokens, invite($n1);
	join_cluster($n, $tokens[-1]);
}
is(psql($n3, $db, "INSERT INTO seat VALUES (2, 'bob'); SELECT string_agg(holder, ' ' ORDER BY id) FROM seat", PGUSER => $owner, PGPASSWORD => $password),
	'ada bob', 'the last server has the row, and the role with its password');
is(psql($n2, $db, 'SELECT count(*) FROM seat'), 2, 'and its write is replicated');
is(psql($n3, $db, "SELECT pg_has_role('readers', 'USAGE'), has_database_privilege(current_database(), 'TEMP')", PGUSER => $owner, PGPASSWORD => $password),
	't|f', 'memberships and the privileges on the database are copied');
is($n1->postmaster_pid, $first_start, 'the first server was not restarted for the others');
is(psql($n1, $db, "SELECT bool_and(ssl AND client_dn = '/CN=paxos_node') FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = 'paxos_node'"),
	't', 'nodes use TLS with client certificates');

my $status = PaxosCluster::poll('a healthy cluster', sub { my $r = paxosctl($n2, [qw(status --json)]); $r->{code} == 0 && $r->{json} });
is_deeply([ $status->{database}, $status->{failures_tolerated}, map { "$_->{name} $_->{address} $_->{state} $_->{extension_version}" } @{ $status->{members} } ],
	[ $db, 1, "first$odd 127.0.0.1:$n1->{port} member $PaxosCluster::EXTENSION", map { "node$_->{number} 127.0.0.1:$_->{port} member $PaxosCluster::EXTENSION" } $n2, $n3 ], 'status shows all members');
like(ctl_ok($n3, ['doctor'], 'doctor')->{out}, qr/^No problems/, 'finds no problem');

# ---- the first server dies ----

$n1->kill9;
PaxosCluster::poll('a new leader', sub { paxosctl($n2, ['status'])->{code} == 4 });
ctl_fails($n2, ['status'], 4, qr/unreachable.*2 of 3 voters up.*no further failure/s, 'status shows the loss');
ctl_fails($n2, ['doctor'], 4, qr/is unreachable.*paxosctl replace 'first it'\\''s/s, 'doctor has the command');
ctl_fails($n2, [qw(remove node3)], 1, qr/would have no quorum/, 'a working member is not removed now');
ctl_fails($n2, [qw(transfer 1)], 1, qr/cannot be the leader/, 'and the dead one does not become the leader');

push @tokens, ctl_ok($n3, [ 'replace', "first$odd" ], 'replace')->{out};
join_cluster($n4, $tokens[-1]);
is(psql($n4, $db, "SELECT count(*) FROM seat; SELECT string_agg(name, ' ' ORDER BY name) FROM paxos.members WHERE voter"),
	"2\nnode2 node3 node4", 'the new server has the data and the vote of the dead one');

# ---- certificates ----

my $started = $n2->postmaster_pid;
ctl_ok($n2, [qw(renew --valid-for 2d)], 'renew');
ctl_fails($n4, ['doctor'], 4, qr/node2: has a certificate that expires on .*on node2, run: paxosctl renew/s, 'doctor on another member sees that it expires soon');
my $alarm = q{SELECT detail FROM paxos.alarms WHERE alarm = 'certificate expires'};
like(PaxosCluster::poll('the alarm', sub { psql($n2, $db, $alarm) }), qr{^the certificate in "paxosctl/node.pem" expires at}, 'the node raises an alarm');
is(psql($n4, $db, $alarm), '', 'and the others do not');
my $old_key = slurp($n2->datadir . '/paxosctl/node.pem') =~ s/.*(-----BEGIN PRIVATE)/$1/sr;
ctl_ok($n2, ['renew'], 'renew again');
ok(index(slurp($n2->datadir . '/paxosctl/node.pem'), $old_key) < 0 && $n2->postmaster_pid == $started, 'the key is new, without a restart');
psql($_, $db, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'paxos_node'") for $n2, $n3, $n4;
psql($n2, $db, "INSERT INTO seat VALUES (3, 'eve')");
ok(PaxosCluster::poll('doctor is content', sub { paxosctl($n4, ['doctor'])->{code} == 0 }), 'the nodes reconnect with it');

my $authority = $n2->datadir . '/paxosctl/ca.crt';
my $lasting = slurp($authority);
my $expiring = finish_program(start_program($n2, [ qw(openssl x509 -days 2 -in), $authority, '-signkey', $authority =~ s/crt$/key/r ]))->{out};
spew($authority, $expiring);
$n2->reload;
like(PaxosCluster::poll('the alarm', sub { psql($n2, $db, $alarm) }), qr/^the authority of the certificate in /, 'an authority that expires raises the alarm, too');
spew($authority, $expiring . $lasting);
$n2->reload;
ok(PaxosCluster::poll('no alarm', sub { psql($n2, $db, $alarm) eq '' }), 'but not beside its successor');
spew($authority, $lasting);

# ---- transfer and remove ----

is(ctl_ok($n2, [qw(transfer node4 --json)], 'transfer')->{json}{leader}, 'node4', 'names the new leader');
is(psql($n4, $db, 'SELECT role FROM paxos.status'), 'leader', 'which leads');
ctl_ok($n4, [qw(remove node2 --dry-run)], 'a dry run of remove');
is(psql($n4, $db, 'SELECT count(*) FROM paxos.members'), 3, 'removes nobody');
ctl_ok($n4, [qw(remove node2)], 'remove');
is(psql($n4, $db, 'SELECT count(*) FROM paxos.members'), 2, 'removes the member');
$n3->kill9;
PaxosCluster::poll('the loss is noticed', sub { paxosctl($n4, ['status'])->{code} == 5 });
ctl_fails($n4, ['invite'], 5, qr/no quorum/, 'without a quorum, there is no token');

# ---- secrets ----

my ($key) = slurp($n4->datadir . '/paxosctl/ca.key') =~ /^-----.*\n.*\n(.{40})/ or die;
my $verifier = psql($n4, $db, 'SELECT rolpassword FROM pg_authid WHERE rolname = ' . literal($owner));
my $logs = join '', map { slurp($_->logfile) } $c->nodes;
my $dump = finish_program(start_program($n4, [ 'pg_dumpall', '-h', '127.0.0.1', '-p', $n4->{port} ], env => { PGOPTIONS => '-c paxos.read_consistency=local' }))->{out};
like($logs, qr/redeem_invitation/, 'the servers have logged the statements of joining');
like($dump, qr/COPY public.seat/, 'and there is a dump');
is_deeply([ grep { index("$logs$dump", $_) >= 0 } $key, @tokens, map { unpack 'x40 H48', decode_base64url(s/^paxos1_//r) } @tokens ], [],
	"neither has the authority's key, a token or its password");
ok(index($logs, $verifier) < 0, 'the logs have no password hash');
unlike($logs, qr/redeem_invitation\(\$1.*\n.*parameters:/, 'nor the secret of a claim');
is(psql($n4, $db, "SELECT count(*) FROM pg_roles WHERE rolname ~ 'invitation'", PGOPTIONS => '-c paxos.read_consistency=local'), 0, 'invitations are not copied');

done_testing;
