/*
 * trigger.c
 *	  CREATE, DROP, ENABLE and DISABLE TRIGGER at the slot.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "parser/parse_func.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/error.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/trigger.h"
#include "ddl/bindings/binding.h"
#include "session/yield.h"
#include "tables/acl.h"
#include "tables/object.h"
#include "tables/restriction.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Which tables are changed by write sets alone
 * ------------------------------------------------------------------
 */

/* A user's trigger of this name; names of internal ones hold numbers of this node. */
Oid
paxos_user_trigger(Oid table, const char *name)
{
	Oid trigger = get_trigger_oid(table, name, true);

	return OidIsValid(trigger) && !paxos_trigger_form(trigger)->tgisinternal ? trigger : InvalidOid;
}

bool
paxos_has_cloned_triggers(Oid table)
{
	Relation rel;
	bool has;

	/* Opening a table that has just been changed builds its cache entry again. */
	if (get_rel_relkind(table) != RELKIND_PARTITIONED_TABLE)
		return false;
	rel = table_open(table, AccessShareLock);
	has = rel->trigdesc != NULL;
	table_close(rel, AccessShareLock);
	return has;
}

void
paxos_check_drop_trigger(Oid trigger, bool at_slot)
{
	Form_pg_trigger form = paxos_trigger_form(trigger);
	const char *name = NameStr(form->tgname);
	const char *parent;

	if (!OidIsValid(form->tgparentid))
		return;
	parent = get_rel_name(paxos_trigger_form(form->tgparentid)->tgrelid);
	ereport(ERROR,
			(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
			 errmsg("cannot drop trigger %s on table %s because trigger %s on table %s requires it",
					name, get_rel_name(form->tgrelid), name, parent),
			 errhint("You can drop trigger %s on table %s instead.", name, parent),
			 at_slot ? paxos_err_decided() : 0));
}

/* ------------------------------------------------------------------
 * At its slot
 * ------------------------------------------------------------------
 */

bool
paxos_switches_all_triggers(const AlterTableCmd *cmd)
{
	return cmd->subtype == AT_EnableTrigAll || cmd->subtype == AT_DisableTrigAll;
}

static AlterTableCmd *
trigger_clause(AlterTableType subtype, const char *name)
{
	AlterTableCmd *cmd = makeNode(AlterTableCmd);

	cmd->subtype = subtype;
	cmd->name = name != NULL ? pstrdup(name) : NULL;
	return cmd;
}

/*
 * ALL means the triggers of users and of foreign keys.  Only origins fire those, and a snapshot does not validate
 * foreign keys, so no node minds the rows that get in meanwhile.  The other internal triggers stay enabled: ours, and
 * those of deferrable keys, whose duplicates no node could index.
 */
List *
paxos_expand_all_triggers(List *cmds, Oid table)
{
	List *expanded = NIL;
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		bool enable = cmd->subtype == AT_EnableTrigAll;
		Relation rel;

		if (!paxos_switches_all_triggers(cmd))
		{
			expanded = lappend(expanded, cmd);
			continue;
		}
		expanded = lappend(expanded,
						   trigger_clause(enable ? AT_EnableTrigUser : AT_DisableTrigUser, NULL));
		rel = table_open(table, NoLock);
		for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
		{
			const Trigger *t = &rel->trigdesc->triggers[i];

			if (t->tgisinternal && RI_FKey_trigger_type(t->tgfoid) != RI_TRIGGER_NONE)
				expanded = lappend(
					expanded, trigger_clause(enable ? AT_EnableTrig : AT_DisableTrig, t->tgname));
		}
		table_close(rel, NoLock);
	}
	return expanded;
}

