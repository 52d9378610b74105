
=pod

PaxosSchemaFile - loads an application's schema into plain PostgreSQL and into a replicated
database, and compares the results.

	my $result = PaxosSchemaFile::load_and_compare($file [, owner => 1]);

The file is a script for psql.  It runs as a superuser or, with 'owner', as a role that only owns
the database.  It may raise errors.  The result has these keys:

  objects      the number of entries in plain PostgreSQL's dump
  errors       the number of errors that plain PostgreSQL has raised
  differences  a list of texts, which is empty if all of the following holds

Both sides have raised the same errors and warnings.  Each of the three nodes, and a fourth that
joins by a snapshot, has the same pg_dump --schema-only as plain PostgreSQL, the same number of
rows in each table, and the same position of each sequence.  All nodes have the same rows.  Rows
are not compared with plain PostgreSQL's, because they can contain the time.  A definition may
also be the one that PostgreSQL has after restoring its own dump.

	my $result = PaxosSchemaFile::convert_and_compare($file [, owner => 1]);

loads the file into one of two members as local objects, makes its tables logged, and converts the
database.  A third node joins by a snapshot.  Then each node takes the way back.  All must have the
original definitions and rows, before that and afterwards.

=cut

package PaxosSchemaFile;

use strict;
use warnings;

use PaxosCluster;
use PaxosSchema;

my $CONF = "max_locks_per_transaction = 256\n";

# Makes the queries that print a line for each table and sequence of the application.
my $CONTENTS = <<'SQL';
SELECT CASE relkind
    WHEN 'S' THEN format('SELECT %L, last_value, is_called, %L FROM %s', c.oid::regclass, '', c.oid::regclass)
    ELSE format('SELECT %L, count(*), md5(string_agg(r, %L ORDER BY r)) FROM (SELECT t::text AS r FROM ONLY %s t) x',
                c.oid::regclass, '', c.oid::regclass) END
FROM pg_class c
WHERE relkind IN ('r', 'm', 'S') AND relispopulated AND relpersistence <> 't'
  AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema', 'paxos') \gexec
SQL

my $SET_LOGGED = <<'SQL';
SELECT format('ALTER TABLE %s SET LOGGED', oid::regclass) FROM pg_class
WHERE relkind = 'r' AND relpersistence = 'u' AND relnamespace <> 'paxos'::regnamespace \gexec
SQL

