/*
 * inheritance.c
 *	  What a table inherits, as a statement.
 *
 * A child is always created as a table by itself, in the log and in a snapshot.  Its columns then
 * have the same numbers everywhere, in whichever order it and its parents have got them.  One more statement links it:
 *
 *		ALTER TABLE child SET (paxos.inherits, column.a = '2', check.c = '1 local'), INHERIT parent, INHERIT other
 *
 * The options say from how many parents a column or constraint comes, and whether the child defines it, too.  SQL has no
 * words for that, so PostgreSQL never sees the statement (ddl/apply/inheritance.c).  Users cannot issue it, because
 * PostgreSQL rejects these options in the trial.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_constraint.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "ddl/deparse/inheritance.h"
#include "tables/inheritance.h"
#include "tables/table.h"

static void
deparse_origin(StringInfo out, const char *kind, const char *name, int n_parents, bool is_local)
{
	if (n_parents > 0)
		appendStringInfo(out, ", %s.%s = '%d%s'", kind, quote_identifier(name), n_parents,
						 is_local ? " local" : "");
}

char *
paxos_deparse_inheritance(Oid relid)
{
	List *parents = get_rel_relispartition(relid) ? NIL : paxos_parents(relid);
	StringInfoData out;
	Relation rel;
	ListCell *lc;

	if (parents == NIL)
		return NULL;
	initStringInfo(&out);
	appendStringInfo(&out, "ALTER TABLE %s SET (" PAXOS_INHERITS_OPTION,
					 paxos_qualified_name(relid));

	rel = table_open(relid, NoLock);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (!att->attisdropped)
			deparse_origin(&out, "column", NameStr(att->attname), att->attinhcount,
						   att->attislocal);
	}
	table_close(rel, NoLock);

	foreach (lc, paxos_inheritable_constraints(relid))
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
		const char *kind;
		const char *name = paxos_inheritable_name(lfirst(lc), &kind);

		deparse_origin(&out, kind, name, form->coninhcount, form->conislocal);
	}
	appendStringInfoChar(&out, ')');

	foreach (lc, parents)
		appendStringInfo(&out, ", INHERIT %s", paxos_qualified_name(lfirst_oid(lc)));
	return out.data;
}
