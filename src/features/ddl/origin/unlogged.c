/*
 * unlogged.c
 *	  Consensus tables that are declared UNLOGGED.
 *
 * Applications share state through unlogged tables, too, and a crash of one node must not empty its copy.  So such a table is
 * logged like any other.  Unlike on one server, it then belongs to the publications of its schema and of all tables.
 * PostgreSQL would reject its updates and deletes if it had no replica identity, so a table without a key gets FULL.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

#include "base/trial.h"
#include "ddl/apply/published.h"
#include "ddl/deparse/table_query.h"
#include "ddl/origin/transaction.h"
#include "ddl/origin/unlogged.h"
#include "tables/table.h"

typedef struct Creation
{
	PaxosDdlAttempt create;
	void *arg;
} Creation;

static void
notice_logged(const char *table)
{
	ereport(NOTICE, (errmsg("UNLOGGED is ignored for consensus table \"%s\"", table),
					 errdetail("Its rows are replicated, and survive a crash.")));
}

List *
paxos_unlogged_clauses(Oid relid)
{
	ReplicaIdentityStmt *identity = makeNode(ReplicaIdentityStmt);
	AlterTableCmd *clause = makeNode(AlterTableCmd);

	notice_logged(get_rel_name(relid));
	identity->identity_type = REPLICA_IDENTITY_FULL;
	clause->subtype = AT_ReplicaIdentity;
	clause->def = (Node *) identity;
	return paxos_lacks_replica_identity(relid) ? list_make1(clause) : NIL;
}

static RangeVar *
created_table(Node *stmt)
{
	return IsA(stmt, CreateStmt) ? ((CreateStmt *) stmt)->relation
								 : castNode(CreateTableAsStmt, stmt)->into->rel;
}

static bool
create_and_identify(PaxosUtility *u, void *arg)
{
	const Creation *creation = arg;
	const RangeVar *name = created_table(u->pstmt->utilityStmt);
	Oid nsp = RangeVarGetCreationNamespace(name);
	bool existed = OidIsValid(get_relname_relid(name->relname, nsp));
	Oid relid;

	paxos_ddl_in_transaction = true;
	if (!creation->create(u, creation->arg))
		return false;
	CommandCounterIncrement();
	relid = get_relname_relid(name->relname, nsp);
	if (!existed && OidIsValid(relid) && paxos_relation_is_new(relid) &&
		paxos_lacks_replica_identity(relid))
		paxos_ddl_run_text(
			psprintf("ALTER TABLE ONLY %s REPLICA IDENTITY FULL", paxos_qualified_name(relid)));
	return true;
}

bool
paxos_unlogged_create(PaxosUtility *u, PaxosDdlAttempt create, void *arg)
{
	const RangeVar *name = created_table(u->pstmt->utilityStmt);

	if (name->relpersistence != RELPERSISTENCE_UNLOGGED)
		return false;
	notice_logged(name->relname);
	created_table(paxos_utility_copy(u))->relpersistence = RELPERSISTENCE_PERMANENT;
	paxos_ddl_until_done(u, create_and_identify, &(Creation){create, arg});
	return true;
}
