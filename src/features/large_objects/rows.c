/*
 * rows.c
 *	  Large objects as rows of a write set or of a snapshot.
 *
 * An object has one row with its owner, privileges and comment, and one for each of its pages in pg_largeobject.  Like
 * other rows of a set they state a result.  Unlike those, they are applied in their order (large_objects/apply.c), so an
 * object precedes its pages.  Roles are named as in roles/change.h.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_description.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/rel.h"

#include "large_objects/rows.h"
#include "roles/catalog_read.h"
#include "roles/change.h"

static PaxosColumn
column_of(AttrNumber attnum, const char *text)
{
	return (PaxosColumn){
		.attnum = attnum, .isnull = text == NULL, .text = text != NULL ? pstrdup(text) : ""};
}

/* The columns of the key come first.  A row that has no others is gone. */
static void
add_row(const PaxosLargeObjectRows *to, const AttrNumber *attnums, const char *const *texts,
		int n_key, int n)
{
	MemoryContext caller = MemoryContextSwitchTo(to->rows->cxt);
	PaxosColumn *columns = palloc_array(PaxosColumn, n);
	PaxosSetRow row = {.table = to->table,
					   .what = n > n_key ? PAXOS_ROW_PRESENT : PAXOS_ROW_GONE,
					   .n_key = n_key,
					   .key = columns,
					   .n_row = n - n_key,
					   .row = columns + n_key};
	Size bytes = PAXOS_PART_ROW_BYTES;

	for (int i = 0; i < n; i++)
	{
		columns[i] = column_of(attnums[i], texts[i]);
		bytes += PAXOS_PART_COLUMN_BYTES + paxos_command_text_bytes(columns[i].text);
	}
	paxos_part_add_row(to->rows, &row, bytes);
	MemoryContextSwitchTo(caller);
}

static const char *
name_of(const PaxosLargeObjectRows *to, Oid role, Snapshot snapshot)
{
	HeapTuple row;

	if (role == ACL_ID_PUBLIC)
		return PAXOS_PUBLIC_ROLE;
	if (role == BOOTSTRAP_SUPERUSERID)
		return PAXOS_BOOTSTRAP_ROLE;
	if (to->name_role != NULL)
		to->name_role(role);
	row = paxos_catalog_row(paxos_key_of_role(role), snapshot);
	if (row == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("role %u was concurrently dropped", role)));
	return NameStr(((Form_pg_authid) GETSTRUCT(row))->rolname);
}

static const char *
privileges_of(const PaxosLargeObjectRows *to, HeapTuple metadata, Snapshot snapshot)
{
	bool isnull;
	Datum value = paxos_catalog_value(LargeObjectMetadataRelationId, metadata,
									  Anum_pg_largeobject_metadata_lomacl, &isnull);
	List *items = NIL;
	Acl *acl;

	if (isnull)
		return NULL;
	acl = DatumGetAclP(value);
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		AclItem item = ACL_DAT(acl)[i];

		items = paxos_role_change_add(items, PAXOS_ROLE_PRIVILEGES,
									  name_of(to, item.ai_grantee, snapshot),
									  name_of(to, item.ai_grantor, snapshot),
									  psprintf("%u %u", (uint32) ACLITEM_GET_PRIVS(item),
											   (uint32) ACLITEM_GET_GOPTIONS(item)));
	}
	return paxos_role_changes_encode(items);
}

static const char *
comment_of(Oid object, Snapshot snapshot)
{
	PaxosCatalogKey key = {DescriptionRelationId,
						   DescriptionObjIndexId,
						   {Anum_pg_description_objoid, Anum_pg_description_classoid},
						   {ObjectIdGetDatum(object), ObjectIdGetDatum(LargeObjectRelationId)}};
	HeapTuple row = paxos_catalog_row(key, snapshot);
	bool isnull;

	if (row == NULL)
		return NULL;
	return TextDatumGetCString(
		paxos_catalog_value(DescriptionRelationId, row, Anum_pg_description_description, &isnull));
}

void
paxos_large_object_put(const PaxosLargeObjectRows *to, Oid object, Snapshot snapshot)
{
	static const AttrNumber attnums[] = {PAXOS_LARGE_OBJECT_OID, PAXOS_LARGE_OBJECT_OWNER,
										 PAXOS_LARGE_OBJECT_PRIVILEGES, PAXOS_LARGE_OBJECT_COMMENT};
	HeapTuple row = paxos_catalog_row(paxos_key_of_large_object(object), snapshot);
	const char *texts[lengthof(attnums)];

	if (row == NULL)
		return;
	texts[0] = psprintf("%u", object);
	texts[1] = name_of(to, ((Form_pg_largeobject_metadata) GETSTRUCT(row))->lomowner, snapshot);
	texts[2] = privileges_of(to, row, snapshot);
	texts[3] = comment_of(object, snapshot);
	add_row(to, attnums, texts, 1, lengthof(attnums));
}

void
paxos_large_object_put_gone(const PaxosLargeObjectRows *to, Oid object)
{
	const AttrNumber attnum = PAXOS_LARGE_OBJECT_OID;
	const char *text = psprintf("%u", object);

	add_row(to, &attnum, &text, 1, 1);
}

/* The text of a bytea, which a command stores as bytes. */
static char *
data_of(const PaxosPageScan *pages)
{
	bool isnull;
	Datum value =
		heap_getattr(pages->tuple, Anum_pg_largeobject_data, RelationGetDescr(pages->rel), &isnull);
	bytea *data = DatumGetByteaPP(value);
	Size len = VARSIZE_ANY_EXHDR(data);
	char *text = palloc(2 * len + sizeof("\\x"));

	text[0] = '\\';
	text[1] = 'x';
	text[2 + hex_encode(VARDATA_ANY(data), len, text + 2)] = '\0';
	if (PointerGetDatum(data) != value)
		pfree(data);
	return text;
}

void
paxos_large_object_put_page(const PaxosLargeObjectRows *to, const PaxosPageScan *pages, bool gone)
{
	static const AttrNumber attnums[] = {PAXOS_LARGE_OBJECT_OID, PAXOS_LARGE_OBJECT_PAGE,
										 PAXOS_LARGE_OBJECT_DATA};
	char object[MAXINT8LEN + 1];
	char page[MAXINT8LEN + 1];
	char *data = gone ? NULL : data_of(pages);
	const char *texts[] = {object, page, data};

	(void) pg_lltoa(((Form_pg_largeobject) GETSTRUCT(pages->tuple))->loid, object);
	(void) pg_lltoa(pages->page, page);
	add_row(to, attnums, texts, 2, gone ? 2 : 3);
	if (data != NULL)
		pfree(data);
}
