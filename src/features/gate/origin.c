/*
 * origin.c
 *	  DDL that affects the code of indexes, on its origin.
 *
 * After each step of a transaction, the users that it has affected are checked (gate/index_code.c).
 *
 * PostgreSQL leaves an index alone when its function is replaced.  But a node that joins builds the index with the new
 * function, and would then disagree with the others about duplicates, or fail.  So a further step rebuilds the index.
 * That step also makes concurrent writers of the table fail or wait, whose rows have met only the old function.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/index.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_range.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/command_text.h"
#include "base/error.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "command/ddl_option.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/object.h"
#include "ddl/origin/retry.h"
#include "gate/apply.h"
#include "gate/function_names.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "gate/origin.h"
#include "gate/overload_trust.h"
#include "tables/object.h"
#include "tables/pending_index.h"
#include "tables/readable.h"
#include "tables/table.h"

bool
paxos_code_in_statement(const PaxosDdlOp *op)
{
	bool alters = op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS;

	for (int i = 0; alters && !paxos_ddl_leaves_writers_alone(op) && i < op->n_tables; i++)
	{
		if (paxos_code_users_of(paxos_table_relid(op->table_ids[i])) != NIL)
			return true;
	}

	/* The command that converts a table cannot be a step.  See paxos_code_try_rows(). */
	return op->runs_code && (op->flags & PAXOS_DDL_ROWS) == 0;
}

/* Did this index, or another object of its owner, use the function before? */
static bool
was_needed(const List *before, const PaxosCodeUser *user, int64 function)
{
	const PaxosCodeUser *old = paxos_code_find(before, user);
	ListCell *lc;

	foreach (lc, before)
	{
		const PaxosCodeUser *other = lfirst(lc);

		if ((other == old || other->owner == user->owner) && paxos_code_needs(other, function))
			return true;
	}
	return false;
}

/* As the function's owner, or by a grant other than that to PUBLIC. */
static bool
may_execute_by_name(Oid role, const ObjectAddress *function)
{
	HeapTuple tuple = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function->objectId));
	bool isnull;
	Datum stored;
	const Acl *acl;

	if (!HeapTupleIsValid(tuple))
		paxos_object_is_gone();
	if (has_privs_of_role(role, ((Form_pg_proc) GETSTRUCT(tuple))->proowner))
		return true;
	stored = SysCacheGetAttr(PROCOID, tuple, Anum_pg_proc_proacl, &isnull);
	acl = isnull ? make_empty_acl() : DatumGetAclP(stored);
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		const AclItem *item = &ACL_DAT(acl)[i];

		if (item->ai_grantee != ACL_ID_PUBLIC && has_privs_of_role(role, item->ai_grantee))
			return true;
	}
	return false;
}

/* Only a superuser can put a function into an operator class, whereas any role can name a SUBTYPE_DIFF. */
static bool
is_of_operator_class(const PaxosCodeUser *user, Oid function)
{
	HeapTuple range;

	if (!list_member_oid(user->support, function) || list_member_oid(user->called, function))
		return false;
	if (user->address.classId != TypeRelationId)
		return true;
	range = SearchSysCacheCopy1(RANGETYPE, ObjectIdGetDatum(user->address.objectId));
	return !HeapTupleIsValid(range) || ((Form_pg_range) GETSTRUCT(range))->rngsubdiff != function;
}

/*
 * An index changes how its functions run for all callers, and restricts what their owners can do to them.  So
 * the privilege that PUBLIC has by default is not enough to begin using one.
 */
static void
check_new_functions(const List *before, const PaxosCodeUser *user)
{
	for (int i = 0; OidIsValid(user->owner) && i < user->needs.n_objects; i++)
	{
		ObjectAddress function;
		int64 altered;

		if (!paxos_object_of_id(user->needs.object_ids[i], &function, &altered) ||
			function.classId != ProcedureRelationId ||
			is_of_operator_class(user, function.objectId) ||
			may_execute_by_name(paxos_issuer(), &function) ||
			may_execute_by_name(user->owner, &function) ||
			was_needed(before, user, user->needs.object_ids[i]))
			continue;
		ereport(
			ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("permission denied to use function %s for %s",
					format_procedure(function.objectId), paxos_code_describe(user)),
			 errdetail(
				 "That would restrict the function for all roles, so a privilege of PUBLIC is not enough."),
			 errhint("Its owner can allow it with GRANT EXECUTE ON FUNCTION %s TO %s.",
					 format_procedure(function.objectId),
					 quote_identifier(GetUserNameFromId(user->owner, false)))));
	}
}

