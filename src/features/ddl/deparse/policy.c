/*
 * policy.c
 *	  Row security policies of a table, as statements.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"

#include "ddl/deparse/policy.h"
#include "ddl/deparse/query.h"

/*
 * The statements that make the policies of a table, or the one of this name, for a table that
 * is written so; in the caller's memory.  Policies that are replicated objects are left out.
 */
List *
paxos_policies_of(Oid table, const char *written, const char *name)
{
	Oid types[3] = {OIDOID, TEXTOID, TEXTOID};
	Datum args[3] = {ObjectIdGetDatum(table), CStringGetTextDatum(written), (Datum) 0};
	char nulls[4] = {' ', ' ', 'n', '\0'};

	if (name != NULL)
	{
		args[2] = CStringGetTextDatum(name);
		nulls[2] = ' ';
	}
	return paxos_ddl_texts(
		"SELECT statement FROM paxos.policies_of($1, $2) WHERE (name = $3 OR $3 IS NULL)"
		" AND name NOT IN (SELECT polname FROM pg_policy p JOIN paxos.object o"
		"  ON (o.classid, o.objid) = (p.tableoid, p.oid) WHERE polrelid = $1)",
		3, types, args, nulls);
}
