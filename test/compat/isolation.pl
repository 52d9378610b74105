# PostgreSQL's isolation specs in a replicated database (test/compat/run --isolation).
#
# PostgreSQL's isolationtester runs the READ COMMITTED permutations of each spec twice: on a
# server without the extension, and on a cluster of three, with the sessions spread over the nodes
# (spread.c).  The two outputs must be equal: the same waits, in the same order, and the same rows
# and errors.  isolation.exceptions lists where they are not, and why.
#
# Tables that have no primary key get one in both runs.  That must not change what the spec tests,
# so the first run must also have the waits and errors of PostgreSQL's expected file.
use strict;
use warnings;

use FindBin;
use Getopt::Long;
use List::Util qw(any first sum0);
use PaxosCluster;
use POSIX ();
use Spec;
use Test::More;

my $source = $ENV{COMPAT_ISOLATION};
my $results = "$ENV{COMPAT_RESULTS}/isolation";

# A step that waits longer than this ends its spec.
my $STEP_SECONDS = 60;
my $BLOCKED_LOCALLY = 'pg_catalog.pg_isolation_test_session_is_blocked($1, $2)';
my $BLOCKED_IN_CLUSTER = "$BLOCKED_LOCALLY OR public.paxos_is_blocked(\$1)";

GetOptions('first-node=i' => \my $first_node) or die "usage: run --isolation [--first-node N] [spec...]\n";
my @names = @ARGV ? @ARGV : map { m{([^/]+)\.spec\z} } glob "$source/specs/*.spec";

# Each major version has other specs.
my ($major) = qx('$PaxosCluster::BINDIR/pg_config' --version) =~ /(\d+)/;
plan skip_all => 'isolation.exceptions is for PostgreSQL 15; name the specs to run' if $major != 15 && !@ARGV;

sub slurp { my ($file) = @_; return PaxosCluster::Node::slurp($file); }

sub spew
{
	my ($file, $text) = @_;
	open my $f, '>', $file or die "$file: $!\n";
	print $f $text;
	close $f or die "$file: $!\n";
	return;
}

# ---- what is run ---------------------------------------------------------------------------

sub read_exceptions
{
	my ($reason, @all);
	for (split /\n/, slurp("$FindBin::Bin/isolation.exceptions"))
	{
		next if /^#/ || !/\S/;
		if (/^\S/) { $reason = $_; next }
		my ($kind, $spec, $pattern) = /^\s+(differs|warns|races|rejects|omit|skip)\s+(\S+)\s*(.*)/ or die "isolation.exceptions: not understood: $_\n";
		push @all, { kind => $kind, spec => $spec, pattern => qr/(?:$pattern)/i, line => "$kind $spec $pattern", reason => $reason };
	}
	return @all;
}
my @exceptions = read_exceptions();

# The first exception of these kinds that matches one of the texts.
sub exception_for
{
	my ($name, $kinds, @texts) = @_;
	return first { my $e = $_; $e->{spec} eq $name && $e->{kind} =~ /^(?:$kinds)$/ && any { $_ =~ $e->{pattern} } @texts } @exceptions;
}

sub texts_of { my ($spec, $p) = @_; return ("@{ $p->{steps} }", map { $spec->{steps}{$_}{sql} } @{ $p->{steps} }); }

sub is_read_committed { my (@sql) = @_; return !any { /REPEATABLE\s+READ|SERIALIZABLE/i } @sql; }

# Roles are not replicated, so those of the specs are created on every server beforehand.
my %roles;

# The spec as it is run, or nothing if it has no READ COMMITTED permutation.
sub adapt
{
	my ($name) = @_;
	my $spec = Spec::read(slurp("$source/specs/$name.spec"));
	my @run;
	$spec->{name} = $name;
	for my $p (@{ $spec->{permutations} })
	{
		my @setups = map { $spec->{sessions}[ $spec->{steps}{$_}{session} ]{setup} } @{ $p->{steps} };
		next if !is_read_committed(@setups, texts_of($spec, $p));
		$spec->{total}++;
		if (my $e = exception_for($name, 'omit|skip', texts_of($spec, $p))) { $e->{permutations}++ }
		else { push @run, $p }
	}
	return if !$spec->{total};
	$spec->{rejection} = first { $_->{spec} eq $name && $_->{kind} eq 'rejects' } @exceptions;
	$spec->{permutations} = $spec->{rejection} ? [ $run[0] ] : \@run;
	for my $block (@{ $spec->{setup} }, $spec->{teardown})
	{
		my @statements = Spec::statements($block);
		$block = '';
		for my $statement (@statements)
		{
			if (my $e = exception_for($name, 'omit', $statement)) { $e->{statements}++ }
			elsif ($statement =~ /^\s*(?:CREATE|DROP) ROLE (\w+)/i) { $roles{$1} = 1 }
			else { $block .= $statement }
		}
	}
	Spec::add_keys($spec);
	spew("$results/$name.spec", Spec::write($spec));
	return $spec;
}

