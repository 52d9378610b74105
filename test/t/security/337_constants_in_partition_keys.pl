# Whoever opens a partitioned table evaluates the constant parts of its key.  They must run no user's code with our privileges,
# and be the same on all nodes (src/formats/tables/origin_only.c, src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql(<<'SQL', %app);
CREATE FUNCTION loud(text) RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'runs as %', current_user; RETURN true; END$$;
CREATE FUNCTION either(int, int) RETURNS int IMMUTABLE RETURN coalesce($1, $2);
CREATE TYPE label AS ENUM ('a');
CREATE DOMAIN texts AS text[];
CREATE DOMAIN plain AS text;
CREATE DOMAIN plains AS plain[];
CREATE DOMAIN checked AS text CONSTRAINT is_loud CHECK (loud(VALUE));
CREATE DOMAIN checkeds AS checked[];
CREATE DOMAIN positive AS int CONSTRAINT is_positive CHECK (VALUE > 0);
SQL

sub table { return "CREATE TABLE t (id int) PARTITION BY LIST ((@_))"; }

my $cast = q{cardinality('{"{a}"}'::texts[]::%s[])};
my $dead = 'id + CASE WHEN NULL::plain IS NULL THEN 0 ELSE %s END';
$n1->fails(table($_), '0A000', qr/partition key/, $_, %app) for sprintf($dead, sprintf $cast, 'checkeds'), q{id + hashenum('a'::label)};
for (
	[ sprintf("id + $cast", 'plains'), 'ALTER DOMAIN plain ADD CHECK (loud(VALUE)) NOT VALID', '0A000' ],
	[ sprintf($dead, 'either(1, 2)'), q{ALTER DOMAIN plain ADD CHECK (VALUE <> 'b')}, '42501' ],
	[ 'id + NULL::positive', 'ALTER DOMAIN positive DROP CONSTRAINT is_positive', '0A000' ],
	[ 'either(id, NULL)', 'ALTER FUNCTION either STRICT', '0A000' ])
{
	my ($key, $change, $sqlstate) = @$_;
	$n1->sql('DROP TABLE IF EXISTS t');
	$n1->sql(table($key), %app);
	is($n1->try($change, %app)->{sqlstate}, $sqlstate, "$key: $change");
}

# Without the constraint, PostgreSQL would evaluate the division in advance.
my $quotient = 'CASE WHEN id < 0 THEN 1 / (1::positive - 1) END';
for my $definition ("ALTER TABLE t ADD CHECK ($quotient > 0)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS ($quotient) STORED", "CREATE INDEX ON t (($quotient))")
{
	$n1->sql($_, %app) for 'DROP TABLE t', 'CREATE TABLE t (id int)', $definition;
	is($n1->try('ALTER DOMAIN positive DROP CONSTRAINT is_positive', %app)->{sqlstate}, '22012', $definition);
}
PaxosSchema::same_after_snapshot($c);
$n1->sql($_, %app) for 'DROP TABLE t', 'CREATE TABLE t (id positive)', 'ALTER TABLE t ADD CHECK (id > 1 / 0) NOT VALID',
  'CREATE DOMAIN divides AS int CHECK (' . $quotient =~ s/id/VALUE/r . ' > 0)';
$n1->fails('ALTER DOMAIN positive DROP CONSTRAINT is_positive', '22012', qr/divides_check/, "another domain's constraint", %app);
is($n1->try('ALTER DOMAIN positive SET NOT NULL', %app)->{err}, '', 'a constraint without a cast to a domain does not matter');

# ---- Even if such a key has come about
$n1->sql($_, %app) for 'DROP TABLE t', table(sprintf "id + $cast", 'plains'), 'CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1)';
$n1->sql(q{SET paxos.ddl = tables; UPDATE pg_constraint SET contypid = 'plain'::regtype WHERE conname = 'is_loud'});
my $from = $n1->log_size;
$n1->restart;
$c->await_followers;
$n1->sql('TABLE paxos.unportable_definitions');
$n2->sql('SELECT paxos_resync()');
PaxosCluster::poll('the source reads the key', sub { $n1->log_since($from) =~ /runs as postgres|cannot check a value of domain/ });
unlike($n1->log_since($from), qr/runs as postgres/, 'neither the learner, the view nor the source of a snapshot runs the function');
done_testing;
