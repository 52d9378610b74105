# Keys, arguments and answers at the limits of their size.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# lower() reports a lack of memory for any argument of 512 MB.  Nodes do not wait that out (src/workers/learner/failure.c).
run_case 'argument too large', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	my $collation = $n->sql(q{SELECT oid::regcollation FROM pg_collation WHERE collprovider = 'c' AND collctype ~* '^C\.utf-?8$' LIMIT 1});
	return skip_case('the system has no locale C.UTF-8') if $collation eq '';

	$n->sql($_) for "CREATE TABLE t (id int PRIMARY KEY, v text COLLATE $collation, n int) USING paxos", 'CREATE INDEX ON t (length(lower(repeat(v, n))))';
	$n->fails(q{INSERT INTO t VALUES (1, repeat('a', 1000), 540000)}, '53200', qr/out of memory/, 'the command fails');
	is($n->sql(q{INSERT INTO t VALUES (1, 'a', 1) RETURNING id}), 1, 'the next one is applied');
};

# The rows of RETURNING are sent after the statement has run.  They can exceed what one buffer holds.
run_case 'huge answer', sub {
	my $c = shared_cluster(nodes => 1, conf => "paxos.statement_timeout = 120s\n");
	$c->await_leader;
	my ($node) = $c->nodes;
	$node->sql('CREATE ROLE app LOGIN');
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT ALL ON t TO app');

	my sub insert_returning
	{
		my ($ids, $returning) = @_;
		return $node->try("\\o /dev/null\nINSERT INTO t SELECT generate_series($ids) RETURNING $returning", user => 'app');
	}

	# It is stored in a few bytes, and has 131 kB as text.
	my $long = '1e131071';
	my $bystander = $node->session;

	# The portal holds little, so the write set is certified first, and the rows are kept until the commit.
	my $r = insert_returning('1, 6', join ', ', ($long) x 1500);
	is($r->{sqlstate}, '40003', 'an answer that cannot be kept until the commit is an error') or diag $r->{err};
	is($node->sql_after_barrier('SELECT count(*) FROM t'), 6, 'and the write set is applied');

	# The portal holds much, so the rows come before the write set is proposed.
	$r = insert_returning('101, 8500', "$long, repeat('x', 300)");
	is($r->{sqlstate}, '00000', 'one that need not be kept is sent') or diag $r->{err};

	is($bystander->query('SELECT 1'), 1, 'the server has not crashed');
};

# A key of paxos.kv that fits into its index also fits into that of paxos.kv_version, on every node and whatever the
# session's compression method is (feed/kv_version.c).
run_case 'long versioned key', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	return skip_case('PostgreSQL was built without LZ4') unless $n1->try('SET default_toast_compression = lz4')->{ok};
	$_->sql('CREATE ROLE alice LOGIN') for $c->nodes;
	$n1->sql('GRANT SELECT, INSERT, UPDATE ON paxos.kv TO alice');
	$n1->sql(q{SELECT paxos_record_changes('paxos.kv', '1h')});

	# pglz gives up if the first kilobyte has no repetitions.
	my $key = join('', map { chr(40 + $_ / 40) . chr(80 + $_ % 40) } 0 .. 799) . 'x' x 5000;

	my sub replicates
	{
		my ($name, $sql, $versions) = @_;
		is($n1->try($sql, user => 'alice')->{err}, '', "$name succeeds");
		my $applied = $n1->sql('SELECT paxos_barrier()');
		$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
		is($_->sql('SELECT array_agg(version ORDER BY key) FROM paxos.kv_versions'), $versions, '... and sets the version')
		  for $c->nodes;
		return;
	}

	replicates('a transaction that changes the method before its commit',
		"BEGIN; INSERT INTO paxos.kv VALUES ('a$key', '1'); SET LOCAL default_toast_compression = lz4; COMMIT", '{1}');
	replicates('another transaction', "BEGIN; INSERT INTO paxos.kv VALUES ('b$key', '1'); COMMIT", '{1,1}');
	replicates('a keyed function', "SELECT paxos_upsert('paxos.kv', jsonb_build_object('key', 'c$key', 'value', 1))", '{1,1,1}');
	replicates('an update', q{UPDATE paxos.kv SET value = '2'}, '{2,2,2}');
	is($n1->try("REINDEX TABLE paxos.kv_version; VACUUM FULL paxos.kv_version, paxos.kv")->{err}, q{}, "the indexes can be rebuilt");
	PaxosSchema::resync($c, $n2);
};

done_testing();
