# The rows of an unlogged table are checked like those of other tables when it is converted.  Otherwise no node could
# join afterwards (src/features/convert/convert.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %app = (user => 'app');
my $convert = 'SELECT paxos_replicate_database()';
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

$n1->sql(<<'SQL', %app);
CREATE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1;
CREATE TABLE routed (id int) PARTITION BY LIST (part_of(id));
CREATE UNLOGGED TABLE routed_1 PARTITION OF routed FOR VALUES IN (1);
INSERT INTO routed VALUES (1);
CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN 0;
CREATE TYPE pair AS (a int, b int);
CREATE UNLOGGED TABLE computed (v pair, g boolean GENERATED ALWAYS AS (v IS NOT NULL) STORED);
SET TimeZone = '<+05>-5';
CREATE FUNCTION hour_of(timestamptz) RETURNS text IMMUTABLE RETURN to_char($1, 'HH24');
CREATE UNLOGGED TABLE timed (at timestamptz);
CREATE INDEX ON timed (hour_of(at));
INSERT INTO timed VALUES ('2020-01-01 12:00+00');
SQL
$n1->fails($convert, '23514', qr/"routed_1" is violated/, 'a row in the wrong partition');

$n1->sql(<<'SQL', %app);
CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1;
INSERT INTO computed VALUES ('(1,2)');
ALTER TYPE pair ADD ATTRIBUTE n int;
SQL
$n1->fails($convert, '55000', qr/has outdated values/, 'an outdated generated column');

$n1->sql('UPDATE computed SET v = v', %app);
$n1->sql($convert);
is($n1->sql(q{SET enable_seqscan = off; SELECT id, g FROM routed, computed, timed WHERE hour_of(at) = '12'}), '1|f', 'correct rows are converted');

done_testing;