static Oid
lock_table_of(const PaxosDdlOp *op, LOCKMODE mode, const char *name)
{
	Oid table = op->n_tables >= 1 ? paxos_ddl_lock_table(op->table_ids[0], mode) : InvalidOid;

	if (!OidIsValid(table))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
						errmsg("relation \"%s\" does not exist", name), paxos_err_decided()));

	/* A command about a partitioned table lists all partitions, so that their write sets conflict with it. */
	for (int i = 0; op->altered != NULL && i < op->n_tables; i++)
	{
		if (!OidIsValid(paxos_ddl_lock_table(op->table_ids[i], mode)) ||
			paxos_table_altered(op->table_ids[i]) != op->altered[i])
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("the table was altered concurrently"),
					 errhint("The statement might succeed if retried."), paxos_err_decided()));
	}
	return table;
}

/*
 * Errors that the definition of the table makes, and so on every node; not a function
 * that is missing here.
 */
static bool
of_the_table(int sqlstate)
{
	return sqlstate == ERRCODE_UNDEFINED_COLUMN || sqlstate == ERRCODE_DUPLICATE_OBJECT ||
		   sqlstate == ERRCODE_INVALID_OBJECT_DEFINITION || sqlstate == ERRCODE_DATATYPE_MISMATCH ||
		   sqlstate == ERRCODE_WRONG_OBJECT_TYPE || sqlstate == ERRCODE_FEATURE_NOT_SUPPORTED ||
		   sqlstate == ERRCODE_INVALID_COLUMN_REFERENCE;
}

/*
 * The function that the new trigger has got, whatever its name referred to a moment ago.  The origin names the owner
 * of a local function in ALTER FUNCTION; version 1.1 does so only along with the function's definition.
 */
static void
check_function_owner(List *statements, Oid trigger)
{
	Oid function = paxos_trigger_form(trigger)->tgfoid;
	ListCell *lc;

	foreach (lc, statements)
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;

		if (IsA(stmt, AlterOwnerStmt))
			paxos_binding_check_trigger(function, ((AlterOwnerStmt *) stmt)->newowner->rolename);
	}
}

/*
 * Before version 1.5, the command brings a local function.  A superuser creates the copy, in a schema that can be another role's here.  So its owner needs
 * CREATE, unless a superuser has issued the statement: a restore grants privileges last.  Version 1.1 says neither.
 */
static void
check_may_copy(const PaxosDdlOp *op, List *statements, Oid nsp)
{
	const char *schema_owner = paxos_ddl_option(op, PAXOS_OPTION_SCHEMA_OWNER);
	const char *owner =
		castNode(AlterOwnerStmt, lsecond_node(RawStmt, statements)->stmt)->newowner->rolename;

	if (schema_owner == NULL)
		return;
	paxos_binding_check_schema(nsp, owner, schema_owner);
	if (paxos_ddl_option(op, PAXOS_OPTION_BY_SUPERUSER) == NULL &&
		PaxosSchemaAclCheck(nsp, paxos_ddl_role_here(owner), ACL_CREATE) != ACLCHECK_OK)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("role \"%s\" has no CREATE privilege on schema \"%s\" of this node", owner,
					get_namespace_name(nsp)),
			 errhint(
				 "Grant it, or create the trigger's function as on the node where the statement was issued.")));
}

/*
 * Not as the table's owner: who may use the function was asked where the statement was
 * issued, and is each node's own; nothing of a user's is executed.
 */
