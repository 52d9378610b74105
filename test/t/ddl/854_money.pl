# A value of type money is a whole number, whose text depends on lc_monetary.  Every node stores the number that the session
# has meant, whatever locale that session or the node has.
use strict;
use warnings;
use File::Temp qw(tempdir);
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A locale with another decimal point, and one without decimals.  PostgreSQL 18 needs all their categories.
my $locales = tempdir(CLEANUP => 1);
for my $name ('de_DE', 'is_IS')
{
	system "localedef -c -f UTF-8 -i $name $locales/$name.UTF-8 2>/dev/null";
	plan skip_all => "localedef cannot build $name" if !-s "$locales/$name.UTF-8/LC_MONETARY";
}
local $ENV{LOCPATH} = $locales;

my $c = PaxosCluster->new(nodes => 3, conf => "lc_monetary = 'de_DE.UTF-8'\n");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$c->await_equal;

$n1->sql(<<'SQL');
CREATE DOMAIN fee AS money CHECK (VALUE >= '0,50');
CREATE TYPE offer AS (label text, amount money);
CREATE TABLE price (id int PRIMARY KEY, amount money DEFAULT '1,25', fee fee, offers offer[]);
CREATE TABLE coin (value money PRIMARY KEY, n int);
CREATE TABLE till (amount money) PARTITION BY LIST (amount);
CREATE TABLE till_1 PARTITION OF till FOR VALUES IN ('2,50');
SQL
is($n1->sql(q{INSERT INTO price VALUES (1, '1234,56', '0,50', '{"(a,\"7,10\")"}') RETURNING amount::numeric, (offers[1]).amount::numeric}),
	'1234.56|7.10', 'a session reads back what it has written');
is($n2->sql(q{INSERT INTO coin VALUES ('0,20', 1) RETURNING *}) =~ s/[^\d,|]//gr, '0,20|1', '... also on the fast path');
$n2->sql(q{SELECT paxos_update_if('coin', '{"value": "0,20"}', '{"n": 2}', '{"n": 1}')});
$n2->sql(q{SET lc_monetary = 'is_IS.UTF-8'; INSERT INTO price (id, amount) VALUES (2, '500'); INSERT INTO price (id) VALUES (3)});
$n3->sql(q{INSERT INTO till VALUES ('2,50'), ('2,50'); DELETE FROM till WHERE ctid = '(0,1)'});
$n3->sql(q{UPDATE price SET amount = amount + '0,01' WHERE id = 1});
$n1->sql(q{ALTER TABLE price ADD tax money DEFAULT '0,19', ALTER amount TYPE money USING amount + '1,00'});
$n1->sql(q{CREATE VIEW dear AS SELECT id FROM price WHERE amount > '12,34'});
$n2->sql(q{ALTER TABLE coin ALTER n TYPE money});
$n1->fails(q{INSERT INTO price (id, fee) VALUES (4, '0,49')}, '23514', qr/domain fee/, 'a constraint has the same number');

my $all = <<'SQL';
SET lc_monetary = 'C';
SELECT * FROM price ORDER BY id; TABLE coin; TABLE till; TABLE dear;
SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname = 'till_1';
SQL
my $expected = <<'TEXT' =~ s/\n\z//r;
1|$1,235.57|$0.50|{"(a,$7.10)"}|$0.19
2|$6.00|||$0.19
3|$2.25|||$0.19
$0.20|$2.00
$2.50
1
FOR VALUES IN ('$2.50')
TEXT
$c->await_equal;
is($_->sql($all), $expected, 'the numbers on node ' . $_->id) for $c->nodes;
PaxosSchema::join_anew($c, $n3);
is($n3->sql($all), $expected, '... and after a snapshot');

done_testing;
