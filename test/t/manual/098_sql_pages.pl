# The SQL of docs/sql-support.md, docs/consistency.md and docs/index-functions.md, run on two nodes.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my @blocks = map { PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/$_.md") =~ /^```sql\n(.*?)^```/msg } qw(sql-support consistency index-functions);

# Removes and returns the block that contains this text.
sub block
{
	my ($part) = @_;
	my @found = grep { index($blocks[$_], $part) >= 0 } 0 .. $#blocks;
	die @found . " blocks contain \"$part\"\n" if @found != 1;
	return splice @blocks, $found[0], 1;
}

my $c = PaxosCluster->new(nodes => 2);
$c->await_followers;
my ($n1, $n2) = $c->nodes;

# ---- only some tables ----
like($n1->sql(block('CREATE TABLE hall')), qr/^hall$/m, 'a consensus table is listed');

my ($get_token, $use_token) = split /^/, block('paxos_session_token()'), 2;
my $token = $n1->sql("INSERT INTO hall VALUES (1, 'large'); $get_token");
$n2->poll_sql("SELECT to_regclass('hall') IS NOT NULL");
is($n2->sql($use_token =~ s/\.\.\./$token/r . 'SELECT name FROM hall'), 'large', 'a session moves to another node');

$n1->sql(block("paxos.ddl = 'all'"));
is($n2->sql_after_barrier("SELECT label('stalls', 1)"), 'stalls 1', 'a type and a function are replicated');

$n1->sql('CREATE TABLE price (id int PRIMARY KEY, n int); INSERT INTO price VALUES (1, 100)');
$n1->sql(block('SET ACCESS METHOD paxos'));
is($n2->sql_after_barrier('SELECT n FROM price'), 100, 'a table is converted with its rows');
$n2->sql(block('SET ACCESS METHOD heap'));
is($n1->sql_after_barrier("SELECT count(*) FROM paxos.tables WHERE relid = 'price'::regclass"), 0, '... and becomes local again');
$_->sql('DROP TABLE price') for $c->nodes;

# ---- a replicated database ----
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE TABLE seat (id int PRIMARY KEY, holder text);
INSERT INTO seat VALUES (42);
CREATE ROLE app;
GRANT CREATE ON SCHEMA public TO app;
SET ROLE app;
CREATE TABLE guest (name text, phone text);
CREATE FUNCTION normalize_phone(text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RETURN replace($1, ' ', ''); END$$;
SQL
like($n1->sql(block('EXPLAIN')), qr/^Custom Scan \(PaxosKeyed\)$/m, 'EXPLAIN shows the fast path');
$n2->sql(block('ADD COLUMN area'));
is($n1->sql('SELECT area FROM seat'), 4, 'a transaction mixes DDL and rows');

$n1->sql('SET ROLE app; ' . block('folded'));
$n2->fails("INSERT INTO guest VALUES ('Ada'), (' ada')", '23505', qr/duplicate key/, "an ordinary role's function in an index");
my $index = 'SET ROLE app; CREATE UNIQUE INDEX ON guest (normalize_phone(phone))';
$n1->fails($index, '0A000', qr/normalize_phone/, 'one in PL/pgSQL is rejected');
$n1->sql(block('OWNER TO postgres'));
$n1->sql($index);
$n2->fails("INSERT INTO guest VALUES ('a', '1 2'), ('b', '12')", '23505', qr/duplicate key/, '... until a superuser owns it');

is(join("\n", @blocks), '', 'all blocks were run');
done_testing;
