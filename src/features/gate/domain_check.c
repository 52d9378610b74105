/*
 * domain_check.c
 *	  Recognizing that a function is about to check the constraints of a domain.
 *
 * Any input function, and any function in C that builds a row, can evaluate the constraints of a domain.  No expression
 * shows that, and PostgreSQL has no hook for it.  But before it prepares the constraints, it registers a
 * DomainConstraintRef with the memory context that it prepares them in, and it announces each function that they call.
 *
 * It does not announce the input and output functions of a cast.  For constants, gate/domain_constant.c finds those.
 *
 * A cast to another domain within them registers a reference in the same context, before its functions are announced.
 *
 * A cast counts, too, if it is prepared in an executor state.  PostgreSQL creates one to evaluate a constant, such as the bound
 * of a partition or an array whose elements are cast.  ALTER TABLE prepares the new values of columns without one, and these
 * are exempt: it evaluates them only for existing rows, which the origin computes in that case (ddl/origin/rewrite.c).
 *
 * State: the function by which PostgreSQL releases a reference.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/execnodes.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

#include "gate/domain_check.h"
#include "gate/domain_constant.h"

static MemoryContextCallbackFunction release = NULL;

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
		Node *check = (Node *) lfirst_node(DomainConstraintState, lc)->check_expr;

		if (paxos_domain_check_varies(check))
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
	bool is_check = strcmp(CurrentMemoryContext->name, "ExecutorState") == 0;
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
