# A foreign key uses the same one of equivalent indexes on all nodes, also after a snapshot (src/features/ddl/apply/foreign_key.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';

# A snapshot creates the primary key before the older index.
for my $case ([ t => '' ], [ p => 'PARTITION BY LIST (a)' ])
{
	my ($table, $partitioning) = @$case;
	$n1->sql($_, %app)
	  for "CREATE TABLE $table (a int NOT NULL) $partitioning", ($partitioning ? 'CREATE TABLE p1 PARTITION OF p DEFAULT' : ()),
	  qq{CREATE UNIQUE INDEX "$table */ old" ON $table (a)}, "CREATE TABLE ${table}_child (a int REFERENCES $table (a))",
	  "ALTER TABLE $table ADD PRIMARY KEY (a)", "INSERT INTO $table VALUES (1)";
}

# Keys that a change of a column's type creates again.
$n1->sql(<<'END', %app);
CREATE TABLE tree (a int NOT NULL, b int); CREATE UNIQUE INDEX tree_old ON tree (a);
ALTER TABLE tree ADD FOREIGN KEY (b) REFERENCES tree (a); ALTER TABLE tree ADD PRIMARY KEY (a);
CREATE TABLE wood (a int NOT NULL, b int) PARTITION BY LIST (a); CREATE TABLE wood1 PARTITION OF wood DEFAULT;
CREATE UNIQUE INDEX wood_old ON wood (a) INCLUDE (b);
ALTER TABLE wood ADD FOREIGN KEY (b) REFERENCES wood (a); ALTER TABLE wood ADD PRIMARY KEY (a);
CREATE TABLE twin (a int NOT NULL CONSTRAINT twin_old UNIQUE); CREATE TABLE twin_child (a int REFERENCES twin (a));
ALTER TABLE twin ADD PRIMARY KEY (a);
CREATE TABLE word (a text PRIMARY KEY, b text REFERENCES word, c int); CREATE UNIQUE INDEX ON word (a text_pattern_ops);
END
PaxosSchema::resync($c, $n2);

my $INDEXES = q{SELECT string_agg(DISTINCT conindid::regclass::text, ', ') FROM pg_constraint
	WHERE contype = 'f' AND confrelid IN ('t'::regclass, 'p'::regclass)};
my $OLD = '"p */ old", "t */ old"';
is($n2->sql($INDEXES), $OLD, 'a snapshot keeps the index');

$n1->sql($_, %app)
  for 'CREATE TABLE later (a int REFERENCES t (a), b int); INSERT INTO later VALUES (1, 1)', 'CREATE TABLE alone (a int REFERENCES t (a))',
  'ALTER TABLE later ADD FOREIGN KEY (b) REFERENCES t (a)', 'ALTER TABLE later ADD c int REFERENCES t (a)',
  'ALTER TABLE later ADD FOREIGN KEY (b) REFERENCES p (a)';
is($c->same_everywhere($INDEXES, 'later keys'), $OLD, 'use the index that their origin has chosen');
$n1->sql("ALTER TABLE $_ ALTER a TYPE bigint", %app) for qw(t_child p_child);
is($c->same_everywhere($INDEXES, 'keys of converted columns'), $OLD, 'keep theirs');
is($n2->sql('SELECT count(*) FROM pg_index WHERE NOT indisvalid'), 0, 'all indexes are valid');

$n1->sql("ALTER TABLE $_ DROP CONSTRAINT ${_}_pkey", %app) for qw(t p);
is($c->same_everywhere(q{SELECT count(*) FROM pg_indexes WHERE tablename IN ('t', 'p')}, 'indexes'), 2, 'the other ones can be dropped');

# The keys, their triggers and their dependencies agree.
my $BOUND = q{SELECT string_agg(DISTINCT i::regclass::text, ' ') FROM pg_constraint k,
	LATERAL (SELECT conindid UNION SELECT tgconstrindid FROM pg_trigger WHERE tgconstraint = k.oid
		UNION SELECT indexrelid FROM pg_depend JOIN pg_index ON refobjid = indexrelid WHERE objid = k.oid) x(i)
	WHERE contype = 'f' AND confrelid::regclass::text ~ '^(tree|wood|twin)'};
$n1->sql("ALTER TABLE $_ ALTER b TYPE bigint", %app) for qw(tree wood);
is($c->same_everywhere($BOUND, 'keys within a table'), 'tree_old twin_old wood1_a_b_idx wood_old', 'keep their indexes');
$n2->sql("ALTER TABLE $_ ALTER a TYPE bigint", %app) for qw(tree twin);
is($c->same_everywhere($BOUND, 'keys to converted columns'), 'tree_pkey twin_old wood1_a_b_idx wood_old', 'prefer a constraint, as in PostgreSQL');
$n2->fails("ALTER TABLE word ALTER $_ TYPE varchar", '0A000', qr/different operator classes/, "no choice between operators for $_", %app) for qw(a b);
$n2->sql('ALTER TABLE word ALTER c TYPE bigint', %app);
$c->await_equal;
is(PaxosSchema::differences($n2, [$n1]), '', 'the schemas are equal');

# ATTACH PARTITION chooses among them, too.
$n1->sql($_, %app)
  for 'CREATE TABLE part (a int NOT NULL)', 'CREATE UNIQUE INDEX part_old ON part (a)', 'ALTER TABLE part ADD PRIMARY KEY (a)',
  'CREATE TABLE loose (a int NOT NULL) PARTITION BY LIST (a)', 'CREATE UNIQUE INDEX ON loose (a)',
  'CREATE TABLE keyed (a int PRIMARY KEY) PARTITION BY LIST (a)';
PaxosSchema::resync($c, $n2);
$_->fails('ALTER TABLE loose ATTACH PARTITION part DEFAULT', '0A000', qr/equivalent indexes/, "node $_->{number} rejects a choice", %app)
  for $n1, $n2;
$n2->sql('ALTER TABLE keyed ATTACH PARTITION part DEFAULT', %app);
is($c->same_everywhere(q{SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'keyed_pkey'::regclass}, 'a key'),
	'part_pkey', 'has no choice');

done_testing;
