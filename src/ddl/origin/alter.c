/*
 * alter.c
 *	  ALTER TABLE and ALTER INDEX on consensus tables, where they are issued; and which of
 *	  the statements that change a definition one is.
 *
 * Owns: what a statement about one table needs from its first look to its way into the log
 * (PaxosAlter); which clauses may be; trying them.  Not its business: how clauses are written
 * down (ddl/origin/alter_clauses.c); RENAME, SET SCHEMA and COMMENT (ddl/origin/rename.c); sequences of
 * columns (sequences/origin.c); GRANT and REVOKE (privileges/grant.c); partitions
 * (ddl/origin/partition.c) and foreign keys (ddl/origin/foreign_key.c); rows that only the origin can compute
 * (ddl/origin/rewrite.c); what is done at the slot
 * (ddl/apply/alter.c).
 *
 * ALTER TABLE is tried on an empty copy of the table, with its constraints and indexes
 * under their own names, in a schema that exists only in the trial: to try it on the table
 * would rewrite or scan it twice and keep the learner out meanwhile, which would
 * end us.  Each clause is then written down anew.
 *
 * The statement carries the number of the last change of the table's definition, and is
 * carried out on no other (ddl/apply/definition.c): if somebody was quicker, we begin again, and
 * hear of it what PostgreSQL says.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_trigger.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/utility.h"
#include "base/version.h"
#include "command/command.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/trigger.h"
#include "ddl/catalog/cascade.h"
#include "ddl/catalog/matview.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/alter.h"
#include "ddl/origin/alter_clauses.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/inheritance.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/rename.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/rewrite.h"
#include "ddl/origin/split_table.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/validate.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/rehearse.h"
#include "ddl/trial/row_overload.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/trial.h"
#include "indexes/partitioned.h"
#include "privileges/grant.h"
#include "privileges/owner_privileges.h"
#include "sequences/apply.h"
#include "sequences/origin.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * ALTER TABLE
 * ------------------------------------------------------------------
 */

/* Its trigger on the copy is missing: said at the slot, this would be no answer of every build. */
static void
check_triggers_use(Oid table, const AlterTableCmd *cmd)
{
	AttrNumber attnum = get_attnum(table, cmd->name);
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key[3];
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(RelationRelationId));
	ScanKeyInit(&key[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(table));
	ScanKeyInit(&key[2], Anum_pg_depend_refobjsubid, BTEqualStrategyNumber, F_INT4EQ,
				Int32GetDatum(attnum));
	scan = systable_beginscan(depend, DependReferenceIndexId, true, NULL, 3, key);
	while (attnum != InvalidAttrNumber && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);
		ObjectAddress trigger;

		if (d->classid != TriggerRelationId)
			continue;
		ObjectAddressSet(trigger, TriggerRelationId, d->objid);
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot alter type of a column used in a trigger definition"),
						errdetail("%s depends on column \"%s\"",
								  getObjectDescription(&trigger, false), cmd->name)));
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
}

/* The copy has no foreign keys or constraint triggers: one that PostgreSQL refuses to validate is found here. */
static void
check_validation(Oid table, const char *name)
{
	Oid constraint = get_relation_constraint_oid(table, name, true);
	HeapTuple tuple = SearchSysCache1(CONSTROID, ObjectIdGetDatum(constraint));

	if (!HeapTupleIsValid(tuple))
		return;
	if (((Form_pg_constraint) GETSTRUCT(tuple))->contype == CONSTRAINT_TRIGGER)
		ereport(
			ERROR,
			(errcode(ERRCODE_WRONG_OBJECT_TYPE),
			 errmsg("constraint \"%s\" of relation \"%s\" is not a foreign key or check constraint",
					name, get_rel_name(table))));
	if (!PaxosEnforced((Form_pg_constraint) GETSTRUCT(tuple)))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("cannot validate NOT ENFORCED constraint")));
	ReleaseSysCache(tuple);
}

/* PostgreSQL does that only if there is a TOAST table.  A node has one for a dropped column, unless it has joined since. */
static void
check_toast_options(List *options)
{
	static const char *const namespaces[] = HEAP_RELOPT_NAMESPACES;
	List *of_toast = NIL;
	ListCell *lc;

	foreach (lc, options)
	{
		DefElem *option = lfirst(lc);

		if (option->defnamespace != NULL && strcmp(option->defnamespace, "toast") == 0)
			of_toast = lappend(of_toast, option);
	}
	(void) heap_reloptions(
		RELKIND_TOASTVALUE,
		transformRelOptions((Datum) 0, of_toast, "toast", (void *) namespaces, false, false), true);
}

