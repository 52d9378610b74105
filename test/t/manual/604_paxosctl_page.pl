# The manual's commands for paxosctl, on plain data directories.
# test/package/paxosctl.pl carries out the same commands on Debian's clusters, with host names.
use strict;
use warnings;
use FindBin;
use PaxosCtl;
use PaxosCtlManual;
use Test::More;

my $c = empty_servers(4);
my %server = map { ("db$_->{number}" => $_) } $c->nodes;

follow_manual(
	"$FindBin::RealBin/../../../docs",
	kill => sub { $server{ $_[0] }->kill9 },
	run => sub {
		my ($name, $block, $input) = @_;
		my $n = $server{$name};
		my $text = $block->{text} =~ s/--address (db\d)\.example\.org/--address 127.0.0.1 --name $1/r =~ s{/etc/postgresql/15/main}{\$PGDATA}r;
		my $r = $block->{kind} eq 'sql' ? try_psql($n, 'app', $text)
		  : finish_program(start_program($n, [ 'sh', '-ec', $text ], input => $input, env => { PGHOST => '127.0.0.1', PGPORT => $n->{port} }));
		return { ok => $r->{code} == 0, out => $r->{code} ? "$r->{out}\n$r->{err}" : $r->{out} };
	});

done_testing;
