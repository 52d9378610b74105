# A transaction can change more rows of a table without a primary key than the other nodes keep in memory
# (apply/match_rows.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $ROWS = 30_000;    # maintenance_work_mem has room for about 5,000
my $c = PaxosCluster->new(nodes => 2, conf => "maintenance_work_mem = 1MB\nwork_mem = 256kB\n");
my ($n1, $n2) = $c->nodes;
$c->await_leader;
$n1->sql(<<"SQL");
CREATE TABLE twice (a int, b text) USING paxos;
CREATE TABLE coded (code int UNIQUE, v int) USING paxos;
INSERT INTO twice SELECT i, 'x' FROM generate_series(1, 2), generate_series(1, $ROWS) i;
INSERT INTO coded SELECT i, 0 FROM generate_series(1, $ROWS) i;
SQL

sub applies
{
	my ($name, $table, $sql) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $rows = "SELECT count(*), md5(string_agg(t::text, ' ' ORDER BY t::text)) FROM $table t";
	$n1->sql($sql);
	return is($n2->sql_after_barrier($rows), $n1->sql($rows), $name);
}

$n2->conf('log_temp_files = 0');
$n2->restart;
$c->await_followers;
applies('new values that other rows had', 'twice', 'UPDATE twice SET a = a + 1');
like($n2->log_since(0), qr/temporary file/, 'the other node uses temporary files');
applies('one of two equal rows', 'twice', 'DELETE FROM twice WHERE ctid IN (SELECT min(ctid) FROM twice WHERE a % 3 > 0 GROUP BY a)');
applies('rows that are locked in two modes, and some of them changed', 'twice', <<'SQL');
BEGIN;
SELECT count(*) FROM (SELECT FROM twice FOR KEY SHARE) s;
SELECT count(*) FROM (SELECT FROM twice FOR UPDATE) s;
UPDATE twice SET b = 'y' WHERE a % 2 = 0;
INSERT INTO twice VALUES (1, 'new');
COMMIT
SQL
applies('new values of a unique column', 'coded', 'UPDATE coded SET code = -code');
applies('and of another one', 'coded', 'UPDATE coded SET v = code');
applies('all rows', 'coded', 'DELETE FROM coded');
unlike($n2->log_since(0), qr/ERROR|was not closed|leak/, 'no attempt has failed');
done_testing;