/* Does it need a function that its owner could not begin to use? */
static bool
needs_others_function(const PaxosCodeUser *user)
{
	for (int i = 0; OidIsValid(user->owner) && i < user->needs.n_objects; i++)
	{
		ObjectAddress function;
		int64 altered;

		if (paxos_object_of_id(user->needs.object_ids[i], &function, &altered) &&
			function.classId == ProcedureRelationId && !may_execute_by_name(user->owner, &function))
			return true;
	}
	return false;
}

/* Parsing a body can take long, or wait for a lock, so those that have nothing to do with a statement are left alone. */
static bool
concerns(const PaxosDdlOp *op, const PaxosCodeUser *user)
{
	if (!OidIsValid(user->owner) || superuser_arg(paxos_issuer()))
		return false;
	for (int i = 0; op != NULL && i < op->n_objects; i++)
	{
		bool changes =
			op->kind == PAXOS_DDL_DROP_OBJECT || (op->kind == PAXOS_DDL_ALTER_OBJECT && i == 0);

		if (changes && paxos_code_needs(user, op->object_ids[i]))
			return true;
	}
	return has_privs_of_role(paxos_issuer(), user->owner);
}

/* A body can mention a name before a function has it.  Creating that function gives no consent to calling it. */
static List *
without_mentions(const List *users, const PaxosDdlOp *op)
{
	List *exact = NIL;
	ListCell *lc;

	foreach (lc, users)
	{
		const PaxosCodeUser *user = lfirst(lc);

		if (user->named != NIL && concerns(op, user) && needs_others_function(user))
			user = paxos_code_exact(user);
		exact = lappend(exact, unconstify(PaxosCodeUser *, user));
	}
	return exact;
}

void
paxos_code_check_conversion(Oid copy)
{
	List *users = paxos_code_users_of(copy);
	List *before = users != NIL ? paxos_code_users() : NIL;
	List *exact = without_mentions(before, NULL);
	ListCell *lc;

	foreach (lc, users)
	{
		paxos_code_check_overloads(lfirst(lc));
		check_new_functions(before, lfirst(lc));
		check_new_functions(exact, paxos_code_exact(lfirst(lc)));
	}
}