/* Refuse what is not for us, before anything is tried. */
static void
check_clause(const PaxosAlter *s, AlterTableCmd *cmd)
{
	switch (cmd->subtype)
	{
		case AT_AddColumn:
			paxos_ddl_check_constraint_clauses(
				paxos_fkey_leave_out(castNode(ColumnDef, cmd->def)->constraints));
			break;
		case AT_AddConstraint:
			paxos_ddl_check_constraint_clauses(paxos_fkey_leave_out(list_make1(cmd->def)));
			break;
		case AT_ColumnDefault:
		case AT_DropNotNull:
		case AT_SetNotNull:
		case AT_DropExpression:
		case AT_SetStatistics:
		case AT_SetOptions:
		case AT_ResetOptions:
		case AT_SetStorage:
		case AT_SetCompression:
		case AT_DropColumn:
		case AT_DropConstraint:
		case AT_AlterColumnType:
		case AT_ResetRelOptions:
		case AT_AddIdentity:
		case AT_SetIdentity:
		case AT_DropIdentity:
		case AT_ChangeOwner:
		case AT_ReplicaIdentity:
		case AT_ClusterOn:
		case AT_DropCluster:
		case AT_DropOids:
		case AT_EnableRowSecurity:
		case AT_DisableRowSecurity:
		case AT_ForceRowSecurity:
		case AT_NoForceRowSecurity:
		case AT_AddOf:
		case AT_DropOf:
			break;
		case AT_SetRelOptions:
			check_toast_options((List *) cmd->def);
			break;
		case AT_ValidateConstraint:
			check_validation(s->table, cmd->name);
			break;
		case AT_SetAccessMethod:
			paxos_refuse(s->table, "SET ACCESS METHOD together with other clauses",
						 "Use a separate statement.");
		case AT_DetachPartitionFinalize:
			paxos_refuse(s->table, "DETACH PARTITION ... FINALIZE", NULL);
		default:
			paxos_refuse(s->table, "this form of ALTER TABLE", NULL);
	}
	if (cmd->subtype == AT_SetStatistics && cmd->name == NULL)
		paxos_refuse(s->table, "SET STATISTICS by column number", NULL);
}

/* By these a conversion of values may come out otherwise. */
static void
send_settings(PaxosAlter *s)
{
	static const char *const names[] = {"TimeZone", "DateStyle", "IntervalStyle", "bytea_output",
										"extra_float_digits"};

	s->op.n_settings = lengthof(names);
	s->op.settings = palloc_array(char *, 2 * lengthof(names));
	for (int i = 0; i < lengthof(names); i++)
	{
		s->op.settings[2 * i] = pstrdup(names[i]);
		s->op.settings[2 * i + 1] = pstrdup(GetConfigOption(names[i], false, false));
	}
}

/* It is executed as the owner, who may have fewer privileges than a member who issues it. */
static void
check_owner_may_create(PaxosAlter *s)
{
	if ((s->creates_index || s->creates_sequence) &&
		!paxos_ddl_role_may(&s->op, s->nsp, ACL_CREATE))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied for schema %s", s->schema),
						errdetail("The owner of the table, role \"%s\", may not create %s there.",
								  s->op.owner, s->creates_index ? "an index" : "a sequence")));
}

/* The copy has none: they are tried when all else has been written down. */
static void
try_foreign_keys(List *tables, List *cmds)
{
	PaxosPowers before = paxos_take_powers();
	int nest_level = paxos_deparse_begin();
	ListCell *lc;

	foreach (lc, tables)
		paxos_fkey_try(lfirst_oid(lc), paxos_copy_of(lfirst_oid(lc)), cmds);
	AtEOXact_GUC(true, nest_level);
	paxos_give_back(before);
}

