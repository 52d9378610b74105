# RENAME ATTRIBUTE ... CASCADE leaves a local table alone that gets another owner while the statement waits for it.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.yield_timeout = '60s'");
my ($n1, $n2) = $c->nodes;
my %alice = (user => 'alice');
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob; GRANT CREATE ON SCHEMA public TO alice, bob') for $n1, $n2;
$n1->sql(q{SET paxos.ddl = 'all'; CREATE TYPE pair AS (a int)}, %alice);
$c->await_equal;
$n2->sql('CREATE TABLE typed OF pair USING heap', %alice);
my $s = $n2->session;
$s->query('BEGIN; ALTER TABLE typed OWNER TO bob');
my $from = $n2->log_size;
my $h = $n1->start_sql(q{SET paxos.ddl = 'all'; ALTER TYPE pair RENAME ATTRIBUTE a TO z CASCADE}, %alice);
$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event_type = 'Lock'});
$s->query('COMMIT');
$n1->finish_sql($h);
my $q = q{SELECT relowner::regrole, attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE relname = 'typed' AND attnum = 1};
PaxosCluster::poll('the learner has tried it', sub { $n2->log_since($from) =~ /of this node uses/ || $n2->sql($q) =~ /z/ });
is($n2->sql($q), 'bob|a', "another role's table keeps its column");
done_testing;
