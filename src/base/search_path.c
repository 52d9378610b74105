/*
 * search_path.c
 *	  The setting search_path as a list.
 *
 * fetch_search_path() does not suit a caller that changes the path: it omits entries, and can create the temporary schema.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/varlena.h"

#include "base/compat.h"
#include "base/search_path.h"

List *
paxos_search_path(void)
{
	List *entries;

	if (!SplitIdentifierString(pstrdup(namespace_search_path), ',', &entries))
		elog(ERROR, "invalid list syntax");
	return entries;
}

Oid
paxos_search_path_schema(const char *entry)
{
	const char *name =
		strcmp(entry, PAXOS_SCHEMA_OF_USER) == 0 ? GetUserNameFromId(GetUserId(), false) : entry;
	Oid nsp = get_namespace_oid(name, true);

	return OidIsValid(nsp) && PaxosSchemaAclCheck(nsp, GetUserId(), ACL_USAGE) == ACLCHECK_OK
			   ? nsp
			   : InvalidOid;
}

void
paxos_search_path_set(const List *entries)
{
	StringInfoData path;
	ListCell *lc;

	initStringInfo(&path);
	foreach (lc, entries)
		appendStringInfo(&path, "%s%s", path.len > 0 ? ", " : "", quote_identifier(lfirst(lc)));
	(void) set_config_option("search_path", path.data, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, ERROR, false);
}