/* Try it on a copy, and write down what is to be sent. */
static void
try_alter(PaxosAlter *s, AlterTableStmt *stmt)
{
	PaxosUtility trial_u = *s->u;
	AlterTableStmt *changed;
	char *schema = paxos_copy_schema(s->nsp);
	bool keys = paxos_fkey_among(stmt);

	trial_u.pstmt = copyObject(s->u->pstmt);
	trial_u.read_only_tree = false;
	changed = copyObject(stmt);
	trial_u.pstmt->utilityStmt = (Node *) changed;
	changed->relation = makeRangeVar(schema, s->name, -1);
	changed->relation->inh = stmt->relation->inh;

	PAXOS_TRIAL();
	{
		List *below = paxos_alter_make_copy(s);
		Oid copy = paxos_copy_of(s->table);
		List *indexes = paxos_partition_indexes(below);
		List *parents = keys ? paxos_fkey_divert_clauses(changed, s->table, copy) : NIL;
		char *foreign_keys = "";
		List *before;
		char **using;
		int nest_level = paxos_deparse_begin();

		before = paxos_ddl_constraints(copy);
		AtEOXact_GUC(true, nest_level);
		paxos_row_overloads_check_alter(stmt, copy);
		using = paxos_alter_prepare(s, copy, changed->cmds);
		nest_level = NewGUCNestLevel();
		paxos_copy_show(s->nsp);

		/* PostgreSQL rejects a user who may not act as the owner. */
		if (PaxosOwnsRelation(s->table, GetUserId()))
			paxos_ddl_try_as_owner(&s->op, &trial_u, s->owner);
		else
			paxos_utility_next(&trial_u);
		CommandCounterIncrement();

		/* Defaults get the session's search path, whatever their functions have set in the trial. */
		AtEOXact_GUC(false, nest_level);
		paxos_alter_compute_defaults(s, stmt->cmds, copy);
		paxos_copy_show(s->nsp);
		if (keys)
			foreign_keys = paxos_deparse_fkey_clauses(&s->op, s->table, copy, parents);
		paxos_deparse_alter(s, stmt, copy, using, before, below, indexes);
		paxos_ddl_check_dependencies(&s->op, paxos_copy_of(paxos_tree_top(s->table)), InvalidOid);
		(void) paxos_ddl_role_suffices(&s->op);
		if (s->sql.len > 0 && (s->op.flags & PAXOS_DDL_TREE) == 0)
		{
			s->op.sql = s->sql.data;
			paxos_rehearse_alter(&s->op, s->table, copy);
		}
		try_foreign_keys(below, stmt->cmds);
		if (*foreign_keys != '\0')
		{
			s->op.kind = PAXOS_DDL_ALTER_KEYS;
			s->reads_rows = true;
			appendStringInfoString(&s->sql, foreign_keys + (s->sql.len > 0 ? 0 : strlen("; ")));
		}
	}
	PAXOS_END_TRIAL();
}

static bool
alter_owner(PaxosAlter *s, AlterTableStmt *stmt)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	Oid role = get_rolespec_oid(cmd->newowner, false);

	paxos_ddl_check_owner(s->table);
	if (!superuser() && role != s->owner)
	{
		PaxosCheckCanBecome(role);
		if (PaxosSchemaAclCheck(s->nsp, role, ACL_CREATE) != ACLCHECK_OK)
			aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, s->schema);
	}
	appendStringInfo(&s->sql, "ALTER TABLE %s OWNER TO %s", paxos_alter_qualified(s),
					 quote_identifier(GetUserNameFromId(role, false)));
	paxos_ddl_ask_roles(list_make1(GetUserNameFromId(role, false)));
	return paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}

static void
refuse_system_trigger(const char *name)
{
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("permission denied: \"%s\" is a system trigger", name)));
}

/* Does ALL mean more than USER here?  Only a superuser may switch the triggers of constraints. */
static bool
switches_constraints(Relation rel)
{
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (trigger->tgisinternal && OidIsValid(trigger->tgconstraint) && !superuser())
			refuse_system_trigger(trigger->tgname);
	}
	return superuser();
}

