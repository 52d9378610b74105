# OWNED BY, and the sequences of serial columns that other defaults use, in a replicated database
# (src/formats/tables/owned_sequences.c, src/features/sequences/owned_apply.c, src/features/sequences/serial.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');

sub everywhere
{
	my ($query) = @_;
	my %answers = map { $_->sql($query) => 1 } $c->alive;
	return join ' or ', sort keys %answers;
}
sub owned  { my ($table, $column) = @_; return everywhere("SELECT pg_get_serial_sequence('$table', '$column')"); }
sub is_there { my ($name) = @_; return everywhere("SELECT to_regclass('$name') IS NOT NULL"); }

# A database that exists.
$n1->sql($_) for 'CREATE TABLE invoice (no text PRIMARY KEY)', 'CREATE SEQUENCE invoice_no OWNED BY invoice.no',
  q{ALTER TABLE invoice ALTER no SET DEFAULT 'I-' || nextval('invoice_no')}, 'INSERT INTO invoice DEFAULT VALUES',
  'CREATE TABLE old (id serial PRIMARY KEY)', 'CREATE TABLE old_copy (LIKE old INCLUDING ALL)', 'SELECT paxos_replicate_database()';
$c->await_equal;
is(owned('invoice', 'no'), 'public.invoice_no', 'a conversion keeps OWNED BY');
is($n2->sql('INSERT INTO invoice DEFAULT VALUES RETURNING no'), 'I-2', 'a default that does more than nextval()');
is($n2->sql('INSERT INTO old DEFAULT VALUES RETURNING id') . $n3->sql('INSERT INTO old_copy DEFAULT VALUES RETURNING id'), '12', 'a shared sequence');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other');

# OWNED BY
$n1->sql($_, %app) for 'CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL, k bigint)', 'CREATE SEQUENCE s OWNED BY t.n', 'CREATE SEQUENCE k';
is(owned('t', 'n'), 'public.s', 'CREATE SEQUENCE ... OWNED BY');
is(everywhere(q{SELECT count(*) FROM pg_attrdef WHERE adrelid = 't'::regclass}), '0', 'sets no default');
$n2->sql('ALTER SEQUENCE k RESTART 10 OWNED BY t.k', %app);
is(owned('t', 'k') . $n3->sql(q{SELECT nextval('k')}), 'public.k10', 'together with other options');
$n3->sql('ALTER SEQUENCE k OWNED BY NONE', %app);
is(owned('t', 'k') . $n1->sql(q{SELECT nextval('k')}), '11', 'NONE, which skips no number');
$n3->sql('ALTER SEQUENCE k OWNED BY t.k', %app);
$n1->sql('CREATE SEQUENCE unowned', %app);
$n1->fails('ALTER SEQUENCE unowned OWNED BY nobody', '42601', qr/invalid OWNED BY/, 'a name other than NONE', %app);
$n1->fails('ALTER SEQUENCE k OWNED BY invoice.no', '55000', qr/same owner/, "another role's table", %app);
$n1->fails('ALTER SEQUENCE k OWNED BY NONE', '42501', qr/must be owner/, "another role's sequence", user => 'other');
$n1->sql('SET paxos.ddl = tables; CREATE TABLE here (id int) USING heap; RESET paxos.ddl', %app);
$n1->fails('ALTER SEQUENCE k OWNED BY here.id', '0A000', qr/local table/, 'a local table', %app);
$n1->sql('DROP TABLE here');