# Runs the tester with its control connection on the first of the nodes, and its sessions on the
# others.  Each spec has a schema of its own, so that what a failed one leaves disturbs no other.
sub run_tester
{
	my ($spec, $output, $environment, @nodes) = @_;
	my $schema = "spec_$spec->{name}" =~ tr/-/_/r;
	$nodes[0]->sql("CREATE SCHEMA $schema; GRANT ALL ON SCHEMA $schema TO PUBLIC");
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDIN, '<', "$results/$spec->{name}.spec" or POSIX::_exit(126);
		open STDOUT, '>', $output or POSIX::_exit(126);
		open STDERR, '>&', \*STDOUT or POSIX::_exit(126);
		local %ENV = (
			%ENV, %$environment,
			(map { ("SPREAD_SERVER_$_" => $nodes[$_]->conninfo) } 0 .. $#nodes),
			LD_PRELOAD => $ENV{COMPAT_SPREAD},
			PGAPPNAME => "isolation/$spec->{name}",
			PGOPTIONS => "-c search_path=$schema",
			PGISOLATIONTIMEOUT => $STEP_SECONDS,
			PG_TEST_TIMEOUT_DEFAULT => $STEP_SECONDS / 2);
		alarm 300;
		exec $ENV{COMPAT_ISOLATIONTESTER}, 'unused' or POSIX::_exit(127);
	}
	waitpid $pid, 0;
	return if $? == 0;
	$_->sql("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name LIKE 'isolation/%'") for @nodes;
	return;
}

# ---- what came of it -----------------------------------------------------------------------

sub permutations_in
{
	my ($file) = @_;
	my (undef, @all) = split /^(?=starting permutation:)/m, "\n" . slurp($file);
	return map { s/\n*\z/\n/r } @all;
}

sub waits_and_errors { my ($output) = @_; return join ' ', $output =~ /(^starting permutation:.*|^step \S+:|<waiting \.\.\.>|^ERROR:)/mg; }