/* ENABLE and DISABLE TRIGGER.  Each node finds out which triggers ALL means (ddl/apply/trigger.c). */
static bool
switch_triggers(PaxosAlter *s, const AlterTableStmt *stmt)
{
	bool as_owner = true;
	Relation rel;
	ListCell *lc;

	paxos_ddl_check_owner(s->table);
	if (get_rel_relkind(s->table) == RELKIND_MATVIEW)
	{
		paxos_utility_try(s->u); /* says what is wrong */
		paxos_object_is_gone();
	}
	rel = table_open(s->table, AccessShareLock);
	if (paxos_has_cloned_triggers(s->table))
		paxos_tree_add(&s->op, s->table, true);
	appendStringInfo(&s->sql, "ALTER TABLE %s%s", stmt->relation->inh ? "" : "ONLY ",
					 paxos_alter_qualified(s));
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		bool all = paxos_switches_all_triggers(cmd) && switches_constraints(rel);
		const Trigger *trigger = NULL;

		for (int i = 0;
			 cmd->name != NULL && rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
		{
			if (strcmp(rel->trigdesc->triggers[i].tgname, cmd->name) == 0)
				trigger = &rel->trigdesc->triggers[i];
		}
		if (cmd->name != NULL && trigger == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_OBJECT),
					 errmsg("trigger \"%s\" for table \"%s\" does not exist", cmd->name, s->name)));
		if (trigger != NULL && trigger->tgisinternal)
			refuse_system_trigger(cmd->name);
		as_owner &= !all;
		appendStringInfo(&s->sql, "%s %s TRIGGER %s", foreach_current_index(lc) > 0 ? "," : "",
						 cmd->subtype == AT_EnableAlwaysTrig    ? "ENABLE ALWAYS"
						 : cmd->subtype == AT_EnableReplicaTrig ? "ENABLE REPLICA"
						 : cmd->subtype == AT_DisableTrig || cmd->subtype == AT_DisableTrigAll ||
								 cmd->subtype == AT_DisableTrigUser
							 ? "DISABLE"
							 : "ENABLE",
						 cmd->name != NULL ? quote_identifier(cmd->name)
						 : all             ? "ALL"
										   : "USER");
	}
	table_close(rel, AccessShareLock);
	if (as_owner)
		s->op.flags |= PAXOS_DDL_AS_OWNER;
	return paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}

/* Back to an ordinary table of each node; or nothing at all. */
static bool
set_access_method(PaxosAlter *s, const char *method)
{
	paxos_ddl_check_owner(s->table);
	if (strcmp(method, "paxos") == 0)
		return paxos_alter_nothing(s, CMDTAG_ALTER_TABLE);
	if (strcmp(method, DEFAULT_TABLE_ACCESS_METHOD) != 0)
		paxos_refuse(s->table, "SET ACCESS METHOD to a method other than heap", NULL);
	if (paxos_is_matview(s->table))
		paxos_refuse(s->table, "SET ACCESS METHOD heap of a materialized view",
					 "Drop it, and create it again with USING heap.");
	if (paxos_fkey_any(s->table))
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("table \"%s\" has foreign keys to or from consensus tables", s->name),
				 errhint("Drop them first.")));
	paxos_object_check_leave(s->table, false, PAXOS_VERSION_1_2);
	s->op.kind = PAXOS_DDL_LEAVE;
	appendStringInfo(&s->sql, "ALTER TABLE %s SET ACCESS METHOD heap", paxos_alter_qualified(s));
	return paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}

/* A child keeps a column that it defines itself, or also has from a parent that does not lose it. */
static bool
loses_column(Oid child, const char *column, List *losing)
{
	HeapTuple tuple = SearchSysCacheCopyAttName(child, column);
	List *parents = paxos_parents(child);
	int n_parents = list_length(parents) - list_length(list_difference_oid(parents, losing));

	return HeapTupleIsValid(tuple) && !((Form_pg_attribute) GETSTRUCT(tuple))->attislocal &&
		   ((Form_pg_attribute) GETSTRUCT(tuple))->attinhcount == n_parents;
}

/* The addresses of a column in all tables from which the statement drops it. */
static List *
dropped_column(Oid table, const char *column, bool recurse)
{
	List *dropped = NIL;
	List *losing = list_make1_oid(table);
	ListCell *lc;

	/* grows on the way */
	for (int i = 0; i < list_length(losing); i++)
	{
		Oid relid = list_nth_oid(losing, i);
		ObjectAddress *object = palloc(sizeof(ObjectAddress));

		ObjectAddressSubSet(*object, RelationRelationId, relid, get_attnum(relid, column));
		dropped = lappend(dropped, object);
		foreach (lc, recurse ? find_inheritance_children(relid, NoLock) : NIL)
		{
			if (loses_column(lfirst_oid(lc), column, losing))
				losing = list_append_unique_oid(losing, lfirst_oid(lc));
		}
	}
	return dropped;
}