static void
try_index(Oid index, Relation table)
{
	Relation rel = index_open(index, AccessShareLock);
	IndexInfo *info = BuildIndexInfo(rel);
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	ExprState *predicate = ExecPrepareQual(info->ii_Predicate, estate);
	TupleTableSlot *row = table_slot_create(table, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(table, snapshot, 0, NULL);
	Datum values[INDEX_MAX_KEYS];
	bool nulls[INDEX_MAX_KEYS];

	econtext->ecxt_scantuple = row;
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		if (ExecQual(predicate, econtext))
			FormIndexDatum(info, row, estate, values, nulls);
		ResetExprContext(econtext);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	FreeExecutorState(estate);
	index_close(rel, AccessShareLock);
}

/* The table's own indexes prove nothing: their functions may have been replaced, and have run with any settings. */
void
paxos_code_try_rows(Oid copy, Oid relid)
{
	Relation table = table_open(relid, AccessShareLock);
	PaxosPowers before = paxos_take_powers();
	ListCell *lc;

	SetUserIdAndSecContext(table->rd_rel->relowner, before.security | SECURITY_LOCAL_USERID_CHANGE |
														SECURITY_RESTRICTED_OPERATION);
	foreach (lc, paxos_code_users_of(copy))
		try_index(((PaxosCodeUser *) lfirst(lc))->address.objectId, table);
	paxos_give_back(before);
	table_close(table, AccessShareLock);
}

/* The definition of the object that the step changes, or what a new name changes of it.  NULL if the change cannot alter any value. */
static char *
changed_definition(const PaxosDdlOp *op)
{
	ObjectAddress object;
	int64 altered;
	List *statements;
	Node *stmt;

	if (op->kind != PAXOS_DDL_ALTER_OBJECT ||
		!paxos_object_of_id(op->object_ids[0], &object, &altered))
		return NULL;
	statements = paxos_parse_command_text(op->sql);
	stmt = statements != NIL ? linitial_node(RawStmt, statements)->stmt : NULL;
	if (stmt != NULL && object.classId == ProcedureRelationId &&
		(IsA(stmt, AlterObjectSchemaStmt) || IsA(stmt, RenameStmt)))
		return paxos_function_scope(object.objectId);
	if (stmt == NULL || IsA(stmt, AlterObjectSchemaStmt) ||
		(IsA(stmt, RenameStmt) && !PaxosRenamesColumn(stmt)) ||
		(IsA(stmt, AlterEnumStmt) && ((AlterEnumStmt *) stmt)->oldVal == NULL))
		return NULL;
	return paxos_object_definition(&object);
}

/* A comment on a table, or a privilege on it, affects no user. */
static List *
users_around(const PaxosDdlOp *op)
{
	return op->kind != PAXOS_DDL_NOTE ? paxos_code_users() : NIL;
}

PaxosCodeBefore
paxos_code_before_step(const PaxosDdlOp *op)
{
	PaxosCodeBefore before = {users_around(op)};

	before.exact = without_mentions(before.users, op);
	if (before.users != NIL)
		before.definition = changed_definition(op);
	return before;
}

/* If not, a name in a string can mean another object now. */
static bool
needs_the_same(const PaxosCodeUser *old, const PaxosCodeUser *new)
{
	for (int i = 0; i < old->needs.n_objects; i++)
	{
		if (!paxos_code_needs(new, old->needs.object_ids[i]))
			return false;
	}
	return old->needs.n_objects == new->needs.n_objects &&
		   old->schemas.n_objects == new->schemas.n_objects &&list_length(old->named) ==
			   list_length(new->named);
}

static bool
renames_object(const PaxosDdlOp *op)
{
	List *statements = op->kind == PAXOS_DDL_ALTER_OBJECT ? paxos_parse_command_text(op->sql) : NIL;
	Node *stmt = statements != NIL ? linitial_node(RawStmt, statements)->stmt : NULL;

	return stmt != NULL &&
		   ((IsA(stmt, RenameStmt) && ((RenameStmt *) stmt)->renameType != OBJECT_DOMCONSTRAINT) ||
			IsA(stmt, AlterObjectSchemaStmt));
}

/* Does a body name the step's object or schema?  Its former name can have been another word of that body. */
static bool
names_object(const PaxosCodeUser *user, const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, user->named)
	{
		int64 id;

		if ((paxos_object_place(lfirst(lc), &id) == PAXOS_PLACE_OBJECT &&
			 id == op->object_ids[0]) ||
			paxos_object_id(NamespaceRelationId, paxos_object_schema(lfirst(lc))) ==
				op->object_ids[0])
			return true;
	}
	return false;
}

static void
submit_rebuild(void *arg)
{
	Oid index = *(Oid *) arg;
	PaxosDdlOp op = {.kind = PAXOS_DDL_ALTER, .may_take_long = true};

	op.schema = paxos_schema_of(index);
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.sql = psprintf("REINDEX INDEX %s", paxos_qualified_name(index));
	paxos_ddl_add_option(&op, PAXOS_OPTION_REBUILD, paxos_relation_name(index));
	paxos_object_need_table(&op, paxos_table_id(IndexGetRelation(index, false)));

	/* The first refusal can mean just that other DDL was applied while the lock was taken. */
	if (paxos_ddl_submit(&op))
		return;
	if (!paxos_ddl_submit(&op))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the table of index \"%s\" was altered concurrently",
							   paxos_relation_name(index)),
						errhint("The statement might succeed if retried.")));
}

/* A procedural language has its own message domain, and can raise any SQLSTATE. */
static bool
can_quote_rows(const ErrorData *error)
{
	int sqlstate = error->sqlerrcode;
	int category = ERRCODE_TO_CATEGORY(sqlstate);

	if (error->domain != NULL && strcmp(error->domain, PG_TEXTDOMAIN("postgres")) != 0)
		return true;
	return category != ERRCODE_TRANSACTION_ROLLBACK && category != ERRCODE_OPERATOR_INTERVENTION &&
		   category != ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE &&
		   sqlstate != ERRCODE_INSUFFICIENT_PRIVILEGE;
}

