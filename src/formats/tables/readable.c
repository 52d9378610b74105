/*
 * readable.c
 *	  What a role may read of rows that are stored outside their table: in the change feed, in the
 *	  result of a request id, in the log.
 *
 * The rule is that of SELECT * at the time of reading: the role needs USAGE on the schema and SELECT on
 * every column, and must not be subject to row-level security.
 *
 * A stored image can have columns that the table no longer has.  SELECT on the table covers every
 * column, past or future.  Privileges on columns cover those columns only, so for their holder the values
 * of dropped columns are removed.  Names cannot identify these values: columns are renamed, and the name
 * of a dropped one can be reused.  But an image lists its columns in the order of their numbers, which
 * never change.  If it is known which columns had been dropped when the image was made, that gives
 * the position of each value.  Otherwise every value is removed that could be of a dropped column.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/text_digest.h"
#include "core/px_table.h"
#include "tables/readable.h"
#include "tables/table.h"

/* A layout has a bit for each of so many columns, and above them one that is always set. */
#define LAYOUT_COLUMNS 62

struct PaxosImageFilter
{
	int n_columns;      /* including dropped ones */
	Bitmapset *dropped; /* their numbers */
	int64 altered;      /* number of the last DDL statement on the table */
};

/* ------------------------------------------------------------------
 * Privileges
 * ------------------------------------------------------------------
 */

/* The extension's functions keep working on its own tables where their schema is closed. */
static bool
may_use_schema(Oid relid, Oid role)
{
	Oid schema = get_rel_namespace(relid);

	return OidIsValid(schema) && (PaxosSchemaAclCheck(schema, role, ACL_USAGE) == ACLCHECK_OK ||
								  PaxosTableIsOwn(paxos_table_id(relid)));
}

static bool
may_select(Oid relid, Oid role, AclMaskHow how)
{
	bool missing = false;

	return pg_class_aclcheck_ext(relid, role, ACL_SELECT, &missing) == ACLCHECK_OK ||
		   (!missing && pg_attribute_aclcheck_all(relid, role, ACL_SELECT, how) == ACLCHECK_OK);
}

bool
paxos_role_reads_columns(Oid relid, Oid role)
{
	return may_use_schema(relid, role) && may_select(relid, role, ACLMASK_ALL);
}

bool
paxos_role_reads_table(Oid relid, Oid role)
{
	return paxos_role_reads_columns(relid, role) &&
		   check_enable_rls(relid, role, true) != RLS_ENABLED;
}

bool
paxos_role_reads_named_table(const char *schema, const char *table, Oid role)
{
	return schema != NULL && table != NULL &&
		   paxos_role_reads_table(get_relname_relid(table, get_namespace_oid(schema, true)), role);
}

bool
paxos_role_reads_everything(Oid role)
{
	return has_bypassrls_privilege(role) && has_privs_of_role(role, ROLE_PG_READ_ALL_DATA);
}

void
paxos_require_schema_usage(Oid relid)
{
	if (!may_use_schema(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, paxos_schema_of(relid));
}

void
paxos_require_select(Oid relid, bool all_columns)
{
	paxos_require_schema_usage(relid);
	if (!may_select(relid, GetUserId(), all_columns ? ACLMASK_ALL : ACLMASK_ANY))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, paxos_relation_name(relid));
}

/* ------------------------------------------------------------------
 * Dropped columns
 * ------------------------------------------------------------------
 */

PaxosLayout
paxos_layout_of(TupleDesc desc)
{
	PaxosLayout layout = INT64CONST(1) << LAYOUT_COLUMNS;

	for (int i = 0; i < Min(desc->natts, LAYOUT_COLUMNS); i++)
	{
		if (TupleDescAttr(desc, i)->attisdropped)
			layout |= INT64CONST(1) << i;
	}
	return layout;
}

/* Reads the catalogs without locking the table, so that no reader is in the way of DDL. */
PaxosImageFilter *
paxos_image_filter(Oid relid)
{
	PaxosImageFilter filter = {0};
	bool missing = false;
	HeapTuple tuple;

	if (pg_class_aclcheck_ext(relid, GetUserId(), ACL_SELECT, &missing) == ACLCHECK_OK)
		return NULL;
	while (HeapTupleIsValid(tuple = SearchSysCache2(ATTNUM, ObjectIdGetDatum(relid),
													Int16GetDatum(filter.n_columns + 1))))
	{
		filter.n_columns++;
		if (((Form_pg_attribute) GETSTRUCT(tuple))->attisdropped)
			filter.dropped = bms_add_member(filter.dropped, filter.n_columns);
		ReleaseSysCache(tuple);
	}

	/* If the table has just been dropped it has no columns, and the filter passes nothing. */
	if (filter.dropped == NULL && filter.n_columns > 0)
		return NULL;
	filter.altered = paxos_table_altered(paxos_table_id(relid));
	return memcpy(palloc(sizeof(filter)), &filter, sizeof(filter));
}

static bool
is_altered_since(const PaxosImageFilter *filter, px_slot slot)
{
	return filter->n_columns == 0 || px_number(slot, 0) <= filter->altered;
}

/* Of a column that is dropped now: is it known whether it was when the image was made? */
static bool
layout_knows(PaxosLayout layout, int attnum)
{
	return layout != PAXOS_LAYOUT_UNKNOWN && attnum <= LAYOUT_COLUMNS;
}

static bool
layout_lacks(PaxosLayout layout, int attnum)
{
	return layout_knows(layout, attnum) && (layout & INT64CONST(1) << (attnum - 1)) != 0;
}

