# A command that fails on every node does not affect the conversion of a table whose name it wanted.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.connect_timeout = '4s'\npaxos.statement_timeout = '20s'");
my $n2 = $c->await_followers;
my ($n1) = grep { $_ != $n2 } $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE eve LOGIN; GRANT CREATE ON SCHEMA public TO alice, eve') for $c->nodes;
my $s = $n1->session(user => 'alice');
$s->query('CREATE TABLE payroll (id serial); INSERT INTO payroll DEFAULT VALUES');
my ($first, $second) = map { $n2->session(user => 'eve') } 1, 2;
my $blocker = $n1->hold_conversion('payroll_id_seq', sub { $s->ask('ALTER TABLE payroll SET ACCESS METHOD paxos') });
$n1->held_back(sub {
	$n2->sql(q{SELECT paxos_kv_put('lag', '1')});
	$first->ask('CREATE TABLE taken (id int) USING paxos');
	$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'paxos_ext check' AND state = 'active'});
	$second->ask('CREATE TABLE IF NOT EXISTS payroll (id int CONSTRAINT taken PRIMARY KEY) USING paxos');
	is($first->answer, '', 'one statement takes a name');
	like($second->answer, qr/already exists/, 'and the other fails');
});
$n1->sql('SELECT paxos_barrier()');
$blocker->query('COMMIT');
is($s->answer, '', 'the conversion succeeds');
is($_->sql(q{SELECT amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'payroll'}), 'paxos', 'a consensus table')
	for grep { $_->try('SET statement_timeout = 2000; SELECT paxos_barrier()') } $n1, $n2;
is($n1->sql('TABLE paxos.alarms'), '', 'no alarm');
done_testing;
