/*
 * built_in.c
 *	  Whether a built-in object is still as initdb has made it.
 *
 * A superuser can alter built-in objects, also before this extension is installed.  No other node hears of that, and a node
 * that joins has the originals.
 *
 * A row of the catalogs that still has a transaction ID of initdb is original.  Any other is compared with postgres.bki, from
 * which initdb fills the catalogs, because it may only have been granted, or changed back.  The text search objects of
 * languages are not in that file, so any change of them counts.
 *
 * State: what this process has read of that file and of initdb's transaction IDs, neither of which changes.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_init_privs.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_config_map.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "common/string.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/built_in.h"
#include "base/catalog_scan.h"
#include "base/compat.h"

/* Every built-in text search configuration maps so many kinds of tokens, each to one dictionary. */
#define ORIGINAL_MAPPINGS 19

/* In place of a body that initdb adds later, as a parsed tree. */
#define LATER_BODY "see system_functions.sql"

typedef struct Original
{
	Oid class_id;
	Oid object_id;
	List *columns; /* of char *; NIL if the file lacks the object */
} Original;

static List *originals = NIL; /* in TopMemoryContext */

/* ---- transaction IDs ---- */

/* initdb records the initial privileges when it has made all objects that matter here. */
static TransactionId
end_of_initdb(void)
{
	static TransactionId end = InvalidTransactionId;
	TransactionId first = MaxTransactionId;
	ListCell *lc;

	if (TransactionIdIsValid(end))
		return end;
	foreach (lc, paxos_scan_all(InitPrivsRelationId, NULL))
	{
		HeapTuple row = lfirst(lc);

		if (((Form_pg_init_privs) GETSTRUCT(row))->privtype == INITPRIVS_INITDB)
			first = Min(first, HeapTupleHeaderGetRawXmin(row->t_data));
	}
	end = first;
	return end;
}

/* Freezing keeps the number, so this comparison does not wrap around. */
static bool
is_rewritten(HeapTuple row)
{
	TransactionId writer = HeapTupleHeaderGetRawXmin(row->t_data);

	return TransactionIdIsNormal(writer) && writer > end_of_initdb();
}

/* A copy of the row of a built-in object, if it has been written since initdb; otherwise NULL. */
static HeapTuple
rewritten_row(int cache, Oid object_id)
{
	HeapTuple row = object_id < FirstNormalObjectId
						? SearchSysCache1(cache, ObjectIdGetDatum(object_id))
						: NULL;
	HeapTuple copy;

	if (row == NULL)
		return NULL;
	copy = is_rewritten(row) ? heap_copytuple(row) : NULL;
	ReleaseSysCache(row);
	return copy;
}

/* ---- postgres.bki ---- */

/* Values are separated by blanks.  One with a blank is in quotes, within which a quote is doubled. */
static List *
split_values(const char *line)
{
	List *values = NIL;
	StringInfoData value;
	bool is_quoted = false;

	initStringInfo(&value);
	for (const char *p = line; *p != '\0'; p++)
	{
		if (*p == '\'' && is_quoted && p[1] == '\'')
			appendStringInfoChar(&value, *p++);
		else if (*p == '\'')
			is_quoted = !is_quoted;
		else if (*p != ' ' || is_quoted)
			appendStringInfoChar(&value, *p);
		else
		{
			values = lappend(values, pstrdup(value.data));
			resetStringInfo(&value);
		}
	}
	pfree(value.data);
	return values;
}

/* The object's line from its OID on, or an empty one. */
static char *
read_line(Oid class_id, Oid object_id)
{
	static const char insert[] = "insert ( ";
	char *section = psprintf("create %s ", get_rel_name(class_id));
	char *wanted = psprintf("%s%u ", insert, object_id);
	char directory[MAXPGPATH];
	char *path;
	FILE *file;
	StringInfoData line;
	bool in_section = false;
	bool found = false;

	get_share_path(my_exec_path, directory);
	path = psprintf("%s/postgres.bki", directory);
	file = AllocateFile(path, "r");
	if (file == NULL)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not open file \"%s\": %m", path)));
	initStringInfo(&line);
	while (!found && pg_get_line_buf(file, &line))
	{
		if (strncmp(line.data, "create ", strlen("create ")) == 0)
			in_section = strncmp(line.data, section, strlen(section)) == 0;
		found = in_section && strncmp(line.data, wanted, strlen(wanted)) == 0;
	}
	if (ferror(file))
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not read file \"%s\": %m", path)));
	(void) FreeFile(file);
	return found ? line.data + strlen(insert) : "";
}

static const List *
original_row(Oid class_id, Oid object_id)
{
	MemoryContext caller;
	Original *original;
	char *line;
	ListCell *lc;

	foreach (lc, originals)
	{
		original = lfirst(lc);
		if (original->class_id == class_id && original->object_id == object_id)
			return original->columns;
	}
	line = read_line(class_id, object_id);
	caller = MemoryContextSwitchTo(TopMemoryContext);
	original = palloc(sizeof(Original));
	*original = (Original){class_id, object_id, split_values(line)};
	originals = lappend(originals, original);
	MemoryContextSwitchTo(caller);
	return original->columns;
}

