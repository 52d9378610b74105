# PostgreSQL's own regression scripts against one node of three (test/compat/run).
#
# Each script also runs on a PostgreSQL without the extension, and the two outputs are compared
# statement by statement.  There are two modes:
#
#   as written  the unmodified scripts, in a replicated database
#   keyed       with paxos.ddl = all: tables that can be consensus tables get USING paxos and a
#               primary key, and all others stay local
#
# After each script all consensus tables are compared on all three nodes.  Then the third joins
# anew, by a snapshot, and must have the schema and the rows of the others.
#
# As written, a statement that PostgreSQL accepts must be accepted, unless rejected.list has it.
use strict;
use warnings;

use Causes;
use Getopt::Long;
use PaxosCluster;
use PaxosSchema;
use POSIX qw(:sys_wait_h);
use Rejected;
use Script;

my $regress = $ENV{COMPAT_REGRESS};
my $results = $ENV{COMPAT_RESULTS};

# As PostgreSQL's own schedule has them; those in brackets only prepare others.
my @all = qw([test_setup] insert insert_conflict [create_misc] create_table [create_index] [create_view]
  constraints triggers updatable_views select_into select_distinct subselect union case join aggregates
  transactions portals arrays update delete namespace
  privileges matview lock replica_identity rowsecurity identity generated generated_stored create_table_like
  merge tsrf tid generated_virtual rules foreign_key window portals_p2 combocid
  plancache limit plpgsql copy2 temp domain rangefuncs prepare truncate alter_table sequence polymorphism rowtypes returning largeobject with
  partition_prune indexing enum jsonb groupingsets event_trigger fast_default inherit typed_table vacuum cluster async dependency
  prepared_xacts);

# PostgreSQL 18 has split "generated" in two.
@all = grep { !/^generated/ || -f "$regress/sql/$_.sql" } @all;

my ($keyed, $written, $join_every) = (0, 0, 1);
GetOptions('keyed' => \$keyed, 'as-written' => \$written, 'join-every=i' => \$join_every) && $join_every > 0
  or die "usage: run [--as-written] [--keyed] [--join-every N] [script...]\n";
