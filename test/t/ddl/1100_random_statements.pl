# Random DDL and DML (test/lib/PaxosRandomSql.pm) goes to random nodes of a replicated database, and to a server without the
# extension.  Each statement must give the same rows, command tag and SQLSTATE.  After DDL, a random node must have the same
# catalog.  At the end all nodes, and one that joins, must have the plain server's dump, rows and sequences, and no alarm.
#
# A logical slot on each node must also get the transactions that one on the plain server gets.  test/lib/PaxosDecoded.pm lists
# what may differ there.  Write sets have another form without wal_level = logical, so seeds 2, 6, 10 and so on do without it.
#
# PAXOS_SEED is the first seed, PAXOS_ROUNDS the number of seeds, and PAXOS_STATEMENTS the number of statements for each.
# With PAXOS_DECODE=1, all seeds decode.
#
# Besides @KNOWN, only these differences are tolerated, as harmless:
# - Rows come in another order.  So a statement that fails for several rows can report another of its errors.
# - If CREATE INDEX CONCURRENTLY fails, it leaves no invalid index.  Other nodes remove such indexes, and dropped ones, a little later.
# - An INSERT in autocommit can be retried, and then draws more numbers from a sequence.  Such statements get a transaction block.
# - Privileges can be listed in another order.
# - The sequence of an identity column that LIKE has copied has the type of the column, not bigint.
# - A generated name can lack the number that PostgreSQL appends if another table has a constraint of that name.  The seed ends there.
# - The text of messages, and notices, are not compared.
# - An expression can be printed as after a dump and restore.
use strict;
use warnings;

use PaxosCluster;
use PaxosDecoded;
use PaxosRandomSql;
use PaxosSchemaFile;
use PaxosWire;
use Test::More;

my $first_seed = $ENV{PAXOS_SEED} // 1;
my $rounds = $ENV{PAXOS_ROUNDS} // 2;
my $statements = $ENV{PAXOS_STATEMENTS} // 450;
my $major = PaxosCluster::major();

my $ERROR_OF_ROWS = qr/^(?:2[23]|44|P0)/;

# Where a replicated database differs from PostgreSQL: a pattern for the statement, one for our SQLSTATE and message, and one for
# PostgreSQL's SQLSTATE.  Without the last, the statement is rejected, and is not sent to the plain server.
my @KNOWN = (
	[ qr/nextval/, qr/0A000 sequence .* cannot be used by a consensus table/ ],
	[ qr/^ALTER TABLE/, qr/0A000 cannot validate a foreign key while the rows/ ],
	[ qr/^ALTER SEQUENCE .* OWNED BY/, qr/0A000 this change of a sequence/ ],
	[ qr/^ALTER SEQUENCE .* SET SCHEMA/, qr/0A000 SET SCHEMA is not supported/ ],
	[ qr/FUNCTION|INDEX|EXCLUDE/, qr/0A000 not every node could execute function/ ],
	[ qr/ALTER|CREATE|DROP/, qr/0A000 cannot alter consensus tables of several owners/ ],
	[ qr/^DROP OWNED/, qr/0A000 cannot drop what role .* it has privileges/ ],    # that the user could not revoke
	[ qr/^ALTER TYPE/, qr/0A000 cannot alter type .* uses its values as a whole/ ],
	[ qr/^CREATE OR REPLACE VIEW/, qr/0A000 view .* would depend on itself/ ],
	[ qr/SET SCHEMA/, qr/55000 .* has no USAGE privilege on schema/ ],
	[ qr/ALTER (\w+) TYPE .* ALTER \1 TYPE /, qr/22000 the rows of table/ ],
	[ qr/DELETE|MERGE|SELECT/, qr/0A000 cannot delete or lock rows .* which has no columns/ ],

	[ qr/^(?:ALTER|CREATE)/, qr/(?:22000|23502) the rows of table .* do not allow/, $ERROR_OF_ROWS ],

	# The statement has two faults, and each side reports another.
	[ qr/^(?:ALTER|CREATE|DROP)/, qr/ERROR (?:0A|2B|3F|42|55)/, qr/42501|55006/ ],
	[ qr/^CREATE (?:TABLE|(?:UNIQUE )?INDEX)/, qr/ERROR (?:42501|42P07|0A000)/, qr/3F000|0A000|42883|42P07/ ],
	[ qr/^INSERT .*\), \(/, qr/ERROR 2[23]/, qr/^2[23]/ ],
	[ qr/^ALTER TABLE .*, (?:ADD|ALTER|DROP|VALIDATE) /, qr/ERROR (?:0A|2|42|55)/, qr/^(?:0A|2|42|55)/ ],
);

my ($cluster, $plain, @sessions, $reference, $slots, @catalog, @history, %count, $role);

sub pick { my (@choices) = @_; return $choices[ rand @choices ]; }

