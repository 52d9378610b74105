/*
 * convertible.c
 *	  States of a local relation that its definition does not convey.
 *
 * The origin of a conversion keeps its catalog rows, and other nodes create the relation from text.  Whatever that text omits
 * would have escaped all rules for replicated DDL, and later statements would have different effects on the nodes.
 *
 * No state.
 */
#include "postgres.h"

#include "convert/convertible.h"
#include "ddl/deparse/query.h"

/* Each query describes what it finds in relation $1. */
static const struct
{
	const char *query;
	const char *hint;
} states[] = {
	/* An interrupted DROP INDEX CONCURRENTLY leaves one, which the relation cache does not list, but REINDEX revives. */
	{"SELECT format('invalid index %s', indexrelid::regclass) FROM pg_index WHERE indrelid = $1 AND NOT indislive",
	 "Drop it."},
	{"SELECT format('primary key %I with NULLS NOT DISTINCT', relname) FROM pg_index JOIN pg_class ON oid = indexrelid"
	 " WHERE indrelid = $1 AND indisprimary AND indnullsnotdistinct",
	 "Drop the primary key, and add it again."},
	{"SELECT 'a partition that is pending detach' FROM pg_inherits WHERE inhrelid = $1 AND inhdetachpending",
	 "Use ALTER TABLE ... DETACH PARTITION ... FINALIZE first."},

	/* Other nodes would accept another trigger of that name. */
	{"SELECT format('renamed internal trigger %I', tgname) FROM pg_trigger WHERE tgrelid = $1 AND tgisinternal AND tgconstraint <> 0"
	 " AND tgname !~ ('^(RI_ConstraintTrigger_[ac]|(PK|Unique)_ConstraintTrigger)_' || oid || '$')",
	 "Drop its constraint, and add it again."},
	{"SELECT format('column privileges on sequence %I', relname) FROM pg_class JOIN pg_attribute ON attrelid = oid"
	 " WHERE relkind = 'S' AND attacl <> '{}' AND oid = ANY ($1::oid || ARRAY(SELECT objid FROM pg_depend"
	 "  WHERE (classid, refclassid, refobjid) = ('pg_class'::regclass, 'pg_class'::regclass, $1)))",
	 "Revoke them first."},

	/* In PostgreSQL 15, a rule can turn a table into a view. */
	{"SELECT format('view %I with parts of a table', relname) FROM pg_class JOIN pg_attribute ON attrelid = oid"
	 " WHERE oid = $1 AND relkind = 'v' AND (relchecks > 0 OR attidentity <> '' OR attgenerated <> '')",
	 "Drop it, and use CREATE VIEW."},
};

void
paxos_require_convertible(Oid relid, int sqlstate)
{
	for (int i = 0; i < lengthof(states); i++)
	{
		List *found = paxos_ddl_texts_of(states[i].query, relid);

		if (found != NIL)
			ereport(ERROR,
					(errcode(sqlstate), errmsg("%s cannot be replicated", (char *) linitial(found)),
					 errdetail("Other nodes would create the relation differently."),
					 errhint("%s", states[i].hint)));
	}
}
