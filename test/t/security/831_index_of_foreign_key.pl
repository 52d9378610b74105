# A foreign key uses the same one of equivalent indexes on all nodes, also after a snapshot (src/apply/foreign_key.c).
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