static const char *
value_of(const List *original, AttrNumber column)
{
	return list_nth(original, column - 1);
}

/* ---- comparing ---- */

static bool
is_null(int cache, HeapTuple row, AttrNumber column)
{
	bool isnull;

	(void) SysCacheGetAttr(cache, row, column, &isnull);
	return isnull;
}

static bool
has_other_name(Oid class_id, HeapTuple row, const List *original)
{
	int cache = get_object_catcache_oid(class_id);
	AttrNumber name = get_object_attnum_name(class_id);
	AttrNumber schema = get_object_attnum_namespace(class_id);
	bool isnull;

	return namestrcmp(DatumGetName(SysCacheGetAttr(cache, row, name, &isnull)),
					  value_of(original, name)) != 0 ||
		   DatumGetObjectId(SysCacheGetAttr(cache, row, schema, &isnull)) !=
			   atooid(value_of(original, schema));
}

static bool
function_has_other_meaning(HeapTuple row, const List *original)
{
	const FormData_pg_proc *function = (Form_pg_proc) GETSTRUCT(row);
	const char *source = value_of(original, Anum_pg_proc_prosrc);
	bool isnull;

	if (function->proisstrict != (value_of(original, Anum_pg_proc_proisstrict)[0] == 't') ||
		function->prosecdef || !is_null(PROCOID, row, Anum_pg_proc_proconfig))
		return true;
	if (strcmp(source, LATER_BODY) == 0)
		return is_null(PROCOID, row, Anum_pg_proc_prosqlbody);
	return strcmp(source, TextDatumGetCString(
							  SysCacheGetAttr(PROCOID, row, Anum_pg_proc_prosrc, &isnull))) != 0;
}

static bool
has_other_mappings(Oid configuration)
{
	List *mappings = paxos_scan_oid(TSConfigMapRelationId, TSConfigMapIndexId,
									Anum_pg_ts_config_map_mapcfg, configuration);
	ListCell *lc;

	foreach (lc, mappings)
	{
		if (is_rewritten(lfirst(lc)))
			return true;
	}
	return list_length(mappings) != ORIGINAL_MAPPINGS;
}

static bool
is_compared(Oid class_id)
{
	return class_id == ProcedureRelationId || class_id == TypeRelationId ||
		   class_id == OperatorRelationId || class_id == OperatorClassRelationId ||
		   class_id == CollationRelationId || class_id == TSConfigRelationId ||
		   class_id == TSDictionaryRelationId;
}

bool
paxos_built_in_is_redefined(Oid class_id, Oid object_id)
{
	const List *original;
	HeapTuple row;

	if (!OidIsValid(object_id) || object_id >= FirstNormalObjectId || !is_compared(class_id))
		return false;
	if (class_id == TSConfigRelationId && has_other_mappings(object_id))
		return true;
	row = rewritten_row(get_object_catcache_oid(class_id), object_id);
	if (row == NULL)
		return false;
	original = original_row(class_id, object_id);
	if (original == NIL)
		return class_id == TSConfigRelationId || class_id == TSDictionaryRelationId;
	return has_other_name(class_id, row, original) ||
		   (class_id == ProcedureRelationId && function_has_other_meaning(row, original)) ||
		   (class_id == TSDictionaryRelationId &&
			!is_null(TSDICTOID, row, Anum_pg_ts_dict_dictinitoption));
}

/* NIL if the function is not built in, or has not been touched. */
static const List *
original_function(Oid function)
{
	HeapTuple row = rewritten_row(PROCOID, function);

	if (row == NULL)
		return NIL;
	heap_freetuple(row);
	return original_row(ProcedureRelationId, function);
}

char
paxos_original_volatility(Oid function)
{
	const List *original = original_function(function);

	if (original == NIL)
		return func_volatile(function);
	return value_of(original, Anum_pg_proc_provolatile)[0];
}

void
paxos_make_original(FormData_pg_proc *function)
{
	const List *original = original_function(function->oid);

	if (original == NIL)
		return;
	namestrcpy(&function->proname, value_of(original, Anum_pg_proc_proname));
	function->prolang = atooid(value_of(original, Anum_pg_proc_prolang));
	function->provolatile = value_of(original, Anum_pg_proc_provolatile)[0];
}

static bool
was_mutable(Oid function, void *context)
{
	return paxos_original_volatility(function) != PROVOLATILE_IMMUTABLE;
}

static bool
calls_originally_mutable(Node *node, void *context)
{
	return node != NULL && (check_functions_in_node(node, was_mutable, NULL) ||
							expression_tree_walker(node, calls_originally_mutable, context));
}

bool
paxos_contains_mutable(Node *expr)
{
	return contain_mutable_functions(expr) || calls_originally_mutable(expr, NULL);
}
