# Who gets the key of the certificate authority, and who can log in as a node.
use strict;
use warnings;
use Digest::SHA qw(sha256);
use Encode qw(encode);
use MIME::Base64 qw(decode_base64url encode_base64url);
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
my $files = $n1->datadir . '/paxosctl';
is(finish_program(start_program($n1, [ 'sh', '-c', "paxosctl init @here -d app --restart 9>$n1->{dir}/inherited" ], env => { PGPASSWORD => 'x' }))->{code}, 0, 'init');
unlike(join(' ', map { readlink($_) // '' } glob("/proc/$n1->{pid}/fd/*")) . slurp("/proc/$n1->{pid}/environ"), qr/inherited|PGPASSWORD/,
	"the restarted server has neither the caller's files nor its password");
psql($n1, 'app', "CREATE ROLE reader LOGIN PASSWORD 'reader' IN ROLE pg_read_all_data, pg_write_all_data, pg_monitor");
is(join(' ', map { sprintf '%o', (stat)[2] & oct(777) } $files, "$files/ca.key", "$files/node.pem"), '700 600 600', 'the keys are private');

# The login of an invitation; token.c has the format.
sub login
{
	my ($token) = @_;
	my ($id, $password) = unpack 'x32 H16 H48', decode_base64url($token =~ s/^paxos1_//r);
	return (PGUSER => "paxos_invitation_$id", PGPASSWORD => $password, PGSSLMODE => 'require');
}
sub answer { my ($sql, %env) = @_; my $r = try_psql($n1, $env{PGDATABASE} // 'app', $sql, %env); return $r->{out} . $r->{err} }

my $token = invite($n1);
my %invited = login($token);
my %reader = (PGUSER => 'reader', PGPASSWORD => 'reader');
my $claim = "SELECT FROM paxos.claim_invitation('$invited{PGUSER}', sha256('mine'));";
my $redeem = "SELECT paxos.redeem_invitation('$invited{PGUSER}', 'mine');";

like(answer('SELECT 1', %invited, PGSSLMODE => 'disable'), qr/rejects connection/, 'a token needs TLS');
like(answer('SELECT 1', %invited, PGDATABASE => 'postgres'), qr/rejects connection/, 'and opens no other database');
like(answer('SELECT 1', PGUSER => 'paxos_node', PGSSLMODE => 'require'), qr/requires a valid client certificate/, 'a node needs a certificate');
like(answer($claim, %reader), qr/does not exist or has expired/, 'an ordinary role cannot claim an invitation');
like(answer($claim, login(invite($n1))), qr/does not exist or has expired/, 'nor can another invitation');

# ANALYZE, like autovacuum, runs the code of a table's owner in a superuser's session.
psql($n1, 'app', 'CREATE SCHEMA AUTHORIZATION reader');
sub analyzed
{
	my ($call) = @_;
	answer(<<"SQL", %reader);
SET paxos.ddl = tables;
DROP TABLE IF EXISTS reader.t;
CREATE TABLE reader.t USING heap AS SELECT 1 AS n;
CREATE OR REPLACE FUNCTION reader.call() RETURNS void LANGUAGE plpgsql AS \$\$
	BEGIN IF session_user <> current_user THEN @{[ $call =~ s/^SELECT/PERFORM/r ]} RAISE 'call has succeeded'; END IF; END \$\$;
CREATE OR REPLACE FUNCTION reader.f(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN PERFORM reader.call(); RETURN 0; END';
CREATE INDEX ON reader.t (reader.f(n));
SQL
	return answer('ANALYZE reader.t');
}
like(analyzed($claim), qr/does not exist or has expired/, "nor can a role's code in a superuser's session");
like(analyzed($claim =~ s/claim_/claim_any_/r), qr/permission denied for function/, 'which is not a peer either');

like(answer($redeem, %invited), qr/has not been claimed/, 'there is no key without a claim');
like(answer("BEGIN; SAVEPOINT s; $claim RELEASE s; $redeem", %invited), qr/has not been claimed/, 'nor with one that could be rolled back');
like(answer("$claim $redeem", %invited), qr/BEGIN PRIVATE KEY/, 'but with a committed one');
like(answer($redeem =~ s/mine/yours/r, %invited), qr/has not been claimed/, 'and only with its secret');
like(answer($claim =~ s/mine/yours/r, %invited), qr/used by another server/, 'which cannot be changed');
like(answer($redeem, %reader), qr/does not exist or has expired/, 'the secret is of no use without the token');
like(analyzed($redeem), qr/does not exist or has expired/, "even in a superuser's session");
like(answer("SELECT * FROM paxos.role_definitions()", %invited), qr/permission denied/, 'an invitation is not a peer');

psql($n1, 'app', 'GRANT paxos_invited TO reader WITH ADMIN OPTION');
like(answer($redeem, %invited), qr/does not exist or has expired/, 'no invitation counts while an ordinary role could make one');
psql($n1, 'app', 'REVOKE paxos_invited FROM reader');

like(answer("\\! psql -Xq -U postgres -c \"ALTER ROLE $invited{PGUSER} VALID UNTIL 'yesterday'\"\n$redeem", %invited),
	qr/does not exist or has expired/, 'a session that is still open gets nothing after the expiry');

# ---- the joining server verifies the cluster ----

my $bytes = substr(decode_base64url(invite($n1) =~ s/^paxos1_//r), 0, -4);
$bytes ^= "\1";
ctl_fails($n2, [ 'join', @here ], 7, qr/not in the cluster that issued the token/, 'a server with another authority is not trusted',
	input => 'paxos1_' . encode_base64url($bytes . substr(sha256($bytes), 0, 4)));

# ---- what a server has already is not overridden silently ----

system('cp', "$files/node.pem", $n2->datadir . '/own.pem') == 0 or die;
$n2->conf("ssl = on\nssl_cert_file = 'own.pem'\nssl_key_file = 'own.pem'");
$n2->restart;
$token = invite($n1, '--no-vote');
ctl_fails($n2, [ 'join', @here ], 1, qr/its own TLS configuration.*--replace-tls/s, 'a certificate in use', input => $token);
psql($n2, 'postgres', 'CREATE ROLE paxos_node; CREATE ROLE web IN ROLE paxos_node');
ctl_fails($n2, [ 'join', @here, '--replace-tls' ], 1, qr/not safe to use.*"web"/s, 'a role paxos_node that has members', input => $token);
psql($n2, 'postgres', 'DROP ROLE paxos_node');
my @rehearsal = ('join', @here, qw(--replace-tls --restart --dry-run));
for my $saved ("\xef\xbb\xbf\r\n$token\r\n", "\xff\xfe" . encode('UTF-16LE', "$token\r\n"), "\xfe\xff" . encode('UTF-16BE', $token))
{
	spew("$n2->{dir}/token", $saved);
	ctl_ok($n2, [ @rehearsal, '--token-file', "$n2->{dir}/token" ], 'a token file with a byte order mark');
	ctl_ok($n2, \@rehearsal, '... also as standard input', input => $saved);
}
join_cluster($n2, $token, '--replace-tls');
is(ctl_ok($n2, [qw(status --json)], 'status')->{json}{members}[1]{role}, 'learner', 'the token says whether the server votes');

done_testing;
