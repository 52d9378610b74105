# What only a consensus table evaluates does not quote hidden values (src/formats/tables/fixed_rows.c, src/features/row_locks/lock_key.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN';
$n->sql(<<'SQL');
CREATE TABLE generated (n int, doc xml, g text GENERATED ALWAYS AS ((xpath('/a', doc))[1]::text) STORED);
CREATE TABLE indexed (n int PRIMARY KEY, doc xml);
CREATE UNIQUE INDEX ON indexed (((xpath('/a', doc))[1]::text));
CREATE SCHEMA closed;
CREATE TABLE parent (n int, doc float8 CHECK (get_byte(float8send(doc), 0) > 127), pin text) PARTITION BY LIST (n);
CREATE TABLE closed.part PARTITION OF parent DEFAULT;
INSERT INTO parent VALUES (1, NULL, 'secret');
GRANT UPDATE (n, doc), DELETE ON generated, indexed, parent TO app;
GRANT SELECT ON closed.part TO app;
SQL
like($n->try(qq{INSERT INTO $_ SELECT 1, '<a xmlns="secret"/>'})->{err}, qr/WARNING.*secret/s, "$_: libxml quotes the document") for qw(generated indexed);
is($n->try("BEGIN; $_; ROLLBACK", user => 'app')->{err}, '', "$_: no warning")
  for 'UPDATE generated SET n = 2', 'UPDATE indexed SET doc = NULL', 'DELETE FROM indexed';

my $result = $n->try(q{UPDATE parent SET doc = '-NaN'}, user => 'app');
is($result->{sqlstate}, '23514', 'a normalized value can violate a constraint');
unlike($result->{err}, qr/secret/, 'the error does not show the row');

$n->sql(<<'SQL');
CREATE TABLE bytes (n int PRIMARY KEY, b bytea);
CREATE UNIQUE INDEX ON bytes ((substr(b::text, 3)::uuid));
INSERT INTO bytes VALUES (1, '01secret89abcdef');
GRANT DELETE ON bytes TO app;
SQL
is($n->try(q{MERGE INTO bytes USING (SELECT) x ON true WHEN MATCHED AND set_config('bytea_output', 'escape', true) <> '' THEN DELETE}, user => 'app')->{err},
	'', 'an old row is evaluated with the settings with which it was stored');

done_testing;
