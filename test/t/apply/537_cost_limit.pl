# A short command cannot keep the apply worker busy (src/features/keyed/cost_limit.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, s text, n numeric, j jsonb, v int, a numeric[]) USING paxos',
  q{INSERT INTO t VALUES (1, 'a', 1e131000, '{}', 0, '{1e131000}')}, q{INSERT INTO t VALUES (2, repeat('abcdefgh', 1000000))};

sub guards
{
	my ($n) = @_;
	return qq{SELECT paxos_txn((SELECT jsonb_agg('{"table": "t", "key": {"id": 2}, "where": {"s <>": "x"}}'::jsonb) FROM generate_series(1, $n)), '[]')};
}
ok($node->try(guards(16))->{ok}, 'guards may read 128 MB');
$node->fails(guards(17), '54000', qr/too expensive/, '... and no more');

# Only a statement on the fast path has a position, so this one fails if it is restarted.
sub update { my ($condition) = @_; return "UPDATE t SET v = paxos_position() % 2 WHERE id = 1 AND ($condition) IS NOT NULL" }
my $LONG = q{repeat('a', 20000)};
ok($node->try(update($_))->{ok}, "the fast path evaluates $_")
  for "s || $LONG = $LONG || s", "s || $LONG LIKE '%word%'", "j || jsonb_build_object('a', $LONG) = jsonb_build_object('a', $LONG)", 'n * 1.05', 'GREATEST(n, 0)',
  map { ("NULLIF($_, $_)", "$_ IS DISTINCT FROM $_", "CASE $_ WHEN $_ THEN $_ END", "COALESCE($_, $_)") } qw(s v::numeric j a);

my %expensive = (
	'a product of lengths' => "s || $LONG LIKE '%' || $LONG || 'b'",
	'an operator over an array' => "s || $LONG < ANY (ARRAY[$LONG])",
	'numbers that are stored in few bytes' => 'n / (n - 1) > 0',
	'such numbers in an array' => join(' AND ', ('cardinality(a) = 1') x 200),
	'a function that is not known to be linear' => qq{parse_ident(s || $LONG, true)},
	'a result of a given length' => '"bit"(v, 200000000)',
	'such numbers in JSON' => join(' AND ', (q{(j || '[1e131000]') <> '1'}) x 500),
	'results that grow' => (join '', ('encode((') x 25, 's', (q{)::bytea, 'hex')}) x 25),
	'sizes whose product overflows' =>
	  q{('[8,' || repeat('7,', 49999) || '7]')::jsonb <@ (CASE WHEN v >= 0 THEN ('[' || repeat('1e131068,', 32760) || '7,"' || repeat('x', 55412) || '"]')::json END)::jsonb},
	'elements that are larger than their text' => (join '', ('array_append(') x 30, q{CASE WHEN v >= 0 THEN array_fill('a'::name, ARRAY[100000]) END}, (q{, 'a')}) x 30),
	'strings that are sorted to compare arrays' => "ARRAY[j || to_jsonb($LONG)] = ARRAY[j]",
	'conversions to text' => join(' OR ', map { '(' . join(' AND ', ('(j || \'[1e131000, 1e131000]\')::text IS NOT NULL') x 300) . ' AND v < 0)' } 1, 2));
$node->fails(update($expensive{$_}), '0A000', qr/paxos_position/, "... but not $_") for sort keys %expensive;
is($node->sql("UPDATE t SET v = 7 WHERE id = 1 AND s || $LONG LIKE $LONG || '%' RETURNING v"), 7, 'without a position, the statement is restarted');

unlike($node->sql("EXPLAIN UPDATE t SET v = 1 WHERE id = 1 AND $_"), qr/PaxosKeyed/, "$_ is not sent")
  for 'sqrt(n) > 0', 'power(n, 2) > 0', q{substring(s FROM '(a*)*b') = ''}, q{j @? '$.**.**'}, 'normalize(s) = s', q{GREATEST(s, 'a') = s}, q{(CASE WHEN v > 0 THEN '$'::jsonpath END) IS NULL}, q{s::xml::text = ''};

$node->sql(q{INSERT INTO t (id, s) VALUES (3, '10.1')});
is($node->sql('UPDATE t SET s = s::cidr::text WHERE id = 3 RETURNING s'), '10.1.0.0/16', 'a cast whose function takes another type');

$node->sql(q{UPDATE t SET j = (repeat('[', 600) || repeat(']', 600))::jsonb WHERE id = 3});
$node->fails(q{UPDATE t SET v = 1 WHERE id = 3 AND jsonb_insert(j, array_fill('0'::text, ARRAY[600]), j) IS NOT NULL}, '54001', qr/nest/, 'a result that is not stored has the limit on nesting, too');

# Equality does not sort, but must give what PostgreSQL's operator gives.
my @documents = map { "'$_'" } 'null', '[]', '{}', '1', '1.0', '[1]', '[1.00]', '[[1]]', '"1"', '"a"', '"ab"', 'true', 'false', '{"a": 1}', '{"a": 1, "b": []}', '{"b": 1}', '["a", 1]';
$node->sql($_) for 'CREATE TABLE documents (id serial PRIMARY KEY, j jsonb) USING paxos', 'INSERT INTO documents (j) VALUES (' . join('), (', @documents) . ')';
my $guard = q{jsonb_build_array(jsonb_build_object('table', 'documents', 'key', jsonb_build_object('id', a.id), 'where', jsonb_build_object('j', b.j)))};
my @pairs = split /\n/, $node->sql("SELECT format('SELECT (paxos_txn(%L, ''[]'') ->> ''succeeded'')::bool = %L;', $guard, a.j = b.j) FROM documents a, documents b WHERE b.j <> 'null'");
is($node->sql(join "\n", @pairs), join("\n", ('t') x (@documents * $#documents)), 'a condition compares jsonb as PostgreSQL does');

my $sharers = $node->session;
my $token;
$token = $sharers->query(q{SELECT paxos_lock('shared', session => paxos_session_open('1h'), shared => true)}) for 1 .. 60;
sub holds { my ($n) = @_; return qq{SELECT paxos_txn((SELECT jsonb_agg('{"lock": $token}'::jsonb) FROM generate_series(1, $n)), '[]')} }
ok($node->try(holds(100))->{ok}, 'a guard reads the queue of its lock');
$node->fails(holds(1000), '54000', qr/too expensive/, '... which counts');

done_testing;
