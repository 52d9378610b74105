# Beside a member of 1.3, commands keep the results that it gives them, and no column gets a table's row type.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $previous, $previous ], conf => 'wal_level = logical');
my ($new, $old) = $c->nodes;

sub upgrade
{
	my ($node) = @_;
	$node->restart_with(undef);
	$c->await_followers;
	$node->sql('ALTER EXTENSION paxos_ext UPDATE');
	$c->await_equal;
	return;
}

$old->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE TABLE note (id int PRIMARY KEY, v text); CREATE INDEX ON note USING brin (v)',
  q{INSERT INTO note VALUES (1, 'a'), (2, 'z')};
upgrade($new);

# Between 'a' and 'z', it is in no summary.
my $long = $new->sql(q{SELECT 'm' || string_agg(md5(i::text), '') FROM generate_series(1, 200) i});
$new->fails("BEGIN; INSERT INTO note VALUES (3, '$long'); COMMIT", '54000', qr/index row size/, 'an upgraded origin rejects a value that is too long for BRIN');
$old->sql($_) for "INSERT INTO note VALUES (3, '$long')", 'CREATE INDEX ON note USING brin (v)';
is($new->sql_after_barrier('SELECT count(*) FROM note'), 3, 'but applies the commands of 1.3 as that does');
$new->fails($_, '0A000', qr/version 1\.4 on all members/, "$_: rejected")
  for 'CREATE TABLE history (old note)', 'CREATE MATERIALIZED VIEW copied AS SELECT n FROM note n';

# Only format 6 can tell logical decoding to skip a rewrite.
$new->sql('CREATE TABLE sale AS SELECT generate_series(1, 3) AS id');
$new->sql('ALTER TABLE sale ADD receipt serial');
$old->sql_after_barrier('ALTER TABLE sale ADD coin int DEFAULT random() * 0 + 1');
is($c->same_everywhere('SELECT count(DISTINCT receipt), sum(coin) FROM sale', 'rewrites'), '3|3', 'each version applies those of the other');

upgrade($old);
$new->poll_sql('SELECT min(protocol_speaks) FROM paxos.cluster', $PaxosCluster::PROTOCOL);
$new->fails("INSERT INTO note VALUES (4, '$long')", '54000', qr/index row size/, 'after the upgrade, the fast path rejects it, too');
is($new->try('REINDEX TABLE note')->{err}, '', 'a stored value does not hinder maintenance');
$new->sql('CREATE TABLE history AS SELECT n FROM note n');
is($old->sql_after_barrier('SELECT sum((n).id) FROM history'), 6, 'and a column can have a row type');
done_testing;
