# The apply worker looks up the words of DDL.  Those that cost PostgreSQL nothing must not keep it busy for minutes.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';

sub is_quick
{
	my ($sql, $name) = @_;
	my $result = $n->try("SET statement_timeout = '30s'; SET paxos.statement_timeout = '30s';\n$sql", user => 'guest');
	return is($result->{err}, '', $name);
}

my $words = join '', map { ".a$_" } 1 .. 50_000;
my $columns = join ', ', map { "c$_ int" } 1 .. 300;
is_quick("CREATE TABLE t (id int PRIMARY KEY); COMMENT ON TABLE t IS '$words'", 'a comment with many words');
is_quick(
	"SET paxos.ddl = 'tables'; CREATE TEMP TABLE model ($columns, d text DEFAULT '$words');"
	  . join('', map { "COMMENT ON COLUMN model.c$_ IS 'c';" } 1 .. 300)
	  . 'RESET paxos.ddl; CREATE TABLE copy (LIKE model INCLUDING ALL)',
	'a command with many statements');

my $comment = join ' ', map { "a$_" } 1 .. 20_000;
is_quick("CREATE FUNCTION f(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT \$1 /* $comment */'; CREATE INDEX ON t (f(id))",
	'a comment in the function of an index');

done_testing;