# Returns the SQLSTATE, the transaction status, and all of the answer as text.
sub answer
{
	my ($session, $sql) = @_;
	my @answer = grep { !/^notice / } $session->simple($sql);
	my $status = pop @answer;
	die "the connection was closed: $session->{error}\n" if $status eq 'closed';
	my ($sqlstate) = map { /^ERROR (.*)/ } @answer;
	return ($sqlstate // '', $status, $sqlstate ? "ERROR $sqlstate $session->{error}" : join "\n", sort @answer);
}

sub catalog_of
{
	my ($session) = @_;
	my @answer = $session->simple('EXECUTE catalog');
	die "cannot read the catalog: $session->{error}\n" if grep { /^ERROR/ } @answer;
	return map { /^row (.*)/s } @answer;
}

sub known
{
	my ($sql, $error, $expected) = @_;
	my ($entry) = grep { $sql =~ $_->[0] && $error =~ $_->[1] && (defined $expected ? $_->[2] && $expected =~ $_->[2] : !$_->[2]) } @KNOWN;
	$count{"known difference: $entry->[1]"}++ if $entry;
	return $entry;
}

# Sends a statement to both sides, and dies if they differ.  Returns the SQLSTATE.
sub both
{
	my ($node, $sql) = @_;
	push @history, "/* node $node */ $sql;";
	$count{statements}++;
	my ($sqlstate, $status, $got) = answer($sessions[ $node - 1 ], $sql);
	$history[-1] .= " -- $sqlstate" if $sqlstate;
	if ($sqlstate && known($sql, $got))
	{
		$reference->simple($status eq 'E' ? 'SELECT 1 / 0' : 'ROLLBACK');
		return $sqlstate;
	}

	if ($sql =~ /INDEX CONCURRENTLY/ && $status eq 'I')
	{
		$_->poll_sql(q{SELECT count(*) FROM pg_class WHERE relname ~ '^paxos_build_'}, 0) for $cluster->nodes;
		$sql =~ s/CONCURRENTLY// if $sqlstate =~ $ERROR_OF_ROWS;
	}
	my ($expected_sqlstate, $expected_status, $expected) = answer($reference, $sql);
	$slots->after($history[-1]) if $slots;
	my $same = $sqlstate ? $sqlstate eq $expected_sqlstate : $got eq $expected;
	$same ||= $sql =~ /^(?:UPDATE|DELETE|MERGE|COMMIT)/ && $sqlstate =~ $ERROR_OF_ROWS && $expected_sqlstate =~ $ERROR_OF_ROWS;
	$same ||= known($sql, $got, $expected_sqlstate);
	die "node $node ($status):\n$got\nPostgreSQL ($expected_status):\n$expected\n" if !$same || $status ne $expected_status;
	$count{'statements that succeed'}++ if !$sqlstate;
	@catalog = catalog_of($reference) if $status ne 'E' && $sql =~ ($sqlstate ? qr/^COMMIT/ : qr/^(?!SELECT|INSERT|UPDATE|DELETE|MERGE|SET C|BEGIN|SAVEPOINT)/);
	return $sqlstate;
}

sub has_column
{
	my ($relation, $pattern) = @_;
	return grep { /^column\|\w+\|\Q$relation\E\|.*$pattern/ } @catalog;
}

# One more known difference: ATTACH gives a partition the default of a serial column, and DETACH removes it.
sub next_statement
{
	my (@options) = @_;
	my $sql = PaxosRandomSql::statement(\@catalog, major => $major, @options);

	# An index needs its function granted by name (docs/index-functions.md), which ann and bob seldom have.
	return next_statement(@options) if $role && $sql =~ /^CREATE .*INDEX .*\bf\d\(/;
	return $sql =~ /^ALTER TABLE (\S+) (?:AT|DE)TACH/ && has_column($1, 'nextval') ? next_statement(@options) : $sql;
}

sub one_statement
{
	my ($node) = @_;
	my $sql = next_statement();
	my ($into) = $sql =~ /^INSERT INTO (\S+)/;
	my $draws = $into && (has_column($into, qr/nextval|\(\d+,.,[ad],/) || grep { /^view\|\Q$into\E\|/ } @catalog);
	both($node, $_) for $draws ? ('BEGIN', $sql, 'COMMIT') : $sql;
	return;
}

sub transaction_block
{
	my ($node) = @_;
	my $savepoints = 0;
	both($node, 'BEGIN' . pick('', '', '', ' ISOLATION LEVEL REPEATABLE READ', ' ISOLATION LEVEL SERIALIZABLE'));
	for (0 .. rand 8)
	{
		both($node, 'SAVEPOINT p' . ++$savepoints) if rand() < 0.5;
		both($node, 'SET CONSTRAINTS ALL ' . pick('DEFERRED', 'IMMEDIATE')) if rand() < 0.03;
		my $failed = both($node, next_statement(in_block => 1));
		last if $failed && !$savepoints;
		if    ($failed || $savepoints && rand() < 0.1) { both($node, 'ROLLBACK TO p' . ($savepoints -= $savepoints > 1 && rand() < 0.2)) }
		elsif ($savepoints && rand() < 0.2)            { both($node, 'RELEASE p' . $savepoints--) }
	}
	both($node, rand() < 0.85 ? 'COMMIT' : 'ROLLBACK');
	return;
}

# The final dumps are compared more exactly.
sub comparable
{
	my (@lines) = @_;
	s/\{([^{}]*=[^{}]*)\}/join ',', sort split m{,}, $1/ge for @lines;
	return [ map { s/::(?:character varying|double precision|timestamp with(?:out)? time zone|\w+)(?:\(\d+\))?(?:\[\])?|[()]//gr } @lines ];
}

# Returns false if they differ in generated names alone.
sub compare_catalogs
{
	my ($node) = @_;
	$sessions[ $node - 1 ]->simple('SELECT public.paxos_barrier()');
	my @differences = PaxosSchemaFile::compare_lines("node $node", comparable(catalog_of($sessions[ $node - 1 ])), 'PostgreSQL', comparable(@catalog));
	return 1 if !@differences;
	my %balance;
	$balance{ s/^only [^:]*: //r =~ s/_(?:check|key|fkey|idx|excl|not_null)\K\d+//gr } += /^only PostgreSQL/ ? 1 : -1 for @differences;
	die join("\n", 'the catalogs differ', @differences) . "\n" if grep { $_ != 0 } values %balance;
	$count{'seeds that end at a generated name'}++;
	return 0;
}

# With an odd seed most statements are those of the database's owner, and with an even one those of a superuser.
sub run_statements
{
	my ($seed) = @_;
	my $usual_role = $seed % 2 ? 'app' : 'postgres';
	@sessions = map { PaxosWire->new($_, search_path => 's1,s2,s3') } $cluster->nodes;
	$reference = PaxosWire->new($plain->node(1), search_path => 's1,s2,s3');
	$_->simple("PREPARE catalog AS $PaxosRandomSql::CATALOG") for @sessions, $reference;
	@history = ("-- seed $seed");
	both(1, $_) for @PaxosRandomSql::SETUP;
	$cluster->await_equal;
	$_->simple("SET ROLE $usual_role") for @sessions, $reference;
	push @history, "SET search_path = s1, s2, s3; SET ROLE $usual_role;";

	srand $seed;
	my $end = $count{statements} + $statements;
	while ($count{statements} < $end)
	{
		my ($node, $before) = (pick(1, 2, 3), "@catalog");
		$role = rand() < 0.05 && pick('ann', 'bob');
		both($node, "SET ROLE $role") if $role;
		(rand() < 0.12 ? \&transaction_block : \&one_statement)->($node);
		both($node, "SET ROLE $usual_role") if $role;
		return 0 if "@catalog" ne $before && !compare_catalogs(pick(1, 2, 3));
	}
	return 1;
}

sub compare_slots
{
	$cluster->await_equal;
	my %compared = $slots->compare;
	$count{"$_ whose decoding was compared"} += $compared{$_} for keys %compared;
	return;
}

sub compare_finally
{
	($reference, @sessions) = ();
	my (undef, @differences) = PaxosSchemaFile::compare_databases($cluster, $plain, rows => 1);
	push @differences, grep { $_ ne '' } map { $_->sql("SELECT alarm, detail FROM paxos.alarms WHERE alarm <> 'fsync off'") } $cluster->nodes;
	die join("\n", 'at the end', @differences) . "\n" if @differences;
	return;
}

sub run_seed
{
	my ($seed) = @_;
	my $complete = run_statements($seed);
	compare_slots() if $slots;
	compare_finally() if $complete;
	return;
}

for my $seed ($first_seed .. $first_seed + $rounds - 1)
{
	my $decodes = $ENV{PAXOS_DECODE} // $seed % 4 != 2;
	($cluster, $plain) = PaxosSchemaFile::start_both("autovacuum = off\njit = off\n" . ($decodes ? "wal_level = logical\n" : ''));
	$slots = $decodes && PaxosDecoded->new($plain->node(1), $cluster->nodes);
	if (!ok(eval { run_seed($seed); 1 }, "seed $seed: a replicated database behaves like PostgreSQL"))
	{
		my ($difference, $file) = ($@, "$cluster->{dir}/statements.sql");
		open my $out, '>', $file or die "$file: $!\n";
		print {$out} map { "$_\n" } @history;
		close $out;
		diag("PAXOS_SEED=$seed, after $history[-1]\n${difference}All statements are in $file");
	}
	$_->stop_all for $cluster, $plain;
}
cmp_ok($count{'statements that succeed'}, '>', $count{statements} / 2, 'most statements succeed');
note("$count{$_} $_") for sort keys %count;
done_testing;
