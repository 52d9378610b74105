# paxos_replicate_database() waits for open DDL, even if the database has no committed objects.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my $s = $n->session;
$s->query('BEGIN; CREATE TABLE first (id int PRIMARY KEY)');
my $h = $n->start_sql('SELECT paxos_replicate_database()');
PaxosCluster::poll('the call waits, or has taken effect', sub { !$n->running_sql($h)
	|| $n->sql(q{SELECT count(*) > 0 OR current_setting('paxos.ddl') = 'all' FROM pg_locks WHERE NOT granted}) eq 't' });
is($s->query('COMMIT'), '', 'the table is created');
$n->finish_sql($h);
is($n->sql(q{SELECT amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'first'}), 'paxos', 'and converted');
done_testing;