# It follows its table.
$n2->sql('TRUNCATE t RESTART IDENTITY', %app);
is($n3->sql(q{SELECT nextval('k')}), '1', 'RESTART IDENTITY');
$n1->sql('CREATE SCHEMA moved; CREATE TABLE moved.k (id int)');
$n2->fails('ALTER TABLE t SET SCHEMA moved', '42P07', qr/"k" already exists/, 'its name must be free in a new schema');
$c->misses_the_log($n3, sub { $n1->sql($_) for 'DROP TABLE moved.k', 'ALTER TABLE t SET SCHEMA moved', 'ALTER TABLE moved.t OWNER TO other' });
is(everywhere(q{SELECT relowner::regrole FROM pg_class WHERE oid = 'moved.k'::regclass}), 'other', 'SET SCHEMA and OWNER TO, also in a snapshot');
is(owned('moved.t', 'k'), 'moved.k', 'which keeps the owning column');
$n2->sql('REASSIGN OWNED BY other TO app');
$n2->sql('ALTER TABLE moved.t DROP k');
is(is_there('moved.k'), 'f', 'DROP COLUMN');
$n1->sql(q{CREATE TABLE user_of_s (id int DEFAULT nextval('moved.s')); CREATE VIEW last_of_s AS SELECT last_value FROM moved.s});
$n3->fails('DROP TABLE moved.t', '2BP01', qr/other objects depend/, 'DROP TABLE, if something else uses the sequence');
$n3->sql('DROP TABLE moved.t CASCADE');
is(is_there('moved.s') . is_there('last_of_s') . is_there('user_of_s'), 'fft', 'with CASCADE');
is(everywhere(q{SELECT count(*) FROM paxos.object WHERE classid = 'pg_class'::regclass AND NOT EXISTS (SELECT FROM pg_class WHERE oid = objid)}),
	'0', 'nothing is left of them');

# What must not depend on a table cannot use its sequence.
$n1->sql(q{CREATE SEQUENCE for_domain; CREATE DOMAIN numbered AS int DEFAULT nextval('for_domain'); CREATE SEQUENCE for_local});
$n1->fails('ALTER SEQUENCE for_domain OWNED BY user_of_s.id', '0A000', qr/would depend on a consensus table/, 'a domain');
$n2->sql(q{SET paxos.ddl = tables; CREATE TABLE here (id int DEFAULT nextval('for_local')) USING heap; RESET paxos.ddl});
$n1->fails('ALTER SEQUENCE for_local OWNED BY user_of_s.id', '55000', qr/of this node uses sequence/, 'a local table of another node');
$n2->sql('DROP TABLE here');
$n2->fails(q{SET paxos.ddl = tables; CREATE TABLE here (id int DEFAULT nextval('invoice_no')) USING heap; RESET paxos.ddl}, '0A000', qr/would depend/, 'a new local table');

# Serial columns
$n1->sql("CREATE TABLE $_ (id serial PRIMARY KEY, v int)", %app) for qw(a b c d e f g away);
$n1->sql('INSERT INTO a DEFAULT VALUES; GRANT SELECT ON a TO other', %app);
$n1->fails('CREATE TABLE foreign_copy (LIKE a INCLUDING ALL)', '0A000', qr/cannot be used/, "another role does not change a's sequence", user => 'other');
$n2->sql('CREATE TABLE a2 (LIKE a INCLUDING ALL)', %app);
is($n3->sql('INSERT INTO a2 DEFAULT VALUES RETURNING id') . $n1->sql('INSERT INTO a DEFAULT VALUES RETURNING id'), '23', 'LIKE shares the sequence');
$n2->sql(<<'END', %app);
BEGIN;
ALTER TABLE b RENAME TO b_old;
CREATE TABLE b (id int NOT NULL DEFAULT nextval('b_id_seq'), v int) PARTITION BY LIST (v);
CREATE TABLE b1 PARTITION OF b DEFAULT;
ALTER SEQUENCE b_id_seq OWNED BY b.id;
DROP TABLE b_old;
COMMIT;
END
is(owned('b', 'id') . $n3->sql('INSERT INTO b1 (v) VALUES (1) RETURNING id'), 'public.b_id_seq1', 'a partitioned table takes the place of another');
$n1->sql($_, %app) for 'ALTER TABLE c ALTER id TYPE text', 'ALTER TABLE d DROP CONSTRAINT d_pkey, ALTER id DROP NOT NULL',
  'ALTER SEQUENCE e_id_seq OWNED BY NONE', 'DROP TABLE e', 'DROP SEQUENCE f_id_seq, g_id_seq CASCADE';
