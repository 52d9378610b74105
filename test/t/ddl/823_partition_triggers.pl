# Triggers on partitioned tables: every node clones them to the partitions, and they fire once.
#
# Fails without each of these:
#	a snapshot leaves out the clones, but has their state and comments (afterwards_query) ("joined anew")
#	a clone cannot be dropped (paxos_check_drop_trigger) ("by itself")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$_->sql('CREATE ROLE clerk') for @n;
$n[0]->sql($_)
  for 'SELECT paxos_replicate_database()',
  'CREATE TABLE older (k int PRIMARY KEY, n int)',
  'CREATE TABLE sale (k int PRIMARY KEY, n int) PARTITION BY RANGE (k)',
  'CREATE TABLE low PARTITION OF sale FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (k)',
  'CREATE TABLE lowest PARTITION OF low DEFAULT',
  q{CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := NEW.n + 1; RETURN NEW; END'},
  'CREATE TRIGGER bump BEFORE INSERT ON sale FOR EACH ROW EXECUTE FUNCTION bump()',
  'BEGIN; CREATE TABLE high PARTITION OF sale FOR VALUES FROM (10) TO (20); INSERT INTO sale VALUES (10, 0); COMMIT',
  'CREATE TRIGGER bump BEFORE UPDATE ON older FOR EACH ROW EXECUTE FUNCTION bump()';

my $attach = 'ALTER TABLE sale ATTACH PARTITION older FOR VALUES FROM (20) TO (30)';
$n[1]->fails($attach, '42710', qr/trigger "bump" for relation "older" already exists/, 'a partition must not have the name');
$n[1]->sql("BEGIN; ALTER TRIGGER bump ON sale RENAME TO more; $attach; COMMIT");
$n[2]->sql($_) for 'INSERT INTO sale VALUES (1, 0), (20, 0)', 'INSERT INTO lowest VALUES (2, 0)';
my $rows = "SELECT string_agg(k || ':' || n, ' ' ORDER BY k) FROM sale";
is($c->same_everywhere($rows, 'rows'), '1:1 2:1 10:1 20:1', 'it fires once, in old and new partitions');

$n[1]->fails('DROP TRIGGER more ON high', '2BP01', qr/trigger more on table sale requires it/, 'a clone is not dropped by itself');
like($n[1]->try('ALTER TRIGGER more ON high RENAME TO less')->{err}, qr/cannot rename trigger/, 'nor renamed');
$n[1]->fails('CREATE TRIGGER t AFTER INSERT ON sale REFERENCING NEW TABLE AS new FOR EACH ROW EXECUTE FUNCTION bump()',
	'0A000', qr/is a partitioned table/, "PostgreSQL's restrictions apply");
$n[0]->sql('GRANT TRIGGER ON sale TO clerk');
$n[0]->fails('SET ROLE clerk; CREATE TRIGGER t BEFORE INSERT ON sale FOR EACH ROW EXECUTE FUNCTION bump()',
	'42501', qr/permission denied for table/, 'the privilege is needed on the partitions, too');

$n[0]->fails('CREATE CONSTRAINT TRIGGER t AFTER INSERT ON sale FROM older FOR EACH ROW EXECUTE FUNCTION bump()', '0A000',
	qr/FROM in a constraint trigger/, 'it cannot refer to another table');

$n[0]->sql($_)
  for 'ALTER TABLE sale DISABLE TRIGGER more', 'ALTER TABLE older ENABLE TRIGGER more', "COMMENT ON TRIGGER more ON older IS 'a clone'",
  'CREATE TRIGGER once AFTER DELETE ON sale EXECUTE FUNCTION bump()';
PaxosSchema::same_after_snapshot($c);
my $states = "SELECT string_agg(concat(tgrelid::regclass, ':', tgenabled, obj_description(oid)), ' ' ORDER BY tgrelid::regclass::text)"
  . " FROM pg_trigger WHERE tgname = 'more'";
is($c->same_everywhere($states, 'clones'), 'high:D low:D lowest:D older:Oa clone sale:D', 'keep their state and comment');

$n[2]->sql('DROP TRIGGER more ON sale');
is($c->same_everywhere($states, 'after DROP TRIGGER'), '', 'they go with the trigger');

done_testing();
