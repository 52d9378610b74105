/*
 * calls.c
 *	  Where PostgreSQL would use the local relation of an ordered sequence.
 *
 * PostgreSQL has no hook in nextval().  So if a database has ordered sequences, the sequence functions and
 * the defaults of identity columns are replaced in plans (hooks/call_rewrite.c) and in COPY
 * (sequences/copy_defaults.c).  That includes the plans of functions that run while DDL is tried or applied.
 *
 * Calls in other expressions cannot be replaced.  The executor reports them, but without their argument.
 * So from then on, the transaction fails if it has opened an ordered sequence with PostgreSQL's functions.
 * This is checked after each utility statement, which can have stored the numbers, and at commit.
 *
 * Reading the position is left to sequences/last_value.c.
 *
 * State: whether the transaction has used PostgreSQL's nextval(); the tables of a running TRUNCATE.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "hooks/call_rewrite.h"
#include "row_locks/access_method.h"
#include "row_locks/lock_key.h"
#include "sequences/alter.h"
#include "sequences/calls.h"
#include "sequences/catalog.h"
#include "sequences/copy_defaults.h"
#include "sequences/drawn.h"
#include "sequences/last_value.h"
#include "sequences/mode.h"
#include "sequences/nextval.h"
#include "sequences/ordered_catalog.h"
#include "tables/object.h"
#include "tables/table.h"

/* The transaction in which PostgreSQL's own nextval() was about to run. */
static LocalTransactionId unreplaced_in = InvalidLocalTransactionId;

/* The subtransaction in which a trial of DDL has begun to evaluate a user's function or a bound. */
static LocalTransactionId evaluating_in = InvalidLocalTransactionId;
static SubTransactionId evaluating_since = InvalidSubTransactionId;

/* Where TRUNCATE ... RESTART IDENTITY collects its tables, or NULL. */
static List **truncated = NULL;

/* ------------------------------------------------------------------
 * Replacing calls
 * ------------------------------------------------------------------
 */

static Oid
own_function(const char *name, int n_arguments)
{
	Oid type = REGCLASSOID;
	Oid function = paxos_internal_function(name, n_arguments, &type);

	if (!OidIsValid(function))
		elog(ERROR, "function paxos.%s() does not exist", name);
	return function;
}

static Oid
replacement_of(Oid builtin)
{
	Oid function = own_function(get_func_name(builtin), builtin == F_LASTVAL ? 0 : 1);

	paxos_builtin_note_replacement(builtin, function);
	return function;
}

void
paxos_sequence_replace_call(FuncExpr *call)
{
	Oid function = call->funcid;

	if ((function == F_NEXTVAL || function == F_CURRVAL || function == F_LASTVAL) &&
		paxos_ordered_any())
		call->funcid = replacement_of(function);
	else
		paxos_last_value_replace_call(call);
}

bool
paxos_text_names_sequence_call(const char *text)
{
	return (paxos_text_has_word(text, "nextval") || paxos_text_has_word(text, "currval") ||
			paxos_text_has_word(text, "lastval") || paxos_text_has_word(text, "pg_sequence") ||
			paxos_text_has_word(text, "pg_get_sequence_data")) &&
		   paxos_ordered_any();
}

bool
paxos_tree_names_sequence_call(const char *tree)
{
	return (strstr(tree, ":funcid " CppAsString2(F_NEXTVAL) " ") != NULL ||
			strstr(tree, ":funcid " CppAsString2(F_CURRVAL) " ") != NULL ||
#ifdef F_PG_GET_SEQUENCE_DATA
			strstr(tree, ":funcid " CppAsString2(F_PG_GET_SEQUENCE_DATA) " ") != NULL ||
#endif
			strstr(tree, ":funcid " CppAsString2(F_PG_SEQUENCE_LAST_VALUE) " ") != NULL ||
			strstr(tree, ":funcid " CppAsString2(F_LASTVAL) " ") != NULL) &&
		   paxos_ordered_any();
}