is($n2->sql('INSERT INTO c DEFAULT VALUES RETURNING id, pg_typeof(id)'), '1|text', 'another type');
is(is_there('e_id_seq') . is_there('f_id_seq') . is_there('g_id_seq'), 'tff', 'OWNED BY NONE, and DROP of several');
$n3->sql('INSERT INTO away DEFAULT VALUES');
$c->misses_the_log($n3, sub { $n1->sql($_, %app) for 'CREATE TABLE away2 (LIKE away INCLUDING ALL)', 'GRANT USAGE ON away_id_seq TO other' });
cmp_ok($n3->sql('INSERT INTO away2 DEFAULT VALUES RETURNING id'), '>', 1, 'a snapshot replaces a part of a table with an object');
is(owned('away', 'id'), 'public.away_id_seq', 'of the same name');

$n1->sql('CREATE TABLE replaced (id int)');
$c->await_equal;
$c->misses_the_log($n3, sub { $n1->sql(q{DROP TABLE replaced; CREATE TYPE replaced AS ENUM ('x')}) });
is($n3->sql(q{SELECT 'x'::replaced}), 'x', 'and a table with a type');

# Scripts give away all tables, and then all sequences.
$n1->sql('CREATE TABLE given (id serial PRIMARY KEY)');
$n1->fails('ALTER SEQUENCE given_id_seq OWNER TO app', '0A000', qr/cannot change owner of sequence/, "PostgreSQL's error for another owner than the table's");
is($n1->try('ALTER TABLE given OWNER TO app; ALTER SEQUENCE given_id_seq OWNER TO app; ALTER SEQUENCE given_id_seq SET LOGGED; ALTER INDEX given_pkey OWNER TO app')->{err},
	'', 'the same owner is accepted');

# The default of a temporary table gives way.
$n1->sql('CREATE TABLE staged (id serial PRIMARY KEY, v serial)');
my $loader = $n2->session;
is($loader->query('CREATE TEMP TABLE stage (LIKE staged INCLUDING ALL); INSERT INTO stage DEFAULT VALUES RETURNING id'), '1', 'a temporary copy');
$n2->fails('DROP TABLE staged', '2BP01', qr/other objects depend/, 'DDL on its own node sees it');
$n1->sql($_) for 'ALTER TABLE staged DROP v', 'DROP TABLE staged';
is(is_there('staged'), 'f', 'DDL from another node is applied');
is($loader->query(q{SELECT count(*), (SELECT count(*) FROM pg_attrdef WHERE adrelid = 'stage'::regclass) FROM stage}), '1|0', 'and drops the defaults');
$n1->sql('CREATE SEQUENCE staged_no');
$loader->query(q{ALTER TABLE stage ALTER id SET DEFAULT nextval('staged_no')});
$n1->sql('ALTER SEQUENCE staged_no INCREMENT 2; DROP SEQUENCE staged_no');
is(is_there('staged_no'), 'f', 'so is DROP SEQUENCE');
$loader->end;

like($n1->try('CREATE UNLOGGED SEQUENCE unlogged')->{err}, qr/NOTICE: .*UNLOGGED is ignored/, 'UNLOGGED is ignored');
is(everywhere(q{SELECT relpersistence FROM pg_class WHERE relname = 'unlogged'}), 'p', 'as it is for a table');

PaxosSchema::same_after_snapshot($c);
$n1->sql(q{SELECT paxos_set_sequence_mode(pg_get_serial_sequence('a2', 'id'), 'interleaved')});
isnt($n1->sql_after_barrier('INSERT INTO a2 DEFAULT VALUES RETURNING id'), $n2->sql_after_barrier('INSERT INTO a2 DEFAULT VALUES RETURNING id'),
	'such a sequence can be interleaved');
PaxosSchema::same_after_snapshot($c);
done_testing;
