# The commands of docs/changes.md, carried out as a reader would, on three nodes.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/changes.md");
my @blocks = $page =~ /^```sql\n(.*?)^```/msg;

# The next block, which has this in it.
sub block
{
	my ($part) = @_;
	my $b = shift @blocks // die "docs/changes.md has no more blocks\n";
	index($b, $part) >= 0 or die "docs/changes.md has another block here than one with \"$part\":\n$b";
	return $b;
}

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(block('paxos_record_changes'));
$c->await_equal;

# ---- begin, and follow ----------------------------------------------------------------------------
my ($position) = $n2->sql(block('REPEATABLE READ')) =~ /^(\d+)\nad\|3$/ or die "no copy\n";
my $follow = block('paxos_changes');
$n1->sql("UPDATE stock SET n = 2 WHERE item = 'ad'");
my ($change, $end) = split /\n/, $n3->sql($follow =~ s/9895935/$position/r);
like($change, qr/^\d+\|U\|\{"n": 3, "item": "ad"\}\|\{"n": 2, "item": "ad"\}\|/, 'the change, as the page has it');
like($end, qr/^\d+\|P\|\|\|$/, 'and the last row');
for my $filtered (split /^/, block('prefix'))
{
	is($n1->sql("SELECT count(*) FROM (" . $filtered =~ s/9895935/$position/r =~ s/;\n//r . ") x"), 2, $filtered =~ s/.*', |\);\n//gr);
}

# ---- a subscription -----------------------------------------------------------------------------------
my @steps = split /^/, block('paxos.subscription');
$n1->sql(shift(@steps));
$n2->sql_after_barrier(shift(@steps));
is($n3->sql_after_barrier('SELECT name, position FROM paxos.subscription'), 'mailer|10027007', 'written on any node');
my $who = block('paxos.subscriptions');
like($n3->sql($who), qr/^mailer\|10027007\|00:00:00$/, 'who has read all');
$n3->sql(shift(@steps));

# ---- outbox and cache -----------------------------------------------------------------------------------
my ($make, $record, $send) = split /(?<=;)\n/, block('outbox');
$n1->sql($make);
$position = $n1->sql($record);
$n1->sql(q{BEGIN; UPDATE stock SET n = 1; INSERT INTO outbox (event) VALUES ('"first"'), ('"second"'); COMMIT});
$n1->sql('DELETE FROM outbox');
is(join(' ', map { (split /\|/)[2] // 'end' } split /\n/, $n2->sql_after_barrier($send =~ s/9895935/$position/r)), '"first" "second" end', 'events in order, though their rows have gone');
like($n2->sql(block('coalesce') =~ s/9895935/$position/r), qr/^\d+\|U\|ad\n\d+\|P\|$/, 'what a cache has to forget');

# ---- configuration ----------------------------------------------------------------------------------------
$position = $n1->sql(block('paxos.kv'));
my ($put, $change_it, $page_of) = split /^/, block('kv_versions');
my $numbers = q{SELECT created, changed, version FROM paxos.kv_versions WHERE key = 'web/port'};
$n1->sql($put) for 1 .. 2;
my ($created, $changed, $version) = split /\|/, $n1->sql($numbers);
ok($created > $position && $changed > $created && $version == 2, 'the three numbers');
$change_it =~ s/9895935/$changed/;
$n2->sql_after_barrier($change_it) for 1 .. 2;
(undef, $changed, $version) = split /\|/, $n3->sql_after_barrier($numbers);
is($version, 3, 'one of two that had read the same has changed it');
my $several = block('paxos_txn') =~ s/9895935/$changed/r;
is(join(' ', map { /"succeeded": (\w+)/ } $n1->sql($several), $n2->sql($several)), 'true false', 'several keys, if one has not changed');
like($n3->sql_after_barrier($page_of), qr/^web\/port\|82\|\d+\|\d+\nweb\/tls\|true\|\d+\|\d+$/, 'a page');
is($n3->sql("SELECT max(position) FROM paxos_changes('paxos.kv', $position) WHERE op = 'U'"), (split /\|/, $n3->sql($numbers))[1], 'the position of the change is that of the key');

# ---- a table of one's own -----------------------------------------------------------------------------------
$n1->sql(block('CREATE TABLE config'));
(my $set, $change_it) = split /^/, block('DEFAULT');
$n1->sql($set) for 1 .. 2;
$changed = $n1->sql('SELECT changed FROM config');
$change_it =~ s/9895935/$changed/;
$n2->sql_after_barrier($change_it) for 1 .. 2;
is($n3->sql_after_barrier("SELECT value, changed > $changed FROM config"), '81|t', 'it keeps its numbers itself');
is(scalar(@blocks), 0, 'all of the page');
done_testing;