void
paxos_ddl_apply_create_trigger(const PaxosDdlOp *op)
{
	List *statements = raw_parser(op->sql, RAW_PARSE_DEFAULT);
	CreateTrigStmt *stmt = castNode(CreateTrigStmt, llast_node(RawStmt, statements)->stmt);
	Oid table = lock_table_of(op, ShareRowExclusiveLock, stmt->relation->relname);
	Oid nsp = InvalidOid;
	Oid function;
	int nest_level;

	/* The function is created under its name, and then given to its owner under that name. */
	if (list_length(stmt->funcname) == 2)
		nsp = paxos_ddl_schema_here(strVal(linitial(stmt->funcname)));

	/*
	 * What it refers to may be missing here: it is not called here.  Without a definition, ALTER FUNCTION only says
	 * whose the function must be.  Executed, it could give away one that has been created just now.
	 */
	nest_level = NewGUCNestLevel();
	(void) set_config_option("check_function_bodies", "off", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	if (IsA(linitial_node(RawStmt, statements)->stmt, CreateFunctionStmt) &&
		!OidIsValid(LookupFuncName(stmt->funcname, 0, NULL, true)))
	{
		check_may_copy(op, statements, nsp);
		paxos_function_or_placeholder(
			(CreateFunctionStmt *) linitial_node(RawStmt, statements)->stmt, op->sql);

		/* It has got the default privileges of the superuser who has created it. */
		paxos_acl_reset(&(ObjectAddress){ProcedureRelationId,
										 LookupFuncName(stmt->funcname, 0, NULL, false), 0});
		for (int i = 1; i < list_length(statements) - 1; i++)
			paxos_ddl_run_statement(list_nth_node(RawStmt, statements, i)->stmt, op->sql);
	}
	AtEOXact_GUC(true, nest_level);

	/* One that this node alone has by that name: PostgreSQL's error would pass for the
	 * table's, and the trigger would be missing here only. */
	function = LookupFuncName(stmt->funcname, 0, NULL, false);
	paxos_lock_object_for_apply(ProcedureRelationId, function, AccessShareLock);
	if (LookupFuncName(stmt->funcname, 0, NULL, true) != function)
		paxos_object_is_gone();
	if (get_func_rettype(function) != TRIGGEROID)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("function %s of this node does not return type trigger",
						format_procedure_qualified(function)),
				 errhint("Drop it, or define it as on the node where the statement was issued.")));

	/* By the name it has here. */
	stmt->relation = paxos_range_var(table);
	if (stmt->constrrel != NULL)
		stmt->constrrel = paxos_range_var(paxos_table_relid(op->table_ids[op->n_tables - 1]));
	PG_TRY();
	{
		paxos_ddl_run_statement((Node *) stmt, op->sql);
	}
	PG_CATCH();
	{
		if (of_the_table(geterrcode()))
			(void) paxos_err_decided();
		PG_RE_THROW();
	}
	PG_END_TRY();
	check_function_owner(statements, get_trigger_oid(table, stmt->trigname, false));
	CacheInvalidateRelcacheByRelid(table);
}

static void
report_no_trigger(Oid table, const char *name)
{
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_OBJECT),
			 errmsg("trigger \"%s\" for table \"%s\" does not exist", name, get_rel_name(table)),
			 paxos_err_decided()));
}

void
paxos_check_trigger_names(Oid table, const char *name, const char *new_name)
{
	if (!OidIsValid(get_trigger_oid(table, name, true)))
		report_no_trigger(table, name);
	if (new_name != NULL && strcmp(name, new_name) != 0 &&
		OidIsValid(get_trigger_oid(table, new_name, true)))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("trigger \"%s\" for relation \"%s\" already exists", new_name,
							   get_rel_name(table)),
						paxos_err_decided()));
}

void
paxos_ddl_apply_drop_trigger(const PaxosDdlOp *op)
{
	DropStmt *stmt = (DropStmt *) paxos_ddl_parse_one(op->sql, T_DropStmt);
	List *names = linitial_node(List, stmt->objects);
	const char *name = strVal(llast(names));
	Oid table =
		lock_table_of(op, AccessExclusiveLock, strVal(list_nth(names, list_length(names) - 2)));
	Oid trigger = paxos_user_trigger(table, name);
	ObjectAddress object;

	if (!OidIsValid(trigger))
	{
		if (stmt->missing_ok)
			return;
		report_no_trigger(table, name);
	}
	paxos_check_drop_trigger(trigger, true);
	ObjectAddressSet(object, TriggerRelationId, trigger);
	performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	CommandCounterIncrement();
	CacheInvalidateRelcacheByRelid(table);
}
