/*
 * definition.c
 *	  The definition of a table that a command is made for, as a number: a command is carried out only on
 *	  the definition for which it was made.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/digest.h"
#include "ddl/catalog/definition.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/table.h"

uint32
paxos_definition_of(Relation rel, Relation pk)
{
	TupleDesc desc = RelationGetDescr(rel);
	uint64 digest = 0;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (att->attisdropped)
		{
			digest = paxos_digest_fold(digest, UINT64_MAX);
			continue;
		}

		/* The OIDs of types that are not built in are each node's own; their names may
		 * change, and nobody who has kept this number would hear of it. */
		if (att->atttypid < FirstGenbkiObjectId)
			digest = paxos_digest_fold(digest, att->atttypid);
		else
		{
			ObjectAddress type;
			PaxosPlace place;
			int64 id;

			ObjectAddressSet(type, TypeRelationId, att->atttypid);
			place = paxos_object_place(&type, &id);
			if (place == PAXOS_PLACE_OBJECT ||
				(place == PAXOS_PLACE_TABLE &&
				 paxos_row_type_trouble(paxos_table_relid(id)) == NULL))
			{
				/* it, its array type, its multirange ... */
				digest = paxos_digest_fold(digest, (uint64) id);
				digest = paxos_digest_fold(digest, (uint64) get_typtype(att->atttypid) |
													   (uint64) type_is_array(att->atttypid) << 8);
			}
			else
				digest = paxos_digest_text(digest, paxos_extension_type_name(att->atttypid));
		}
		digest = paxos_digest_fold(digest, (uint64) (uint32) att->atttypmod |
											   (uint64) (unsigned char) att->attgenerated << 32);
	}
	for (int i = 0; pk != NULL && i < IndexRelationGetNumberOfKeyAttributes(pk); i++)
		digest = paxos_digest_fold(digest, (uint16) pk->rd_index->indkey.values[i]);
	digest ^= digest >> 32;
	return (uint32) digest == 0 ? 1 : (uint32) digest;
}
