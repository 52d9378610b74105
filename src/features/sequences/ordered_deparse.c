/*
 * ordered_deparse.c
 *	  The state of ordered sequences as statements, for sequences/ordered_apply.c.
 *
 * They have the form ALTER SEQUENCE name SET (what, parameter = integer, ...), which PostgreSQL parses but
 * does not execute.  A column's sequence is named serial.column or identity.column, because its own name
 * can differ between nodes.  The name is ignored if there is a parameter "id".
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "lib/stringinfo.h"
#include "utils/builtins.h"

#include "sequences/ordered_deparse.h"
#include "tables/table.h"

static StringInfo
begin(const char *name, const char *what)
{
	StringInfo out = makeStringInfo();

	appendStringInfo(out, "ALTER SEQUENCE %s SET (%s", name, what);
	return out;
}

static void
add(StringInfo out, const char *parameter, int64 value)
{
	appendStringInfo(out, ", \"%s\" = " INT64_FORMAT, parameter, value);
}

static void
add_position(StringInfo out, px_sequence_position position)
{
	add(out, "last_value", position.value);
	add(out, "is_called", position.called);
}

static char *
end(StringInfo out)
{
	appendStringInfoChar(out, ')');
	return out->data;
}

static char *
name_of(Oid relid)
{
	Oid table;
	int32 column;

	if (!OidIsValid(paxos_consensus_owner(relid)))
		return paxos_qualified_name(relid);
	return quote_qualified_identifier(
		sequenceIsOwned(relid, DEPENDENCY_INTERNAL, &table, &column) ? "identity" : "serial",
		paxos_ddl_column_of_sequence(relid));
}

char *
paxos_deparse_range_command(uint64 id, const px_range_command *command)
{
	StringInfo out = begin("ordered", "range");

	add(out, "id", (int64) id);
	add(out, "action", command->action);
	add(out, "term", (int64) command->term);
	add(out, "end", command->end);
	add(out, "used", (int64) command->used);
	add(out, "holder", command->holder);
	add(out, "token", (int64) command->token);
	add(out, "count", (int64) command->count);
	add_position(out, command->position);
	return end(out);
}

char *
paxos_deparse_ordered_restart(uint64 id, px_sequence_position position)
{
	StringInfo out = begin("ordered", "restart");

	add(out, "id", (int64) id);
	add_position(out, position);
	return end(out);
}

char *
paxos_deparse_sequence_mode(Oid relid, bool ordered, int64 start)
{
	StringInfo out = begin(name_of(relid), ordered ? "ordered" : "interleaved");

	add(out, "start", start);
	return end(out);
}

char *
paxos_deparse_ordered(Oid relid)
{
	PaxosOrdered sequence;
	StringInfo out;

	if (!paxos_ordered_find(relid, &sequence))
		return NULL;
	out = begin(name_of(relid), "snapshot");
	add(out, "number", (int64) sequence.id);
	add(out, "version", (int64) sequence.state.version);
	add(out, "restarted", (int64) sequence.state.restarted);
	add(out, "start_unknown", sequence.state.start_unknown);
	add_position(out, sequence.state.start);
	add(out, "increment", sequence.state.options.increment);
	add(out, "cycle", sequence.state.options.cycle);
	return end(out);
}
