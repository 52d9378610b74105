=pod

PaxosCtl - servers that have never heard of paxos_ext, and the program paxosctl on them.

	my $c = empty_servers(3);
	my $r = paxosctl($node, [qw(init -d app)], input => $token);    # code, out, err, json
	my $r = ctl_ok($node, [...], 'name');                           # the same, and a test that it succeeds
	ctl_fails($node, [...], 7, qr/expired/, 'name');
	follow_doctor($node, qr/lacks roles/, 'name');                  # runs the fixes of that problem, and tests that they work
	psql($node, $database, $sql);

The servers log all statements, so that tests can look for secrets in the logs.

=cut

package PaxosCtl;

use strict;
use warnings;

use Exporter 'import';
use File::Basename qw(dirname);
use File::Temp qw(tempdir);
use JSON::PP;
use PaxosCluster;
use POSIX ();
use Test::More;

our @EXPORT = qw(@here empty_servers start_program finish_program paxosctl ctl_ok ctl_fails invite join_cluster follow_doctor copy_installation psql try_psql slurp spew);

# The options of init and join that keep a server on this machine.
our @here = ('--address', '127.0.0.1');

sub slurp { my ($path) = @_; return PaxosCluster::Node::slurp($path) }

sub spew
{
	my ($path, $text) = @_;
	open(my $f, '>', $path) or die "$path: $!\n";
	print $f $text;
	close $f or die "$path: $!\n";
	return;
}

# suffix: is added to the name of each server's directory.  ground, builds: as for PaxosCluster.
sub empty_servers
{
	my ($count, %opt) = @_;
	my $prepare = sub {
		my ($n) = @_;
		my $plain = $n->{dir};
		$n->{dir} .= $opt{suffix} // '';
		rename $plain, $n->{dir} or die "$plain: $!\n";
		my $d = $n->datadir;
		spew("$d/postgresql.conf", slurp("$d/postgresql.conf") =~ s/^(?:shared_preload_libraries|paxos\.database) = .*\n?//mgr
			  . "\nlog_statement = all\nlog_parameter_max_length_on_error = -1\n");
		spew("$d/pg_hba.conf", "host all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n");
	};
	return PaxosCluster->new(nodes => $count, extension => 0, prepare => $prepare, %opt{qw(ground builds)});
}

# Copies a staged PostgreSQL, so that a test can change its files.  Returns the copy's bindir, pkglibdir and sharedir.
sub copy_installation
{
	my ($bindir) = @_;
	open my $output, '-|', "$bindir/pg_config", qw(--bindir --pkglibdir --sharedir) or die "pg_config: $!\n";
	chomp(my @directories = <$output>);
	close $output;
	my $top = $directories[0];
	$top = dirname($top) while grep { index($_, "$top/") != 0 } @directories;
	my $copy = tempdir('installation-XXXX', DIR => $ENV{TMPDIR}, CLEANUP => 1);
	system('cp', '-a', "$top/.", $copy) == 0 or die "could not copy $top\n";
	return map { $copy . substr($_, length $top) } @directories;
}

my $runs = 0;

sub start_program
{
	my ($n, $command, %opt) = @_;
	my $run = { node => $n, files => "$n->{dir}/run" . ++$runs };
	spew("$run->{files}.in", $opt{input} // '');
	$run->{pid} = fork() // die "fork: $!\n";
	return $run if $run->{pid};
	local %ENV = (%ENV, PATH => "$PaxosCluster::BINDIR:$ENV{PATH}", PGDATA => $n->datadir, PGUSER => 'postgres',
		PGCONNECT_TIMEOUT => $PaxosCluster::PATIENCE, %{ $opt{env} // {} });
	open(STDIN, '<', "$run->{files}.in") && open(STDOUT, '>', "$run->{files}.out") && open(STDERR, '>', "$run->{files}.err") && exec @$command;
	POSIX::_exit(127);
}

sub finish_program
{
	my ($run) = @_;
	waitpid($run->{pid}, 0);
	my %r = (code => $? & 127 ? 128 + ($? & 127) : $? >> 8, map { $_ => slurp("$run->{files}.$_") =~ s/\n\z//r } qw(out err));
	$r{json} = JSON::PP->new->decode($r{out}) if $r{out} =~ /\A\{[^\n]*\z/;
	$run->{node}{pid} = $run->{node}->postmaster_pid if $run->{node}{running};    # it may have been restarted
	return \%r;
}

sub paxosctl
{
	my ($n, $arguments, %opt) = @_;
	return finish_program(start_program($n, [ 'paxosctl', @$arguments ], %opt));
}

sub ctl_ok
{
	my ($n, $arguments, $name, %opt) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $r = paxosctl($n, $arguments, %opt);
	is($r->{code}, 0, $name) or die "paxosctl @$arguments:\n$r->{out}\n$r->{err}\n";
	return $r;
}

sub ctl_fails
{
	my ($n, $arguments, $code, $message, $name, %opt) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $r = paxosctl($n, $arguments, %opt);
	like("$r->{code}: $r->{err}\n$r->{out}", qr/\A$code: .*$message/s, $name);
	return $r;
}

sub invite { my ($n, @options) = @_; return ctl_ok($n, [ 'invite', @options ], 'invite')->{out} }

sub join_cluster
{
	my ($n, $token, @options) = @_;
	return ctl_ok($n, [ 'join', @here, '--restart', @options ], "server $n->{number} joins", input => $token);
}

# Waits until doctor reports the problem, runs its fixes as they are printed, and waits until the problem
# is gone.  Members are named after the numbers of their servers.  No server is lost.
sub follow_doctor
{
	my ($n, $pattern, $name, %opt) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $found = sub {
		my $r = paxosctl($n, [qw(doctor --json)]);
		my $problems = $r->{json}{problems} or die "doctor: $r->{err}\n";
		return (grep { join(': ', $_->{member} // 'cluster', $_->{problem}) =~ $pattern } @$problems)[0];
	};
	my $problem = PaxosCluster::poll("the problem $pattern", $found);
	for my $fix (grep { $_->{kind} eq 'fix' && ($_->{when} // '') !~ /is lost/ } @{ $problem->{commands} })
	{
		my $on = $n->{cluster}->node($fix->{member} =~ /^node(\d+)$/);
		note("$fix->{member}: $fix->{command}");
		$on->{running} = 1;
		my $r = finish_program(start_program($on, [ 'sh', '-ec', $fix->{command} ], env => { PGHOST => '127.0.0.1', PGPORT => $on->{port}, %{ $opt{env} // {} } }));
		die "$fix->{command}\n$r->{out}\n$r->{err}\n" if $r->{code};
	}
	return ok(PaxosCluster::poll("the end of $pattern", sub { !$found->() }), $name);
}

# Unlike the node's own sql(), these take any name of a database.
sub try_psql
{
	my ($n, $database, $sql, %env) = @_;
	return finish_program(start_program($n, [qw(psql -XAtqw -v ON_ERROR_STOP=1 -f -)], input => $sql,
		env => { PGHOST => '127.0.0.1', PGPORT => $n->{port}, PGDATABASE => $database, PGCLIENTENCODING => 'UTF8', %env }));
}

sub psql
{
	my (@arguments) = @_;
	my $r = try_psql(@arguments);
	die "$arguments[2]\n$r->{err}\n" if $r->{code};
	return $r->{out};
}

1;
