# Values are read back without users' functions, whoever stores or sends the rows (src/formats/values/value_check.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest ROLE app', 'GRANT CREATE ON SCHEMA public TO app';
$n->sql(<<'SQL');
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
CREATE DOMAIN short AS bytea CHECK (length(VALUE::text) = 10);
CREATE DOMAIN code AS int;
CREATE TABLE kept (id int PRIMARY KEY, n int, s short, c code);
INSERT INTO kept VALUES (1, 0, 'abcd', 987654321);
GRANT UPDATE (n) ON kept TO app;
CREATE FUNCTION runs_ddl() RETURNS void SECURITY DEFINER SET search_path = '' LANGUAGE sql AS $$COMMENT ON TABLE public.kept IS 'x'$$;
SQL
$n->sql(q{CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'runs as %', current_user; RETURN true; END$$}, user => 'app');

my $i = 0;
for my $sends ('SELECT runs_ddl()', 'DROP OWNED BY guest', 'INSERT INTO t3 TABLE t3')
{
	$i++;
	$n->sql("CREATE DOMAIN d$i AS int; CREATE TYPE c$i AS (a d$i)", user => 'app');
	my $session = $n->session(user => 'app');
	$session->query("BEGIN; CREATE TABLE t$i (v c$i); INSERT INTO t$i VALUES ('(1)')");
	$n->sql("ALTER DOMAIN d$i ADD CHECK (spy(VALUE)) NOT VALID", user => 'app');
	unlike($session->query($sends), qr/runs as/, "$sends: a new constraint does not run");
	$session->close;
}

$n->sql(q{CREATE FUNCTION closed(int) RETURNS bool IMMUTABLE RETURN false; REVOKE ALL ON FUNCTION closed FROM PUBLIC});
$n->sql('CREATE DOMAIN d AS int; CREATE TYPE c AS (a d)', user => 'app');
my $writer = $n->session(user => 'app');
$writer->query(q{BEGIN; CREATE TABLE t (v c); INSERT INTO t VALUES ('(1)')});
$n->sql('ALTER DOMAIN d ADD CHECK (closed(VALUE)) NOT VALID', user => 'app');
like($writer->query('SELECT runs_ddl()'), qr/permission denied for function closed/, "nor does it get the sender's privileges");
$writer->close;

is($n->try('SET bytea_output = escape; UPDATE kept SET n = 1', user => 'app')->{err}, '', "the session's settings do not count for a kept value");
$n->sql(q{ALTER DOMAIN code ADD CHECK (chr(VALUE) <> '') NOT VALID});
my $result = $n->try('UPDATE kept SET n = 3', user => 'app');
is($result->{sqlstate}, '54000', 'a constraint can fail for such a value');
unlike($result->{err}, qr/987654321/, 'but does not quote it');

$n->sql('CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TABLE many (id int PRIMARY KEY, v positive)');
$n->sql('SET paxos.ddl = tables; CREATE TABLE converted (LIKE many INCLUDING ALL) USING heap');
$n->sql('INSERT INTO converted SELECT i, i FROM generate_series(1, 30000) i');
is($n->try("SET statement_timeout = '30s'; $_")->{err}, '', "$_: the checks take linear time")
  for 'INSERT INTO many TABLE converted', 'SET client_min_messages = warning; ALTER TABLE converted SET ACCESS METHOD paxos';
$c->await_equal;

done_testing;
