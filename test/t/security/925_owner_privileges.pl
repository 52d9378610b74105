# DDL on tables is executed as their owner.  If that role lacks a privilege that only the replicated text needs, the
# statement fails and no node stops (src/features/privileges/owner_privileges.c).  If it loses one on all nodes before the slot, the
# members fail the command (src/workers/learner/failure.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;

# ---- a privilege is revoked while the command is under way ----
my $issuer = $n1->session(%app);
$n1->held_back(sub {
	$n2->held_back(sub {
		$n3->held_back(sub {
			$issuer->ask('CREATE TABLE late (id int PRIMARY KEY) USING paxos');
			$n1->poll_sql('SELECT queue_cells = 1 FROM paxos.stats');
			$_->sql('REVOKE CREATE ON SCHEMA public FROM app') for $c->nodes;
		});
	});
});
like($issuer->answer, qr/\AERROR:  42501/, 'the command fails');
$_->sql('SELECT paxos_barrier()') for $c->nodes;
is($n2->sql(q{SELECT to_regclass('late') IS NULL}), 't', 'on all nodes');

# ---- privileges that the text needs; without node 3, no vote could help ----
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO app',
  'CREATE SCHEMA closed AUTHORIZATION app', 'CREATE SCHEMA fixed AUTHORIZATION app';
$n1->sql($_, %app) for split /\n/, <<'SQL';
CREATE TYPE closed.mood AS ENUM ('ok')
CREATE TABLE t (id int PRIMARY KEY, m closed.mood)
CREATE TABLE fixed.t (id int PRIMARY KEY)
CREATE TABLE parent (id int PRIMARY KEY)
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent)
REVOKE USAGE ON SCHEMA closed FROM app
REVOKE CREATE ON SCHEMA fixed FROM app
REVOKE REFERENCES ON parent FROM app
SQL
$c->await_followers;
my ($away) = grep { $_ != $n1 && $_ != $c->await_followers } $c->nodes;
$away->stop;
for (
	'ALTER TABLE fixed.t ADD n serial',
	'ALTER TABLE fixed.t ALTER id ADD GENERATED ALWAYS AS IDENTITY',
	q{CREATE INDEX ON t (id) WHERE m = 'ok'},
	'CREATE TABLE u (LIKE t)',
	'ALTER TABLE child ALTER parent TYPE bigint')
{
	$n1->fails($_, '42501', qr/permission denied/, $_, %app);
}
$n1->sql($_, %app) for 'ALTER TABLE fixed.t ADD n int', 'CREATE INDEX ON t (m)', q{CREATE POLICY p ON t USING (m = 'ok')}, 'GRANT REFERENCES ON parent TO app',
  'ALTER TABLE child ALTER parent TYPE bigint', 'INSERT INTO fixed.t VALUES (1, 2)';
$away->start;
$away->poll_sql('SELECT can_write FROM paxos_health()');
is($away->sql(q{SELECT n, to_regclass('t_m_idx'), pg_typeof((NULL::child).parent) FROM fixed.t}),
	'2|t_m_idx|bigint', 'DDL that needs no such privilege works');

done_testing;