/* The columns and constraints that are dropped with CASCADE.  Without it, a dependent object is an error. */
static List *
dropped_with_cascade(Oid table, const AlterTableStmt *stmt)
{
	List *dropped = NIL;
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		List *objects = NIL;

		if (cmd->behavior != DROP_CASCADE && list_length(stmt->cmds) > 1)
			continue;
		if (cmd->subtype == AT_DropColumn && get_attnum(table, cmd->name) > 0)
			objects = dropped_column(table, cmd->name, stmt->relation->inh);
		else if (cmd->subtype == AT_DropConstraint &&
				 OidIsValid(get_relation_constraint_oid(table, cmd->name, true)))
			objects = paxos_append_address(NIL, ConstraintRelationId,
										   get_relation_constraint_oid(table, cmd->name, true));
		if (cmd->behavior == DROP_CASCADE)
			dropped = list_concat(dropped, objects);
		else
			paxos_cascade_restrict(objects);
	}
	return dropped;
}

/* A copy of the statement.  A consensus table is always logged, and in the default tablespace like its indexes. */
static AlterTableStmt *
without_storage(const PaxosAlter *s, const AlterTableStmt *stmt, Oid relid)
{
	AlterTableStmt *copy = (AlterTableStmt *) copyObjectImpl(stmt);
	ListCell *lc;

	foreach (lc, copy->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		bool persistence = (cmd->subtype == AT_SetLogged || cmd->subtype == AT_SetUnLogged) &&
						   relid == s->table && !paxos_is_matview(relid);

		if (!persistence && cmd->subtype != AT_SetTableSpace)
			continue;
		paxos_ddl_check_owner(relid);
		if (cmd->subtype == AT_SetTableSpace)
			paxos_ddl_check_tablespace(cmd->name);
		if (cmd->subtype == AT_SetUnLogged)
			paxos_ddl_notice_logged(s->name);
		copy->cmds = foreach_delete_current (copy->cmds, lc);
	}
	return copy;
}

static bool
adds_primary_key(const AlterTableCmd *cmd)
{
	List *constraints = cmd->subtype == AT_AddColumn ? castNode(ColumnDef, cmd->def)->constraints
						: cmd->subtype == AT_AddConstraint ? list_make1(cmd->def)
														   : NIL;
	ListCell *lc;

	foreach (lc, constraints)
	{
		if (lfirst_node(Constraint, lc)->contype == CONSTR_PRIMARY)
			return true;
	}
	return false;
}

/* If the primary key goes with a column and another one is added, drop it by name.  Its name is then known to be free. */
static void
drop_replaced_key(Oid table, AlterTableStmt *stmt)
{
	Oid key;
	Bitmapset *columns = get_primary_key_attnos(table, true, &key);
	AlterTableCmd *drop = NULL;
	bool adds = false;
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		adds |= adds_primary_key(cmd);
		if (cmd->subtype == AT_DropColumn &&
			bms_is_member(get_attnum(table, cmd->name) - FirstLowInvalidHeapAttributeNumber,
						  columns))
			drop = cmd;
	}
	if (!adds || drop == NULL || paxos_drops_constraint(stmt->cmds, get_constraint_name(key)))
		return;
	drop = copyObject(drop);
	drop->subtype = AT_DropConstraint;
	drop->name = get_constraint_name(key);
	stmt->cmds = lcons(drop, stmt->cmds);
}

/* pg_dump --disable-triggers does that for paxos.kv, too, which can have neither triggers nor foreign keys. */
static bool
switches_no_trigger(Oid table, const AlterTableStmt *stmt)
{
	return paxos_table_id(table) == PAXOS_KV_TABLE_ID && list_length(stmt->cmds) == 1 &&
		   paxos_switches_all_triggers(linitial(stmt->cmds)) && superuser();
}

