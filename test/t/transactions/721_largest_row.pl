# A value of 256 MB reaches another node by the log, and a new member by a snapshot.  A larger row is refused.
#
# Takes long: every node stores the value twice, as a row and in the log.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "default_toast_compression = lz4\npaxos.statement_timeout = '5min'\n");
my ($n1, $n2) = $c->nodes;
$c->await_leader;
$n1->sql('CREATE TABLE doc (id int PRIMARY KEY, t text) USING paxos');
my $md5 = $n1->sql(q{INSERT INTO doc SELECT 1, string_agg(repeat(md5(g::text), 8192), '' ORDER BY g) FROM generate_series(1, 1024) g RETURNING md5(t)});
my $stored = 'SELECT octet_length(t), md5(t) FROM doc';
is($n2->sql_after_barrier($stored), "268435456|$md5", 'by the log');
$n1->fails(q{UPDATE doc SET t = t || repeat('x', 1024 * 1024) WHERE id = 1}, '54000', qr/too large for the replicated log/, 'a megabyte more');

$_->sql_after_barrier('SELECT paxos_truncate_log(0)') for $c->nodes;
my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$n1->sql(q{SELECT paxos_add_member('} . $n3->member_conninfo . q{')});
$n3->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
is($n3->sql($stored), "268435456|$md5", 'by a snapshot');
done_testing;
