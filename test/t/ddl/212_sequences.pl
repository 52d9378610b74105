# Interleaved sequences of their own, on all nodes: no number is drawn twice, whatever becomes of a node; and
# what a dump of an ordinary database makes of a cluster.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.sequences = interleaved');
$c->await_leader;
my @n = $c->nodes;

$n[0]->sql($_) for q{SET paxos.ddl = 'all'; CREATE SEQUENCE no; CREATE SEQUENCE blocks INCREMENT BY 10; CREATE SEQUENCE gone}, 'CREATE TABLE drawn (v bigint) USING paxos',
  q{CREATE TABLE ticket (no bigint DEFAULT nextval('no') PRIMARY KEY, n int) USING paxos};
$_->sql_after_barrier("INSERT INTO ticket (n) VALUES ($_->{number})") for @n;
is($c->same_everywhere(q{SELECT string_agg(definition, '; ' ORDER BY identity) FROM paxos.objects WHERE identity <> 'public.gone'}, 'definitions'),
	'CREATE SEQUENCE public.blocks AS bigint INCREMENT BY 10 MINVALUE 1 MAXVALUE 9223372036854775807 START WITH 1 CACHE 1; CREATE SEQUENCE public.no AS bigint INCREMENT BY 1 MINVALUE 1 MAXVALUE 9223372036854775807 START WITH 1 CACHE 1', 'what was asked for');

sub draw
{
	my ($when) = @_;
	$c->await_equal;	# who draws while the sequence is altered has to make way
	my @h = map { $_->start_sql("INSERT INTO drawn SELECT nextval('no') FROM generate_series(1, 200)") } @n, @n;
	$n[ $_ % @n ]->finish_sql($h[$_])->{ok} || die "not drawn\n" for 0 .. $#h;
	is($c->same_everywhere('SELECT count(*) - count(DISTINCT v) FROM drawn', $when), 0, 'no number twice');
	return;
}
draw('on all nodes at once');

# Blocks of ten, as an application takes them that asks once for ten numbers.
my @blocks = map { my $n = $_; map { $n->sql("SELECT nextval('blocks')") } 1 .. 4 } @n;
my %taken = map { my $first = $_; map { $first + $_ => 1 } 0 .. 9 } @blocks;
is(scalar(keys %taken), 120, "blocks of ten do not overlap (@blocks)");

# Said on one node, heard on all.
$n[1]->sql("SELECT setval('no', 50000)");
cmp_ok($_->sql_after_barrier("SELECT nextval('no')"), '>', 50000, "setval(): node $_->{number}") for @n;
$n[1]->sql(q{CREATE FUNCTION pg_temp.up() RETURNS bigint LANGUAGE sql AS $$SELECT setval('no', 60000)$$; SELECT pg_temp.up()});
cmp_ok($_->sql_after_barrier("SELECT nextval('no')"), '>', 60000, "setval() in a function that could be inlined: node $_->{number}") for @n;
$n[2]->sql('ALTER SEQUENCE no RESTART WITH 70000 CACHE 3');
draw('behind ALTER SEQUENCE');

# A node that has drawn more than others loads a snapshot: what it has given it knows, although the
# sequence has been altered meanwhile; and what others have said it hears.
$n[2]->sql("INSERT INTO drawn SELECT nextval('no') FROM generate_series(1, 3000)");
$c->misses_the_log($n[2], sub {
	$n[0]->sql($_)
	  for "SELECT setval('blocks', 900000)", 'ALTER SEQUENCE no CACHE 1', 'ALTER SEQUENCE blocks RENAME TO tens', 'GRANT USAGE ON SEQUENCE no TO PUBLIC', 'DROP SEQUENCE gone';
});
cmp_ok($n[2]->sql("SELECT nextval('tens')"), '>', 900000, 'a node that was away goes on behind it');
is($n[2]->sql(q{SELECT string_agg(identity, ' ' ORDER BY identity) FROM paxos.objects}), 'public.no public.tens', 'and has them as they are');
draw('behind a snapshot');

my $new = $c->add_newcomer('four', cut => 10);
push @n, $new;
cmp_ok($new->sql("SELECT nextval('tens')"), '>', 900000, 'a newcomer begins behind what was said');
draw('with a newcomer');

$n[1]->fails('DROP SEQUENCE no', '2BP01', qr/other objects depend on it/, 'a table needs it');
$n[1]->sql('DROP TABLE ticket; DROP SEQUENCE no, tens');
is($c->same_everywhere("SELECT count(*) FROM pg_class WHERE relkind = 'S' AND relnamespace = 'public'::regnamespace", 'they go everywhere'), 0, 'all of them');

