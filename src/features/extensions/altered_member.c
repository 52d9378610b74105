/*
 * altered_member.c
 *	  No replicated definition relies on a local change of an extension's member.
 *
 * With paxos.ddl = tables, a member can get a new name, label or volatility on one node.  Other nodes could then not execute a definition that uses the member, or not store its rows.  Whichever
 * comes second is rejected: the definition, or the change.
 *
 * Only the script knows the original, so the *outline* of a member is compared with that on the other nodes.  This is an
 * advance check (ddl/origin/members.c), and misses a change that all of them have made.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"

#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"
#include "extensions/altered_member.h"
#include "extensions/record.h"
#include "tables/object.h"

/*
 * The members of replicated extensions with these names, each with its outline.  A member is 'suspect' unless it consists of
 * one row, which is as the script has written it.
 */
/* clang-format off */
#define OUTLINES(names) \
	"(SELECT name, is_composed OR NOT m.xmin = e.xmin AS suspect, i.type || ' ' || i.identity AS member," \
	"  concat(i.type, ' ', i.identity, ' ', details) AS outline FROM (" \
	"  SELECT tableoid, oid, xmin, proname, false, concat(provolatile, proisstrict) FROM pg_proc" \
	"  UNION ALL SELECT tableoid, oid, xmin, typname, typtype IN ('c', 'd', 'e'), concat(typnotnull," \
	"   ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)," \
	"   ARRAY(SELECT conname FROM pg_constraint WHERE contypid = t.oid AND contype = 'c' ORDER BY 1)," \
	"   ARRAY(SELECT attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid" \
	"    WHERE c.oid = typrelid AND relkind = 'c' AND NOT attisdropped ORDER BY attnum))" \
	"   FROM pg_type t" \
	"  UNION ALL SELECT tableoid, oid, xmin, opcname, false, NULL FROM pg_opclass" \
	"  UNION ALL SELECT tableoid, oid, xmin, collname, false, NULL FROM pg_collation" \
	"  UNION ALL SELECT tableoid, oid, xmin, cfgname, false, NULL FROM pg_ts_config" \
	"  UNION ALL SELECT tableoid, oid, xmin, dictname, false, NULL FROM pg_ts_dict" \
	" ) m(class, id, xmin, name, is_composed, details)" \
	" JOIN pg_depend d ON (d.classid, d.objid, d.deptype) = (class, id, 'e') JOIN pg_extension e ON e.oid = d.refobjid," \
	" pg_identify_object(class, id, 0) i(type, schema, own_name, identity)" \
	" WHERE name = ANY (" names ")" \
	"  AND (e.tableoid, e.oid) IN (SELECT classid, objid FROM paxos.object))"

/* $1 is the text of a command, any of whose words can be a name.  The result has a row of three texts for each member. */
static const char *const own_outlines =
	"SELECT array_agg(ARRAY[name::text, member, outline])::text FROM " OUTLINES(
		"ARRAY(SELECT DISTINCT coalesce(replace(w[1], '\"\"', '\"'), w[2])::name"
		" FROM regexp_matches($1, '\"((?:[^\"]|\"\")+)\"|(\\w+)', 'g') w)") " o WHERE suspect";

/* $4 is that result. */
static const char *const question =
	"SELECT format('%s is missing or differs', ($4::text[])[n][2]) FROM generate_subscripts($4::text[], 1) n"
	" WHERE ($4::text[])[n][3] NOT IN (SELECT outline FROM " OUTLINES("($4::text[])[:][1:1]::name[]") " o)"
	" ORDER BY 1 LIMIT 1";
/* clang-format on */

void
paxos_members_require_same(const PaxosDdlOp *op)
{
	Oid type = TEXTOID;
	Datum text;
	List *outlines;

	if ((op->extensions == NIL && op->object_extensions == NIL) || op->sql == NULL ||
		op->kind == PAXOS_DDL_EXTENSION || paxos_replicated_extensions() == NIL ||
		paxos_extensions_are_uncommitted())
		return;
	text = CStringGetTextDatum(op->sql);
	outlines = paxos_ddl_texts(own_outlines, 1, &type, &text, NULL);
	if (outlines != NIL)
		paxos_ddl_ask_for_same(question, linitial(outlines),
							   "Undo the change that only one node has made to this member of "
							   "an extension.");
}

void
paxos_member_require_unused(const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(paxos_object_parts(object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;

		if (paxos_object_place(user, &id) != PAXOS_PLACE_LOCAL)
			ereport(ERROR,
					(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					 errmsg("cannot change %s on one node", getObjectDescription(object, false)),
					 errdetail("Replicated %s uses it.", getObjectDescription(user, false)),
					 errhint("Change it in an update script of its extension.")));
	}
}
