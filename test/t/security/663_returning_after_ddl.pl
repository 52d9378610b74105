# RETURNING on the fast path calls no function that a type has got while the statement waited (src/features/keyed/scan.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.ddl = 'all'\n");
my ($n, $m) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION tell() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
CREATE DOMAIN tells AS int CHECK (tell());
CREATE TYPE single AS (a int);
CREATE DOMAIN wrapped AS single;
SQL
$n->sql(q{CREATE TABLE t (id int PRIMARY KEY, v wrapped) USING paxos; INSERT INTO t VALUES (1, '(1)')});
$c->await_equal;

my $admin = $m->session;
$admin->query('SET paxos.row_locks = local');
$m->held_back(
	sub {
		$admin->ask('DELETE FROM t WHERE id = 1 RETURNING v');
		$n->poll_sql('SELECT count(*) = 0 FROM t');
		$n->sql('SET paxos.row_locks = local; BEGIN; DROP DOMAIN wrapped CASCADE; ALTER TYPE single DROP ATTRIBUTE a, ADD ATTRIBUTE b tells; COMMIT',
			user => 'app');
		PaxosCluster::stand_still($admin->{pid});
	});
$c->await_equal;
kill 'CONT', $admin->{pid};
like($admin->answer, qr/40003/, 'the result is lost');
unlike($m->log_since(0), qr/called by postgres/, 'and the constraint is not evaluated');
$admin->close;

done_testing;