static Node *
call_for_identity(const NextValueExpr *next)
{
	Const *sequence = makeConst(REGCLASSOID, -1, InvalidOid, sizeof(Oid),
								ObjectIdGetDatum(next->seqid), false, true);
	FuncExpr *call = makeFuncExpr(replacement_of(F_NEXTVAL), INT8OID, list_make1(sequence),
								  InvalidOid, InvalidOid, COERCE_EXPLICIT_CALL);

	sequence->location = PAXOS_ADDED_ARGUMENT;
	return coerce_to_target_type(NULL, (Node *) call, INT8OID, next->typeId, -1,
								 COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
}

static Node *
replace_identities(Node *node, void *context)
{
	if (node == NULL)
		return NULL;
	if (IsA(node, NextValueExpr))
		return call_for_identity((NextValueExpr *) node);
	if (IsA(node, Query))
		return (Node *) query_tree_mutator((Query *) node, replace_identities, context, 0);
	return expression_tree_mutator(node, replace_identities, context);
}

Node *
paxos_sequence_replace_identities(Node *node)
{
	return replace_identities(node, NULL);
}

/* ------------------------------------------------------------------
 * Calls that were not replaced
 * ------------------------------------------------------------------
 */

bool
paxos_trial_is_evaluating(void)
{
	return evaluating_in == PaxosMyTransaction() && SubTransactionIsActive(evaluating_since);
}

static void
begin_evaluating(void)
{
	if (!paxos_trying || paxos_has_powers() || paxos_trial_is_evaluating())
		return;
	evaluating_in = PaxosMyTransaction();
	evaluating_since = GetCurrentSubTransactionId();
}

/* PostgreSQL evaluates a bound, however volatile it is. */
static bool
has_partition_bound(const Node *stmt)
{
	const List *cmds = IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL;

	if (cmds != NIL)
		return linitial_node(AlterTableCmd, cmds)->subtype == AT_AttachPartition;
	return IsA(stmt, CreateStmt) && ((const CreateStmt *) stmt)->partbound != NULL;
}

/*
 * A trial prepares the defaults of tables whose rows are hidden, but evaluates only those that claim not to be
 * volatile.  It can therefore reach nextval() only through a user's function that makes this claim, or
 * through a partition bound.
 */
static void
note_function(Oid function)
{
	/* The sequences of a new extension become ordered only after its script (extensions/adopt.c). */
	if (paxos_trying && creating_extension && paxos_extension_id(CurrentExtensionObject) == 0)
		return;
	if (function == F_NEXTVAL && !paxos_builtin_is_replaced() &&
		(paxos_trying ? paxos_trial_is_evaluating() : paxos_calls_are_replaced()))
		unreplaced_in = PaxosMyTransaction();
	else if (paxos_trying && function >= FirstNormalObjectId &&
			 func_volatile(function) != PROVOLATILE_VOLATILE)
		begin_evaluating();
}

void
paxos_sequence_calls_refuse_unreplaced(void)
{
	ListCell *lc;

	if (unreplaced_in != PaxosMyTransaction())
		return;
	foreach (lc, paxos_ordered_relids())
	{
		PaxosOrdered sequence;

		if (paxos_sequence_was_opened(lfirst_oid(lc)) &&
			paxos_ordered_find(lfirst_oid(lc), &sequence) && !sequence.restarted_here)
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ordered sequence \"%s\" cannot be used in this context",
						paxos_relation_name(sequence.relid)),
				 errdetail("The transaction has called nextval() outside of a query, such as in "
						   "a constraint or while rewriting a table."),
				 errhint("Move the call into a function written in PL/pgSQL.")));
	}
}

void
paxos_sequence_before_assembly(bool *may_leave)
{
	paxos_sequence_calls_refuse_unreplaced();
	unreplaced_in = InvalidLocalTransactionId; /* a decided write set must not fail */
	paxos_sequence_publish_positions();
}

