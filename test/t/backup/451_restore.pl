# A dump of any node restores over the database that it was taken of, and inserts work afterwards.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE clerk') for $c->nodes;

$n1->sql(<<'SQL');
SET paxos.ddl = 'database';
CREATE SCHEMA shop;
CREATE TYPE shop.state AS ENUM ('new', 'paid');
CREATE SEQUENCE shop.refund_no INCREMENT -1;
CREATE FUNCTION shop.keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TABLE customer (id serial PRIMARY KEY, name text, CHECK (name <> ''), was serial);
ALTER TABLE customer ALTER was DROP DEFAULT, ALTER was DROP NOT NULL;
COMMENT ON SEQUENCE customer_id_seq IS 'numbers';
CREATE TABLE visit (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int REFERENCES customer);
CREATE TABLE shop.refund (id bigint DEFAULT nextval('shop.refund_no') PRIMARY KEY, state shop.state);
CREATE TABLE shop.sale (id bigserial, day int DEFAULT 1) PARTITION BY LIST (day);
CREATE TABLE shop.sale_1 PARTITION OF shop.sale FOR VALUES IN (1);
CREATE INDEX customer_name ON customer (name);
CREATE UNIQUE INDEX ON shop.sale (id, day);
CREATE VIEW regular AS SELECT c.id, c.name, count(*) FROM customer c JOIN visit v ON v.customer = c.id GROUP BY c.id;
CREATE TRIGGER keep BEFORE INSERT ON shop.refund FOR EACH ROW EXECUTE FUNCTION shop.keep();
CREATE POLICY everybody ON shop.refund USING (true);
ALTER SEQUENCE customer_id_seq CACHE 2;
GRANT USAGE ON SEQUENCE customer_id_seq TO clerk;
COMMENT ON CONSTRAINT visit_customer_fkey ON visit IS 'who';
INSERT INTO customer (name) SELECT 'old' FROM generate_series(1, 100);
INSERT INTO visit (customer) SELECT id FROM customer;
INSERT INTO shop.refund (state) SELECT 'new' FROM generate_series(1, 100);
INSERT INTO shop.sale (day) SELECT 1 FROM generate_series(1, 100);
SELECT paxos_kv_put('kept', '1');
SQL
$c->await_equal;
$n3->sql('CLUSTER customer USING customer_name');

my @tables = qw(customer visit shop.refund shop.sale);
my $rows = 'SELECT ' . join ', ', map { "(SELECT md5(string_agg(t::text, ',' ORDER BY t::text)) FROM $_ t)" } @tables, 'paxos.kv';
my $insert = join '', map { "INSERT INTO $_ DEFAULT VALUES;" } @tables, @tables;

# Dump one node, change the database, and restore on another.
sub round_trip
{
	my ($name, $from, $to, $ddl, $dump_options, $program, @options) = @_;
	my $file = "$c->{dir}/dump";
	my $before = $from->sql_after_barrier($rows);
	$from->run('dump', 'pg_dump', '-d', $from->conninfo, '-f', $file, @$dump_options);
	$to->sql_after_barrier("INSERT INTO customer (name) VALUES ('lost')");
	$to->sql("SELECT paxos_kv_put('lost', '1')") if !grep { $_ eq '-t' } @$dump_options;
	{
		local $ENV{PGOPTIONS} = "-c paxos.ddl=$ddl";
		my @arguments = $program eq 'psql' ? (qw(-X -v ON_ERROR_STOP=1 -f), $file) : ('--exit-on-error', $file);
		is(eval { $to->run('restore', $program, '-d', $to->conninfo, @options, @arguments); '' } // $@,
			'', "$name: is restored");
	}
	is($_->sql_after_barrier($rows), $before, "$name: node $_->{number} has its rows") for $from, $to;
	is(join('', map { $_->try($insert)->{err} } $to, $c->nodes), '', "$name: every node inserts");
	return;
}

my $schema = PaxosSchema::schema_of($n2);
my @some = map { ('-t', $_) } qw(customer visit regular);
round_trip('some tables', $n3, $n1, 'tables', [ @some, '--clean' ], 'psql');
round_trip('some tables in one transaction', $n2, $n1, 'tables', [ @some, '--clean', '--if-exists' ], 'psql', '-1');
is(PaxosSchema::differences($n1, [ $n2, $n3 ]), '', 'the nodes have one schema');
round_trip('the database', $n3, $n2, 'all', ['-Fc'], 'pg_restore', '--clean', '--if-exists');
round_trip('the database in one transaction', $n1, $n3, 'all', ['-Fc'], 'pg_restore', '--clean', '--single-transaction');
my $restored = PaxosSchema::schema_of($n2);
s/START WITH \d+// for values %$schema, values %$restored;
is_deeply($restored, $schema, 'and it is the one that was dumped');

# The dump of a node whose interleaved sequence is behind the rows, as version 1.1 makes it.
$n1->sql('ALTER DATABASE postgres SET paxos.sequences = interleaved');
$n1->sql("SELECT paxos_set_sequence_mode('${_}_id_seq', 'interleaved')") for qw(customer visit);
$n3->sql_after_barrier("SELECT setval('customer_id_seq', 1, false), setval('visit_id_seq', 1, false)");
round_trip('a sequence behind its rows', $n3, $n1, 'tables', [ @some, '--clean' ], 'psql');

# DROP SEQUENCE by itself.
$n1->fails('DROP SEQUENCE customer_id_seq', '2BP01', qr/default value for column id/, 'a default needs its sequence');
$n1->fails('DROP SEQUENCE visit_id_seq CASCADE', '2BP01', qr/requires it/, 'so does an identity column');
$n1->fails('SET ROLE clerk; DROP SEQUENCE customer_id_seq CASCADE', '42501', qr/must be owner/, 'only the owner drops it');
$n1->sql('DROP SEQUENCE shop.sale_id_seq CASCADE');
is( $c->same_everywhere(
		"SELECT to_regclass('shop.sale_id_seq'), count(*) FROM pg_attribute"
		  . " WHERE attrelid::regclass::text LIKE 'shop.sale%' AND attname = 'id' AND atthasdef",
		'CASCADE'),
	'|0',
	'takes the defaults along, those of partitions too');

PaxosSchema::same_after_snapshot($c);
done_testing();
