# A statement that fails because the client's encoding lacks a character has no effect, or says that it has
# (src/features/keyed/scan.c, src/commit/writeset/alone.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
my $latin = 'SET client_encoding = LATIN1;';
$n->sql('SELECT paxos_replicate_database()');
$n->sql(q{CREATE TABLE t (id int PRIMARY KEY, n bigint, s text); INSERT INTO t VALUES (1, 0, chr(8364)); CREATE VIEW U&"v\20AC" AS SELECT n FROM t});
for my $sql ('UPDATE t SET n = n + 1 WHERE id = 1', 'INSERT INTO t VALUES (2, 0, chr(8364))', 'DELETE FROM t WHERE id = 1')
{
	$n->fails("$latin $sql RETURNING s", '22P05', qr/no equivalent/, $sql);
	is($n->sql('SELECT id, n FROM t'), '1|0', '... has changed nothing');
}
is($n->sql("$latin INSERT INTO t VALUES ($_, 'a') RETURNING s"), 'a', "text that can be converted: $_") for '3, 0', '4, paxos_position()';
$n->fails("$latin SELECT current FROM paxos_kv_put('k', to_jsonb(chr(8364)))", '40003', qr/had been committed/, 'the result of a function');
$n->fails("$latin DROP TABLE t CASCADE", '22P05', qr/no equivalent/, 'the notice of DROP');
is($n->sql(q{SELECT count(*), to_regclass('t') FROM paxos.kv}), '1|t', 'only the first has taken effect');

# The input of jsonb has the same SQLSTATE.
$n->sql('CREATE TABLE doc (id int PRIMARY KEY, raw text CHECK (raw::jsonb IS NOT NULL))');
$n->fails($_ . q{INSERT INTO doc VALUES (1, '"\u0000"')}, '22P05', qr/Unicode escape/, "${_}a command that has failed keeps its error") for '', $latin;
done_testing;
