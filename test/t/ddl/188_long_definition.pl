# paxos.statement_timeout is patience with a cluster that decides nothing.  A definition that
# takes long at its slot, an index on a large table for one, is waited for.  Here the learner of a
# node stands still in the place of one that has much to do.
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my @n = $c->nodes;
$n[0]->sql($_) for "CREATE TABLE t (id int PRIMARY KEY, name text) USING paxos", "INSERT INTO t VALUES (1, 'one')";
$c->await_equal;

# The session waits for its slot, for three times the patience if need be.
sub outlasts
{
	my ($s, $time) = @_;
	$n[1]->poll_sql("SELECT now() - query_start > '" . ($time // '3s') . "' FROM pg_stat_activity WHERE pid = $s->{pid}");
}

my $s = $n[1]->session;
$s->query("SET paxos.statement_timeout = '1s'");
my $row;
$n[1]->held_back(sub {
	$s->ask("CREATE INDEX by_name ON t (name)");
	outlasts($s);
	$row = $n[1]->try("SET paxos.row_locks = local; SET paxos.statement_timeout = '3s'; SELECT paxos_kv_put('behind', '1')");
});
is($s->answer, '', 'CREATE INDEX took longer than paxos.statement_timeout, and has succeeded');
is($row->{sqlstate}, '40003', 'with local locks, a row behind it is waited for that long only');
$c->same_everywhere("SELECT indexname FROM pg_indexes WHERE tablename = 't' ORDER BY 1", 'the index is everywhere');

# Who stops waiting is told the truth, and can ask.
my $id;
$n[1]->held_back(sub {
	$s->ask("ALTER TABLE t ADD COLUMN a int");
	outlasts($s);
	$n[1]->sql("SELECT pg_cancel_backend($s->{pid})");
	($id) = $s->answer =~ /ERROR:  40003: outcome of the statement is unknown.*request id (\S+) /s;
});
ok($id, 'cancelled after it was sent: the outcome is unknown');
$n[1]->poll_sql("SELECT applied FROM paxos_outcome('$id')");
$c->same_everywhere("SELECT count(*) FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'a'", 'and it took effect');

# What was tried on a definition that others have changed since is tried anew.
$n[1]->held_back(sub {
	$n[0]->sql("ALTER TABLE t ADD COLUMN b int");
	$s->ask("ALTER TABLE t ADD COLUMN IF NOT EXISTS b int");
	outlasts($s, '1500ms');
});
like($s->answer, qr/\ANOTICE:  42701: column "b" of relation "t" already exists, skipping\n[^\n]*\z/, 'overtaken, and told what there is now');

# So is the table that goes with the statement: it becomes a consensus table before its partition is attached.
$n[0]->sql("SET paxos.ddl = 'all'; CREATE TYPE mood AS ENUM ('good'); CREATE TABLE part (id int, m mood) USING paxos");
$n[1]->sql_after_barrier("CREATE TABLE whole (id int, m mood) PARTITION BY RANGE (id)");
$n[1]->held_back(sub {
	$n[0]->sql("ALTER TYPE mood ADD VALUE 'bad'");
	$s->ask("ALTER TABLE whole ATTACH PARTITION part FOR VALUES FROM (0) TO (9)");
	outlasts($s, '1500ms');
});
like($s->answer, qr/\ANOTICE:  00000: partitioned table "whole" becomes a consensus table, as its partition is\n[^\n]*\z/, 'ATTACH PARTITION, overtaken');
is($c->same_everywhere("SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = 'part'::regclass", 'the whole is on all nodes'), 'whole', 'with its partition');

# A majority that is away decides nothing: that is where patience ends.
$_->sigstop for @n[ 0, 2 ];
like($s->query("CREATE INDEX later ON t (a)"), qr/ERROR:  (?:40003|57P03): /, 'without a majority it ends');
$_->sigcont for @n[ 0, 2 ];
$c->await_followers;

# An end without others: what can never be carried out is not tried for ever.
$n[1]->sql("CREATE SEQUENCE tries; CREATE FUNCTION overtakes() RETURNS event_trigger LANGUAGE plpgsql AS
	\$\$ BEGIN PERFORM nextval('tries'); RAISE serialization_failure USING MESSAGE = 'overtaken'; END \$\$;
	CREATE EVENT TRIGGER always ON ddl_command_start WHEN TAG IN ('CREATE INDEX') EXECUTE FUNCTION overtakes(); ALTER EVENT TRIGGER always ENABLE ALWAYS");
like($s->query("CREATE INDEX never ON t (a)"), qr/ERROR:  40001: overtaken/, 'attempts end with the patience');
cmp_ok($n[1]->sql("SELECT last_value FROM tries"), '>', 2, 'after several');

done_testing();