static bool
alter_table(PaxosUtility *u, AlterTableStmt *stmt, Oid table)
{
	AlterTableCmd *first = linitial_node(AlterTableCmd, stmt->cmds);
	PaxosAlter s;
	List *dropped;
	List *cascade;
	ListCell *lc;
	ListCell *lt;

	if (first->subtype == AT_AttachPartition || first->subtype == AT_DetachPartition)
		return paxos_partition_alter(u, stmt, table);
	if (switches_no_trigger(table, stmt) || paxos_split_alter_table(u, stmt, table))
		return true;
	if (first->subtype == AT_AddInherit || first->subtype == AT_DropInherit)
		return paxos_inheritance_alter(u, stmt, table);
	if (!paxos_alter_begin(&s, u, table, table, "ALTER TABLE on a consensus table"))
		return false;
	stmt = without_storage(&s, stmt, table);
	if (stmt->cmds == NIL)
		return paxos_alter_nothing(&s, CMDTAG_ALTER_TABLE);
	drop_replaced_key(table, stmt);
	first = linitial_node(AlterTableCmd, stmt->cmds);
	if (first->subtype == AT_SetAccessMethod && paxos_in_tree(table))
		paxos_refuse(table, "SET ACCESS METHOD with partitioning or inheritance",
					 "Use DETACH PARTITION or NO INHERIT first.");
	if (first->subtype == AT_SetAccessMethod && list_length(stmt->cmds) == 1)
		return set_access_method(&s, first->name ? first->name : default_table_access_method);
	if (first->subtype == AT_SetIdentity && list_length(stmt->cmds) == 1 &&
		paxos_sequence_has_options(castNode(List, first->def)))
		return paxos_sequence_alter_identity(&s, first);
	foreach (lc, stmt->cmds)
	{
		if (!paxos_switches_trigger(lfirst_node(AlterTableCmd, lc)))
			break;
	}
	if (lc == NULL)
		return switch_triggers(&s, stmt);
	if (first->subtype == AT_ColumnDefault && list_length(stmt->cmds) == 1)
	{
		Oid sequence = paxos_sequence_made_default(table, first);

		if (OidIsValid(sequence))
			return paxos_sequence_set_default(&s, first->name, sequence, stmt->relation->inh);
	}
	foreach (lc, stmt->cmds)
		check_clause(&s, lfirst_node(AlterTableCmd, lc));
	if (first->subtype == AT_ChangeOwner)
		return alter_owner(&s, stmt);
	paxos_ddl_check_owner(table);
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->def != NULL && (IsA(cmd->def, ColumnDef) || IsA(cmd->def, Constraint)))
			paxos_copy_remove_schema(cmd->def, s.nsp, s.name);
		if (cmd->subtype != AT_AlterColumnType)
			continue;
		foreach (lt, find_all_inheritors(table, NoLock, NULL))
			check_triggers_use(lfirst_oid(lt), cmd);
		paxos_object_check_column(table, cmd->name, false);
		if (s.op.settings == NULL)
			send_settings(&s);
	}
	s.op.flags |= PAXOS_DDL_AS_OWNER;
	if (superuser() && !paxos_tree_has_owner(table, s.owner) && paxos_ddl_use_superuser(&s.op))
		s.owner = GetUserId();
	try_alter(&s, stmt);
	if (s.sql.len == 0)
		return paxos_alter_nothing(&s, CMDTAG_ALTER_TABLE);
	check_owner_may_create(&s);
	if (s.creates_index || s.creates_sequence)
		paxos_alter_ask_members(&s, s.nsp, s.names);
	paxos_partition_ask(&s.op, s.partition_names);
	paxos_tree_check_owners(&s.op, s.owner);
	dropped = dropped_with_cascade(table, stmt);
	cascade = paxos_cascade_from(dropped);
	paxos_tree_add_cascade(&s.op, dropped);
	paxos_validate_here(&s, stmt);
	if (paxos_alter_needs_origin(&s) ? !paxos_alter_rewrite(&s, stmt)
									 : !paxos_alter_send(&s, CMDTAG_ALTER_TABLE))
		return false;
	paxos_cascade_notice(cascade);
	return true;
}

/* ------------------------------------------------------------------
 * ALTER INDEX
 * ------------------------------------------------------------------
 */

/* As PostgreSQL does when it is carried out; there it would hold up every node. */
static void
check_index_statistics(Oid index, const AlterTableCmd *cmd)
{
	Relation rel = index_open(index, AccessShareLock);

	if (cmd->num < 1 || cmd->num > RelationGetNumberOfAttributes(rel))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN),
						errmsg("column number %d of relation \"%s\" does not exist", cmd->num,
							   RelationGetRelationName(rel))));
	if (rel->rd_index->indkey.values[cmd->num - 1] != InvalidAttrNumber)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot alter statistics on %s column \"%s\" of index \"%s\"",
						cmd->num > rel->rd_index->indnkeyatts ? "included" : "non-expression",
						NameStr(TupleDescAttr(RelationGetDescr(rel), cmd->num - 1)->attname),
						RelationGetRelationName(rel)),
				 cmd->num > rel->rd_index->indnkeyatts
					 ? 0
					 : errhint("Alter statistics on table column instead.")));
	if (paxos_alter_statistics_target(cmd) < -1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("statistics target %d is too low", paxos_alter_statistics_target(cmd))));
	index_close(rel, AccessShareLock);
}

