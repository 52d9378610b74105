/*
 * mention.c
 *	  Looking up the words of a text that a user has written.
 *
 * A comment or literal can have any number of words, which cost PostgreSQL nothing.  The learner looks them up, and must
 * do so in linear time.  So it takes each word once, however many overloads that has.  And it asks a catalog cache only
 * for names that exist: before PostgreSQL 17, a cache searches all the lists that it has returned, even the empty ones.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

#include "gate/mention.h"

typedef struct Mention
{
	NameData word;
	Oid role;
} Mention;

HTAB *
paxos_mentions_create(void)
{
	HASHCTL ctl = {
		.keysize = sizeof(Mention), .entrysize = sizeof(Mention), .hcxt = CurrentMemoryContext};

	return hash_create("paxos mentions", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

bool
paxos_mention_is_first(HTAB *mentions, const char *word, Oid role)
{
	Mention mention = {.role = role};
	bool found;

	CHECK_FOR_INTERRUPTS();
	namestrcpy(&mention.word, word);
	(void) hash_search(mentions, &mention, HASH_ENTER, &found);
	return !found;
}

static Oid
index_by_name(Oid class_id)
{
	switch (class_id)
	{
		case ProcedureRelationId:
			return ProcedureNameArgsNspIndexId;
		case OperatorRelationId:
			return OperatorNameNspIndexId;
		case TypeRelationId:
			return TypeNameNspIndexId;
		case CollationRelationId:
			return CollationNameEncNspIndexId;
		case TSConfigRelationId:
			return TSConfigNameNspIndexId;
		case TSDictionaryRelationId:
			return TSDictionaryNameNspIndexId;
		default:
			elog(ERROR, "unexpected catalog %u", class_id);
	}
}

bool
paxos_name_exists(Oid class_id, const char *name)
{
	Relation catalog = table_open(class_id, AccessShareLock);
	NameData padded;
	ScanKeyData key;
	SysScanDesc scan;
	bool exists;

	namestrcpy(&padded, name);
	ScanKeyInit(&key, get_object_attnum_name(class_id), BTEqualStrategyNumber, F_NAMEEQ,
				NameGetDatum(&padded));
	scan = systable_beginscan(catalog, index_by_name(class_id), true, NULL, 1, &key);
	exists = systable_getnext(scan) != NULL;
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return exists;
}
