/*
 * trigger.c
 *	  Users' triggers on consensus tables: CREATE TRIGGER through the
 *	  log; and which tables are therefore changed by write sets alone.
 *
 * A trigger fires once, where the statement runs, as part of its transaction; what it
 * changes is captured like everything else (writeset/capture.c).  The learner fires none: it
 * applies effects.  For a keyed operation, which runs on every node at its slot, there
 * is no such place.  So a statement on a table with triggers is never of the keyed form
 * (keyed/plan.c), the paxos_* functions refuse it (keyed/functions.c), and an operation that
 * was on its way when the trigger came fails at its slot with 40001 (keyed/keyed_row.c):
 * nothing goes by a trigger.  The same holds for foreign keys and deferrable constraints, which
 * are triggers to PostgreSQL, and about other rows than the operation's own, and for exclusion
 * constraints.
 *
 * Disabled or not makes no difference to this: what enables it is a matter of a
 * session too (session_replication_role), and must not decide what a slot does.
 *
 * The statement is tried; written down from the catalogs; and carried out
 * at its slot under a lock that keeps writers away, so a transaction
 * either has fired the trigger or had no row changed before it was there. 
 *
 * A local function first becomes a replicated object, by a command of its own, so that later changes of it reach all
 * nodes.  For the function of an extension, the other members are asked (ddl/origin/members.c).
 *
 * Triggers are part of a snapshot, and so of what a new member gets.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/proclang.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "command/command.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/members.h"
#include "ddl/origin/object.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/trigger.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/library.h"
#include "tables/matview.h"
#include "tables/object.h"
#include "tables/own_triggers.h"
#include "tables/restriction.h"
#include "tables/table.h"

/*
 * The table in FROM of a constraint trigger becomes the command's last.  Each node would clone a trigger to a new partition
 * as its owner, whose privilege on that table could be revoked meanwhile.
 */
static void
add_referenced(PaxosAlter *s, Oid from)
{
	if (get_rel_relkind(s->table) == RELKIND_PARTITIONED_TABLE)
		paxos_ddl_not_supported("FROM in a constraint trigger on a partitioned table", NULL);
	if (!paxos_is_consensus_table(from) || paxos_is_matview(from))
		paxos_ddl_not_supported("FROM with a view or a local table", NULL);
	paxos_ddl_refuse_own(from, "CREATE TRIGGER");
	paxos_object_need_table(&s->op, paxos_known_table_id(from));
}

/* Each node clones the trigger to a new partition, as its owner, who needs EXECUTE on the function there. */
static void
check_function_of_clones(Oid function)
{
	if (!paxos_extension_trusted(ProcedureRelationId, function))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("function %s cannot be used by a trigger on a partitioned consensus table",
						format_procedure(function)),
				 errdetail("It is local to this node."), paxos_extension_errhint_owner()));
}

void
paxos_ddl_check_trigger_name(const char *name)
{
	static const char *const internal[] = {"RI_ConstraintTrigger_a_",  "RI_ConstraintTrigger_c_",
										   "PK_ConstraintTrigger_",    "Unique_ConstraintTrigger_",
										   "paxos_backstop_row_",      "paxos_backstop_truncate_",
										   (PAXOS_CAPTURE_TRIGGER "_")};

	for (int i = 0; i < lengthof(internal); i++)
	{
		size_t len = strlen(internal[i]);

		if (strncmp(name, internal[i], len) == 0 && isdigit((unsigned char) name[len]))
			ereport(ERROR,
					(errcode(ERRCODE_RESERVED_NAME),
					 errmsg("trigger name \"%s\" is reserved", name),
					 errdetail("Internal triggers have such names, which differ between nodes."),
					 errhint("Use a trigger with another name.")));
	}
}

/*
 * What the trigger refers to beside its tables and its function must be built in, replicated, or part of an extension.
 * The function must not be temporary.
 */