static bool
alter_index(PaxosUtility *u, AlterTableStmt *stmt, Oid table, Oid index)
{
	PaxosAlter s;
	ListCell *lc;

	if (linitial_node(AlterTableCmd, stmt->cmds)->subtype == AT_AttachPartition)
		return paxos_partition_attach_index(u, stmt, index);
	if (!paxos_alter_begin(&s, u, table, index, "ALTER INDEX on a consensus table"))
		return false;
	stmt = without_storage(&s, stmt, index);
	if (stmt->cmds == NIL)
		return paxos_alter_nothing(&s, CMDTAG_ALTER_INDEX);
	if (get_rel_relkind(index) == RELKIND_PARTITIONED_INDEX)
		paxos_refuse(table, "this form of ALTER INDEX on an index of a partitioned table", NULL);
	if (!PaxosOwnsRelation(index, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_INDEX, get_rel_name(index));
	appendStringInfo(&s.sql, "ALTER INDEX %s ",
					 quote_qualified_identifier(s.schema, paxos_relation_name(index)));
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		appendStringInfoString(&s.sql, foreach_current_index(lc) > 0 ? ", " : "");
		if (cmd->subtype == AT_SetRelOptions || cmd->subtype == AT_ResetRelOptions)
		{
			List *options = castNode(List, cmd->def);
			Relation rel = index_open(index, AccessShareLock);

			/* as PostgreSQL does when it is carried out */
			(void) index_reloptions(rel->rd_indam->amoptions,
									transformRelOptions((Datum) 0, options, NULL, NULL, false,
														cmd->subtype == AT_ResetRelOptions),
									true);
			index_close(rel, AccessShareLock);
			appendStringInfoString(&s.sql, cmd->subtype == AT_SetRelOptions ? "SET " : "RESET ");
			paxos_deparse_options(&s.sql, options, cmd->subtype == AT_SetRelOptions);
		}
		else if (cmd->subtype == AT_SetStatistics && cmd->name == NULL)
		{
			check_index_statistics(index, cmd);
			appendStringInfo(&s.sql, "ALTER COLUMN %d SET STATISTICS %d", cmd->num,
							 paxos_alter_statistics_target(cmd));
		}
		else
			paxos_refuse(table, "this form of ALTER INDEX", NULL);
	}
	return paxos_alter_send(&s, CMDTAG_ALTER_INDEX);
}

/* ------------------------------------------------------------------
 * Which of these is it, if any?
 * ------------------------------------------------------------------
 */

static Oid
relation_named(RangeVar *rv)
{
	return rv != NULL ? RangeVarGetRelid(rv, NoLock, true) : InvalidOid;
}

static bool
renames_relation(const Node *parse)
{
	const RenameStmt *stmt = (const RenameStmt *) parse;

	return IsA(parse, RenameStmt) &&
		   (stmt->renameType == OBJECT_SEQUENCE || stmt->renameType == OBJECT_TABLE);
}

/* Which kind of relation does the statement expect? */
static ObjectType
expected_type(const Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_AlterTableStmt:
			return ((const AlterTableStmt *) parse)->objtype;
		case T_RenameStmt:
			return ((const RenameStmt *) parse)->renameType;
		case T_AlterObjectSchemaStmt:
			return ((const AlterObjectSchemaStmt *) parse)->objectType;
		default:
			return ((const CommentStmt *) parse)->objtype;
	}
}

/* As in PostgreSQL, ALTER TABLE and ALTER INDEX ... RENAME take any relation. */
static void
check_type(const Node *parse, Oid relid)
{
	ObjectType named = expected_type(parse);
	const char *what = NULL;

	if (named == get_relkind_objtype(get_rel_relkind(relid)))
		return;
	if (named == OBJECT_INDEX && !IsA(parse, RenameStmt))
		what = "an index";
	else if (named == OBJECT_SEQUENCE)
		what = "a sequence";
	else if (named == OBJECT_VIEW)
		what = "a view";
	else if (named == OBJECT_MATVIEW)
		what = "a materialized view";
	else if (named == OBJECT_FOREIGN_TABLE)
		what = "a foreign table";
	if (what != NULL)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not %s", get_rel_name(relid), what)));
}

