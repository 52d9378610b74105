# DROP ... CASCADE can wait for another role's type or view.  It must not drop a part that has meanwhile got the name of the
# one that depended on the object (src/features/ddl/origin/cascade.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim LOGIN; GRANT CREATE ON SCHEMA public TO app, victim');
my $issuer = $n1->session(user => 'app');

for my $node ($n1, $n2)
{
	my $holder = $node->session(user => 'victim');
	$n1->sql(q{CREATE TYPE side AS ENUM ('left'); CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN 1; CREATE FUNCTION g() RETURNS int RETURN 1},
		user => 'app');
	$n1->sql(<<'SQL', user => 'victim');
CREATE TYPE pair AS (n int, s side);
CREATE DOMAIN amount AS int CONSTRAINT bound CHECK (VALUE > f(VALUE));
CREATE VIEW v AS SELECT 1 AS a;
ALTER VIEW v ALTER a SET DEFAULT g();
SQL
	for (
		[ 'TYPE side', 'ALTER TYPE pair DROP ATTRIBUTE s, ADD ATTRIBUTE s text', q{pg_attribute WHERE attrelid = 'pair'::regclass AND attname = 's'} ],
		[ 'FUNCTION f', 'ALTER DOMAIN amount DROP CONSTRAINT bound; ALTER DOMAIN amount ADD CONSTRAINT bound CHECK (VALUE > 0)', q{pg_constraint WHERE conname = 'bound'} ],
		[ 'FUNCTION g', 'ALTER VIEW v ALTER a SET DEFAULT 2', q{pg_attrdef WHERE adrelid = 'v'::regclass} ])
	{
		my ($object, $change, $part) = @$_;
		$c->await_equal;
		$holder->query($_) for 'BEGIN', split /; /, $change;
		$issuer->query('BEGIN');
		$issuer->ask("DROP $object CASCADE");
		$n1->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE pid = $issuer->{pid} AND state = 'active' AND wait_event IS NOT NULL AND query_start < now() - interval '0.3s'");
		$holder->query('COMMIT');
		unlike($issuer->answer . $issuer->end, qr/ERROR/, "DROP $object");
		is($n2->sql_after_barrier("SELECT count(*) FROM $part"), 1, "keeps the result of $change on node $node->{number}");
	}
	$n1->sql('DROP VIEW v; DROP TYPE pair, amount');
}

done_testing;
