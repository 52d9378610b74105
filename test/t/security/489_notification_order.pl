# The notifier compares payloads by their bytes.  A collation of the C library can take a minute for two chosen ones,
# while the notifier neither renews leases nor watches the internal tables.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

# Not every system has a slow collation.  Without any, a comparison that needs one fails.
$n2->sql(q{UPDATE pg_attribute SET attcollation = 0 WHERE attrelid = 'paxos.notification'::regclass AND attname IN ('channel', 'payload')});
my $listener = $n2->session;
$listener->query('LISTEN news');
$n1->sql(q{SELECT pg_notify('news', p) FROM unnest('{a,A}'::text[]) p});
$c->await_equal;
$n2->poll_sql('SELECT count(*) = 0 FROM paxos.notification');
like($listener->query('SELECT; SELECT'), qr/payload "a".*payload "A"/s, 'both are delivered');
$listener->close;

done_testing;
