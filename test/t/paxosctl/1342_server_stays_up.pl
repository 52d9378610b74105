# paxosctl does not leave a server down: not with a library that cannot be loaded, nor with a configuration that fails, nor after Ctrl-C.
use strict;
use warnings;
use IO::Socket::INET;
use PaxosCtl;
use Test::More;

my ($bindir, $libdir) = copy_installation($PaxosCluster::BINDIR);
my $c = empty_servers(1, builds => [$bindir]);
my ($n) = $c->nodes;
my @init = ('init', @here, qw(--dbname app));

sub configuration { return join "\n", map { -e $_ ? slurp($_) =~ s/\n+\z//r : '' } map { $n->datadir . "/$_" } @_ }

# Like a library for a later minor release, it needs a symbol that the server lacks.
sub with_broken_library
{
	my ($code) = @_;
	my $library = "$libdir/paxos_ext.so";
	rename $library, "$library.good" or die "rename: $!\n";
	spew($library, slurp("$library.good") =~ s/\0GetCurrentTimestamp\0/\0GetCurrentTimestamq\0/gr);
	$code->();
	rename "$library.good", $library or die "rename: $!\n";
	return;
}

$n->sql(q{ALTER SYSTEM SET listen_addresses = '127.0.0.1'});
my @files = qw(postgresql.conf postgresql.auto.conf pg_hba.conf paxosctl.conf);
my ($before, $pid) = (configuration(@files), $n->postmaster_pid);
with_broken_library(sub { ctl_fails($n, [ @init, '--restart' ], 1, qr/could not start with the installed paxos_ext.*GetCurrentTimestamq/s, 'the library is tried') });
is(configuration(@files) . $n->postmaster_pid, $before . $pid, 'before anything is changed');

# ---- the server does not start, because its port is taken on the only address that it is to listen on ----
my $squatter = IO::Socket::INET->new(LocalAddr => '127.0.0.2', LocalPort => $n->{port}, Listen => 1) or die "listen: $!\n";
my @unusable = (@init, qw(--listen 127.0.0.2));
ctl_fails($n, [ @unusable, '--restart' ], 1, qr/did not start with the new configuration.*running again/s, 'a start that fails');
is(configuration(@files), $before, 'the files are as they were');
is($n->sql('SHOW listen_addresses'), '127.0.0.1', 'and the server runs');

ctl_fails($n, \@unusable, 3, qr/must be restarted/, 'one run writes the files');
ctl_fails($n, [ @unusable, '--restart' ], 1, qr/running again/, 'and the next one takes them back');
is($n->sql('SHOW shared_preload_libraries'), '', 'too');
close $squatter;

# ---- Ctrl-C while the server is down ----
my $gate = "$n->{dir}/gate";
my $slowly = "pg_ctl stop -s; touch '$gate'; while [ -e '$gate' ]; do sleep 0.05; done; '$bindir/pg_ctl' start -s -l '" . $n->logfile . "'";
for my $signal (qw(INT HUP))
{
	local $SIG{$signal} = 'DEFAULT';
	my $run = start_program($n, [ 'setsid', 'paxosctl', $signal eq 'INT' ? @init : qw(restart --force), '--restart-command', $slowly ]);
	PaxosCluster::poll('the server has stopped', sub { -e $gate });
	kill $signal, -$run->{pid};
	PaxosCluster::poll('the signal has arrived', sub { slurp("$run->{files}.err") =~ /finishing this step/ || PaxosCluster::process_state($run->{pid}) eq 'Z' });
	unlink $gate;
	cmp_ok(finish_program($run)->{code}, '>', 128, "SIG$signal ends the command");
	is($n->try('SELECT 1')->{out}, 1, 'when the server runs again');
	ctl_ok($n, [ @init, '--restart' ], 'init is repeated');
}

# ---- restart ----
$pid = $n->postmaster_pid;
ctl_fails($n, ['restart'], 5, qr/would have no quorum.*--force/s, 'the only node needs --force');
with_broken_library(sub { ctl_fails($n, [qw(restart --force)], 1, qr/could not start with the installed/, 'the installed library is tried, not the loaded one') });
$n->conf('shared_buffers = plenty');
ctl_fails($n, [qw(restart --force)], 1, qr/configuration has an error.*shared_buffers/s, 'and so is the configuration');
is($n->postmaster_pid, $pid, 'the server was left alone');

done_testing;