# ---- a schema that each node has made for itself ----
$_->sql('CREATE SCHEMA app') for @n;
$n[0]->sql('CREATE TABLE app.a (id serial PRIMARY KEY) USING paxos; CREATE TABLE app.b (a int REFERENCES app.a) USING paxos; CREATE TABLE app.own (id int)');
$n[0]->sql('DROP SCHEMA app CASCADE');
is($c->same_everywhere("SELECT count(*) FROM pg_class WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = 'app')", 'DROP SCHEMA ... CASCADE'), 0, 'what was in it is gone everywhere');
$n[0]->sql(q{SET paxos.ddl = 'all'; CREATE SCHEMA app; CREATE TABLE app.a (id int) USING paxos});
is($c->same_everywhere("SELECT count(*) FROM paxos.objects WHERE identity = 'app'", 'made again, for all nodes'), 1, 'those that were left become it');
$n[1]->sql_after_barrier('DROP SCHEMA app CASCADE');

# ---- the dump of an ordinary database ----
$n[0]->sql('CREATE DATABASE shop');
$n[0]->sql(<<'SQL', database => 'shop');
CREATE SCHEMA s;
CREATE TYPE s.mood AS ENUM ('sad', 'glad');
CREATE SEQUENCE s.ticket_no START 7;
CREATE FUNCTION s.touched() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := NEW.n + 1; RETURN NEW; END';
CREATE TABLE s.customer (id serial PRIMARY KEY, name text UNIQUE, mood s.mood DEFAULT 'glad', n int DEFAULT 0);
CREATE TABLE s.buy (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int NOT NULL REFERENCES s.customer ON DELETE CASCADE, ticket bigint DEFAULT nextval('s.ticket_no'), at date) ;
CREATE TABLE s.measure (at date NOT NULL, v int) PARTITION BY RANGE (at);
CREATE TABLE s.measure_old PARTITION OF s.measure FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE INDEX buy_at ON s.buy (at);
CREATE VIEW s.glad AS SELECT * FROM s.customer WHERE mood = 'glad';
INSERT INTO s.customer (name) SELECT 'c' || i FROM generate_series(1, 40) i;
INSERT INTO s.buy (customer) SELECT id FROM s.customer;
INSERT INTO s.measure VALUES ('2020-05-05', 1);
CREATE TRIGGER touched BEFORE UPDATE ON s.customer FOR EACH ROW EXECUTE FUNCTION s.touched();
SQL
$n[0]->run('a dump', 'pg_dump', '-h', '127.0.0.1', '-p', $n[0]{port}, '-U', 'postgres', '-f', "$c->{dir}/shop.sql", 'shop');
my $dump = PaxosCluster::Node::slurp("$c->{dir}/shop.sql");
like($dump, qr/^SET default_table_access_method = heap;/m, 'it says heap');
$n[1]->sql("$dump\n", options => '-c paxos.ddl=database');
is($c->same_everywhere("SELECT count(*) FROM paxos.tables t JOIN pg_class c ON c.oid = t.relid WHERE relnamespace = 's'::regnamespace", 'restored with paxos.ddl = database'), 4, 'its tables are consensus tables');
is($c->same_everywhere('SELECT count(*), sum(customer) FROM s.buy', 'rows'), '40|820', 'with their rows');
for my $n (@n)
{
	my $r = $n->sql_after_barrier("INSERT INTO s.customer (name) VALUES ('new $n->{number}') RETURNING id");
	cmp_ok($r, '>', 40, "node $n->{number} inserts at once");
	cmp_ok($n->sql("INSERT INTO s.buy (customer) VALUES ($r) RETURNING ticket"), '>', 46, 'with a ticket of its own');
}
is($c->same_everywhere('SELECT count(*) - count(DISTINCT ticket) FROM s.buy', 'tickets'), 0, 'none twice');

# ---- GRANT ... ON TABLE can name a sequence, which lacks most privileges of tables ----
my $granter = ($c->nodes)[0];
my $acls = q{SELECT string_agg(relacl[2]::text, ' ' ORDER BY relname) FROM pg_class WHERE relname IN ('open', 'open_id_seq')};
$granter->sql('CREATE TABLE open (id serial PRIMARY KEY) USING paxos');
$granter->sql('GRANT DELETE ON open_id_seq TO PUBLIC');
$granter->sql('GRANT SELECT, INSERT ON open, open_id_seq TO PUBLIC');
is($c->same_everywhere($acls, 'privileges'), '=ar/postgres =r/postgres', 'those that it lacks are ignored');
$granter->fails('GRANT SELECT (last_value) ON open_id_seq TO PUBLIC', '0A000', qr/column privileges/, 'those on its columns are rejected');
$c->await_equal;
PaxosSchema::same_after_snapshot($c);
done_testing();
