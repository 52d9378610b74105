# A column can have the row type of another table (src/features/ddl/catalog/row_type.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$c->await_leader;

sub everywhere
{
	my ($query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is(join(' ', map { $_->sql_after_barrier($query) } $c->nodes), join(' ', ($expected) x 3), $name);
}

# ---- conversion: each user is older than its source ----

$n1->sql(<<'SQL');
CREATE TABLE archive (id int PRIMARY KEY);
CREATE TABLE history (id serial PRIMARY KEY);
CREATE SCHEMA shop;
CREATE TYPE state AS ENUM ('new', 'old');
CREATE TABLE shop.price (id serial PRIMARY KEY, gone int, cents int, state state);
ALTER TABLE shop.price DROP gone;
ALTER TABLE history ADD old shop.price CHECK ((old).cents > 0);
ALTER TABLE archive ADD entries history[];
CREATE INDEX by_cents ON history (((old).cents));
INSERT INTO shop.price (cents, state) VALUES (100, 'new');
INSERT INTO history (old) SELECT p FROM shop.price p;
INSERT INTO archive SELECT 1, array_agg(h) FROM history h;
CREATE MATERIALIZED VIEW converted AS SELECT p FROM shop.price p;
SQL
is($n1->sql('SELECT * FROM paxos_conversion_obstacles()'), '', 'such columns are no obstacle');
$n1->sql('SELECT paxos_replicate_database()');
everywhere('SELECT entries[1].old, p FROM archive, converted', '(1,100,new)|(1,100,new)', 'they are converted');

# ---- new tables ----

$n2->sql($_)
  for 'CREATE TABLE keyed (id int PRIMARY KEY, old shop.price, price int REFERENCES shop.price)', q{INSERT INTO keyed VALUES (1, '(7,700,old)', 1)},
  'CREATE INDEX whole ON keyed (old)', 'CREATE INDEX CONCURRENTLY ON keyed (((old).id))',
  'CREATE MATERIALIZED VIEW groups AS SELECT cents, array_agg(p) AS prices FROM shop.price p GROUP BY 1',
  'CREATE TABLE copied AS SELECT p FROM shop.price p',
  'CREATE TABLE parted (id int, old shop.price) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF parted DEFAULT',
  'INSERT INTO parted SELECT 1, p FROM shop.price p', 'CREATE VIEW fields AS SELECT (old).id FROM keyed';
everywhere('SELECT (k.old).cents, (prices[1]).cents, (p).cents, (x.old).cents FROM keyed k, groups, copied, parted x',
	'700|100|100|100', 'tables, materialized views and partitions can have them');
$n1->sql('BEGIN; CREATE TABLE a (n int); CREATE TABLE b (a a); INSERT INTO b SELECT ROW(1)::a; ALTER TABLE a ADD m int; INSERT INTO b SELECT ROW(2, 3)::a; COMMIT');
everywhere('SELECT array_agg((a).m ORDER BY (a).n) FROM b', '{NULL,3}', 'source and user can be created and changed in one transaction');

$n3->sql($_)
  for 'CREATE TABLE elder (n int)', 'CREATE TABLE heir (old elder) INHERITS (elder)', q{INSERT INTO heir VALUES (2, '(1)')},
  'CREATE TABLE grandchild (older heir[]) INHERITS (heir)', 'ALTER TABLE elder ADD m int';
everywhere('SELECT heir FROM heir', '(2,"(1,)",)', 'a child can have a column of its parent\'s type');

$n1->sql('CREATE DOMAIN wrapped AS a; CREATE TABLE searched (c regconfig)');
my %refused = (fields => 'row type of a view', wrapped => 'contains the row type of a table', searched => 'regconfig', 'paxos.kv' => 'row type of');
$n1->fails("CREATE TABLE refused (v $_)", '0A000', qr/$refused{$_}|paxos\.kv/, "a column cannot have the type $_") for sort keys %refused;
$n1->sql('DROP DOMAIN wrapped');
$n1->fails('ALTER TABLE a ADD c regconfig', '0A000', qr/regconfig/, 'nor can a source get such a column');
$n1->fails('SET paxos.ddl = tables; ALTER TABLE a SET ACCESS METHOD heap', '2BP01', qr/column a of table b/, 'a source stays replicated');

# ---- changes of the source ----

$n3->sql($_)
  for 'ALTER TABLE shop.price ADD note text', 'ALTER TABLE shop.price RENAME cents TO amount', q{ALTER TYPE state RENAME VALUE 'new' TO 'fresh'},
  'ALTER TABLE shop.price RENAME TO cost', 'ALTER TABLE shop.cost SET SCHEMA public', 'ALTER TABLE cost ADD parent int REFERENCES archive',
  q{INSERT INTO keyed VALUES (2, '(8,800,fresh,text,)')}, 'ALTER TABLE cost DROP parent', 'REFRESH MATERIALIZED VIEW groups';
everywhere('SELECT k.old, entries[1].old FROM keyed k, archive WHERE k.id = 2', '(8,800,fresh,text)|(1,100,fresh,)', 'values follow their type');
$n3->sql('ALTER TABLE cost DROP state');
everywhere(q{SET enable_seqscan = off; SELECT id FROM keyed WHERE old = '(8,800,text)'::cost}, 2, 'an index on whole values finds them');
$n1->fails($_, '0A000', qr/uses its row type/, "as in PostgreSQL: $_") for 'ALTER TABLE history ALTER id TYPE bigint', 'ALTER TABLE cost ADD n int DEFAULT 1';
$n1->fails('ALTER TABLE cost ADD j json', '42883', qr/json/, 'an index must still be able to compare them');
$n1->sql('ALTER TABLE b ADD CONSTRAINT complete CHECK (a IS NOT NULL) NOT VALID');
$n1->fails('ALTER TABLE a ADD k int', '0A000', qr/uses its values as a whole/, 'a constraint must not become false');
$n1->fails('DROP TABLE cost', '2BP01', qr/column old of table history/, 'a source is not dropped without CASCADE');

$n1->sql($_) for 'CREATE ROLE other LOGIN', 'GRANT CREATE ON SCHEMA public TO other', 'CREATE TABLE theirs (n int)', 'ALTER TABLE theirs OWNER TO other',
  q{CREATE TABLE ours (t theirs UNIQUE); INSERT INTO ours VALUES ('(1)')};
$n2->sql_after_barrier('SELECT 1');
$n2->sql('ALTER TABLE theirs ADD m int', user => 'other');
everywhere('TABLE ours', '(1,)', 'the owner of a source needs no privilege on its users');

PaxosSchema::resync($c, $n2);
PaxosSchema::join_anew($c, $n3);
is(PaxosSchema::differences($n1, [ $n2, $n3 ]), '', 'a snapshot brings the tables, in place of old ones or to a new node');
everywhere('SELECT entries[1].old, prices FROM archive, groups', '(1,100,)|{"(1,100,)"}', 'and their rows');

# ---- concurrent statements, without the locks that would order them ----

my $LOCAL = 'SET paxos.row_locks = local;';
$n1->sql('CREATE TABLE s (n int); CREATE TABLE u (id int PRIMARY KEY, s s); CREATE TABLE outer_user (id int PRIMARY KEY, u u)');

# Sends the second statement when the first is in the log, but neither origin has applied it.  Returns its result.
sub overtaken
{
	my @statements = @_;
	$c->await_equal;
	my @sessions = map { $_->session } $n1, $n2;
	$_->query("$LOCAL SET paxos.read_consistency = local; SELECT FROM u, outer_user") for @sessions;
	my $slot = $n3->sql('SELECT applied FROM paxos.status');
	my $send = sub {
		for my $i (0, 1)
		{
			$sessions[$i]->ask($statements[$i]);
			$n3->await_commands($slot, $i + 1);
		}
	};
	$n1->held_back(sub { $n2->held_back($send) });
	my @answers = map { $_->answer } @sessions;
	$_->close for @sessions;
	return $answers[0] eq '' ? $answers[1] : 'the first has failed';
}

like(overtaken('ALTER TABLE s ADD m int', q{BEGIN; INSERT INTO outer_user VALUES (1, '(1,"(1)")'); COMMIT}), qr/40001/, 'a write with the former fields fails');
like(overtaken('ALTER TABLE s ADD r int REFERENCES archive', q{BEGIN; INSERT INTO u VALUES (1, '(1,2)'); COMMIT}), qr/40001/, 'also if the new one has a foreign key');
like(overtaken('ALTER TABLE s RENAME TO t', 'CREATE TABLE late (s s)'), qr/42704/, 'a new user finds that its source has been renamed');
like(overtaken('CREATE TABLE strict (t t CHECK (t IS NOT NULL))', 'ALTER TABLE t ADD k int'), qr/as a whole/, 'a change of the source finds a new user');

# ---- temporary tables, and CASCADE ----

my $guest = $n3->session;
is($guest->query('CREATE TEMP TABLE work AS SELECT 1 AS id, p FROM cost p; SELECT (p).amount FROM work'), 100, 'a temporary table can have such a column');
$n1->sql('ALTER TABLE cost ADD size int CHECK (size > 0)');
is($guest->query('SELECT p FROM work, paxos_barrier()'), '(1,100,,)', 'which follows its type');
$n1->sql('CREATE TABLE rewritten (n int)');
$guest->query('SELECT paxos_barrier(); CREATE TEMP TABLE other AS SELECT 2 AS id, ROW(1)::rewritten AS r');
$n1->sql('ALTER TABLE rewritten ALTER n TYPE bigint');
$n3->sql('SELECT paxos_barrier()');
is($guest->query('TABLE other'), 2, 'it gives way to a rewrite on another node');

$n1->sql('DROP TABLE cost CASCADE');
everywhere('SELECT h, entries FROM history h, archive', '(1)|{(1)}', 'CASCADE drops the columns');
is($guest->query('TABLE work'), 1, 'also that of the temporary table');
$guest->close;
$n1->sql('DROP TABLE a, b');
$c->await_equal;
is(PaxosSchema::differences($n1, [ $n2, $n3 ]), '', 'the nodes agree');
done_testing;