sub without_warnings { my ($output) = @_; return $output =~ s/^\w+: WARNING: .*\n(?:(?:DETAIL|HINT): .*\n)*//mgr; }

sub sorted_lines { my ($output) = @_; return join "\n", sort split /\n/, $output; }

sub check_rejection
{
	my ($spec) = @_;
	my $e = $spec->{rejection};
	like(slurp("$results/$spec->{name}.cluster"), qr/ERROR:  .*$e->{pattern}/, "$spec->{name}: is rejected for the reason given");
	$e->{permutations} = $spec->{total};
	return 0;
}

sub compare
{
	my ($spec) = @_;
	my $name = $spec->{name};
	my @theirs = permutations_in("$results/$name.postgres");
	my @ours = permutations_in("$results/$name.cluster");
	my %original = map { waits_and_errors($_) => 1 } map { permutations_in($_) } glob "$source/expected/$name.out $source/expected/${name}_[0-9].out";
	my ($same, @wrong) = (0);
	for my $i (0 .. $#{ $spec->{permutations} })
	{
		my $p = $spec->{permutations}[$i];
		my $e = exception_for($name, 'differs|warns', texts_of($spec, $p));
		if (!$original{ waits_and_errors($theirs[$i] // '') }) { push @wrong, "@{ $p->{steps} }: PostgreSQL does not give its expected output" }
		elsif (!defined $ours[$i]) { push @wrong, "@{ $p->{steps} }: not run" }
		elsif ($ours[$i] eq $theirs[$i]) { $same++ }
		elsif (exception_for($name, 'races', texts_of($spec, $p)) && sorted_lines($ours[$i]) eq sorted_lines($theirs[$i])) { $same++ }
		elsif ($e && ($e->{kind} eq 'differs' || without_warnings($ours[$i]) eq $theirs[$i])) { $e->{permutations}++ }
		else { push @wrong, "@{ $p->{steps} }: differs" }
	}
	system "diff -U8 -F '^starting permutation' '$results/$name.postgres' '$results/$name.cluster' >'$results/$name.diff'";
	ok(!@wrong, "$name: $same of $spec->{total} permutations as in PostgreSQL")
	  or diag(join("\n", @wrong . ' are wrong:', grep { defined } @wrong[ 0 .. 2 ]), "\n", PaxosCluster::Node::tail("$results/$name.diff", 30));
	return $same;
}

# ---- the run -------------------------------------------------------------------------------

mkdir $results;
my @specs = map { adapt($_) } @names;
my @runnable = grep { @{ $_->{permutations} } } @specs;

my $conf = "autovacuum = off\nmax_prepared_transactions = 2\n";

# A node that a busy machine holds up must not count as failed: its transactions would lose their locks.
my $cluster = PaxosCluster->new(nodes => 3, database => 'isolation_regression', conf => "${conf}paxos.election_timeout = '20s'");
my $plain = PaxosCluster->new(nodes => 1, extension => 0, conf => "${conf}shared_preload_libraries = ''")->node(1);
$plain->sql("CREATE DATABASE $cluster->{database}");
$plain->{cluster}{database} = $cluster->{database};
$_->sql(join '', map { "CREATE ROLE $_;" } keys %roles) for $plain, $cluster->nodes;
$cluster->node(1)->sql('SELECT paxos_replicate_database()');
$cluster->await_equal;

# Both runs mostly wait, so PostgreSQL's goes ahead in a process of its own.
my $ahead = open(my $finished, '-|') // die "fork: $!\n";
if ($ahead == 0)
{
	STDOUT->autoflush(1);
	for my $spec (@runnable)
	{
		my $waits = "$results/$spec->{name}.waits";
		my %environment = (SPREAD_BLOCKED => "SELECT $BLOCKED_LOCALLY", SPREAD_RECORD => $waits);
		eval {
			spew($waits, '');
			run_tester($spec, "$results/$spec->{name}.postgres", \%environment, ($plain) x (1 + @{ $spec->{sessions} }));
			print "$spec->{name}\n";
		} or last;
	}
	print STDERR $@;
	POSIX::_exit(0);
}

my $same = 0;
for my $spec (@runnable)
{
	defined <$finished> or die "the run on PostgreSQL has failed\n";

	# The specs differ in which session is on the leader, if any.
	my $first = $first_node // unpack '%8C*', $spec->{name};
	my @nodes = map { $cluster->node(($first + $_ - 2) % 3 + 1) } 0 .. @{ $spec->{sessions} };
	my %environment = (SPREAD_BLOCKED => "SELECT $BLOCKED_IN_CLUSTER", SPREAD_EXPECT => "$results/$spec->{name}.waits");
	my $began = PaxosCluster::now();
	run_tester($spec, "$results/$spec->{name}.cluster", \%environment, @nodes);
	note(sprintf '%s: sessions on nodes %s, %.1f s', $spec->{name}, join(' ', map { $_->id } @nodes[ 1 .. $#nodes ]), PaxosCluster::now() - $began);
	$same += $spec->{rejection} ? check_rejection($spec) : compare($spec);
}
close $finished;
ok($cluster->await_equal, 'all nodes are equal');

my %was_run = map { $_->{name} => 1 } @specs;
my @unused = grep { $was_run{ $_->{spec} } && $_->{kind} ne 'races' && !$_->{permutations} && !$_->{statements} } @exceptions;
is(join("\n", map { $_->{line} } @unused), '', 'every exception is needed');

my %by_reason;
$by_reason{ $_->{reason} } += $_->{permutations} for grep { $_->{permutations} } @exceptions;
note(sprintf '%4d of %d READ COMMITTED permutations are as in PostgreSQL', $same, sum0(map { $_->{total} } @specs));
note(sprintf '%4d %s', $by_reason{$_}, $_) for sort { $by_reason{$b} <=> $by_reason{$a} || $a cmp $b } keys %by_reason;
done_testing();