$written = 1 if !$keyed;
my %wanted = map { $_ => 1 } @ARGV ? @ARGV : grep { !/^\[/ } @all;
my @others = grep { my $s = $_; !grep { $_ eq $s || $_ eq "[$s]" } @all } @ARGV;
my $last;
my @order = @all;
for my $i (0 .. $#order) { $last = $i if $wanted{ $order[$i] =~ s/[\[\]]//gr } }
@order = grep { /^\[/ || $wanted{$_} } @order[ 0 .. ($last // 0) ], @others;
-f "$regress/sql/$_.sql" or die "there is no script $_\n" for @others;

sub slurp { my ($f) = @_; open my $h, '<', $f or return ''; local $/; my $s = <$h> // ''; $s =~ s/\r//g; return $s; }
sub spew { my ($f, $t) = @_; open my $h, '>', $f or die "$f: $!\n"; print $h $t; close $h; }

my $database = 'regression';
my $conf = "log_error_verbosity = verbose\nallow_in_place_tablespaces = on\nmax_prepared_transactions = 2\nwal_level = logical\nautovacuum = off\n";

sub settings
{
	my ($n) = @_;
	$n->sql("ALTER DATABASE $database SET $_", database => $database)
	  for "lc_messages TO 'C'", "lc_monetary TO 'C'", "lc_numeric TO 'C'", "lc_time TO 'C'", "bytea_output TO 'hex'", "timezone_abbreviations TO 'Default'";
}

# In the keyed mode roles are local, so they are created on every node.  So are schemas where the
# script says so (Script::keyed), and privileges on schemas.
sub create_locals
{
	my ($script, @nodes) = @_;
	my @locals = ("GRANT ALL ON SCHEMA public TO PUBLIC;\n");
	while ($script =~ /^\s*(CREATE\s+(?:ROLE|USER|GROUP)\s+(?!MAPPING)[^;]*;)/gim) { push @locals, "$1\n" }
	while ($script =~ /^SET paxos\.ddl = 'tables';\s*(?:--[^\n]*\n\s*)*CREATE\s+SCHEMA\s+(?!AUTHORIZATION)("?\w+"?)/gim) { push @locals, "CREATE SCHEMA $1;\nGRANT ALL ON SCHEMA $1 TO PUBLIC;\n" }
	$_->try("\\unset ON_ERROR_STOP\n" . join('', @locals), database => $database) for @nodes;
}

# A role that the script has renamed may still own something.
sub rename_roles
{
	my ($script, @nodes) = @_;
	my @renames = $script =~ /^\s*(ALTER\s+(?:ROLE|USER|GROUP)\s+\S+\s+RENAME\s+TO\s+[^;]*;)/gim;
	$_->try(join("\n", '\unset ON_ERROR_STOP', @renames, ''), database => $database) for @renames ? @nodes : ();
}

# One script through psql, as pg_regress runs it; how it ended.
sub run_psql
{
	my ($n, $file, $out) = @_;
	my $seconds = 600;
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		setpgrp;
		chdir $regress;
		my %env = (PGAPPNAME => 'compat', PG_ABS_SRCDIR => $regress, PG_ABS_BUILDDIR => $regress,
			PG_LIBDIR => $regress, PG_DLSUFFIX => '.so', PGTZ => 'PST8PDT', PGDATESTYLE => 'Postgres, MDY',
			PGOPTIONS => '-c intervalstyle=postgres_verbose',
			LC_MESSAGES => 'C', PGHOST => '127.0.0.1', PGPORT => $n->{port}, PGUSER => 'postgres', PGDATABASE => $database);
		@ENV{ keys %env } = values %env;
		delete $ENV{LC_ALL};
		open STDIN, '<', $file or POSIX::_exit(126);
		open STDOUT, '>', $out or POSIX::_exit(126);
		open STDERR, '>&', \*STDOUT;
		exec "$PaxosCluster::BINDIR/psql", qw(-X -a -q -v HIDE_TABLEAM=on -v HIDE_TOAST_COMPRESSION=on) or POSIX::_exit(127);
	}
	my $ended = eval { PaxosCluster::poll('psql', sub { waitpid($pid, WNOHANG) == $pid ? { status => $? } : undef }, $seconds) };
	return 'done' if $ended && $ended->{status} == 0;
	return $ended->{status} >> 8 == 2 ? 'connection lost' : 'psql failed' if $ended;
	kill 'KILL', -$pid;
	waitpid $pid, 0;
	$n->try("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name LIKE 'compat%' OR application_name LIKE '%compat%'", database => 'postgres');
	return "hung ($seconds s)";
}

# Every consensus table, with what is in it: '' when all nodes are alike.
sub differences
{
	my ($c) = @_;
	my @n = $c->nodes;
	my $equal = eval { $c->await_equal; 1 };
	return "nodes are not at one watermark with one digest: " . ($@ =~ s/\n.*//sr) if !$equal;
	my @seen;
	for my $n (@n)
	{
		my $sql = $n->sql(<<'SQL', database => $database);
SET search_path TO pg_catalog;
SELECT string_agg(format('SELECT %L || count(*) || md5(coalesce(string_agg(md5(r), '''' ORDER BY md5(r)), '''')) FROM (SELECT paxos_row::text r FROM ONLY %s paxos_row) x', c.oid::regclass || ' ', c.oid::regclass),
                  E'\nUNION ALL ' ORDER BY c.oid::regclass::text)
FROM pg_class c JOIN pg_am a ON a.oid = c.relam WHERE a.amname = 'paxos' AND relkind = 'r'
SQL
		push @seen, $sql =~ /\S/ ? join("\n", sort split /\n/, $n->sql("SET search_path TO pg_catalog; $sql", database => $database)) : '';
	}
	for my $i (1 .. $#n)
	{
		next if $seen[$i] eq $seen[0];
		my %a = map { $_ => 1 } split /\n/, $seen[0];
		my %b = map { $_ => 1 } split /\n/, $seen[$i];
		return "node " . ($i + 1) . " differs from node 1: " . join(', ', map { s/ .*//r } grep { !$b{$_} } sort keys %a) . ' / ' . join(', ', map { s/ .*//r } grep { !$a{$_} } sort keys %b);
	}
	my $alarms = join "\n", map { my $n = $_; map { "node $n->{number}: $_" } grep { /\S/ } split /\n/, $n->sql("SELECT alarm, detail FROM paxos.alarms WHERE alarm <> 'fsync off'", database => $database) } @n;
	return $alarms;
}

# The same, and how the schema of a node differs that has loaded a snapshot.
sub differences_after_snapshot
{
	my ($c, $mode) = @_;
	my $before = differences($c);
	return $before if $before ne '';
	my @n = $c->nodes;
	PaxosSchema::join_anew($c, $n[2]);

	# The script "privileges" sets default privileges in that schema, which are local in the keyed mode.
	my @except = $mode eq 'keyed' ? (except => qr/Type: ACL; Schema: testns;/) : ();
	return PaxosSchema::differences($n[2], [ @n[ 0, 1 ] ], @except) . differences($c);
}

sub internal_errors
{
	my ($n, $mark) = @_;
	my %e;
	my $log = $n->log_since($mark);
	$e{$1}++ while $log =~ /(?:ERROR|FATAL|PANIC):\s+(XX\w\w\w: .*)/g;
	$e{$1}++ while $log =~ /((?:TRAP:|PANIC:|.*was terminated by signal).*)/g;
	return \%e;
}

# Writes the statements whose outputs differ to a file.  Returns the numbers of all statements and of equal ones,
# and the statements that only PostgreSQL accepts.
sub compare
{
	my ($causes, $name, $base) = @_;
	my $statements = Script::parse(slurp("$base.sql"));
	my $ours = Script::split_output($statements, slurp("$base.out"));
	my $theirs = Script::split_output($statements, Script::unstep(slurp("$base.ref"), 32));
	my ($total, $same, $report, @rejected) = (0, 0, '');
	for my $i (grep { !Script::is_ours($statements->[$_]{text}) } 0 .. $#$statements)
	{
		my ($x, $y) = map { ($_ // '') =~ s/^LINE \d+:.*\n\s*\^\n//mgr } $ours->[$i], $theirs->[$i];
		my $class = $causes->note($name, $statements->[$i]{text}, $x, $y);
		$total++;
		if (!defined $class) { $same++; next }
		push @rejected, $statements->[$i] if $x =~ /^ERROR:/m && $y !~ /^ERROR:/m;
		$report .= '---- line ' . ($statements->[$i]{first} + 1) . " [$class]\n" . ($statements->[$i]{text} =~ s/\A\s+//r)
		  . "\n<<<< expected\n$y>>>> here\n$x\n";
	}
	spew("$base.differences", $report);
	return ($total, $same, @rejected);
}

# Returns a cluster, and a server without the extension.
sub start_servers
{
	my ($mode) = @_;
	my $c = PaxosCluster->new(nodes => 3, database => $database,
		conf => $conf . ($mode eq 'keyed' ? "paxos.ddl = 'all'\npaxos.local_writes = allow\n" : ''));
	my $plain = PaxosCluster->new(nodes => 1, extension => 0, database => $database, conf => "${conf}shared_preload_libraries = ''\n");
	$plain->node(1)->sql("CREATE DATABASE $database", database => 'postgres');
	settings($_) for $c->nodes, $plain->nodes;
	if   ($mode eq 'keyed') { $plain->node(1)->sql('CREATE ACCESS METHOD paxos TYPE TABLE HANDLER heap_tableam_handler') }
	else                    { $c->node(1)->sql('SELECT paxos_replicate_database()') }
	return ($c, $plain);
}

# Runs a script on both sides.  Returns what went wrong on ours, apart from the output.
sub run_script
{
	my ($c, $plain, $mode, $entry, $base) = @_;
	my $text = slurp("$regress/sql/" . ($entry =~ s/[\[\]]//gr) . '.sql');
	my @others = $mode eq 'keyed' ? ($c->nodes)[ 1, 2 ] : ();
	$text = Script::keyed($text) if $mode eq 'keyed' && $entry !~ /^\[/;

	# Its one session issues DDL while DDL is prepared, and would wait for itself.
	$text = "SET lock_timeout = '2s'; $text" if $entry eq 'prepared_xacts';
	spew("$base.sql", $text);

	# An interleaved sequence counts in steps of 32.
	spew("$base.ref.sql", Script::step($text, 32));
	run_psql($plain->node(1), "$base.ref.sql", "$base.ref") eq 'done' or die "$entry has failed without the extension\n";
	my $theirs = slurp("$base.ref");

	create_locals($text, @others);
	my @marks = map { $_->log_size } $c->nodes;
	my @wrong = grep { $_ ne 'done' } run_psql($c->node(1), "$base.sql", "$base.out");
	rename_roles($text, @others);
	for my $n ($c->nodes)
	{
		my $errors = internal_errors($n, shift @marks);
		push @wrong, map { "node $n->{number}: $_" } grep { index($theirs, s/^XX\w+: //r) < 0 } sort keys %$errors;
	}
	return join '; ', @wrong;
}

# Returns the scripts after which the cluster was broken, or that have a newly rejected statement.
sub run_all
{
	my ($mode) = @_;
	my ($c, $plain) = start_servers($mode);
	my $causes = Causes->new;
	my ($all_total, $all_same, @broken) = (0, 0);
	my $is_recorded = $mode ne 'keyed' && $plain->node(1)->sql('SHOW server_version') =~ /^15\b/;
	my $record = '';
	mkdir "$results/$mode";
	for my $i (0 .. $#order)
	{
		my $name = $order[$i] =~ s/[\[\]]//gr;
		my $wrong = run_script($c, $plain, $mode, $order[$i], "$results/$mode/$name");
		my ($total, $same, @rejected) = compare($causes, $name, "$results/$mode/$name");
		if ($wanted{$name}) { $all_total += $total; $all_same += $same }
		else                { $causes->leave_out($name) }

		my $joins = ($i + 1) % $join_every == 0 || $i == $#order;
		my $unequal = eval { $joins ? differences_after_snapshot($c, $mode) : differences($c) } // "no comparison: $@";
		printf "%-10s %-18s %5d statements %5d the same\n", $mode, $wanted{$name} ? $name : "($name)", $total, $same;
		print "      WRONG: $wrong\n" if $wrong ne '';
		print "      NOT EQUAL: $unequal\n" if $unequal ne '';

		$record .= Rejected::record($name, @rejected);
		my @new = $is_recorded ? Rejected::unlisted($name, @rejected) : ();
		print "      NEWLY REJECTED: line ", $_->{last} + 1, ': ', $_->{text} =~ s/\A(?:\s|--.*)+//r, "\n" for @new;
		push @broken, "$mode $name (rejects more)" if @new;
		next if $unequal eq '' && $wrong !~ /TRAP|signal|lost|hung/;

		push @broken, "$mode $name";
		last if $i == $#order;
		print "      a new cluster\n";
		$_->stop_all for $c, $plain;
		($c, $plain) = start_servers($mode);
		run_script($c, $plain, $mode, $_, "$results/$mode/again") for grep { /^\[/ } @order[ 0 .. $i ];
	}
	$_->stop_all for $c, $plain;

	my $summary = sprintf "%s\n%s: %d of %d statements print the same (%.1f %%)\n", $causes->table, $mode, $all_same, $all_total,
	  100 * $all_same / $all_total;
	spew("$results/$mode/classes", $summary);
	spew("$results/$mode/rejected.list", $record);
	print "\n$summary";
	return @broken;
}

STDOUT->autoflush(1);
mkdir "$regress/results";
my @broken = map { run_all($_) } ($written ? 'as-written' : ()), ($keyed ? 'keyed' : ());
print "broken: @broken\n" if @broken;
exit(@broken ? 1 : 0);
