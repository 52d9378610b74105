=pod

PaxosCtlManual - carries out the manual's commands for paxosctl: those of
installation.md, and then those of operations.md.  The caller provides four empty servers, db1 to db4:

	follow_manual($docs,
		run => sub { my ($server, $block, $input) = @_; ... },    # returns ok and out
		kill => sub { my ($server) = @_; ... });

=cut

package PaxosCtlManual;

use strict;
use warnings;

use Exporter 'import';
use PaxosManual;
use Test::More;
use Time::HiRes qw(time usleep);

our @EXPORT = qw(follow_manual);

sub count_commands { my (@blocks) = @_; return scalar map { $_->{text} =~ /^paxosctl /mg } @blocks }

sub follow_manual
{
	my ($docs, %servers) = @_;
	my $token = '';
	my $run = sub {
		my ($server, $block) = @_;
		my $r = $servers{run}->($server, $block, $token);
		$token = $1 if $r->{out} =~ /^(paxos1_\S+)$/m;
		return $r;
	};
	my $carry_out = sub {
		my ($block) = @_;
		my ($first) = $block->{text} =~ /\n(.*)/;
		my $r;
		for my $server ($block->{where} eq 'every server' ? qw(db1 db2 db3) : $block->{where})
		{
			$r = $run->($server, $block);
			ok($r->{ok}, "$server: $first") or BAIL_OUT($r->{out});
		}
		return $r->{out};
	};
	my $await_status = sub {
		my ($pattern) = @_;
		my $end = time + 120;
		until ((my $out = $run->('db2', { kind => 'sh', who => 'root', text => "paxosctl status\n" })->{out}) =~ $pattern)
		{
			BAIL_OUT("waited in vain for $pattern:\n$out") if time > $end;
			usleep(100_000);
		}
	};

	my @installation = PaxosManual::sections("$docs/installation.md", 'Form the cluster');
	my @said = map { $carry_out->($_) } @installation;
	like($said[-1], qr/\Aada\n?\z/, 'the row is replicated');
	is(count_commands(@installation), 5, 'after five commands');
	$await_status->(qr/(?: none\n.*){3}\n.*tolerates 1 more/);

	my @page = (
		PaxosManual::sections("$docs/installation.md", 'Connect applications'),
		grep { count_commands($_) && $_->{text} !~ /paxosctl leave/ }
		  PaxosManual::sections("$docs/operations.md", 'When a server fails', 'Renew certificates', 'Replace a server', 'Choose the leader', 'Remove a server'));
	my @replacing = grep { $_->{section} eq 'Replace a server' } @page;
	for my $block (@page)
	{
		if ($block == $replacing[0])
		{
			$servers{kill}->('db1');
			$await_status->(qr/unreachable.*tolerates no further failure/s);
		}
		my $out = $carry_out->($block);
		like($out, qr/^3 +db3 +\S+:\d+ +(?:follower|leader) +member /m, 'the members are there') if $block->{text} =~ /paxosctl status/;
		next if $block != $replacing[-1];
		my $sql = "SELECT holder FROM seat; SELECT string_agg(name, ' ' ORDER BY name) FROM paxos.members WHERE voter;\n";
		like($run->('db4', { kind => 'sql', text => $sql })->{out}, qr/\Aada\ndb2 db3 db4\n?\z/, 'the dead server is replaced');
		is(count_commands(@replacing), 2, 'after two commands');
	}
	return;
}

1;
