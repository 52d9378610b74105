/*
 * member_settings.c
 *	  What ALTER can set in a member of an extension that is no function.
 *
 * These *settings* are the options of a dictionary or view, the mappings of a text search configuration, the estimators of an
 * operator, the definition of an aggregate, and when an event trigger fires.  They are part of the member's state
 * (extensions/member.c).  A node that joins begins with those of the script, so the statements do not depend on the former settings.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_event_trigger.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "ddl/catalog/object_name.h"
#include "ddl/deparse/catalog.h"
#include "ddl/deparse/query.h"
#include "extensions/member_settings.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"

/* ---- statements ---- */

static bool
sets_view_options(const AlterTableStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type != AT_SetRelOptions && type != AT_ResetRelOptions)
			return false;
	}
	return get_rel_relkind(RangeVarGetRelid(stmt->relation, NoLock, true)) == RELKIND_VIEW;
}

/* PostgreSQL 17 has more options, which cannot be reset. */
static bool
sets_estimators(const AlterOperatorStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->options)
	{
		const char *option = lfirst_node(DefElem, lc)->defname;

		if (strcmp(option, "restrict") != 0 && strcmp(option, "join") != 0)
			return false;
	}
	return true;
}

bool
paxos_changes_settings(Node *stmt, ObjectType *type, Node **name)
{
	switch (nodeTag(stmt))
	{
		case T_AlterEventTrigStmt:
		case T_AlterTSDictionaryStmt:
		case T_AlterTSConfigurationStmt:
			return paxos_object_changed_by(stmt, type, name);
		case T_AlterOperatorStmt:
			return sets_estimators((AlterOperatorStmt *) stmt) &&
				   paxos_object_changed_by(stmt, type, name);
		case T_AlterTableStmt:
			*type = OBJECT_VIEW;
			*name = (Node *) ((AlterTableStmt *) stmt)->relation;
			return sets_view_options((AlterTableStmt *) stmt);
		case T_DefineStmt:
			if (!((DefineStmt *) stmt)->replace || !paxos_object_made_by(stmt, type, name))
				return false;
			*name =
				paxos_object_rename(*type, *name, paxos_object_creation_schema(*type, *name), NULL);
			return true;
		default:
			return false;
	}
}

/* ---- describing ---- */

/* $1 is the member. */
static const struct
{
	Oid class_id;
	const char *query;
} kinds[] = {
	/* The list must not be empty.  An option without a value is removed, if there is one. */
	{TSDictionaryRelationId,
	 "SELECT format('ALTER TEXT SEARCH DICTIONARY %s (%s)', oid::regdictionary,"
	 " coalesce(dictinitoption, 'no_option')) FROM pg_ts_dict WHERE oid = $1"},
	{TSConfigRelationId,
	 "SELECT format('ALTER TEXT SEARCH CONFIGURATION %s %s', c.oid::regconfig, coalesce("
	 "  (SELECT format('ALTER MAPPING FOR %I WITH ', alias) ||"
	 "    string_agg(mapdict::regdictionary::text, ', ' ORDER BY mapseqno)"
	 "   FROM pg_ts_config_map WHERE (mapcfg, maptokentype) = (c.oid, tokid)),"
	 "  format('DROP MAPPING IF EXISTS FOR %I', alias)))"
	 " FROM pg_ts_config c, ts_token_type(cfgparser) WHERE c.oid = $1 ORDER BY tokid"},
	{OperatorRelationId,
	 "SELECT format('ALTER OPERATOR %s SET (RESTRICT = %s, JOIN = %s)', oid::regoperator,"
	 " coalesce(nullif(oprrest::oid, 0)::regproc::text, 'NONE'),"
	 " coalesce(nullif(oprjoin::oid, 0)::regproc::text, 'NONE'))"
	 " FROM pg_operator WHERE oid = $1 AND oprcode <> 0"},
	{EventTriggerRelationId,
	 "SELECT format('ALTER EVENT TRIGGER %I %s', evtname, CASE evtenabled WHEN 'D' THEN 'DISABLE'"
	 " WHEN 'R' THEN 'ENABLE REPLICA' WHEN 'A' THEN 'ENABLE ALWAYS' ELSE 'ENABLE' END)"
	 " FROM pg_event_trigger WHERE oid = $1"},
	{RelationRelationId,
	 "SELECT concat('ALTER VIEW ', $1, ' RESET (check_option, security_barrier, security_invoker)',"
	 " (SELECT ', SET (' || string_agg(format('%I = %L', option_name, option_value), ', ') || ')'"
	 "  FROM pg_options_to_table(reloptions))) FROM pg_class WHERE oid = $1 AND relkind = 'v'"},
};

void
paxos_describe_settings(StringInfo out, const ObjectAddress *member)
{
	ListCell *lc;

	if (member->classId == ProcedureRelationId) /* only an aggregate has any */
		(void) paxos_deparse_catalog_object(out, member);
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].class_id != member->classId)
			continue;
		foreach (lc, paxos_ddl_texts_of(kinds[i].query, member->objectId))
			appendStringInfo(out, ";\n%s", (char *) lfirst(lc));
	}
}

/* Extensions are created in the order of their OIDs.  An index would otherwise be built with the script's settings. */
void
paxos_settings_check_order(Oid extension, const ObjectAddress *member)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(member))
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress used = {d->refclassid, d->refobjid, 0};
		Oid of;

		if (used.objectId < FirstNormalObjectId || used.classId == NamespaceRelationId ||
			used.classId == ExtensionRelationId)
			continue;
		of = paxos_extension_of(used.classId, used.objectId);
		if (!OidIsValid(of) || of > extension)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s cannot refer to %s in a replicated database",
								   getObjectDescription(member, false),
								   getObjectDescription(&used, false)),
							errdetail("A node that joins the cluster creates the extension first."),
							errhint("Use an object of your own instead of the extension's.")));
	}
}

/* ---- applying ---- */

void
paxos_settings_complete(Node *stmt, const ObjectAddress *member)
{
	HeapTuple row = IsA(stmt, AlterTSDictionaryStmt)
						? SearchSysCacheCopy1(TSDICTOID, ObjectIdGetDatum(member->objectId))
						: NULL;
	bool isnull = true;
	Datum options =
		row != NULL ? SysCacheGetAttr(TSDICTOID, row, Anum_pg_ts_dict_dictinitoption, &isnull) : 0;
	ListCell *lc;

	foreach (lc, isnull ? NIL : deserialize_deflist(options))
	{
		AlterTSDictionaryStmt *alter = (AlterTSDictionaryStmt *) stmt;

		alter->options =
			lcons(makeDefElem(lfirst_node(DefElem, lc)->defname, NULL, -1), alter->options);
	}
}
