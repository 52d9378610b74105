/*
 * privileges.c
 *	  What a role may do with the rows of a table, taken as a whole.
 *
 * The table need not be locked, and can have been dropped.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/digest.h"
#include "tables/privileges.h"
#include "tables/stored_tree.h"

#define ON_COLUMNS (ACL_SELECT | ACL_INSERT | ACL_UPDATE)

/* False if there is none. */
static bool
look_up(Oid relid, FormData_pg_class *table)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));

	if (!HeapTupleIsValid(tuple))
		return false;
	memcpy(table, GETSTRUCT(tuple), CLASS_TUPLE_SIZE);
	ReleaseSysCache(tuple);
	return true;
}

uint64
paxos_privileges_digest(Oid relid, Oid role, AclMode modes)
{
	FormData_pg_class table;
	bool missing = false;
	AclMode held = 0;
	AclMode lacking;
	uint64 digest;

	if (!look_up(relid, &table))
		return 0;
	for (AclMode one = ACL_INSERT; one <= ACL_DELETE; one <<= 1)
	{
		if ((modes & one) != 0 && pg_class_aclcheck_ext(relid, role, one, &missing) == ACLCHECK_OK)
			held |= one;
	}
	lacking = modes & ON_COLUMNS & ~held;
	if (PaxosSchemaAclCheck(table.relnamespace, role, ACL_USAGE) == ACLCHECK_OK)
		held |= ACL_USAGE;
	digest = paxos_digest_fold(table.relnamespace, held);
	for (AttrNumber attnum = 1; lacking != 0 && attnum <= table.relnatts; attnum++)
	{
		AclMode on_column = 0;

		for (AclMode one = 1; one <= lacking; one <<= 1)
		{
			if ((lacking & one) != 0 &&
				pg_attribute_aclcheck_ext(relid, attnum, role, one, &missing) == ACLCHECK_OK)
				on_column |= one;
		}
		if (on_column != 0)
			digest = paxos_digest_fold(digest, (uint64) attnum << 32 | on_column);
	}
	return digest | 1;
}

bool
paxos_has_any_privilege(Oid relid)
{
	FormData_pg_class table;
	bool missing = false;

	return look_up(relid, &table) &&
		   (has_privs_of_role(GetUserId(), table.relowner) ||
			pg_class_aclcheck_ext(relid, GetUserId(), ACL_ALL_RIGHTS_RELATION, &missing) ==
				ACLCHECK_OK ||
			pg_attribute_aclcheck_all(relid, GetUserId(), ACL_ALL_RIGHTS_COLUMN, ACLMASK_ANY) ==
				ACLCHECK_OK);
}

static bool
require_execute(Oid function, void *context)
{
	Relation rel = context;
	Oid owner = rel->rd_rel->relowner;

	if (PaxosFunctionAclCheck(function, owner) != ACLCHECK_OK)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for function %s", get_func_name(function)),
				 errdetail(
					 "Other nodes evaluate the indexes of table \"%s\" as its owner, role \"%s\".",
					 RelationGetRelationName(rel), GetUserNameFromId(owner, false)),
				 errhint("Grant EXECUTE on the function to that role, on all nodes.")));
	return false;
}

static bool
check_calls(Node *node, void *context)
{
	if (node == NULL)
		return false;

	/* Input and output functions need no privilege. */
	if (!IsA(node, CoerceViaIO))
		(void) check_functions_in_node(node, require_execute, context);
	return expression_tree_walker(node, check_calls, context);
}

void
paxos_require_owner_may_index(Relation rel)
{
	ListCell *lc;

	if (superuser_arg(rel->rd_rel->relowner))
		return;
	foreach (lc, RelationGetIndexList(rel))
	{
		(void) check_calls(paxos_index_expressions(lfirst_oid(lc)), rel);
		(void) check_calls(paxos_index_predicate(lfirst_oid(lc)), rel);
	}
}
