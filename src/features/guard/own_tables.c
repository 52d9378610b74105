/*
 * own_tables.c
 *	  The extension's own tables (paxos.tables, paxos.log_entry, ...) are written by the
 *	  extension alone.
 *
 * They are ordinary tables, and no privilege keeps a superuser from them.  What he changes
 * there is what this node has promised, accepted or applied: a row of paxos.tables that has gone
 * leaves a table nobody can drop, and that stands in the way of paxos_resync(); a promise that has
 * gone lets two leaders be.  So INSERT, UPDATE, DELETE, MERGE, COPY FROM and TRUNCATE are refused
 * (hooks/statement.c and hooks/query.c ask), with the name of the function that does what he may have
 * wanted.  Who knows better sets allow_system_table_mods, as for PostgreSQL's own catalogs.
 *
 * For COPY and TRUNCATE, hooks/statement.c can only look up a name.  PostgreSQL looks it up again, and finds another table
 * if the first is dropped while it waits for the lock.  So the check is repeated where PostgreSQL reports the table's OID.
 *
 * What this extension does with them passes: the learner and whoever leaves a cluster or recovers
 * one set paxos_applying, the rest goes by no statement at all; and so do its scripts (CREATE
 * EXTENSION, ALTER EXTENSION UPDATE).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "guard/own_tables.h"
#include "tables/restriction.h"
#include "tables/table.h"

static const struct
{
	const char *table;
	const char *hint;
} hints[] = {
	{"tables", "Use DROP TABLE for a consensus table, and paxos_resync() if this node's tables "
			   "are wrong."},
	{"object", "Use DROP TYPE, FUNCTION, VIEW or SCHEMA for a replicated object, and "
			   "paxos_resync() if this node's objects are wrong."},
	{"configuration", "Use paxos_add_member() and paxos_remove_member()."},
	{"log_entry", "Use paxos_truncate_log()."},
	{"node", "Use paxos_leave_cluster(), paxos_rejoin() or paxos_trust_node()."},
	{"acceptor", "Use paxos_leave_cluster(), paxos_rejoin() or paxos_trust_node()."},
	{"member_memory", "Use paxos_leave_cluster(), paxos_rejoin() or paxos_trust_node()."},
	{"journal_file", "Use paxos_leave_cluster(), paxos_rejoin() or paxos_trust_node()."},
	{"becoming", "Use ALTER TABLE ... SET ACCESS METHOD."},
	{"setting", "Use \"paxosctl config\"."},
	{"zone_files", "Use CALL paxos_rebuild_text()."},
};

void
paxos_own_check(Oid relid)
{
	Oid nsp = paxos_own_schema();
	const char *name;
	const char *hint = "Use paxos_resync() if this node's data is wrong.";

	if (!OidIsValid(nsp) || get_rel_namespace(relid) != nsp || paxos_applying || IsBinaryUpgrade ||
		paxos_in_own_script())
		return;
	if (paxos_is_consensus_table(relid))
	{
		paxos_refuse_kept_table(relid);
		return;
	}
	if (allowSystemTableMods || !paxos_is_own_object(RelationRelationId, relid))
		return;
	name = get_rel_name(relid);
	for (int i = 0; i < lengthof(hints); i++)
	{
		if (strcmp(hints[i].table, name) == 0)
			hint = hints[i].hint;
	}
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("table \"%s.%s\" is written by paxos_ext only", PAXOS_SCHEMA, name),
					errdetail("The other nodes rely on its contents."), errhint("%s", hint)));
}

void
paxos_own_check_inserts(List *permissions)
{
	ListCell *lc;

	foreach (lc, permissions)
	{
		const PaxosPermission *p = lfirst(lc);

		if ((p->requiredPerms & ACL_INSERT) != 0 && get_rel_relkind(p->relid) == RELKIND_RELATION)
			paxos_own_check(p->relid);
	}
}

/* In a trial, users' functions cannot run TRUNCATE at all (gate/user_code.c). */
void
paxos_own_tables_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (access == OAT_TRUNCATE && !paxos_trying)
		paxos_own_check(object_id);
}