# Returns the errors and warnings, each with its line in the file.
sub load
{
	my ($node, $file, $user) = @_;
	my $result = $node->finish_sql($node->start_sql("\\unset ON_ERROR_STOP\n\\set VERBOSITY terse\n\\i $file\n", user => $user), 3600);
	die "$file: $result->{err}\n" if !$result->{ok};
	return [ map { s/ at character \d+\z//r } $result->{err} =~ /^psql:.*?:(\d+: (?:ERROR|WARNING): .*)/mg ];
}

sub definitions
{
	my ($node) = @_;
	my %definitions;
	for my $entry (grep { $_->{header} !~ /^Name: (?:EXTENSION )?paxos_ext;|; Schema: paxos;/ } PaxosSchema::entries($node))
	{
		$definitions{ $entry->{header} } .= "$entry->{text}\n";
	}
	return \%definitions;
}

# The lines of $CONTENTS.  The last field of each is the digest of the rows.
sub contents
{
	my ($node) = @_;
	return [ split /\n/, $node->sql("SET search_path = pg_catalog;\n$CONTENTS") ];
}

sub only_in
{
	my ($these, $others) = @_;
	my %other = map { $_ => 1 } @$others;
	return grep { !$other{$_} } @$these;
}

sub compare_lines
{
	my ($name, $lines, $other_name, $other_lines) = @_;
	return (map { "only $name: $_" } only_in($lines, $other_lines)), (map { "only $other_name: $_" } only_in($other_lines, $lines));
}

# PostgreSQL writes some expressions differently once it has read them again, such as IN on a varchar.
sub definitions_after_restore
{
	my ($plain) = @_;
	$plain->sql('DROP DATABASE app; CREATE DATABASE app', database => 'postgres');
	$plain->run('try', 'pg_restore', '-d', $plain->conninfo, "$plain->{dir}/schema.dump");
	return definitions($plain);
}

sub compare_definitions
{
	my ($name, $ours, $theirs, $restored) = @_;
	my %headers = (%$ours, %$theirs);
	return map { "$_\n-- $name:\n" . ($ours->{$_} // "(nothing)\n") . "-- PostgreSQL:\n" . ($theirs->{$_} // "(nothing)\n") }
	  grep { ($ours->{$_} // '') ne ($theirs->{$_} // '') && ($ours->{$_} // 'none') ne ($restored->()->{$_} // '') } sort keys %headers;
}

# A new server, without the application's roles and extensions.
sub join_by_snapshot
{
	my ($c) = @_;
	$c->await_equal;
	$c->node(1)->poll_sql('SELECT paxos_truncate_log(0) IS NOT NULL AND (SELECT truncated > 0 FROM paxos.status)');
	$_->sql('SELECT paxos_truncate_log(0)') for $c->nodes;
	my $node = $c->add_server;
	$node->start;
	$node->sql('CREATE DATABASE app', database => 'postgres');
	$node->create_extension;
	$c->node(1)->sql("SELECT paxos_add_member('" . $node->member_conninfo . "')");
	PaxosSchema::await_snapshot($node, 0);
	$node->poll_sql("SELECT state = 'member' FROM paxos.status");
	$c->await_equal;
	return;
}

# Returns a cluster whose database is replicated, and a server without the extension.  The role "app" owns both databases.
sub start_both
{
	my ($conf) = @_;
	$conf = $CONF . ($conf // '');
	my $c = PaxosCluster->new(nodes => 3, database => 'app', conf => $conf);
	my $plain = PaxosCluster->new(nodes => 1, database => 'app', extension => 0, conf => "${conf}shared_preload_libraries = ''\n");
	$plain->node(1)->sql('CREATE DATABASE app', database => 'postgres');
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	$_->node(1)->sql('CREATE ROLE app LOGIN; ALTER DATABASE app OWNER TO app') for $c, $plain;
	return ($c, $plain);
}

# Lets a node join, and compares all nodes with the plain server, whose database is lost in that.  With 'rows', their rows
# must be equal, not only the numbers of rows.  Returns the number of objects, and the differences.
sub compare_databases
{
	my ($c, $plain, %opt) = @_;
	my @differences;
	my @nodes = $c->nodes;
	if   (eval { join_by_snapshot($c); 1 }) { @nodes = $c->nodes }
	else                                    { push @differences, "no node can join: $@" }

	my $definitions = definitions($plain->node(1));
	my $comparable = sub { [ map { $opt{rows} ? $_ : s/\|[^|]*\z//r } @{ $_[0] } ] };
	my $first = contents($nodes[0]);
	push @differences, compare_lines('node 1', $comparable->($first), 'PostgreSQL', $comparable->(contents($plain->node(1))));
	push @differences, compare_lines("node $_->{number}", contents($_), 'node 1', $first) for @nodes[ 1 .. $#nodes ];
	my $restored;
	my $restore_once = sub { $restored //= definitions_after_restore($plain->node(1)) };
	push @differences, compare_definitions("node $_->{number}", definitions($_), $definitions, $restore_once) for @nodes;
	return (scalar keys %$definitions, @differences);
}

sub load_and_compare
{
	my ($file, %opt) = @_;
	my ($c, $plain) = start_both();
	my ($our_messages, $messages) = map { load($_->node(1), $file, $opt{owner} ? 'app' : 'postgres') } $c, $plain;
	my ($objects, @differences) = compare_databases($c, $plain);
	unshift @differences, compare_lines('replicated', $our_messages, 'PostgreSQL', $messages);
	$_->stop_all for $c, $plain;
	return { objects => $objects, errors => scalar(grep { /^\d+: ERROR/ } @$messages), differences => \@differences };
}

sub convert_and_compare
{
	my ($file, %opt) = @_;
	my $c = PaxosCluster->new(nodes => 2, database => 'app', conf => $CONF);
	my $origin = $c->node(1);
	$origin->sql('CREATE ROLE app LOGIN; ALTER DATABASE app OWNER TO app');
	my $errors = grep { /^\d+: ERROR/ } @{ load($origin, $file, $opt{owner} ? 'app' : 'postgres') };
	$origin->sql($SET_LOGGED);
	my ($definitions, $contents) = (definitions($origin), contents($origin));
	my $result = { objects => scalar keys %$definitions, errors => $errors, differences => [] };

	my $conversion = $origin->finish_sql($origin->start_sql('SELECT paxos_replicate_database()'), 3600);
	if (!$conversion->{ok} || !eval { join_by_snapshot($c); 1 })
	{
		push @{ $result->{differences} }, $conversion->{ok} ? "no node can join: $@" : $conversion->{err};
		$c->stop_all;
		return $result;
	}

	my @states = map { [ $_, 'converted', definitions($_), contents($_) ] } $c->nodes;
	for my $node ($c->nodes)
	{
		$node->sql($_) for 'SELECT paxos_detach_database(force => true)', 'DROP EXTENSION paxos_ext';
		push @states, [ $node, 'detached', definitions($node), contents($node) ];
	}
	my $restored;
	for (@states)
	{
		my ($node, $state, $has, $holds) = @$_;
		my $name = "node $node->{number}, $state";
		my $also_right = sub { $node == $origin ? $definitions : ($restored //= definitions_after_restore($origin)) };
		push @{ $result->{differences} }, compare_lines($name, $holds, 'PostgreSQL', $contents),
		  compare_definitions($name, $has, $definitions, $also_right);
	}
	$c->stop_all;
	return $result;
}

1;
