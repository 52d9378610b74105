# Where a token can be seen, and join at a terminal: the prompt and the progress bar.
use strict;
use warnings;
use Fcntl qw(O_NOCTTY O_NONBLOCK O_RDWR);
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
ctl_ok($n1, [ 'init', @here, qw(-d app --restart) ], 'init');
my $token = invite($n1);
my $secret = substr($token, 62, 12);

for my $arguments ("join --token $token", "join --token-file=$token", "join --name $token", "join --address $token", "join $token $token",
	"join --$token", "join --code=$token", "remove $token", $token, 'join -d ' . substr($token, 0, 80))
{
	my $r = paxosctl($n2, [ split ' ', $arguments ]);
	is("$r->{code} " . index("$r->{out}$r->{err}", $secret), '2 -1', 'rejected, and not printed: ' . $arguments =~ s/paxos1_\S+/TOKEN/gr);
}
like(ctl_ok($n2, [ 'join', @here, '--dry-run', $token ], 'a token as the argument')->{err}, qr/warning: a token on the command line/, 'gets a warning');
spew("$n2->{dir}/token", "$token\n");
unlike(ctl_ok($n2, [ 'join', @here, '--dry-run', '--token-file', "$n2->{dir}/token" ], 'a token in a file')->{err}, qr/warning/, 'gets none');
ctl_ok($n2, [ 'join', @here, '--dry-run' ], 'a token after empty lines', input => "\n \r\n$token\r\n");
ctl_fails($n2, [ 'join', @here ], 7, qr/no token was given/, 'empty lines only', input => "\n\n");

# ---- a terminal ----

my ($TIOCSPTLCK, $TIOCGPTN) = (0x40045431, 0x80045430);
my ($unlocked, $number) = (pack('i', 0), pack('i', 0));
sysopen(my $terminal, '/dev/ptmx', O_RDWR | O_NOCTTY | O_NONBLOCK) or die "/dev/ptmx: $!\n";
ioctl($terminal, $TIOCSPTLCK, $unlocked) && ioctl($terminal, $TIOCGPTN, $number) or die "ioctl: $!\n";
my $device = '/dev/pts/' . unpack('i', $number);

my $screen = '';
sub screen { 1 while sysread($terminal, $screen, 4096, length $screen); return $screen }

my $run = start_program($n2, [ 'sh', '-c', "exec paxosctl join @here --restart <$device 2>$device" ]);
PaxosCluster::poll('the prompt', sub { screen() =~ /Token: / });
syswrite($terminal, "\n$token\n");
PaxosCluster::poll('the end', sub { screen(); PaxosCluster::process_state($run->{pid}) eq 'Z' });
is(finish_program($run)->{code}, 0, 'join asks for the token, and skips an empty line') or diag(screen());
is(index(screen(), $secret), -1, 'does not echo it');
like($screen, qr/\r\[#{24}\] 100%/, 'and shows a progress bar');

# ---- a restart command that asks for a password, as sudo does ----

my $asks = 'echo Password: >/dev/tty; read -r word </dev/tty; [ "$word" = sesame ] && pg_ctl restart -s -l "$PGDATA/log"';
$run = start_program($n2, [ 'setsid', 'sh', '-c', "exec paxosctl restart --force --restart-command '$asks' <>$device >&0 2>&0" ]);
PaxosCluster::poll('the question', sub { screen() =~ /Password:/ });
syswrite($terminal, "sesame\n");
PaxosCluster::poll('the end', sub { screen(); PaxosCluster::process_state($run->{pid}) eq 'Z' });
is(finish_program($run)->{code}, 0, 'the restart command gets the terminal') or diag(screen());

done_testing;
