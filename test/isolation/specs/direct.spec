# With paxos.row_locks = local, a transaction that changes a row and is not decided yet never keeps the log waiting: a
# change that the cluster has decided ends it, with 40001; one that it does not meet
# lets it be.

setup
{
	SELECT applied FROM paxos_kv_put('direct', '1');
}

teardown
{
	SELECT applied FROM paxos_kv_delete('x');
}

session one
setup			{ SET paxos.row_locks = local; }
step begin		{ BEGIN; }
step lockrow	{ SELECT value FROM paxos.kv WHERE key = 'direct' FOR UPDATE; }
step update		{ UPDATE paxos.kv SET value = '7' WHERE key = 'direct'; }
step delete		{ DELETE FROM paxos.kv; }
step insert		{ INSERT INTO paxos.kv (key, value) VALUES ('x', '1'); }
step wait		{ SELECT pg_advisory_lock(4712); SELECT pg_advisory_unlock(4712); }
step rollback	{ ROLLBACK; }
step commit		{ COMMIT; }

session two
setup			{ SET paxos.row_locks = local; }
step cas		{ SELECT applied FROM paxos_kv_cas('direct', '1', '2'); }
step put		{ SELECT applied FROM paxos_kv_put('x', '3'); }
step see		{ SELECT key, value FROM paxos.kv WHERE key IN ('direct', 'x') ORDER BY key; }

session three
step hold		{ SELECT pg_advisory_lock(4712); }
step free		{ SELECT pg_advisory_unlock(4712); }

permutation hold begin lockrow wait cas rollback see free
permutation hold begin update wait cas rollback see free
permutation hold begin delete wait cas rollback see free
permutation hold begin insert wait put rollback see free
permutation hold begin insert wait cas free commit see