/* ------------------------------------------------------------------
 * Hooks
 * ------------------------------------------------------------------
 */

void
paxos_sequence_calls_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							void *arg)
{
	if (access == OAT_FUNCTION_EXECUTE)
		note_function(object_id);
	else if (access == OAT_TRUNCATE && truncated != NULL)
	{
		MemoryContext old = MemoryContextSwitchTo(CurTransactionContext);

		*truncated = lappend_oid(*truncated, object_id);
		MemoryContextSwitchTo(old);
	}
	else if (access == OAT_DROP && class_id == RelationRelationId && sub_id == 0 &&
			 get_rel_relkind(object_id) == RELKIND_SEQUENCE && paxos_is_ordered(object_id))
		paxos_ordered_forget(object_id);
}

void
paxos_sequence_calls_start(PaxosExecutorCall *e)
{
	paxos_executor_pass(e);
	if ((e->flags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
		paxos_last_value_watch(e->query);
}

/* The hook also reports a table that its name has ceased to mean during a wait.  Its sequences are neither locked nor reset. */
static void
note_restarts(const List *tables)
{
	ListCell *lt;
	ListCell *ls;

	foreach (lt, tables)
	{
		foreach (ls, getOwnedSequences(lfirst_oid(lt)))
		{
			LOCKTAG tag;

			SET_LOCKTAG_RELATION(tag, MyDatabaseId, lfirst_oid(ls));
			if (PaxosLockHeldByMe(&tag, AccessExclusiveLock))
				paxos_ordered_repositioned(lfirst_oid(ls));
		}
	}
}

/* PostgreSQL checks the position against the new bounds. */
static void
refresh_before_alter(const AlterSeqStmt *stmt)
{
	Oid relid = paxos_ordered_any() ? RangeVarGetRelid(stmt->sequence, NoLock, true) : InvalidOid;
	px_sequence_position position;

	if (OidIsValid(relid) && !XactReadOnly && PaxosOwnsRelation(relid, GetUserId()) &&
		paxos_ordered_position(relid, &position))
		paxos_sequence_show_position(relid, position);
}

void
paxos_sequence_calls_utility(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	List **outer = truncated;
	List *tables = NIL;
	bool may_draw = !IsA(stmt, TransactionStmt);

	if (IsA(stmt, CopyStmt) &&
		paxos_copy_with_sequences((CopyStmt *) stmt, u->query_string, u->query_env, u->qc))
	{
		paxos_sequence_calls_refuse_unreplaced();
		return;
	}
	if (has_partition_bound(stmt))
		begin_evaluating();
	if (IsA(stmt, DiscardStmt) && (((DiscardStmt *) stmt)->target == DISCARD_SEQUENCES ||
								   ((DiscardStmt *) stmt)->target == DISCARD_ALL))
		paxos_ordered_discard();

	/* A smaller type of the column exhausts its identity instead (sequences/apply.c). */
	if (IsA(stmt, AlterSeqStmt) && !paxos_applying && paxos_extension_here() &&
		!(paxos_rows_are_hidden && u->context == PROCESS_UTILITY_SUBCOMMAND))
		refresh_before_alter((AlterSeqStmt *) stmt);
	if (IsA(stmt, TruncateStmt))
		truncated = ((TruncateStmt *) stmt)->restart_seqs && !paxos_trying &&
							paxos_calls_are_replaced() && paxos_ordered_any()
						? &tables
						: NULL;
	PG_TRY();
	{
		paxos_utility_pass(u);
	}
	PG_FINALLY();
	{
		truncated = outer;
	}
	PG_END_TRY();
	note_restarts(tables);
	if (may_draw)
		paxos_sequence_calls_refuse_unreplaced();
}

void
paxos_sequence_install(void)
{
	paxos_number_is_drawn_hook = paxos_number_is_drawn;
}
