# ALTER TABLE ... DISABLE TRIGGER ALL switches off foreign keys, as in PostgreSQL, on all nodes and on one that joins.
#
# Fails without each of these:
#	ALL includes the triggers of foreign keys (paxos_expand_all_triggers) ("is not checked")
#	a snapshot has their state (afterwards_query) ("a node that joins")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;

# Each trigger of a foreign key that does not fire, without the names that differ between nodes.
my $disabled = q{SELECT string_agg(DISTINCT concat(tgrelid::regclass, ':', substring(tgfoid::regproc::text FROM 'RI_FKey_(\w+)')), ' ')
	FROM pg_trigger WHERE tgisinternal AND tgenabled = 'D'};

sub disabled_are
{
	my ($expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is_deeply([ map { $_->sql($disabled) } @n ], [ ($expected) x 3 ], $name);
}

$n1->sql($_)
  for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app', 'CREATE TABLE old (id int PRIMARY KEY, up int REFERENCES old)',
  'ALTER TABLE old DISABLE TRIGGER ALL', 'INSERT INTO old VALUES (1, 2)', 'SELECT paxos_replicate_database()';
$c->await_equal;
disabled_are('old:check_ins old:check_upd old:noaction_del old:noaction_upd', 'a conversion keeps disabled keys, and their rows');
$n2->sql('ALTER TABLE old ENABLE TRIGGER ALL');
disabled_are('', 'until they are enabled');

$n1->sql($_, user => 'app')
  for 'CREATE TABLE parent (id int PRIMARY KEY)', 'CREATE TABLE plain (id int)',
  'CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE, other int, UNIQUE (other) DEFERRABLE)',
  q{CREATE FUNCTION stop() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''stop''; END'},
  'CREATE TRIGGER stop BEFORE INSERT ON child FOR EACH ROW WHEN (NEW.id = 2) EXECUTE FUNCTION stop()',
  'INSERT INTO parent VALUES (1), (2)', 'INSERT INTO child VALUES (1, 1, 1)', 'ALTER TABLE plain DISABLE TRIGGER ALL';
$n1->fails("ALTER TABLE $_ TRIGGER ALL", '42501', qr/"RI_ConstraintTrigger_\w+" is a system trigger/, "the owner cannot: $_", user => 'app')
  for 'parent DISABLE', 'parent ENABLE';

# ---- either end of a key ----

$n1->sql('ALTER TABLE child DISABLE TRIGGER ALL');
disabled_are('child:check_ins child:check_upd', 'a superuser can');
ok($n2->sql('INSERT INTO child VALUES (2, 99, 2) RETURNING id', user => 'app'), 'a new row is not checked, and fires no trigger');
$n2->fails('INSERT INTO child VALUES (3, 1, 2)', '23505', qr/child_other_key/, 'a deferrable key still holds');
$n3->sql('DELETE FROM parent WHERE id = 1');
is($n1->sql('SELECT id FROM child'), 2, 'the parent still acts');
$n2->sql($_) for 'INSERT INTO child VALUES (4, 2, 4)', 'ALTER TABLE child ENABLE TRIGGER ALL', 'ALTER TABLE parent DISABLE TRIGGER ALL';
$n3->sql('DELETE FROM parent');
is($n1->sql('SELECT count(*) FROM child'), 2, 'unless its own triggers are disabled');
$n1->fails('INSERT INTO child VALUES (5, 99, 5)', '23503', qr/child_parent_fkey/, 'ENABLE brings the check back');
$n1->fails('ALTER TABLE parent ALTER id TYPE numeric', '22000', qr/child_parent_fkey/, 'DDL that validates the key fails');

# ---- as test fixtures do it ----

my $session = $n2->session;
is($session->query($_), '', $_)
  for 'BEGIN', 'ALTER TABLE child DISABLE TRIGGER ALL', 'INSERT INTO child VALUES (6, 6, 6)', 'INSERT INTO parent VALUES (6)',
  'ALTER TABLE child ENABLE TRIGGER ALL, ADD note text', 'COMMIT', 'BEGIN', 'ALTER TABLE child DISABLE TRIGGER ALL', 'ROLLBACK';
$session->close;
disabled_are('parent:cascade_del parent:noaction_upd', 'in transactions');

# ---- partitions, and a key that is younger than the statement ----

$n1->sql($_)
  for 'CREATE TABLE top (id int PRIMARY KEY) PARTITION BY RANGE (id)', 'CREATE TABLE top1 PARTITION OF top DEFAULT',
  'CREATE TABLE sub (id int, top int REFERENCES top) PARTITION BY RANGE (id)',
  'CREATE TABLE sub1 PARTITION OF sub FOR VALUES FROM (0) TO (10)', 'CREATE TABLE sub2 PARTITION OF sub DEFAULT',
  'ALTER TABLE sub DISABLE TRIGGER ALL', 'INSERT INTO sub VALUES (1, 1), (11, 1)', 'ALTER TABLE sub2 ENABLE TRIGGER ALL',
  'ALTER TABLE top1 DISABLE TRIGGER ALL', 'ALTER TABLE sub1 ADD FOREIGN KEY (id) REFERENCES parent NOT VALID';
my $state = 'parent:cascade_del parent:noaction_upd sub1:check_ins sub1:check_upd sub:check_ins sub:check_upd top1:noaction_del top1:noaction_upd';
disabled_are($state, 'partitions');

PaxosSchema::same_after_snapshot($c, except => qr/RI_ConstraintTrigger/);
disabled_are($state, 'a node that joins has the same state');
is($n3->sql('SELECT (SELECT count(*) FROM child), (SELECT count(*) FROM sub)'), '3|2', 'and the rows that violate keys');
$n3->fails('INSERT INTO sub VALUES (2, 1)', '23503', qr/sub1_id_fkey/, 'the younger key holds there');
ok($n3->sql('INSERT INTO sub VALUES (6, 1) RETURNING id'), 'and the older one does not');

# ---- pg_dump --disable-triggers ----

my $dump = "$n1->{dir}/data.dump";
$n1->sql('ALTER TABLE parent ENABLE TRIGGER ALL; ALTER TABLE sub ENABLE TRIGGER ALL; ALTER TABLE top ENABLE TRIGGER ALL');
$n1->run('must', 'pg_dump', '-Fc', '--data-only', '-f', $dump, '-d', $n1->conninfo);
$n1->sql('TRUNCATE old, parent, child, top, sub');
$n2->run('must', 'pg_restore', '--exit-on-error', '--disable-triggers', '--data-only', '-d', $n2->conninfo, $dump);
is($c->same_everywhere('SELECT count(*) FROM child', 'pg_restore --disable-triggers'), 3, 'restores rows that violate keys');
disabled_are('', 'and enables them');

done_testing();
