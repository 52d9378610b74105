# PREPARE TRANSACTION on one node, COMMIT PREPARED on another: what is kept, and what is refused (src/features/prepared).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 4\n");
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE TABLE mine (id int); CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos;
CREATE TABLE child (id int PRIMARY KEY, t int REFERENCES t DEFERRABLE INITIALLY DEFERRED) USING paxos;
GRANT ALL ON t TO alice;
SQL
$c->await_equal;

sub prepared { my ($gid, $sql) = @_; return "BEGIN; $sql; PREPARE TRANSACTION '$gid';" }
sub rows_are
{
	my ($query, $wanted, $name) = @_;
	return is($c->same_everywhere($query, "$name: the nodes agree"), $wanted, $name);
}

is( $n1->sql(
		prepared('set', "SET work_mem = '7MB'; SET LOCAL lock_timeout = '7s'; SET ROLE alice; INSERT INTO t VALUES (1, 'a')")
		  . "SELECT current_setting('work_mem'), current_setting('lock_timeout'), current_user, count(*) FROM t"),
	'7MB|0|alice|0',
	'SET outlasts PREPARE, SET LOCAL does not, and the row is not visible');
is($n3->sql('SELECT gid, owner, database FROM pg_prepared_xacts'), 'set|alice|postgres', 'another node lists it at once');
$n2->fails(prepared('set', 'INSERT INTO t VALUES (2)'), '42710', qr/already in use/, 'its name is taken');
$n2->fails(prepared('set', 'INSERT INTO mine VALUES (2)'), '42710', qr/already in use/, 'for local transactions, too');
$n2->fails("COMMIT PREPARED 'set'", '42501', qr/permission denied/, 'another role cannot finish it', user => 'bob');
$n2->fails('GRANT pg_read_all_data TO bob; SET ROLE bob; TABLE paxos.prepared', '42501', qr/BYPASSRLS/, 'its rows are no way around row-level security');
$n2->fails("BEGIN; COMMIT PREPARED 'set'", '25001', qr/inside a transaction block/, 'nor can a block');
is($n2->sql("COMMIT PREPARED 'set'; SELECT v FROM t", user => 'alice'), 'a', 'its owner can, and sees the row');
$n3->fails("ROLLBACK PREPARED 'set'", '42704', qr/does not exist/, 'it is finished once');

$n1->sql(prepared('savepoints', <<'SQL'));
INSERT INTO child VALUES (1, 3); SAVEPOINT a; INSERT INTO t VALUES (2); ROLLBACK TO a; SAVEPOINT b; INSERT INTO t VALUES (3)
SQL
$n2->sql("COMMIT PREPARED 'savepoints'");
rows_are('SELECT array_agg(id ORDER BY id) FROM t', '{1,3}', 'open savepoints count, those rolled back do not');
for my $savepoint ('', 'SAVEPOINT a;')
{
	my $s = $n1->session;
	like($s->query(prepared('orphan', "$savepoint INSERT INTO child VALUES (2, 99)")), qr/23503/, "deferred constraints are checked by PREPARE $savepoint");
	is($s->query('SELECT count(*) FROM pg_prepared_xacts'), 0, 'and the error ends the block');
}

my %refused = (
	'INSERT INTO mine VALUES (1)' => qr/local objects/,
	'LOCK mine' => qr/local objects/,
	'CREATE TABLE other (id int)' => qr/local objects/,
	'SELECT lo_create(0)' => qr/local objects/,
	'CREATE TEMP TABLE fleeting (id int)' => qr/temporary/,
	'NOTIFY somebody' => qr/NOTIFY/,
	'DECLARE c CURSOR WITH HOLD FOR SELECT 1' => qr/WITH HOLD/,
	'SELECT pg_advisory_xact_lock(1)' => qr/advisory/);
$n1->fails(prepared('no', "SELECT FROM t; $_"), '0A000', $refused{$_}, "refused with $_") for sort keys %refused;

$n1->sql(prepared('local', 'INSERT INTO mine VALUES (1)'));
is(join('|', map { $_->sql('SELECT count(*) FROM pg_prepared_xacts') } $n1, $n2), '1|0', 'a local transaction stays on its node');
is($n1->sql("COMMIT PREPARED 'local'; SELECT count(*) FROM mine"), 1, 'and is finished there');

$n1->sql(prepared('large', "INSERT INTO t SELECT i, repeat(md5(i::text), 30) FROM generate_series(100, 20099) i"));
$n2->sql(prepared('read', 'SELECT count(*) FROM child'));
$n3->sql("COMMIT PREPARED 'large'; COMMIT PREPARED 'read'");
$n1->sql(prepared('large', "DELETE FROM t WHERE id >= 100"));
$n2->sql("ROLLBACK PREPARED 'large'");
rows_are('SELECT count(*), (SELECT count(*) FROM paxos.set_part) FROM t', '20002|0', 'large sets are committed or forgotten');

$n1->sql(prepared('ddl', 'CREATE TABLE fresh (id int PRIMARY KEY) USING paxos; INSERT INTO fresh VALUES (1); ALTER TABLE child ADD n int'));
rows_are("SELECT to_regclass('fresh') IS NULL", 't', 'prepared DDL is not visible');
$n2->fails("SET lock_timeout = 100; DROP TABLE child", '55P03', qr/prepared transaction "ddl"/, 'other DDL waits');
$n3->sql("COMMIT PREPARED 'ddl'");
rows_are('SELECT count(*), count(n) FROM fresh, child', '1|0', 'and is committed with its rows');

$_->sql('DROP TABLE mine') for $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql("SELECT lo_from_bytea(5000, 'old')");
$n1->sql(prepared('object', "SELECT lo_put(5000, 0, 'new'), lo_from_bytea(5001, 'more')") . prepared('empty', 'SELECT 1'));
rows_are("SELECT encode(lo_get(5000), 'escape')", 'old', 'a prepared change of a large object is not visible');
$n2->sql("COMMIT PREPARED 'object'; COMMIT PREPARED 'empty'");
rows_are("SELECT encode(lo_get(5000) || lo_get(5001), 'escape')", 'newmore', 'until it is committed');
for my $sql ('SELECT pg_current_xact_id()', 'SAVEPOINT s; SELECT txid_current(), pg_advisory_lock(7)')
{
	$n1->sql(prepared('branch', $sql));
	is($n2->try("COMMIT PREPARED 'branch'")->{err}, '', "another node finishes a branch of $sql") or $n1->sql("ROLLBACK PREPARED 'branch'");
}
$n1->sql('SET paxos.ddl = tables;' . prepared('catalog', 'CREATE SCHEMA only_here') . "COMMIT PREPARED 'catalog'");
is($n1->sql(q{SELECT to_regnamespace('only_here')}), 'only_here', 'one that has changed only a local catalog loses nothing');
rows_are('SELECT count(*) FROM paxos.prepared', 0, 'nothing is left');
done_testing();
