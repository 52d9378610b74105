# Takes long.
#
# A short torture run of a replicated server (test/torture/TortureServer.pm), in which a member is replaced.  Before it, the checks
# of prepared transactions and of tenants get histories that break each rule.
use strict;
use warnings;
use FindBin;
use lib "$FindBin::Bin/../../torture";
use File::Basename;
use Test::More;
use TorturePayments;
use TortureTenants;

# The steps of one transaction, each after the other; the row that it may leave; and what is wrong.
for (
	[ 'prepare ok -, commit unknown lost, commit failed 42704', 'ok' ],
	[ 'prepare ok -, commit failed 57P03, rollback ok -', 'failed' ],
	[ 'prepare unknown 40003, find ok -, commit unknown 40003, rollback unknown 40003', 'unknown' ],
	[ 'prepare unknown 40003', 'failed' ],
	[ 'prepare ok -, commit ok -, rollback ok -', 'ok', 'ended twice' ],
	[ 'prepare ok -, commit failed 42704', 'failed', 'is lost' ],
	[ 'prepare ok -, commit ok -, find ok -', 'ok', 'come back' ],
	[ 'prepare ok -, commit failed 42704, find ok -, commit ok -', 'ok', 'did not know' ],
	[ 'prepare failed 40001, find ok -, rollback ok -', 'failed', 'has failed' ])
{
	my ($steps, $row, $finding) = @$_;
	my $time = 0;
	my ($wrong, $attempts) = TorturePayments::check(map { join ' ', 'p', ++$time, ++$time, 7, $_, 1 } split /, /, $steps);
	like(join('; ', $attempts->{7}{told}, keys %$wrong), $finding ? qr/^$row; [^;]*$finding[^;]*$/ : qr/^$row$/, $steps);
}

for (
	[ 'create a - ok, insert a 1 ok, insert a 2 unknown, rename b a ok, miss a - ok, see b 1 ok, see b 1,2 ok' ],
	[ 'create a - unknown, miss a - ok, drop a - ok, see a - ok' ],
	[ 'create a - ok, drop a - unknown, see a - ok, miss a - ok' ],
	[ 'create a - ok, drop a - failed, miss a - ok', 'role is missing' ],
	[ 'create a - ok, drop a - ok, see a - ok', 'was dropped' ],
	[ 'create a - failed, see a - ok', 'not created' ],
	[ 'create a - ok, rename b a ok, see a - ok', 'was dropped' ],
	[ 'create a - ok, insert a 1 ok, create b a ok, see b - ok', 'row of a tenant is missing' ],
	[ 'create a - ok, insert a 1 failed, see a 1 ok', 'not inserted' ],
	[ 'create a - ok, insert a 1 ok, drop a - ok, create a - ok, see a 1 ok', 'not inserted' ],
	[ 'revoked a r ok, kept a r ok', 'after its REVOKE' ],
	[ 'differ a t ok', 'different rows' ])
{
	my ($events, $finding) = @$_;
	my ($wrong) = TortureTenants::check(map { "0 $_" =~ s/ (\w+)$/ 1 $1/r } split /, /, $events);
	like(join('; ', keys %$wrong), $finding ? qr/^[^;]*$finding[^;]*$/ : qr/^$/, $events);
}

my $dir = "$ENV{PAXOS_WORK}/torture-server-$$";
mkdir $dir or die "$dir: $!\n";
local $ENV{PAXOS_WORK} = $dir;
open my $out, '-|', $^X, "$FindBin::Bin/../../torture/torture.pl", '--bin', dirname($ENV{PAXOS_LOAD}),
  qw(--server --loopback --brisk --time 40 --seed 1 --kinds), join(',', qw(replace_server lagging_apply kill_leader end_role))
  or die "fork: $!\n";
my @lines = <$out>;
close $out;
is($?, 0, 'nothing is wrong') or diag(@lines);
my ($figures) = grep { /^TORTURE / } @lines;
my %f = ($figures // '') =~ /(\w+)=(\S+)/g;
diag('report: ', $figures // 'no figures');
ok($f{fault_replace_server}, 'a server was replaced');
cmp_ok($f{acknowledged} // 0, '>', 200, 'rows and calls were acknowledged');
ok($f{saw_revoke_elsewhere}, 'statements have seen a REVOKE that was made in another database');
ok($f{server_drop_database}, 'a database has come and gone');
done_testing();
