/*
 * deparse.c
 *	  Sequences as statements: replicated ones, and those of columns.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "commands/comment.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "privileges/deparse.h"
#include "sequences/catalog.h"
#include "sequences/deparse.h"
#include "sequences/ordered_catalog.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* Every node must find a first number. */
static bool
has_room(const FormData_pg_sequence *s, int64 by)
{
	int64 most = PG_INT64_MAX / (2 * PAXOS_SEQUENCE_STEP);

	if (s->seqcycle || by > most || by < -most)
		return false;
	return by > 0 ? s->seqmax / 2 - s->seqstart / 2 > by * PAXOS_SEQUENCE_STEP / 2
				  : s->seqstart / 2 - s->seqmin / 2 > -by * PAXOS_SEQUENCE_STEP / 2;
}

bool
paxos_sequence_can_interleave(Oid sequence)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);

	return has_room(&s, s.seqincrement) &&
		   (s.seqincrement == 1 || !OidIsValid(paxos_consensus_owner(sequence)));
}

/* All options of a sequence that is ordered, or about to be. */
static char *
ordered_options(const FormData_pg_sequence *s)
{
	return psprintf("AS %s INCREMENT BY " INT64_FORMAT " MINVALUE " INT64_FORMAT
					" MAXVALUE " INT64_FORMAT " START WITH " INT64_FORMAT " CACHE " INT64_FORMAT
					" %s",
					format_type_be(s->seqtypid), s->seqincrement, s->seqmin, s->seqmax, s->seqstart,
					s->seqcache, s->seqcycle ? "CYCLE" : "NO CYCLE");
}

char *
paxos_sequence_definition(const ObjectAddress *object)
{
	FormData_pg_sequence s = paxos_sequence_options(object->objectId);
	int64 by = paxos_sequence_step(s.seqincrement);
	bool permanent = get_rel_persistence(object->objectId) == RELPERSISTENCE_PERMANENT;

	if (permanent ? paxos_ordered_or_to_be(object->objectId) : paxos_is_ordered(object->objectId))
		return psprintf("CREATE SEQUENCE %s %s", paxos_qualified_name(object->objectId),
						ordered_options(&s));
	if (!permanent || !has_room(&s, by))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s cannot be replicated", getObjectDescription(object, false)),
				 errdetail("Every node draws its own numbers, in steps of %d times INCREMENT.  "
						   "UNLOGGED, CYCLE and a small MAXVALUE are not supported.",
						   PAXOS_SEQUENCE_STEP),
				 errhint("With paxos.ddl = 'tables' it is created on this node only.")));
	return psprintf("CREATE SEQUENCE %s AS %s INCREMENT BY " INT64_FORMAT " MINVALUE " INT64_FORMAT
					" MAXVALUE " INT64_FORMAT " START WITH " INT64_FORMAT " CACHE " INT64_FORMAT,
					paxos_qualified_name(object->objectId), format_type_be(s.seqtypid), by,
					s.seqmin, s.seqmax, s.seqstart, s.seqcache);
}

char *
paxos_deparse_owned_by(Oid sequence)
{
	Oid table;
	int32 column;

	if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column))
		return psprintf("ALTER SEQUENCE %s OWNED BY NONE", paxos_qualified_name(sequence));
	return psprintf("ALTER SEQUENCE %s OWNED BY %s.%s", paxos_qualified_name(sequence),
					paxos_qualified_name(table),
					quote_identifier(get_attname(table, (AttrNumber) column, false)));
}

/* ALTER SEQUENCE sets START as it stands; ALTER TABLE rounds it up to a number of each node. */
char *
paxos_deparse_sequence_options(const char *table, const char *column, Oid sequence)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	const char *name = quote_identifier(column);

	if (paxos_ordered_or_to_be(sequence))
		return psprintf("ALTER SEQUENCE %s.%s %s RESTART", table, name, ordered_options(&s));

	/* In a dump, START has been rounded up already, for the node that it comes from. */
	if (s.seqincrement == PAXOS_SEQUENCE_STEP &&
		(uint64) s.seqstart - (uint64) s.seqmin < PAXOS_SEQUENCE_STEP)
		s.seqstart = s.seqmin;
	return psprintf("ALTER SEQUENCE %s.%s AS %s MINVALUE " INT64_FORMAT " MAXVALUE " INT64_FORMAT
					" CACHE " INT64_FORMAT " START " INT64_FORMAT " RESTART; "
					"ALTER TABLE %s ALTER COLUMN %s SET START WITH " INT64_FORMAT " RESTART",
					table, name, format_type_be(s.seqtypid), s.seqmin, s.seqmax, s.seqcache,
					s.seqstart, table, name, s.seqstart);
}

char *
paxos_deparse_sequence_comment(Oid sequence, const char *comment)
{
	return psprintf("COMMENT ON SEQUENCE %s IS %s", paxos_ddl_sequence_name(sequence),
					comment != NULL ? quote_literal_cstr(comment) : "NULL");
}

List *
paxos_deparse_sequence_comments(Oid table)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(table))
	{
		char *comment = GetComment(lfirst_oid(lc), RelationRelationId, 0);

		if (comment != NULL)
			statements =
				lappend(statements, paxos_deparse_sequence_comment(lfirst_oid(lc), comment));
	}
	return statements;
}

List *
paxos_deparse_sequences(Oid table)
{
	Relation rel = table_open(table, AccessShareLock);
	List *statements = NIL;

	for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);
		char *column = NameStr(att->attname);
		Oid sequence;

		if (att->attisdropped ||
			(att->attidentity == '\0' && !OidIsValid(paxos_serial_sequence(rel, att->attnum))))
			continue;
		sequence = paxos_ddl_sequence_of(table, att->attnum);
		statements = lappend(statements, paxos_deparse_sequence_options(paxos_qualified_name(table),
																		column, sequence));
		statements =
			lappend(statements, psprintf("ALTER SEQUENCE %s RENAME TO %s", quote_identifier(column),
										 quote_identifier(paxos_relation_name(sequence))));
	}
	table_close(rel, AccessShareLock);
	statements = list_concat(statements, paxos_deparse_sequence_comments(table));
	return list_concat(statements, paxos_ddl_texts_of(paxos_sequence_grants_query, table));
}
