# Runs as root (scripts/test), or not at all: the configuration files get other owners.
#
# A file that paxosctl rewrites keeps its owner, group and mode.
use strict;
use warnings;
use File::Basename;
use lib dirname(__FILE__) . '/../../torture';
use PaxosCluster;
use PaxosCtl;
use Test::More;
use TortureGround;

plan skip_all => 'only root may give files away' if $> != 0;
my ($user, $uid, $gid) = (getpwnam $ENV{PAXOS_USER})[ 0, 2, 3 ];
my $c = empty_servers(1, ground => TortureGround::Loopback->new(user => $user, group => $gid));
my ($n) = $c->nodes;
my ($settings, $hba) = map { $n->datadir . "/$_" } qw(postgresql.conf pg_hba.conf);
my @init = ('init', @here, qw(-d app --restart));

sub owner { my ($path) = @_; return sprintf '%d:%d %o', (stat $path)[ 4, 5 ], (stat _)[2] & oct(777) }

chown 0, $gid, $settings;
chown $uid, 0, $hba;
chmod 0640, $settings, $hba;

my $r = finish_program(start_program($n, [ 'setpriv', "--reuid=$uid", "--regid=$gid", '--clear-groups', 'paxosctl', @init ]));
like("$r->{code}: $r->{err}", qr/\A1: .*cannot change file .*postgresql.conf.*as root/s, "the server's user cannot keep the owner");
ok(!-e $n->datadir . '/paxosctl', 'and changes nothing');

ctl_ok($n, \@init, 'root can');
like(slurp($_), qr/paxosctl/, basename($_) . ' is changed') for $settings, $hba;
is(owner($settings), "0:$gid 640", 'one file keeps its owner');
is(owner($hba), "$uid:0 640", 'the other its group');
is(owner($n->datadir . '/paxosctl/ca.key'), "$uid:$gid 600", "new files belong to the server's user");

ctl_fails($n, [qw(status -D /)], 6, qr/It belongs to root/, 'paxosctl does not remain root');

done_testing;
