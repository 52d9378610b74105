/*
 * members_built_ins.c
 *	  Asking whether other members have changed built-in objects.
 *
 * A member that has replaced a function, or altered a text search configuration, would execute a new definition without an
 * error, and then store other values than the rest.  This is an advance check (ddl/origin/members.c), in plain SQL, which a
 * member of any version answers.
 *
 * Major versions of PostgreSQL differ in their originals.  So a member compares only the rows that were written after initdb,
 * which it tells as base/built_in.c does.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/objectaddress.h"
#include "catalog/pg_type.h"
#include "lib/stringinfo.h"
#include "utils/builtins.h"

#include "ddl/bindings/members_built_ins.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"

/* Only functions have the same OIDs in all versions.  A dropped mapping leaves no row, so a configuration has no writer. */
/* clang-format off */
#define OUTLINES(functions) \
	"(SELECT tableoid, oid, oid::text, concat(proname, pronamespace, proisstrict, prosecdef, proconfig, prosrc), xmin" \
	"  FROM pg_proc WHERE oid = ANY (" functions ")" \
	" UNION ALL SELECT tableoid, oid, 'dictionary ' || dictname, concat(dictinitoption), xmin FROM pg_ts_dict WHERE oid < 16384" \
	" UNION ALL SELECT tableoid, oid, 'configuration ' || cfgname, ARRAY(SELECT (maptokentype, dictname) FROM pg_ts_config_map" \
	"   JOIN pg_ts_dict d ON d.oid = mapdict WHERE mapcfg = c.oid ORDER BY maptokentype, mapseqno)::text, NULL" \
	"  FROM pg_ts_config c WHERE oid < 16384) o(class, id, key, outline, writer)"

/* $1 has the OIDs, which for these kinds no other built-in object has.  The result has three texts for each. */
static const char *const own_outlines =
	"SELECT array_agg(ARRAY[id::text, key, outline])::text FROM " OUTLINES("$1::oid[]") " WHERE id = ANY ($1::oid[])";

/* $4 is that result. */
static const char *const question =
	"SELECT min(format('built-in %s has been changed', pg_describe_object(class, id, 0)))"
	" FROM generate_subscripts($4::text[], 1) n JOIN " OUTLINES("($4::text[])[:][1:1]::oid[]") " ON key = ($4::text[])[n][2]"
	" WHERE (writer IS NULL OR writer::text::bigint > (SELECT min(xmin::text::bigint) FROM pg_init_privs WHERE privtype = 'i'))"
	"  AND outline <> ($4::text[])[n][3]";
/* clang-format on */

void
paxos_members_compare_built_ins(const List *objects)
{
	Oid type = TEXTOID;
	StringInfoData ids;
	Datum argument;
	List *outlines;
	ListCell *lc;

	if (!paxos_ddl_asks_members)
		return;
	initStringInfo(&ids);
	foreach (lc, objects)
		appendStringInfo(&ids, "%s%u", ids.len > 0 ? "," : "",
						 ((const ObjectAddress *) lfirst(lc))->objectId);
	argument = CStringGetTextDatum(psprintf("{%s}", ids.data));
	outlines = paxos_ddl_texts(own_outlines, 1, &type, &argument, NULL);
	if (outlines != NIL)
		paxos_ddl_ask(question, linitial(outlines),
					  "Undo the change on that node, or use an object of your own instead.");
}
