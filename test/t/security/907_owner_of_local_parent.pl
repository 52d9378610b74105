# An empty partitioned consensus table becomes local when a local table is attached to it.  It keeps its owner, so that
# ANALYZE does not run the owner's functions as the superuser who has attached the partition.
#
# Fails if make_local() creates the table as the current user.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %tenant = (user => 'tenant');

$n1->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON SCHEMA public TO tenant');
for my $t (qw(p q))
{
	$n1->sql($_, %tenant) for "CREATE TABLE $t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos", "CREATE TABLE ${t}1 (id int PRIMARY KEY)";
}

$n1->sql('ALTER TABLE p ATTACH PARTITION p1 DEFAULT');
is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'p'::regclass}), 0, 'the table is local');
is($n1->sql(q{SELECT relowner::regrole FROM pg_class WHERE relname = 'p'}), 'tenant', 'and has its owner');

$n1->sql('REVOKE CREATE ON SCHEMA public FROM tenant');
like($n1->try('ALTER TABLE q ATTACH PARTITION q1 DEFAULT')->{err}, qr/permission denied for schema public/, 'the owner must be able to create it');
is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'q'::regclass}), 1, 'or else the table stays as it is');

# ---- nothing is lost ----
my $is_replicated = q{SELECT count(*) FROM paxos.tables WHERE relid = 'r'::regclass};
my $privileges = q{SELECT c.relacl, a.attacl, s.relacl FROM pg_class c, pg_attribute a, pg_class s
	WHERE c.relname = 'r' AND a.attrelid = c.oid AND a.attname = 'v' AND s.relname = 'r_id_seq'};
$n1->sql($_) for 'CREATE TABLE r (id serial PRIMARY KEY, v int) PARTITION BY LIST (id) USING paxos',
  'GRANT SELECT, UPDATE (v) ON r TO tenant', 'GRANT USAGE ON r_id_seq TO tenant',
  'CREATE TABLE r1 (id int PRIMARY KEY, v int)', 'CREATE TABLE unfit (other int)';
my $granted = $n1->sql($privileges);
like($granted, qr/tenant=r.*tenant=w.*tenant=U/, 'a table with privileges');

$n1->fails('ALTER TABLE r ATTACH PARTITION unfit DEFAULT', '42804', qr/not found in parent/, 'a partition does not fit');
is($n1->sql($is_replicated), 1, 'the table is still replicated');

$n1->sql('CREATE TRIGGER quiet BEFORE UPDATE ON r FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()');
$n1->fails('ALTER TABLE r ATTACH PARTITION r1 DEFAULT', '0A000', qr/cannot get a local partition/, 'a trigger is not dropped silently');

$n1->sql($_) for 'DROP TRIGGER quiet ON r', 'ALTER TABLE r ATTACH PARTITION r1 DEFAULT';
is($n1->sql("$is_replicated; $privileges"), "0\n$granted", 'the local table has the privileges');

done_testing;
