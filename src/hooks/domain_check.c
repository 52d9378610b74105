/*
 * domain_check.c
 *	  Recognizing that a function is about to check the constraints of a domain.
 *
 * Any input function, and any function in C that builds a row, can evaluate the constraints of a domain.  No expression
 * shows that, and PostgreSQL has no hook for it.  But before it prepares the constraints, it registers a
 * DomainConstraintRef with the memory context that it prepares them in, and it announces each function that they call.
 *
 * A cast to another domain within them registers a reference in the same context, before its functions are announced.
 *
 * Casts in other expressions do not count, because DDL prepares many that it never evaluates.  The exception is a
 * statement with the bound of a partition, which PostgreSQL casts to the type of the key at once.
 *
 * State: the function by which PostgreSQL releases a reference; whether such a statement is running.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/execnodes.h"
#include "optimizer/optimizer.h"
#include "tcop/utility.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

#include "hooks/domain_check.h"

static MemoryContextCallbackFunction release = NULL;

static ProcessUtility_hook_type previous_utility = NULL;
static bool casts_bound = false;

/*
 * The list in the reference is not set until the constraints are prepared, and the type cache can have newer ones by now.
 * The structure that 'dcc' points to is private, but begins with the list.
 */
static bool
is_mutable(const DomainConstraintRef *ref)
{
	ListCell *lc;

	foreach (lc, ref->dcc != NULL ? *(List **) ref->dcc : NIL)
	{
		if (contain_mutable_functions((Node *) lfirst_node(DomainConstraintState, lc)->check_expr))
			return true;
	}
	return false;
}

static List *
references_in(MemoryContext context)
{
	List *refs = NIL;

	if (release == NULL && context->reset_cbs != NULL)
	{
		static DomainConstraintRef sample;

		InitDomainConstraintRef(BOOLOID, &sample, TopMemoryContext, false);
		release = sample.callback.func;
	}
	for (const MemoryContextCallback *c = context->reset_cbs; c != NULL; c = c->next)
	{
		if (c->func == release)
			refs = lappend(refs, c->arg);
	}
	return refs;
}

List *
paxos_mutable_domains_in_check(void)
{
	List *refs = references_in(CurrentMemoryContext);
	List *domains = NIL;
	bool is_check = casts_bound;
	ListCell *lc;

	foreach (lc, refs)
		is_check = is_check || ((DomainConstraintRef *) lfirst(lc))->need_exprstate;
	foreach (lc, is_check ? refs : NIL)
	{
		const DomainConstraintRef *ref = lfirst(lc);

		if (is_mutable(ref))
			domains = lappend_oid(domains, ref->tcache->type_id);
	}
	list_free(refs);
	return domains;
}

static bool
has_partition_bound(const Node *stmt)
{
	if (IsA(stmt, AlterTableStmt))
		return list_length(((const AlterTableStmt *) stmt)->cmds) == 1 &&
			   linitial_node(AlterTableCmd, ((const AlterTableStmt *) stmt)->cmds)->subtype ==
				   AT_AttachPartition;
	return IsA(stmt, CreateStmt) && ((const CreateStmt *) stmt)->partbound != NULL;
}

static void
utility(PlannedStmt *stmt, const char *text, bool read_only_tree, ProcessUtilityContext context,
		ParamListInfo params, QueryEnvironment *env, DestReceiver *dest, QueryCompletion *qc)
{
	if (casts_bound || !has_partition_bound(stmt->utilityStmt))
	{
		previous_utility(stmt, text, read_only_tree, context, params, env, dest, qc);
		return;
	}
	casts_bound = true;
	PG_TRY();
	{
		previous_utility(stmt, text, read_only_tree, context, params, env, dest, qc);
	}
	PG_FINALLY();
	{
		casts_bound = false;
	}
	PG_END_TRY();
}

void
paxos_domain_check_install_hook(void)
{
	previous_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = utility;
}