/* The positions, from 1, at which an image of n_values can have a column that is dropped now. */
static Bitmapset *
hidden_positions(const PaxosImageFilter *filter, PaxosLayout layout, int n_values)
{
	Bitmapset *hidden = NULL;
	int most = 0; /* columns that the image can have */
	int most_before = 0;
	int least_before = 0;

	for (int attnum = 1; attnum <= filter->n_columns; attnum++)
		most += !layout_lacks(layout, attnum);
	if (n_values > most)
		return bms_add_range(NULL, 1, n_values);
	for (int attnum = 1; attnum <= filter->n_columns; attnum++)
	{
		bool dropped = bms_is_member(attnum, filter->dropped);
		int most_after = most - most_before - 1;

		if (layout_lacks(layout, attnum))
			continue;
		if (dropped)
			hidden = bms_add_range(hidden, Max(least_before + 1, n_values - most_after),
								   most_before + 1);
		most_before++;
		least_before += !dropped || layout_knows(layout, attnum);
	}
	return hidden;
}

/* The comma or brace that ends the member of a JSON object which begins here. */
static const char *
end_of_member(const char *at)
{
	bool in_string = false;
	int depth = 0;

	for (; *at != '\0'; at++)
	{
		if (in_string && *at == '\\' && at[1] != '\0')
			at++;
		else if (*at == '"')
			in_string = !in_string;
		else if (in_string)
			continue;
		else if (depth == 0 && (*at == ',' || *at == '}'))
			break;
		else if (*at == '{' || *at == '[')
			depth++;
		else if (*at == '}' || *at == ']')
			depth--;
	}
	return at;
}

/* Works on the text, because jsonb would reorder the members, and rejects some valid JSON. */
char *
paxos_image_filter_apply(const PaxosImageFilter *filter, char *json, px_slot slot,
						 PaxosLayout layout)
{
	StringInfoData out;
	Bitmapset *hidden;
	const char *at;
	int n_values = 0;

	if (filter == NULL || json == NULL || json[0] != '{' || !is_altered_since(filter, slot))
		return json;
	for (at = json; *at == '{' || *at == ','; at = end_of_member(at + 1))
		n_values++;
	hidden = hidden_positions(filter, layout, n_values);

	initStringInfo(&out);
	appendStringInfoChar(&out, '{');
	at = json;
	for (int position = 1; position <= n_values; position++)
	{
		const char *member = at + 1;

		at = end_of_member(member);
		if (!bms_is_member(position, hidden))
			appendStringInfo(&out, "%s%.*s", out.len > 1 ? "," : "", (int) (at - member), member);
	}
	appendStringInfoChar(&out, '}');
	return out.data;
}

/* ------------------------------------------------------------------
 * Results of commands
 * ------------------------------------------------------------------
 */

/* Errors of expressions often quote a value in their primary message.  These never do. */
static bool
message_has_no_values(int sqlstate)
{
	int category = ERRCODE_TO_CATEGORY(sqlstate);

	return category == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION ||
		   category == ERRCODE_TRANSACTION_ROLLBACK ||
		   category == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE ||
		   sqlstate == ERRCODE_UNDEFINED_TABLE || sqlstate == ERRCODE_INSUFFICIENT_PRIVILEGE;
}

void
paxos_result_hide_values(PaxosCommandResult *result)
{
	result->detail = NULL;
	if (!message_has_no_values(result->sqlstate))
	{
		result->message =
			pstrdup("the command failed; its message requires permission to read the table");
		result->hint = NULL;
	}
}

bool
paxos_may_see_error(Oid relid, px_slot slot)
{
	PaxosImageFilter *filter;

	if (!paxos_role_reads_table(relid, GetUserId()))
		return false;
	filter = paxos_image_filter(relid);
	return filter == NULL || !is_altered_since(filter, slot);
}

uint64
paxos_result_reader(void)
{
	return paxos_text_digest(GetUserNameFromId(GetUserId(), false));
}

bool
paxos_result_shows_rows(const PaxosCommandResult *result, Oid relid)
{
	return result->reader != 0 && result->reader == paxos_result_reader()
			   ? paxos_role_reads_columns(relid, GetUserId())
			   : paxos_role_reads_table(relid, GetUserId());
}

static void
restrict_images(const PaxosCommandResult *result, int64 table_id, char **previous, char **current)
{
	px_slot slot = result->decided_at;
	PaxosImageFilter *filter;

	if (*previous == NULL && *current == NULL)
		return;

	/* Callers ask that later, when a hidden column can have been dropped.  Our own tables lose none. */
	if (!PaxosTableIsOwn(table_id) && !paxos_result_shows_rows(result, paxos_table_relid(table_id)))
	{
		*previous = *current = NULL;
		return;
	}
	filter = paxos_image_filter(paxos_table_relid(table_id));
	*previous = paxos_image_filter_apply(filter, *previous, slot, PAXOS_LAYOUT_UNKNOWN);
	*current = paxos_image_filter_apply(filter, *current, slot, PAXOS_LAYOUT_UNKNOWN);
}

void
paxos_result_restrict(PaxosCommandResult *result, bool own)
{
	AcceptInvalidationMessages(); /* the caller has waited */
	if (result->failed)
	{
		/* The result of paxos_txn() names no table, so its error is for roles that read all of them. */
		if (!own && !paxos_role_reads_everything(GetUserId()) &&
			!paxos_may_see_error(paxos_table_relid(result->table_id), result->decided_at))
			paxos_result_hide_values(result);
		return;
	}
	restrict_images(result, result->table_id, &result->previous, &result->current);
	for (int i = 0; i < result->n_parts; i++)
	{
		PaxosResultPart *part = &result->parts[i];

		restrict_images(result, part->table_id != 0 ? part->table_id : result->table_id,
						&part->previous, &part->current);
	}
}
