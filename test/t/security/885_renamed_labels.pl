# Expressions can use the names of attributes and enum labels.  After a rename, a node that joins gets the same table (src/features/ddl/origin/attribute.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $has_xml = $n1->try('SELECT xmlelement(name a)')->{ok};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', 'CREATE EXTENSION hstore';
$n1->sql($_, %guest)
  for q{CREATE TYPE mood AS ENUM ('a')}, 'CREATE TYPE pair AS (x mood)', q{CREATE FUNCTION first_key(p pair) RETURNS text IMMUTABLE RETURN (akeys(hstore(p)))[1]},
  'CREATE TABLE t (id int PRIMARY KEY, m mood, p pair, v text)', q{INSERT INTO t VALUES (1, 'a', '(a)', NULL), (2, NULL, NULL, 'b')};

my $LABEL = q{ALTER TYPE mood RENAME VALUE 'a' TO 'b'};
my $ATTRIBUTE = 'ALTER TYPE pair RENAME ATTRIBUTE x TO b';
my @uses = (
	[ $LABEL, q{hstore(ROW(m)) -> 'f1'} ],
	[ $LABEL, q{hstore(p) -> 'x'} ],
	[ $ATTRIBUTE, '(akeys(hstore(p)))[1]' ],
	$has_xml ? [ $LABEL, 'substr(xmlconcat(xmlforest(m), NULL)::text, 4, 1)' ] : ());

for my $use (@uses, [ $ATTRIBUTE, 'first_key(p)' ])
{
	my ($rename, $expression) = @{$use};
	$n1->sql("CREATE UNIQUE INDEX i ON t (coalesce(v, $expression))", %guest);
	$n1->fails($rename, '23505', qr/could not create unique index/, "an index on $expression is rebuilt", %guest);
	$n1->sql('DROP INDEX i', %guest);
}
for my $use (@uses)
{
	my ($rename, $expression) = @{$use};
	for my $definition (
		[ "ALTER TABLE t ADD g text GENERATED ALWAYS AS ($expression) STORED", 'ALTER TABLE t DROP g' ],
		[ "ALTER TABLE t ADD CONSTRAINT k CHECK ($expression <> 'b')", 'ALTER TABLE t DROP CONSTRAINT k' ],
		[ "CREATE TABLE parted (m mood, p pair) PARTITION BY LIST (($expression))", 'DROP TABLE parted' ])
	{
		$n1->sql($definition->[0], %guest);
		$n1->fails($rename, '0A000', qr/can use the text of its values/, $definition->[0], %guest);
		$n1->sql($definition->[1], %guest);
	}
}
if ($has_xml)
{
	$n1->sql(q{CREATE DOMAIN calm AS mood CHECK (xmlforest(VALUE AS m)::text <> '<m>b</m>'); CREATE INDEX i ON t ((m::calm::mood IS NULL))}, %guest);
	$n1->fails($LABEL, '0A000', qr/type calm can use the text/, 'a domain that an index converts to', %guest);
	$n1->sql('DROP INDEX i; DROP DOMAIN calm', %guest);
}
$n1->sql(q{CREATE TYPE counts AS (a int, b int); CREATE TABLE h (h hstore); INSERT INTO h VALUES ('c=>word'); CREATE INDEX ON h (((NULL::counts #= h).a))}, %guest);
$n1->fails('ALTER TYPE counts RENAME ATTRIBUTE b TO c', '22P02', qr/"word"/, 'an index that looks up attributes is rebuilt', %guest);
$n1->sql('ALTER TABLE h OWNER TO postgres');
for my $sql ('ALTER TYPE counts RENAME ATTRIBUTE b TO c', 'ALTER TYPE counts ADD ATTRIBUTE c int')
{
	my $error = $n1->try($sql, %guest)->{err};
	ok($error =~ /could not rebuild index/ && $error !~ /word/, "$sql does not quote the rows of another role") or diag $error;
}
$n1->sql('ALTER TABLE counts RENAME b TO d', %guest);
is($c->same_everywhere('SELECT to_json(NULL::counts #= $$d=>1$$::hstore)', 'ALTER TABLE renames an attribute'), '{"a":null,"d":1}', '... like ALTER TYPE');

$n1->sql($_, %guest)
  for q{CREATE INDEX ON t ((hstore(p) -> 'b'))}, q{ALTER TABLE t ADD CHECK (m = 'a'), ADD CHECK (m::text <> ''), ADD g mood GENERATED ALWAYS AS ((p).x) STORED}, $LABEL, $ATTRIBUTE;
my $FIND = q{SET enable_seqscan = off; SELECT id, g FROM t WHERE hstore(p) -> 'b' = 'b'};
is($c->same_everywhere($FIND, 'other definitions allow both'), '1|b', '... and the index has the new names');
PaxosSchema::resync($c, $n2);
is($n2->sql($FIND), '1|b', '... also after a snapshot');
done_testing();
