# xml and tsquery values are stored as they are, although their own text omits something (src/formats/values/exact_text.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $TEXT = qq{'<?xml version="1.0" encoding="UTF-8"?>\n\n<a b="\\"/>'};
my $XML = "${TEXT}::xml";
my $QUERY = q{('a:*B'::tsquery && '(b | (c | !!d)) & !(e <-> (f <2> ''g''''h''))')};
$n1->sql("CREATE TABLE converted (id int PRIMARY KEY, x xml, q tsquery); INSERT INTO converted VALUES (1, $XML, $QUERY)");
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE DOMAIN search AS tsquery', 'CREATE TYPE pair AS (n int, gone int, x xml[], q search)',
  'ALTER TYPE pair DROP ATTRIBUTE gone', 'CREATE TYPE span AS RANGE (subtype = tsquery, multirange_type_name = spans)', 'CREATE ROLE guest LOGIN';

my $BOTH = "x::text = $TEXT AND q = $QUERY";
my %kept = (converted => $BOTH);

$n1->sql($_) for 'CREATE TABLE plain (id int PRIMARY KEY, x xml, q tsquery)', "INSERT INTO plain VALUES (1, $XML, $QUERY)",
  'INSERT INTO plain VALUES (2)', "UPDATE plain SET x = $XML, q = $QUERY WHERE id = 2", 'CREATE TABLE copied AS TABLE plain';
$n2->sql('UPDATE plain SET id = 3 WHERE id = 2');
is($n1->sql("WITH v(x) AS (INSERT INTO plain VALUES (4, $XML, $QUERY) RETURNING x) SELECT x::text = $TEXT FROM v"), 't', 'RETURNING');
$kept{$_} = $BOTH for qw(plain copied);

$n1->sql($_) for 'CREATE TABLE job (id int PRIMARY KEY, at bigint DEFAULT paxos_position(), x xml, q tsquery, n int DEFAULT 0)', 'INSERT INTO job (id) VALUES (1)',
  "UPDATE job SET x = $XML, q = $QUERY WHERE id = 1", 'UPDATE job SET at = paxos_position(), n = n + 1 WHERE id = 1 RETURNING n';
is($n1->sql("UPDATE job SET n = 2 WHERE id = 1 RETURNING $BOTH"), 't', 'a statement that reads them leaves the fast path');
$kept{job} = $BOTH;

$n1->sql($_) for 'CREATE TABLE nested (id int PRIMARY KEY, p pair[], s spans)',
  "INSERT INTO nested VALUES (1, ARRAY[NULL, ROW(NULL, array_fill($XML, '{1,2}', '{5,7}'), $QUERY)::pair], spans(span($QUERY, NULL)))";
$kept{nested} = "p[1] IS NULL AND (p[2]).n IS NULL AND (p[2]).x[5][8]::text = $TEXT AND (p[2]).q = $QUERY AND lower(s) = $QUERY";

$n1->sql($_) for 'CREATE TABLE called (id int PRIMARY KEY, x xml, q tsquery, n int)',
  "SELECT paxos_upsert('called', jsonb_build_object('id', 1, 'x', ${TEXT}::text, 'q', 'a & (b & c)'))";
is($n1->sql(q{SELECT applied FROM paxos_cas('called', '{"id": 1}', (SELECT jsonb_build_object('q', q) FROM called), '{"n": 1}')}), 't', 'a value can be passed back');
$n1->sql($_) for 'ALTER TABLE called ADD j json', q{UPDATE called SET j = '"\u0000"'};
is($n1->try(q{SELECT applied, current IS NULL FROM paxos_update_if('called', '{"id": 1}', '{"n": 2}', '{}')})->{out}, 't|t', 'a row that is no jsonb makes no call fail');
$kept{called} = "x::text = $TEXT AND q = 'a & (b & c)'";

$n1->sql($_) for "CREATE TABLE altered (id int PRIMARY KEY, t text, d xml DEFAULT $TEXT, e tsquery DEFAULT 'a | (b | c)')", "INSERT INTO altered VALUES (1, $TEXT)",
  'ALTER TABLE altered ALTER t TYPE xml USING t::xml', "ALTER TABLE altered ADD x xml DEFAULT $TEXT, ADD q tsquery DEFAULT $QUERY",
  'ALTER TABLE altered ADD g tsquery GENERATED ALWAYS AS (q && q) STORED';
$n2->sql("INSERT INTO altered VALUES (2, $XML)");
$kept{altered} = "$BOTH AND t::text = $TEXT AND d::text = $TEXT AND e = 'a | (b | c)' AND g = (q && q)";

# The rows of each pair have the same text.
$n1->sql($_) for 'CREATE TABLE keyless (n int, q tsquery)',
  q{INSERT INTO keyless VALUES (1, 'a & b & c'), (1, 'a & (b & c)'), (2, 'a & (b & c)'), (2, 'a & b & c')}, q{DELETE FROM keyless WHERE q = 'a & b & c'};
$kept{keyless} = q{q = 'a & (b & c)'};

$n1->sql($_) for 'CREATE TABLE guarded (x xml, q tsquery)', 'ALTER TABLE guarded ENABLE ROW LEVEL SECURITY', 'GRANT ALL ON guarded TO guest',
  'CREATE POLICY p ON guarded USING (x IS DOCUMENT AND numnode(q) > 0)';
$n1->sql("INSERT INTO guarded VALUES ($XML, $QUERY)", user => 'guest');
$kept{guarded} = $BOTH;

sub all_kept
{
	my ($n, $name) = @_;
	is($n->sql("SELECT bool_and(($kept{$_}) IS TRUE) FROM $_"), 't', "$name: $_") for sort keys %kept;
	return;
}
all_kept($n1, 'the origin');
all_kept($n2, 'another node');
PaxosSchema::resync($c, $n2);
$n2->sql("INSERT INTO altered VALUES (3, $XML)");
all_kept($n2, 'after a snapshot');

done_testing;