/* The index is built as its owner, so an error can quote any value.  The user may own no more than a type in it. */
void
paxos_ddl_rebuild_index(Oid index)
{
	bool may_read = paxos_role_reads_table(IndexGetRelation(index, false), paxos_issuer());
	const char *name = paxos_relation_name(index);
	ErrorData *error = paxos_intercept_error(submit_rebuild, &index);

	if (error == NULL)
		return;
	if (may_read || !can_quote_rows(error))
		ReThrowError(error);
	ereport(ERROR, (errcode(error->sqlerrcode), errmsg("could not rebuild index \"%s\"", name),
					errdetail("The rows of the table do not allow the index.")));
}

/* Is it a range type whose bounds are compared by a replicated operator class? */
static bool
is_ordered_range(const ObjectAddress *user)
{
	HeapTuple tuple = user->classId == TypeRelationId
						  ? SearchSysCacheCopy1(RANGETYPE, ObjectIdGetDatum(user->objectId))
						  : NULL;

	return HeapTupleIsValid(tuple) &&
		   paxos_object_id(OperatorClassRelationId,
						   ((Form_pg_range) GETSTRUCT(tuple))->rngsubopc) != 0;
}

static void
follow_new_values(const PaxosCodeUser *user)
{
	char kind = user->address.classId == RelationRelationId
					? get_rel_relkind(user->address.objectId)
					: '\0';

	/* The rebuild of its original drops a pending copy. */
	if (kind == RELKIND_INDEX && !paxos_index_is_pending(user->address.objectId))
		paxos_ddl_rebuild_index(user->address.objectId);
	else if (kind == RELKIND_PARTITIONED_TABLE &&
			 find_inheritance_children(user->table, NoLock) != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("the statement could change the values of %s", paxos_code_describe(user)),
				 errdetail("Rows would be in the wrong partitions, and no node could join the "
						   "cluster."),
				 errhint("Detach the partitions first, and attach them again afterwards.")));
	else if (is_ordered_range(&user->address) && paxos_object_tables(&user->address) != NIL)
		ereport(
			ERROR,
			(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
			 errmsg("the statement could change the order within %s", paxos_code_describe(user)),
			 errdetail("A node that joins the cluster could not read the values that are stored."),
			 errhint("Convert the columns of that type first.")));
}

/* ALTER COLUMN ... TYPE creates it again from its text.  The trial does not examine statistics objects. */
static void
check_new_statistics(const ObjectAddress *statistics)
{
	PaxosDdlOp needs = {0};

	paxos_object_needs_new(&needs, statistics);
	paxos_loadable_check_new(statistics);
}

void
paxos_code_after_step(const PaxosDdlOp *op, const PaxosCodeBefore *before)
{
	bool redefined =
		before->definition != NULL && strcmp(before->definition, changed_definition(op)) != 0;
	bool renamed = renames_object(op);
	List *outdated = NIL;
	ListCell *lc;

	foreach (lc, users_around(op))
	{
		PaxosCodeUser *user = lfirst(lc);
		const PaxosCodeUser *old = paxos_code_find(before->users, user);

		if (!paxos_code_differs(before->users, user))
			continue;
		if (old == NULL && user->address.classId == StatisticExtRelationId)
			check_new_statistics(&user->address);
		paxos_code_check(user);
		check_new_functions(before->users, user);
		check_new_functions(before->exact, paxos_code_exact(user));
		paxos_code_note_checked(user);
		if (paxos_code_types_differ(before->users, user) ||
			(old != NULL && paxos_code_may_change(op) &&
			 (!needs_the_same(old, user) || (renamed && names_object(user, op)) ||
			  (redefined && paxos_code_needs(user, op->object_ids[0])))))
			outdated = lappend(outdated, user);

		/* A change of owner, as in the middle of REASSIGN OWNED, captures nothing. */
		if (old == NULL || list_member_ptr(outdated, user))
			paxos_code_check_overloads(user);
	}
	foreach (lc, outdated)
		follow_new_values(lfirst(lc));
}
