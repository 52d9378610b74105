# A thesaurus that does not fit its subdictionary is reported as an error in a file (F0000).  If that happens on all
# nodes, the command fails, and is not waited out (src/workers/learner/failure.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('SELECT paxos_replicate_database()');
my ($local, $creator) = map { $n->session } 1, 2;
$_->query('SET paxos.row_locks = local; SET paxos.read_consistency = local') for $local, $creator;
$local->query('SET paxos.ddl = tables; CREATE TEXT SEARCH DICTIONARY words (template = simple)');
$c->await_equal;
is($local->query('BEGIN; ALTER TEXT SEARCH DICTIONARY words (accept = false)'), '', 'the subdictionary is being changed');
my $learner = $n->worker_pid('learner');
PaxosCluster::stand_still($learner);
$creator->ask(q{CREATE TEXT SEARCH DICTIONARY phrases (template = thesaurus, dictfile = thesaurus_sample, dictionary = 'public.words')});
$n->poll_sql('SELECT chosen > applied FROM paxos.status');
$local->query('COMMIT');
kill 'CONT', $learner;
like($creator->answer, qr/F0000/, 'the command fails');
is($n->try(q{SELECT paxos_kv_put('a', '1')})->{err}, '', 'and the node goes on');
$_->close for $local, $creator;

done_testing;
