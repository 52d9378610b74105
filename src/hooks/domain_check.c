/*
 * domain_check.c
 *	  Recognizing that a function is about to check a value of a domain.
 *
 * Any input function, and any function in C that builds a row, can evaluate the constraints of a domain.  No expression
 * shows that, and PostgreSQL has no hook for it.  But before it prepares the constraints, it registers a
 * DomainConstraintRef with the memory context that it prepares them in, and it announces each function that they call.
 *
 * The reference outlives the preparation.  A later call of the same function in the same context is therefore taken for
 * one of the domain, too, but has then been preceded by a real one.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/execnodes.h"
#include "nodes/nodeFuncs.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

#include "hooks/domain_check.h"

static bool
is_function(Oid called, void *function)
{
	return called == *(Oid *) function;
}

static bool
calls(Node *node, void *function)
{
	return node != NULL && (check_functions_in_node(node, is_function, function) ||
							expression_tree_walker(node, calls, function));
}

/* Its list of constraints is not set until they are prepared, so they are read through another reference. */
static bool
may_call(const DomainConstraintRef *ref, Oid function, MemoryContext scratch)
{
	DomainConstraintRef *other = MemoryContextAlloc(scratch, sizeof(DomainConstraintRef));
	ListCell *lc;

	InitDomainConstraintRef(ref->tcache->type_id, other, scratch, false);
	if (other->dcc != ref->dcc)
		return true;
	foreach (lc, other->constraints)
	{
		if (calls((Node *) lfirst_node(DomainConstraintState, lc)->check_expr, &function))
			return true;
	}
	return false;
}

Oid
paxos_domain_calling(Oid function)
{
	Oid domain = InvalidOid;
	MemoryContext scratch;
	DomainConstraintRef *sample;

	if (CurrentMemoryContext->reset_cbs == NULL)
		return InvalidOid;
	scratch = AllocSetContextCreate(CurrentMemoryContext, "paxos domains", ALLOCSET_SMALL_SIZES);
	sample = MemoryContextAlloc(scratch, sizeof(DomainConstraintRef));
	InitDomainConstraintRef(BOOLOID, sample, scratch, false);
	for (const MemoryContextCallback *c = CurrentMemoryContext->reset_cbs;
		 c != NULL && !OidIsValid(domain); c = c->next)
	{
		const DomainConstraintRef *ref = c->arg;

		if (c->func == sample->callback.func && ref->need_exprstate &&
			may_call(ref, function, scratch))
			domain = ref->tcache->type_id;
	}
	MemoryContextDelete(scratch);
	return domain;
}
