# Existing software on consensus tables, several nodes: foreign keys beside other clauses, setval()
# that all nodes follow, functions of one session, extensions that have tables.
#
# Fails without each of these:
#	a learner that starts has a snapshot when it looks at domains (look_at_definitions), here those of
#	  earthdistance ("they stay ordinary")
use strict;
use warnings;
use File::Basename qw(dirname);
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;

# ---- foreign keys in any clause: all or nothing, on all nodes ----
$n[0]->sql($_)
  for 'CREATE TABLE author (id int PRIMARY KEY) USING paxos', 'CREATE TABLE book (id serial PRIMARY KEY, title text) USING paxos',
  'INSERT INTO author VALUES (1)', "INSERT INTO book (title) VALUES ('a')";
$n[1]->sql_after_barrier('ALTER TABLE book ADD author_id int DEFAULT 1 REFERENCES author, ADD year int, ADD part_of int REFERENCES book');
my $keys = q{SELECT string_agg(conname || ' ' || pg_get_constraintdef(oid), ', ' ORDER BY conname) FROM pg_constraint WHERE conrelid = 'book'::regclass AND contype = 'f'};
is($c->same_everywhere($keys, 'foreign keys'),
	'book_author_id_fkey FOREIGN KEY (author_id) REFERENCES author(id), book_part_of_fkey FOREIGN KEY (part_of) REFERENCES book(id)', 'as they were said');
$n[2]->fails('ALTER TABLE book ADD reader_id int DEFAULT 5 REFERENCES author, ADD lent date', '23503', qr/book_reader_id_fkey/, 'rows do not allow it');
is($c->same_everywhere(q{SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = 'book'::regclass AND attnum > 0}, 'columns'),
	'id title author_id year part_of', 'none of its clauses took effect');
$n[2]->fails('INSERT INTO book (author_id) VALUES (9)', '23503', qr/book_author_id_fkey/, 'the key holds');

# The table referred to has changed at an earlier slot, which this node has not applied yet.
is($c->overtake($n[1], 'ALTER TABLE author ADD name text', $n[0], 'ALTER TABLE book ADD editor_id int REFERENCES author, ADD edited date')->{err},
	'', 'it is begun anew');
is($c->same_everywhere("SELECT count(*) FROM pg_constraint WHERE conname = 'book_editor_id_fkey'", 'the key'), 1, 'and made');

# ---- an index of a large table ----
$n[0]->sql("INSERT INTO book (title) SELECT repeat('x', 1000) FROM generate_series(1, 9000)");
like($n[0]->try('CREATE INDEX book_title ON book (title)')->{err}, qr/NOTICE:.*"book" has \d+ MB: writes wait on all nodes/, 'who has to wait is told so');
is($c->same_everywhere("SELECT count(*) FROM pg_indexes WHERE indexname = 'book_title'", 'the index'), 1, 'there');

# ---- setval() raises an interleaved sequence on all nodes, wherever it is said; no number is given twice ----
$n[0]->sql('SET paxos.sequences = interleaved; CREATE TABLE r (id serial PRIMARY KEY, n int) USING paxos');
$n[0]->sql('INSERT INTO r SELECT i, 0 FROM generate_series(1, 100) i');
is($n[1]->sql_after_barrier("SELECT setval('r_id_seq', max(id)) FROM r"), 100, 'setval() answers as ever');
for my $n (@n)
{
	$n->sql_after_barrier("INSERT INTO r (n) VALUES ($n->{number})");
	my $id = $n->sql("SELECT id FROM r WHERE n = $n->{number}");
	cmp_ok($id, '>', 100, "node $n->{number} goes on behind it");
	is($id % 32, $n->{number}, 'with a number of its own');
}
my $block = $n[2]->session;
$block->query("BEGIN; INSERT INTO r VALUES (5000, 9); SELECT setval('r_id_seq', 5000); COMMIT;");
$block->close;
cmp_ok($_->sql_after_barrier("SELECT nextval('r_id_seq')"), '>', 5000, "in a block: node $_->{number}") for @n;
$n[0]->sql("SELECT setval('r_id_seq', 10)");
is($n[0]->sql("SELECT nextval('r_id_seq')"), 33, 'a smaller value is for one node');
cmp_ok($n[1]->sql_after_barrier("SELECT nextval('r_id_seq')"), '>', 5000, 'and not for others');

# While others draw.
$n[0]->sql('CREATE TABLE drawn (id bigint) USING paxos');
my @draw = map { $_->start_sql("INSERT INTO drawn SELECT nextval('r_id_seq') FROM generate_series(1, 3000)") } @n, @n;
$n[$_ % 3]->sql("SELECT setval('r_id_seq', ${_}000000)") for 1 .. 20;
is($_->{err}, '', 'drawn') for map { $n[ $_ % 3 ]->finish_sql($draw[$_]) } 0 .. $#draw;
is($c->same_everywhere("SELECT count(*) - count(DISTINCT id) FROM drawn", 'twice'), 0, 'no number twice');

# A crash: what the learner has raised is not forgotten.
$n[1]->sql_after_barrier("SELECT setval('r_id_seq', 90000000)");
$n[0]->sql('SELECT paxos_barrier()');
$n[0]->stop('immediate');
$n[0]->start;
$n[0]->poll_sql('SELECT paxos_barrier() > 0');
cmp_ok($n[0]->sql("SELECT nextval('r_id_seq')"), '>', 90000000, 'behind a crash, too');

