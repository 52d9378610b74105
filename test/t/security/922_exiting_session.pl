# An exiting session drops its temporary objects with interrupts held.  If it waits for a lock then, and holds one that
# the learner needs, its wait is ended (src/session/terminate.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosWire;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);

my ($leaver, $holder) = map { PaxosWire->new($n1, %app) } 1, 2;
$leaver->simple($_) for 'CREATE TEMP VIEW v AS TABLE t', 'CREATE TEMP TABLE later ()';

# nextval() keeps the lock that it has taken before it fails.
$holder->simple('BEGIN; SAVEPOINT s; SELECT nextval(' . $n1->sql(q{SELECT oid FROM pg_class WHERE relname = 'later'}) . ')');
$leaver->{socket}->close;
$n1->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted AND pid = $leaver->{pid}");
is($n1->sql(qq{SELECT count(*) FROM pg_locks JOIN pg_class c ON c.oid = relation WHERE relname = 'v' AND pid = $leaver->{pid}}),
	1, 'the session has locked its view');

$n2->sql('DROP TABLE t CASCADE', %app);
is($n1->session->query(q{SET paxos.statement_timeout = '60s'; SELECT (paxos_kv_put('k', '1')).applied}), 't', 'its node goes on');
is($n1->sql(q{SELECT to_regclass('t') IS NULL}), 't', 'and has dropped the table');
is(join(' ', $holder->simple('ROLLBACK')), 'ROLLBACK I', 'the other session is not disturbed');

done_testing;