static void
check_trigger(PaxosDdlOp *op, const FormData_pg_trigger *form)
{
	ObjectAddress trigger = {TriggerRelationId, form->oid, 0};
	ListCell *lc;

	paxos_reparse_check_names(trigger.classId, trigger.objectId);
	if (paxos_part_names_relation(&trigger, form->tgrelid))
		paxos_ddl_not_supported("a trigger whose condition names its own table",
								"Use TG_RELID in the trigger's function.");
	foreach (lc, paxos_dependencies_of(&trigger))
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress other = {d->refclassid, d->refobjid, 0};

		if (d->deptype != DEPENDENCY_NORMAL ||
			(other.classId == RelationRelationId && other.objectId == form->tgrelid) ||
			(other.classId == ProcedureRelationId && other.objectId == form->tgfoid &&
			 !paxos_is_temporary_function(other.classId, other.objectId)))
			continue;
		if (paxos_object_is_sequence(&other))
			paxos_ddl_not_supported("a sequence in the condition of a trigger",
									"Use it in the trigger's function.");
		if (!paxos_ddl_need_object(op, &other))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s cannot be used by a trigger on a consensus table",
								   getObjectDescription(&other, false)),
							errdetail("It is local to this node.")));
	}
	paxos_loadable_check_new(&trigger);
}

static char *
deparse_trigger(Oid trigger, bool replace)
{
	int nest_level = paxos_deparse_begin();
	char *def =
		TextDatumGetCString(OidFunctionCall1(F_PG_GET_TRIGGERDEF_OID, ObjectIdGetDatum(trigger)));

	AtEOXact_GUC(true, nest_level);
	return replace ? psprintf("CREATE OR REPLACE%s", def + strlen("CREATE")) : def;
}

/*
 * A function that can do more than its caller is created elsewhere only on the word of who may
 * act as its owner: where that node's administrator has dropped it, or never let it in, it
 * must not come back because somebody here uses it for a trigger.
 */
static bool
may_carry(Oid function)
{
	HeapTuple tuple = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));
	Form_pg_proc form;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	form = (Form_pg_proc) GETSTRUCT(tuple);
	return superuser() ||
		   (has_privs_of_role(GetUserId(), form->proowner) && !superuser_arg(form->proowner)) ||
		   (!form->prosecdef && form->prolang == get_language_oid("plpgsql", true));
}

/*
 * The ordinary roles as which the function can run on another node: its owner if it is SECURITY
 * DEFINER, and the table's owner during the action of a foreign key.
 */
static List *
runs_as(Oid function, Oid table_owner)
{
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	List *roles = NIL;
	Form_pg_proc form;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	form = (Form_pg_proc) GETSTRUCT(tuple);
	if (form->prosecdef && !superuser_arg(form->proowner))
		roles = lappend(roles, GetUserNameFromId(form->proowner, false));
	if (!superuser_arg(table_owner))
		roles = lappend(roles, GetUserNameFromId(table_owner, false));
	ReleaseSysCache(tuple);
	return roles;
}

/* PostgreSQL would leave the row triggers of the partitions, which no statement could create on a node that joins. */
static void
check_replacement(const CreateTrigStmt *stmt, Oid table)
{
	Oid old = get_trigger_oid(table, stmt->trigname, true);

	if (stmt->replace && !stmt->row && get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE &&
		OidIsValid(old) && TRIGGER_FOR_ROW(paxos_trigger_form(old)->tgtype))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "cannot replace row trigger \"%s\" of a partitioned consensus table with a statement trigger",
				 stmt->trigname),
			 errdetail("The partitions would keep the row trigger."),
			 errhint("Drop the trigger first.")));
}

/* What the trial has found out about a trigger's function. */
typedef struct Function
{
	Oid to_adopt; /* InvalidOid unless it has yet to become replicated */
	char *name;   /* NULL unless the other members must have it already */
	char *owner;
	List *roles; /* see runs_as() */
} Function;

