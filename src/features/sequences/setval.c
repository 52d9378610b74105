/*
 * setval.c
 *	  setval() of an interleaved sequence: it raises the sequence on all nodes.  For ordered ones see
 *	  sequences/nextval.c.
 *
 * Each node draws numbers of its own from such a sequence, in steps of PAXOS_SEQUENCE_STEP
 * (ddl/apply/definition.c).  After a dump has been restored, or rows came with numbers of their own, a
 * program says setval(sequence, highest number) on the node where it happens to be.  For this
 * node alone that would be of no use: the others would draw numbers that rows have already.
 *
 * Owns: which number is a node's next; paxos.setval(), which calls of setval() become in plans
 * (hooks/call_rewrite.c); the command by which all nodes go on behind a number, and never go back.
 * So setval() with a smaller number is this node's own, as it was; ALTER SEQUENCE ... RESTART is
 * for all.
 *
 * A number is never given twice by what is done here: the sequence is looked at and raised
 * under its buffer's lock, as nextval() does it.  As in PostgreSQL that is not undone when the
 * transaction is, here or at the slot, where it would be done again.
 *
 * State: none.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_sequence.h"
#include "common/int.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "base/builtin_call.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "command/command.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/retry.h"
#include "sequences/catalog.h"
#include "sequences/follow.h"
#include "sequences/nextval.h"
#include "sequences/setval.h"
#include "tables/object.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_setval);

/* ------------------------------------------------------------------
 * Where setval() is called
 * ------------------------------------------------------------------
 */

/* The command for all nodes; false: the sequence is this node's alone. */
static bool
write_command(PaxosDdlOp *op, Oid sequence, int64 least)
{
	Oid table = paxos_consensus_owner(sequence);
	int64 id =
		OidIsValid(table) ? paxos_table_id(table) : paxos_object_id(RelationRelationId, sequence);

	memset(op, 0, sizeof(*op));
	if (id == 0 || paxos_is_former_serial(sequence))
		return false;
	op->kind = PAXOS_DDL_RAISE;
	op->schema = paxos_schema_of(sequence);
	op->owner = GetUserNameFromId(GetUserId(), false);
	if (!OidIsValid(table))
	{
		paxos_object_need(op, id);
		op->sql = psprintf("ALTER SEQUENCE %s RESTART WITH " INT64_FORMAT,
						   paxos_qualified_name(sequence), least);
		return true;
	}
	paxos_object_need_table(op, id);
	op->sql = psprintf("ALTER TABLE %s ALTER COLUMN %s RESTART WITH " INT64_FORMAT,
					   paxos_qualified_name(table),
					   quote_identifier(paxos_ddl_column_of_sequence(sequence)), least);
	return true;
}

static int64
plain_setval(Oid sequence, int64 value, bool called)
{
	return DatumGetInt64(DirectFunctionCall3(setval3_oid, ObjectIdGetDatum(sequence),
											 Int64GetDatum(value), BoolGetDatum(called)));
}

/* The two forms of setval() have privileges of their own. */
static Oid
replaced_function(FunctionCallInfo fcinfo)
{
	Node *call = fcinfo->flinfo->fn_expr;
	Node *last = call != NULL && IsA(call, FuncExpr) ? llast(((FuncExpr *) call)->args) : NULL;

	if (last != NULL && IsA(last, Const) && ((Const *) last)->location == PAXOS_ADDED_ARGUMENT)
		return F_SETVAL_REGCLASS_INT8;
	return F_SETVAL_REGCLASS_INT8_BOOL;
}

/* paxos.setval(regclass, bigint, boolean) */
Datum
paxos_setval(PG_FUNCTION_ARGS)
{
	Oid sequence = PG_GETARG_OID(0);
	int64 value = PG_GETARG_INT64(1);
	bool called = PG_GETARG_BOOL(2);
	FormData_pg_sequence s;
	PaxosDdlOp op;
	int64 least = value;
	int64 first;

	paxos_builtin_check_execute(replaced_function(fcinfo));
	if (paxos_ordered_setval(sequence, value, called))
		PG_RETURN_INT64(value);
	if (paxos_shared == NULL || get_rel_relkind(sequence) != RELKIND_SEQUENCE ||
		!write_command(&op, sequence, value))
		PG_RETURN_INT64(plain_setval(sequence, value, called));
	paxos_require_started();

	/* Here it is done at once, in numbers of this node; what is wrong with it, PostgreSQL says. */
	s = paxos_sequence_options(sequence);
	if (value < s.seqmin || value > s.seqmax ||
		(called && pg_add_s64_overflow(value, s.seqincrement / PAXOS_SEQUENCE_STEP, &least)) ||
		!paxos_sequence_own_from(&s, least, &first))
		(void) plain_setval(sequence, value, called);
	else if (called && (s.seqincrement > 0 ? first - s.seqincrement >= s.seqmin
										   : first - s.seqincrement <= s.seqmax))
		(void) plain_setval(sequence, first - s.seqincrement, true);
	else
		(void) plain_setval(sequence, first, false);

	/* Overtaken by a change of the definition: by the names it has now. */
	while (!paxos_ordered_setval(sequence, value, called) && write_command(&op, sequence, least) &&
		   !paxos_ddl_submit(&op))
		CHECK_FOR_INTERRUPTS();

	/*
	 * A dump has the last value of one node, which can be below rows that other nodes have
	 * inserted: by less than a step, or by any amount if that node ran version 1.1.
	 */
	if (paxos_restoring())
		paxos_follow_sequence(sequence);
	PG_RETURN_INT64(value);
}

void
paxos_setval_replace(FuncExpr *call)
{
	Oid types[3] = {REGCLASSOID, INT8OID, BOOLOID};

	if (call->funcid == F_SETVAL_REGCLASS_INT8)
	{
		Const *is_called = (Const *) makeBoolConst(true, false);

		is_called->location = PAXOS_ADDED_ARGUMENT;
		call->args = lappend(call->args, is_called);
	}
	call->funcid = paxos_internal_function("setval", lengthof(types), types);
}