/*
 * A sequence or an index has the owner of its table, and is logged.  PostgreSQL accepts these clauses without changing
 * anything, or rejects them.
 */
static bool
changes_nothing(const Node *parse, Oid relid)
{
	ListCell *lc;

	if (!IsA(parse, AlterTableStmt))
		return false;
	foreach (lc, ((const AlterTableStmt *) parse)->cmds)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type != AT_ChangeOwner &&
			(type != AT_SetLogged || get_rel_relkind(relid) != RELKIND_SEQUENCE))
			return false;
	}
	return true;
}

/* An index has no constraints, triggers or policies.  A snapshot would lose new names of its columns. */
static bool
names_part(ObjectType type)
{
	return type == OBJECT_COLUMN || type == OBJECT_TABCONSTRAINT || type == OBJECT_TRIGGER ||
		   type == OBJECT_POLICY;
}

/* '*ours': it is about a consensus table, or what belongs to one. */
static bool
alter(PaxosUtility *u, void *arg)
{
	Node *parse = u->pstmt->utilityStmt;
	bool *ours = arg;
	bool done = true;
	Oid relid = InvalidOid;
	Oid table;

	switch (nodeTag(parse))
	{
		case T_AlterTableStmt:
			relid = relation_named(((AlterTableStmt *) parse)->relation);
			break;
		case T_RenameStmt:
			relid = relation_named(((RenameStmt *) parse)->relation);
			break;
		case T_AlterObjectSchemaStmt:
			relid = relation_named(((AlterObjectSchemaStmt *) parse)->relation);
			break;
		default:
			relid = relation_named(paxos_rename_commented((CommentStmt *) parse));
			break;
	}
	table = OidIsValid(relid) ? paxos_consensus_owner(relid) : InvalidOid;
	if (OidIsValid(table))
		check_type(parse, relid);
	if (OidIsValid(table) && get_rel_relkind(relid) == RELKIND_SEQUENCE && renames_relation(parse))
	{
		*ours = true;
		return paxos_sequence_rename(u, (RenameStmt *) parse, table, relid);
	}
	if (OidIsValid(table) && relid != table && changes_nothing(parse, relid))
	{
		*ours = true;
		paxos_utility_try(u);
		return true;
	}
	if (OidIsValid(table) && relid == table && IsA(parse, AlterTableStmt) &&
		paxos_partition_needs_local((AlterTableStmt *) parse, table))
	{
		*ours = false;
		return paxos_partition_make_local(u, table);
	}
	*ours = OidIsValid(table) && get_rel_relkind(relid) != RELKIND_SEQUENCE;
	if (!*ours || (relid == table && IsA(parse, AlterTableStmt) &&
				   paxos_fkey_alter(u, (AlterTableStmt *) parse, table, &done)))
		return done;
	if (IsA(parse, AlterTableStmt))
		return relid == table ? alter_table(u, (AlterTableStmt *) parse, table)
							  : alter_index(u, (AlterTableStmt *) parse, table, relid);
	if (relid != table && (IsA(parse, AlterObjectSchemaStmt) || names_part(expected_type(parse))))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a table", get_rel_name(relid))));
	if (IsA(parse, RenameStmt))
		return paxos_rename_part(u, (RenameStmt *) parse, table, relid);
	if (IsA(parse, AlterObjectSchemaStmt))
		return paxos_rename_schema(u, (AlterObjectSchemaStmt *) parse, table);
	return paxos_rename_comment(u, (CommentStmt *) parse, table, relid);
}

bool
paxos_alter_statement(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	bool ours = false;

	if (IsA(parse, CommentStmt) && ((CommentStmt *) parse)->objtype == OBJECT_SEQUENCE)
		return paxos_sequence_comment_statement(u);
	switch (nodeTag(parse))
	{
		case T_GrantStmt:
			return paxos_grant_statement(u);
		case T_AlterSeqStmt:
			return paxos_sequence_statement(u);
		case T_DropStmt:
			return paxos_sequence_drop_statement(u);
		case T_DropOwnedStmt:
			paxos_grant_check_drop_owned((DropOwnedStmt *) parse);
			return false;
		case T_AlterTableStmt:
		case T_RenameStmt:
		case T_AlterObjectSchemaStmt:
		case T_CommentStmt:
			paxos_ddl_until_done(u, alter, &ours);
			return ours;
		default:
			return false;
	}
}
