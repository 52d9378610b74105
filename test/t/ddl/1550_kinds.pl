# src/features/ddl/catalog/kinds.c classifies every kind of statement, subcommand, constraint and relation that the server's
# headers have.  Definitions of an unknown kind are rejected.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# The copy of pg_config that the tests use puts its own directory in front of the real path.
my $include = qx('$PaxosCluster::BINDIR/pg_config' --includedir-server) =~ s/\n//r;
$include =~ s{^/[^/]*}{} or die "cannot find the headers of PostgreSQL\n" until -d $include;

sub header
{
	my ($name) = @_;
	return PaxosCluster::Node::slurp("$include/$name.h");
}

sub values_of_enum
{
	my ($name) = @_;
	my ($body) = header('nodes/parsenodes') =~ /^typedef enum $name\b.*?\{(.*?)^\}/ms;
	return $body =~ /^\s*([A-Z]\w+)/mg;
}

# The names that begin with the prefix, and stand for a letter.
sub letters
{
	my ($catalog, $prefix) = @_;
	my %letter = header("catalog/$catalog") =~ /^#define\s+(${prefix}_\w+)\s+'(\w)'/mg;
	return %letter;
}

my %classified = map { $_ => 1 } PaxosCluster::Node::slurp("$ENV{PAXOS_TOP}/src/features/ddl/catalog/kinds.c") =~ /^\s*case (\w+):/mg;
my %kinds = (
	statements => [ map { "T_$_" } (header('nodes/parsenodes') . header('nodes/plannodes')) =~ /^typedef struct (\w+Stmt)$/mg ],
	subcommands => [ values_of_enum('AlterTableType') ],
	'clauses of constraints' => [ values_of_enum('ConstrType') ],
	objects => [ values_of_enum('ObjectType') ],
	constraints => [ keys %{ { letters('pg_constraint', 'CONSTRAINT') } } ],
	relations => [ keys %{ { letters('pg_class', 'RELKIND') } } ],
	'generated columns' => [ keys %{ { letters('pg_attribute', 'ATTRIBUTE_GENERATED') } } ]);
for my $kind (sort keys %kinds)
{
	ok(scalar @{ $kinds{$kind} }, "the headers have kinds of $kind");
	is(join(' ', grep { !$classified{$_} } @{ $kinds{$kind} }), '', '... and all are classified');
}

# The deparsers turn these letters into words, and take the last one for granted.
for (
	[qw(pg_attribute ATTRIBUTE_IDENTITY ad)], [qw(pg_class REPLICA_IDENTITY dfin)],
	[qw(pg_collation COLLPROVIDER bcdi)], [qw(pg_default_acl DEFACLOBJ LSTfnr)],
	[qw(pg_proc PROKIND afpw)], [qw(pg_type TYPSTORAGE empx)],
	[qw(pg_type TYPTYPE bcdempr)])
{
	my ($catalog, $prefix, $known) = @$_;
	my %letter = letters($catalog, $prefix);
	is(%letter ? join(' ', grep { index($known, $letter{$_}) < 0 } keys %letter) : 'none found', '', "all values of $prefix are known");
}

# A later version's catalogs are imitated.
my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my $node = $c->node(1);
$node->sql(<<'SQL');
CREATE TABLE t (id int CONSTRAINT novel UNIQUE);
CREATE DOMAIN d AS int CONSTRAINT recent CHECK (VALUE > 0);
CREATE VIEW v AS SELECT 1 AS n;
SQL
for (
	[ 'constraint "novel"', q{UPDATE pg_constraint SET contype = '%s' WHERE conname = 'novel'}, 'u' ],
	[ 'constraint "recent"', q{UPDATE pg_constraint SET contype = '%s' WHERE conname = 'recent'}, 'c' ],
	[ 'relation public.v', q{UPDATE pg_class SET relkind = '%s' WHERE relname = 'v'}, 'v' ])
{
	my ($object, $update, $real) = @$_;
	$node->sql(sprintf $update, 'z');
	like($node->try('SELECT paxos_replicate_database()')->{err}, qr/does not know how to replicate $object|$object cannot be replicated/, "$object of an unknown kind is not converted");
	$node->sql(sprintf $update, $real);
}
$node->sql('SELECT paxos_replicate_database()');
is($node->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 't'::regclass}), 1, 'the known kinds are');

done_testing;
