# A writing function inside a transaction block is rolled back with it, and nothing of it is
# seen by anybody; the same call outside takes effect at once.  A read works at every isolation level.

setup
{
	SELECT applied FROM paxos_kv_put('transaction', '1');
}

session one
step begin		{ BEGIN; }
step serial		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step put		{ SELECT applied FROM paxos_kv_put('transaction', '2'); }
step get		{ SELECT paxos_kv_get('transaction'); }
step rollback	{ ROLLBACK; }

session two
step see		{ SELECT value FROM paxos.kv WHERE key = 'transaction'; }

permutation begin put see rollback put see
permutation begin get rollback
permutation serial get rollback see
