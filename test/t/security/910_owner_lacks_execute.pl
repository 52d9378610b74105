# Other nodes evaluate a table's expressions as its owner.  If only the writer may execute one of their functions,
# a transaction succeeds and a single-row statement fails, on all nodes alike (src/commit/apply/execute_set.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE writer LOGIN', 'CREATE ROLE hashers',
  'GRANT hashers TO writer', 'GRANT CREATE ON SCHEMA public TO app';

my %tables = (
	expression => [ 'text', '(upper(md5(v)))' ],
	predicate => [ 'text', q{(v) WHERE md5(v) > ''} ],
	body => [ 'text', '(own(v))' ],
	cast_to_domain => [ 'text', '((v::hashed))' ],
	negator => [ 'text', q{((NOT v ~ 'a'))} ],
	domain_array => [ 'hashed[]', '(id)' ],
	checked => [ q{text CHECK (md5(v) > '')}, '(id)' ]);
$n1->sql(q{CREATE FUNCTION own(text) RETURNS text IMMUTABLE RETURN md5($1); CREATE DOMAIN hashed AS text CHECK (md5(VALUE) > '')}, user => 'app');
$n1->sql("CREATE TABLE $_ (id int PRIMARY KEY, v $tables{$_}[0]); CREATE INDEX ON $_ $tables{$_}[1]; GRANT INSERT ON $_ TO writer", user => 'app')
  for sort keys %tables;
$c->await_equal;
my $functions = 'FUNCTION md5(text), textregexne(text, text)';
$_->sql("REVOKE EXECUTE ON $functions FROM PUBLIC; GRANT EXECUTE ON $functions TO hashers") for $c->nodes;

sub count_on_other_node { my ($table) = @_; return $n2->try("SET statement_timeout = '10s'; SELECT count(*) FROM $table")->{out}; }

for my $table (sort keys %tables)
{
	$n1->sql("BEGIN; INSERT INTO $table VALUES (1, '{a}'); COMMIT", user => 'writer');
	is(count_on_other_node($table), 1, "$table: the other node applies a transaction") or BAIL_OUT('it is stuck');
}

like($n2->log_since(0), qr/retrying the write set as a superuser/, 'and logs that it did so as a superuser');

for my $table (qw(domain_array expression))
{
	$n1->sql("BEGIN; INSERT INTO $table VALUES (2, '{a}'); COMMIT", user => 'writer');
	$n1->fails("INSERT INTO $table VALUES (3, '{a}')",
		'42501', qr/permission denied for function md5/, "$table: a single-row statement after it fails", user => 'writer');
	is(count_on_other_node($table), 2, 'on the other node, too');
}

$n2->held_back(sub { $n1->sql("BEGIN; INSERT INTO predicate VALUES ($_, 'a'); COMMIT", user => 'writer') for 2 .. 4 });
is(count_on_other_node('predicate'), 4, 'a node that lags applies several such transactions') or BAIL_OUT('it is stuck');

$n1->sql('GRANT hashers TO app');
my $app = $n1->session(user => 'app');
$app->query(q{BEGIN; INSERT INTO expression VALUES (4, 'a')});
$n1->sql('REVOKE hashers FROM app');
is($app->query('COMMIT'), '', 'the owner loses the privilege before it commits');
is(count_on_other_node('expression'), 3, 'the other node applies that');
ok($c->await_equal, 'the nodes are equal');

done_testing();