# ---- xmin as the version of a row: read on one node, saved on another ----
$n[0]->sql($_) for 'CREATE TABLE page (id int PRIMARY KEY, body text, read_at timestamptz, part float8) USING paxos', "INSERT INTO page VALUES (1, 'a', '2020-01-01 12:00+00', 0.1)";
my $version = $c->same_everywhere('SELECT xmin FROM page', 'xmin');
is($n[2]->sql("SET timezone = 'Asia/Tokyo'; SET datestyle = german; SET extra_float_digits = 0; SELECT xmin FROM page"), $version, '... whatever a session has set');
my $next = $n[1]->sql("UPDATE page SET body = 'b' WHERE id = 1 AND xmin = '$version' RETURNING xmin");
is($c->same_everywhere('SELECT xmin FROM page', 'the next version'), $next, 'as the change has returned it');
is($n[2]->sql("UPDATE page SET body = 'c' WHERE id = 1 AND xmin = '$version' RETURNING body"), '', 'who has read an older one does not overwrite it');
my @saves = map { $_->start_sql("UPDATE page SET body = 'by node $_->{number}' WHERE id = 1 AND xmin = '$next' RETURNING body") } @n;
my @saved = grep { $_ ne '' } map { $n[$_]->finish_sql($saves[$_])->{out} } 0 .. $#saves;
is(scalar(@saved), 1, 'of three at once one succeeds');
is($c->same_everywhere('SELECT body FROM page', 'its row'), $saved[0], 'and is there');

# ---- a function of one session, over a row type ----
my $s = $n[0]->session;
$s->query("CREATE FUNCTION pg_temp.f(r) RETURNS int LANGUAGE sql AS 'SELECT 1';");
is($s->query("BEGIN; DROP FUNCTION pg_temp.f(r);"), '', 'a client drops it, and waits');
$n[1]->sql_after_barrier('DROP TABLE r');
$n[0]->poll_sql("SELECT to_regclass('r') IS NULL");
pass('and keeps no learner from dropping the table');
$s->close;

# ---- an extension that a program creates stays on its node ----
my $has_hstore = sub { join ' ', map { $_->sql_after_barrier(q{SELECT count(*) FROM pg_extension WHERE extname = 'hstore'}) } @n[ 0, 1 ] };
$n[1]->sql(q{SET paxos.ddl = 'database'; BEGIN; CREATE EXTENSION hstore; ROLLBACK});
is($has_hstore->(), '0 0', 'ROLLBACK undoes CREATE EXTENSION');
like($n[1]->try(q{SET paxos.ddl = 'database'; CREATE EXTENSION hstore})->{err}, qr/WARNING: .*on this node only/, 'it warns who has asked for all nodes');
is($has_hstore->(), '0 1', 'and stays on its node');
is($_->try('CREATE EXTENSION earthdistance CASCADE')->{err} =~ s/^(?!WARNING).*\n?//gmr, '', 'others get no warning') for @n;
$n[1]->sql('CREATE TABLE spot (id int PRIMARY KEY, at earth) USING paxos');
$_->sql('CREATE ROLE visitor LOGIN') for @n;
$n[1]->fails(q{SET paxos.ddl = 'database'; CREATE EXTENSION amcheck}, '42501', qr/permission denied to create extension/, 'nobody may more than before', user => 'visitor');

# ---- an extension with tables ----
my $private = "$c->{dir}/stage";
is(system('cp', '-a', '--no-preserve=ownership', stage(), $private), 0, 'a PostgreSQL of our own');
my ($directory) = split /\n/, qx(find $private -name paxos_ext.control -printf '%h\\n');
write_file("$directory/shelf.control", "default_version = '1.0'\n");
write_file("$directory/shelf--1.0.sql", "CREATE TABLE shelf (id serial PRIMARY KEY, v text);\nCREATE TABLE board AS SELECT 1 AS id;\nCREATE SEQUENCE shelf_no;\nCREATE FUNCTION shelved(shelf) RETURNS int LANGUAGE sql AS 'SELECT 1';\n");
write_file("$directory/shelf--1.0--1.1.sql", "ALTER TABLE shelf ADD w int;\nCREATE TABLE more (id int REFERENCES shelf);\n");
$n[0]->stop;
$n[0]->run_build($private . substr($PaxosCluster::BINDIR, length stage()));
$n[0]->start;
$c->await_followers;
for my $settings ('SET default_table_access_method = paxos', q{SET default_table_access_method = paxos; SET paxos.ddl = 'all'}, q{SET paxos.ddl = 'database'})
{
	$n[0]->sql("$settings; CREATE EXTENSION shelf VERSION '1.0'; ALTER EXTENSION shelf UPDATE TO '1.1'");
	is($n[0]->sql(q{SELECT string_agg(relname || ' ' || amname, ', ' ORDER BY relname) FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname IN ('shelf', 'board', 'more')}),
		'board heap, more heap, shelf heap', "$settings: they stay ordinary");
	$n[0]->sql('DROP EXTENSION shelf');
}
$c->await_equal;

done_testing();

sub stage { return $PaxosCluster::BINDIR =~ m{^(.*?)/usr/} ? $1 : dirname($PaxosCluster::BINDIR); }
sub write_file { my ($name, $text) = @_; open my $f, '>', $name or die "$name: $!\n"; print $f $text; close $f; return; }