static void
need_function(PaxosAlter *s, Oid oid, Function *function)
{
	int64 id = paxos_object_id(ProcedureRelationId, oid);

	if (id != 0)
		paxos_object_need(&s->op, id);
	if (id != 0 || oid < FirstNormalObjectId)
		return;
	if (!OidIsValid(getExtensionOfObject(ProcedureRelationId, oid)))
	{
		function->to_adopt = oid;
		if (may_carry(oid))
			return;
	}
	else if ((s->op.flags & PAXOS_DDL_TREE) != 0)
		check_function_of_clones(oid);
	function->name = format_procedure_qualified(oid);
	function->owner =
		GetUserNameFromId(paxos_object_owner(&(ObjectAddress){ProcedureRelationId, oid, 0}), false);

	/* This only says whose it must be. */
	appendStringInfo(&s->sql, "ALTER FUNCTION %s OWNER TO %s; ", function->name,
					 quote_identifier(function->owner));
}

static void
try_trigger(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	CreateTrigStmt *stmt = castNode(CreateTrigStmt, u->pstmt->utilityStmt);
	Function *function = arg;
	Form_pg_trigger trigger;

	if (get_rel_relkind(s->table) == RELKIND_PARTITIONED_TABLE)
	{
		paxos_tree_add(&s->op, s->table, true);
		paxos_tree_check_owners(&s->op, s->owner);
	}
	check_replacement(stmt, s->table);

	paxos_alter_execute(s, u, stmt->relation);
	trigger = paxos_trigger_form(get_trigger_oid(s->table, stmt->trigname, false));
	if (OidIsValid(trigger->tgconstrrelid))
		add_referenced(s, trigger->tgconstrrelid);

	/* All statements of the command must name the same function. */
	LockDatabaseObject(ProcedureRelationId, trigger->tgfoid, 0, AccessShareLock);
	paxos_schema_keep_name(get_func_namespace(trigger->tgfoid));
	check_trigger(&s->op, trigger);
	if (!superuser())
		function->roles = runs_as(trigger->tgfoid, s->owner);
	need_function(s, trigger->tgfoid, function);
	appendStringInfoString(&s->sql, deparse_trigger(trigger->oid, stmt->replace));
}

/* Sets '*arg' if it has only replicated the function. */
static bool
create_trigger(PaxosUtility *u, void *arg)
{
	CreateTrigStmt *stmt = castNode(CreateTrigStmt, u->pstmt->utilityStmt);
	bool *has_adopted = arg;
	Oid table = RangeVarGetRelid(stmt->relation, NoLock, false);
	Function function = {InvalidOid};
	PaxosAlter s;

	paxos_ddl_check_trigger_name(stmt->trigname);
	if (!paxos_alter_begin(&s, u, table, table, "CREATE TRIGGER"))
		return false;
	if (pg_class_aclcheck(table, GetUserId(), ACL_TRIGGER) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, s.name);
	s.op.kind = PAXOS_DDL_CREATE_TRIGGER;
	if (!paxos_alter_try(&s, ShareRowExclusiveLock,
						 get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE, try_trigger,
						 &function))
		return false;
	if (function.roles != NIL)
		paxos_ddl_ask_namesakes(function.roles);
	if (function.name != NULL)
		paxos_ddl_ask_for_function(function.name, function.owner);
	if (!OidIsValid(function.to_adopt))
		return paxos_alter_send(&s, CMDTAG_CREATE_TRIGGER);
	UnlockRelationOid(table, AccessShareLock);
	*has_adopted = paxos_object_adopt_function(function.to_adopt, function.name != NULL);
	return *has_adopted;
}

void
paxos_ddl_create_trigger(PaxosUtility *u)
{
	bool has_adopted;

	do
	{
		has_adopted = false;
		paxos_ddl_until_done(u, create_trigger, &has_adopted);
	} while (has_adopted);
}
