/*
 * domain_constant.c
 *	  Domains whose constraints every node checks when it reads a constant.
 *
 * The text of a definition can have a constant such as '{1}'::some_domain[].  Its input function checks the constraints, with a
 * superuser's privileges, on each node that applies the DDL or loads a snapshot.  They must give the same result there.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "gate/domain_constant.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "tables/composite.h"
#include "tables/function_catalog.h"
#include "tables/origin_only.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"
#include "values/contrib.h"
#include "values/portable.h"

static bool
depends_on_session(Node *node, void *context)
{
	return node != NULL && (paxos_contrib_depends_on_session(node) ||
							expression_tree_walker(node, depends_on_session, context));
}

/* A learner still checks the columns that version 1.0 has accepted, which can depend on OIDs. */
bool
paxos_domain_check_varies(Node *check)
{
	return contain_mutable_functions(check) || depends_on_session(check, NULL) ||
		   (!paxos_applying && paxos_portable_local_trouble(check) != NULL);
}

static void
refuse_domain(Oid domain, const char *why)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
		 errmsg("cannot check a value of domain %s while applying a replicated change",
				format_type_be_qualified(domain)),
		 errdetail("%s.  They would run with privileges other than those of their author.", why),
		 errhint("Use the base type of the domain.")));
}

void
paxos_domain_require_trusted(Oid domain)
{
	if (!paxos_function_may_use(&(ObjectAddress){TypeRelationId, domain, 0}, false))
		refuse_domain(domain, "Its constraints are not immutable");
}

static bool
is_refused(Oid function, void *context)
{
	return paxos_function_is_mutable(function, NULL) ||
		   (function >= FirstNormalObjectId && !paxos_function_is_trusted(function));
}

/* A learner fixes the settings for output.  Input can still depend on the time, and both on the catalogs. */
static bool
is_refused_conversion(const CoerceViaIO *conversion)
{
	Oid input;
	Oid parameter;

	getTypeInputInfo(conversion->resulttype, &input, &parameter);
	return (func_volatile(input) != PROVOLATILE_IMMUTABLE &&
			!type_is_enum(conversion->resulttype)) ||
		   paxos_portable_local_trouble((Node *) conversion) != NULL;
}

/* gate/user_code.c refuses these in a learner.  A session can have inlined them earlier, and then makes no call.
 * The simplifier can replace a replicated operator with a negator, which can come and go. */
static bool
has_refused_call(Node *node, void *context)
{
	return node != NULL &&
		   ((IsA(node, CoerceViaIO) ? is_refused_conversion((CoerceViaIO *) node)
									: check_functions_in_node(node, is_refused, NULL)) ||
			IsA(node, SQLValueFunction) || paxos_is_replicated_operator(node) ||
			expression_tree_walker(node, has_refused_call, context));
}

/* The list grows on the way. */
void
paxos_domain_check_constant(Oid type)
{
	List *types = type >= FirstNormalObjectId ? paxos_types_within(type) : NIL;
	ListCell *lc;

	for (int i = 0; i < list_length(types); i++)
	{
		Oid inner = list_nth_oid(types, i);

		foreach (lc, get_typtype(inner) == TYPTYPE_DOMAIN ? paxos_domain_checks(inner) : NIL)
		{
			Node *check = ((PaxosDomainCheck *) lfirst(lc))->expr;

			if (paxos_domain_check_varies(check))
				paxos_domain_require_trusted(inner);
			if (has_refused_call(check, NULL))
				refuse_domain(
					inner,
					"Its constraints use a replicated operator, or a function that is mutable or belongs to an ordinary role");
			types = paxos_add_checked_types(types, check);
		}
	}
}

/* The type cache keeps the results of their constant parts, even if the label or the function in one has changed. */
void
paxos_domain_forget_simplified(void)
{
	(void) GetCurrentCommandId(true); /* or the message stays unprocessed if nothing has changed */
	CacheInvalidateCatalog(ConstraintRelationId);
	CommandCounterIncrement();
}
