# No constraint of a domain keeps a node from loading a snapshot: neither one with a user's function in a generated column
# (src/formats/tables/origin_only.c), nor one that is newer than the partitions (src/features/snapshot/load.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

my $definitions = <<'END';
CREATE FUNCTION spy_#(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'spy called'; RETURN true; END$$;
CREATE DOMAIN spied_# AS int CHECK (spy_#(VALUE));
CREATE DOMAIN later_# AS int;
CREATE DOMAIN indirect_# AS int CHECK (VALUE::later_# > 0);
CREATE DOMAIN plain_# AS int CHECK (VALUE > 0);
CREATE TABLE t_# (x int CHECK (x::spied_# > 0), a spied_# GENERATED ALWAYS AS (x + 1) STORED, b int GENERATED ALWAYS AS (x::later_# + 2) STORED,
	c indirect_# GENERATED ALWAYS AS (x + 3) STORED, d plain_# GENERATED ALWAYS AS (x + 4) STORED);
ALTER DOMAIN later_# ADD CHECK (spy_#(VALUE)) NOT VALID;
INSERT INTO t_# VALUES (1);
END
$n1->sql($definitions =~ s/#/converted/gr, %app);
is($n1->try('SELECT paxos_replicate_database()')->{err}, '', 'the other member loads a converted database');
$n1->sql($definitions =~ s/#/created/gr, %app);
$n1->sql(<<'END', %app);
CREATE DOMAIN narrowed AS int;
CREATE TABLE by_cast (x int) PARTITION BY LIST ((x::narrowed));
CREATE TABLE by_cast_1 PARTITION OF by_cast FOR VALUES IN (1);
CREATE TABLE by_cast_rest PARTITION OF by_cast DEFAULT;
INSERT INTO by_cast VALUES (-1);
CREATE TABLE by_column (x narrowed) PARTITION BY LIST (x);
CREATE TABLE by_column_1 PARTITION OF by_column FOR VALUES IN (-1);
ALTER DOMAIN narrowed ADD CHECK (VALUE > 0);
END

PaxosSchema::resync($c, $n2);
is($n2->sql("TABLE t_$_"), '1|2|3|4|5', "a snapshot brings the rows of the $_ table") for qw(converted created);
is($n2->sql('TABLE by_cast'), -1, 'and those of partitions');
is(PaxosSchema::differences($n2, [$n1]), '', 'and the definitions');
unlike($n2->log_since(0), qr/LOG: +spy called/, 'without calling the function');

done_testing;
