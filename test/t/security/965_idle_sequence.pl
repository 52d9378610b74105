# SET ACCESS METHOD paxos rejects a table that owns a sequence which the other nodes would not get.  They would stop at
# the first ALTER SEQUENCE.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my $convert = 'ALTER TABLE t SET ACCESS METHOD paxos';
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, counted serial, generated int GENERATED ALWAYS AS IDENTITY); CREATE SEQUENCE idle');
for my $column (qw(id counted generated))
{
	$n1->sql("ALTER SEQUENCE idle OWNED BY t.$column");
	$n1->fails($convert, '0A000', qr/ALTER SEQUENCE public.idle OWNED BY NONE/, "an unused sequence of column $column");
}
$n1->sql('ALTER SEQUENCE idle OWNED BY NONE');
ok($n1->try($convert)->{ok}, 'those of serial and identity columns are accepted');
done_testing;
