# A new table or other object has the origin's privileges on all nodes, whatever their own default privileges are.
# Guards paxos_privileges_apply() in src/features/privileges/defaults.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE "Reader, 1"; CREATE ROLE stranger; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n1->sql(<<'END', %app);
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO "Reader, 1" WITH GRANT OPTION;
ALTER DEFAULT PRIVILEGES REVOKE TRUNCATE ON TABLES FROM app;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT USAGE ON SEQUENCES TO PUBLIC;
CREATE TABLE model (id serial);
END
$n2->sql("ALTER DEFAULT PRIVILEGES GRANT ALL ON $_ TO stranger", %app) for qw(TABLES SEQUENCES);

sub acl_query { my ($relation) = @_; return "SELECT coalesce(relacl::text, 'built in') FROM pg_class WHERE oid = '$relation'::regclass"; }
sub acls { my ($relation) = @_; return [ map { $_->sql_after_barrier(acl_query($relation)) } $c->nodes ]; }
my ($of_table, $of_sequence) = map { $n1->sql(acl_query($_)) } qw(model model_id_seq);

for (
	[ 'CREATE TABLE t (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY) USING paxos', 't', 't_id_seq', 't_n_seq' ],
	[ 'ALTER TABLE t ADD COLUMN s serial', 't', 't_s_seq' ],
	[ 'ALTER TABLE t ADD COLUMN i int NOT NULL; ALTER TABLE t ALTER i ADD GENERATED ALWAYS AS IDENTITY', 't', 't_i_seq' ],
	[ 'BEGIN; CREATE TABLE in_block (id serial PRIMARY KEY) USING paxos; COMMIT', 'in_block', 'in_block_id_seq' ],
	[ 'CREATE TABLE filled USING paxos AS SELECT 1 AS id', 'filled' ],
	[ 'SET default_table_access_method = paxos; CREATE TABLE parted (id serial PRIMARY KEY) PARTITION BY HASH (id)', 'parted', 'parted_id_seq' ],
	[ 'CREATE TABLE part PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 0)', 'part' ],
	[ 'CREATE TABLE adopted (id serial PRIMARY KEY) PARTITION BY HASH (id)' ],
	[ 'CREATE TABLE attached (id int PRIMARY KEY) USING paxos' ],
	[ 'ALTER TABLE adopted ATTACH PARTITION attached FOR VALUES WITH (MODULUS 2, REMAINDER 0)', 'adopted', 'adopted_id_seq' ],
	[ 'CREATE VIEW v AS TABLE t', 'v' ],
	[ 'CREATE MATERIALIZED VIEW m USING paxos AS SELECT id FROM t', 'm' ],
	[ q{SET paxos.ddl = 'all'; CREATE SEQUENCE alone}, undef, 'alone' ],
	[ 'CREATE TABLE given (id int PRIMARY KEY) USING paxos' ],
	[ 'CREATE SEQUENCE given_id_seq' ],
	[ 'ALTER SEQUENCE given_id_seq OWNED BY given.id', 'given', 'given_id_seq' ])
{
	my ($sql, $table, @sequences) = @$_;
	$n1->sql($sql, %app);
	is_deeply(acls($table), [ ($of_table) x 3 ], "$table has the privileges of a local table on the origin") if $table;
	is_deeply(acls($_), [ ($of_sequence) x 3 ], "$_ has those of a local sequence") for @sequences;
}

$n3->sql('CREATE TABLE closed (id serial PRIMARY KEY) USING paxos', %app);
is_deeply(acls($_), [ ('built in') x 3 ], "$_: an origin without default privileges") for qw(closed closed_id_seq);

$n3->sql('CREATE ROLE only_here; ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT ALL ON SEQUENCES TO only_here');
$n3->fails($_, '55000', qr/role "only_here" does not exist/, "a grantee that a member lacks: $_", %app)
  for 'CREATE TABLE lacking (id serial PRIMARY KEY) USING paxos', 'ALTER TABLE closed ADD COLUMN s serial';
is($n3->try('ALTER TABLE closed ADD COLUMN n int', %app)->{err}, '', 'does not matter without a new sequence');

done_testing;
