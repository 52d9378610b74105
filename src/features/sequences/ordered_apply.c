/*
 * ordered_apply.c
 *	  Executes the statements of sequences/ordered_deparse.c, at a slot or from a snapshot.
 *
 * A command for a range needs no lock on the sequence, so it never ends a local transaction.  It has no
 * result: its sender reads the range afterwards.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "utils/lsyscache.h"

#include "sequences/catalog.h"
#include "sequences/ordered_apply.h"
#include "sequences/ordered_catalog.h"
#include "session/yield.h"
#include "tables/owned_sequences.h"

uint64
paxos_ordered_seed_of(const PaxosDdlOp *op)
{
	for (int i = 0; i < 2 * op->n_settings; i += 2)
	{
		if (strcmp(op->settings[i], PAXOS_ORDERED_SEED_SETTING) == 0)
			return strtou64(op->settings[i + 1], NULL, 10);
	}
	return 0;
}

static int64
parameter(const List *parameters, const char *name)
{
	ListCell *lc;

	for_each_from(lc, parameters, 1)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, name) == 0)
			return defGetInt64(lfirst(lc));
	}
	elog(ERROR, "statement about an ordered sequence lacks parameter \"%s\"", name);
	pg_unreachable();
}

static px_sequence_position
position_in(const List *parameters)
{
	return (px_sequence_position){parameter(parameters, "last_value"),
								  parameter(parameters, "is_called") != 0};
}

static void
apply_range(const List *parameters)
{
	px_range_command command = {
		.action = (px_range_action) parameter(parameters, "action"),
		.term = (uint64) parameter(parameters, "term"),
		.end = (px_term_end) parameter(parameters, "end"),
		.used = (uint64) parameter(parameters, "used"),
		.holder = (px_node) parameter(parameters, "holder"),
		.token = (uint64) parameter(parameters, "token"),
		.count = (uint64) parameter(parameters, "count"),
		.position = position_in(parameters),
	};
	PaxosOrdered sequence;
	px_range range;

	if (!paxos_ordered_find_id((uint64) parameter(parameters, "id"), &sequence))
		return;
	range = paxos_range_read(sequence.id);
	if (!px_range_apply(&range, &sequence.state, &command))
		return;
	paxos_range_write(sequence.id, &range);

	/* Until this commits, other nodes may ask where the relation stood when it was interleaved. */
	if (range.term > 1 || !sequence.state.start_unknown)
		paxos_sequence_show_position(
			sequence.relid,
			paxos_sequence_leave_one(sequence.relid, px_sequence_bound(&sequence.state, &range)));
}

static void
apply_restart(const List *parameters)
{
	PaxosOrdered sequence;

	if (paxos_ordered_find_id((uint64) parameter(parameters, "id"), &sequence) &&
		paxos_lock_for_apply(sequence.relid, ShareRowExclusiveLock))
		paxos_ordered_restart(&sequence, position_in(parameters));
}

/* The loader has created the sequence as an interleaved one. */
static void
apply_snapshot(Oid relid, const List *parameters)
{
	FormData_pg_sequence options = paxos_sequence_options(relid);
	PaxosOrdered sequence = {
		.id = (uint64) parameter(parameters, "number"),
		.relid = relid,
		.state.version = (uint64) parameter(parameters, "version"),
		.state.restarted = (uint64) parameter(parameters, "restarted"),
		.state.start = position_in(parameters),
		.state.start_unknown = parameter(parameters, "start_unknown") != 0,
	};

	options.seqincrement = parameter(parameters, "increment");
	options.seqcycle = parameter(parameters, "cycle") != 0;
	paxos_sequence_alter_in_place(relid, paxos_sequence_option_list(&options));
	paxos_ordered_forget(relid);
	paxos_ordered_store(&sequence);
}

static Oid
sequence_named(const RangeVar *name, Oid subject)
{
	if (!OidIsValid(subject))
		return RangeVarGetRelid(name, NoLock, false);
	if (get_rel_relkind(subject) == RELKIND_SEQUENCE)
		return subject;
	return paxos_sequence_of_column(subject, name->relname,
									strcmp(name->schemaname, "identity") == 0);
}

bool
paxos_ordered_apply(Node *statement, Oid subject)
{
	AlterTableStmt *stmt = (AlterTableStmt *) statement;
	AlterTableCmd *cmd;
	const List *parameters;
	const char *what;
	Oid relid;

	if (!IsA(statement, AlterTableStmt) || stmt->objtype != OBJECT_SEQUENCE)
		return false;
	cmd = linitial_node(AlterTableCmd, stmt->cmds);
	if (cmd->subtype != AT_SetRelOptions)
		return false;
	parameters = castNode(List, cmd->def);
	what = linitial_node(DefElem, parameters)->defname;
	if (strcmp(what, "range") == 0)
	{
		apply_range(parameters);
		return true;
	}
	if (strcmp(what, "restart") == 0)
	{
		apply_restart(parameters);
		return true;
	}
	relid = sequence_named(stmt->relation, subject);
	if (!OidIsValid(relid) || !paxos_lock_for_apply(relid, ShareRowExclusiveLock))
		return true; /* see sequence_named() in sequences/apply.c */
	if (strcmp(what, "snapshot") == 0)
		apply_snapshot(relid, parameters);
	else if (strcmp(what, "ordered") == 0)
		paxos_sequence_to_ordered(relid, parameter(parameters, "start"));
	else if (strcmp(what, "interleaved") == 0)
		paxos_sequence_to_interleaved(relid);
	else
		elog(ERROR, "unrecognized statement about an ordered sequence: \"%s\"", what);
	return true;
}
