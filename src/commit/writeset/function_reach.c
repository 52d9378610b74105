/*
 * function_reach.c
 *	  Can a function reach a consensus table?
 *
 * An autocommit SELECT of a function that changes consensus tables runs in a subtransaction, so that
 * it can be retried (writeset/repeat.c).  The function can tell: its rows carry the ID of the
 * subtransaction, and its notices are held back.  One that uses only local tables should run as it
 * does in PostgreSQL, and that must be decided before it runs.
 *
 * Names in a body are resolved only at run time.  So every word of the body is taken for the name of
 * each relation and function that has it, in any schema, and those functions and the triggers of
 * those relations are examined in turn.  Dynamic SQL, views, rules, inheritance and other procedural
 * languages are assumed to reach a consensus table.  A table that is reached only through a column
 * default, an operator or a cast is missed; a conflict on it is then reported to the client (40001).
 *
 * Any role can create objects with such names, if only temporary ones.  So the search is bounded, and one
 * that meets a bound assumes that a consensus table is reached.
 *
 * State: the answers, in this process, until a function or a relation changes.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "miscadmin.h"
#include "parser/scansup.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "writeset/lone_call.h"

#include "base/once.h"
#include "tables/table.h"
#include "writeset/function_reach.h"

#define MOST_OBJECTS 1000
#define MOST_NAMES 5000
#define MOST_CODE_BYTES ((Size) 1024 * 1024)

typedef struct Answer
{
	Oid function;
	bool reaches;
} Answer;

static HTAB *answers = NULL;
static bool answers_are_stale = false;

/* What one search has visited.  Each visit_...() returns true if a consensus table may be reached. */
typedef struct Search
{
	List *functions;
	List *relations;
	HTAB *names;
	int n_objects;
	Size code_bytes;
} Search;

typedef bool (*Visit)(Search *search, HeapTuple tuple);

static bool visit_function(Search *search, Oid function);
static bool visit_proc_row(Search *search, HeapTuple tuple);
static bool visit_relation(Search *search, Oid relation);

/* Visit the rows of a catalog that have this value in the first column of the index. */
static bool
visit_rows(Search *search, Oid catalog, Oid index, ScanKey key, Visit visit)
{
	Relation rel = table_open(catalog, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, index, true, NULL, 1, key);
	bool reaches = false;
	HeapTuple tuple;

	while (!reaches && HeapTupleIsValid(tuple = systable_getnext(scan)))
		reaches = visit(search, tuple);
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return reaches;
}

static bool
visit_trigger_row(Search *search, HeapTuple tuple)
{
	Form_pg_trigger trigger = (Form_pg_trigger) GETSTRUCT(tuple);

	return visit_function(search, trigger->tgfoid) ||
		   visit_relation(search, trigger->tgconstrrelid);
}

static bool
visit_class_row(Search *search, HeapTuple tuple)
{
	return visit_relation(search, ((Form_pg_class) GETSTRUCT(tuple))->oid);
}

/* Counts one more function or relation.  Returns true if the search has to give up. */
static bool
is_exhausted(Search *search)
{
	return ++search->n_objects > MOST_OBJECTS || stack_is_too_deep();
}

static bool
visit_relation(Search *search, Oid relation)
{
	HeapTuple tuple;
	Form_pg_class form;
	bool is_opaque;
	ScanKeyData key;

	if (relation < FirstNormalObjectId || list_member_oid(search->relations, relation))
		return false;
	if (is_exhausted(search))
		return true;
	search->relations = lappend_oid(search->relations, relation);
	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relation));
	if (!HeapTupleIsValid(tuple))
		return false;
	form = (Form_pg_class) GETSTRUCT(tuple);
	is_opaque = form->relhasrules || form->relhassubclass;
	ReleaseSysCache(tuple);
	if (is_opaque || paxos_is_consensus_table(relation))
		return true;
	ScanKeyInit(&key, Anum_pg_trigger_tgrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relation));
	return visit_rows(search, TriggerRelationId, TriggerRelidNameIndexId, &key, visit_trigger_row);
}

static bool
visit_name(Search *search, const char *word)
{
	NameData name;
	ScanKeyData key;
	bool visited;

	CHECK_FOR_INTERRUPTS();
	namestrcpy(&name, word);
	(void) hash_search(search->names, &name, HASH_ENTER, &visited);
	if (visited)
		return false;
	if (hash_get_num_entries(search->names) > MOST_NAMES)
		return true;
	ScanKeyInit(&key, Anum_pg_class_relname, BTEqualStrategyNumber, F_NAMEEQ, NameGetDatum(&name));
	if (visit_rows(search, RelationRelationId, ClassNameNspIndexId, &key, visit_class_row))
		return true;
	ScanKeyInit(&key, Anum_pg_proc_proname, BTEqualStrategyNumber, F_NAMEEQ, NameGetDatum(&name));
	return visit_rows(search, ProcedureRelationId, ProcedureNameArgsNspIndexId, &key,
					  visit_proc_row);
}

static bool
starts_word(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || IS_HIGHBIT_SET(c);
}

/* Comments and strings are not told apart, so any double quote may open an identifier. */
static bool
visit_source(Search *search, const char *text)
{
	while (*text != '\0')
	{
		const char *end = text + 1;
		char *word = NULL;

		if (starts_word(*text))
		{
			while (starts_word(*end) || (*end >= '0' && *end <= '9') || *end == '$')
				end++;
			word = downcase_truncate_identifier(text, (int) (end - text), false);
		}
		else if (*text == '"')
		{
			word = pnstrdup(end, strcspn(end, "\""));
			truncate_identifier(word, (int) strlen(word), false);
		}
		if (word != NULL && (strcmp(word, "execute") == 0 || visit_name(search, word)))
			return true;
		text = end;
	}
	return false;
}

/* The objects that a stored parse tree refers to in a field of this name. */
static bool
visit_tree(Search *search, const char *tree, const char *field, bool (*visit)(Search *, Oid))
{
	while ((tree = strstr(tree, field)) != NULL)
	{
		tree += strlen(field);
		if (visit(search, atooid(tree)))
			return true;
	}
	return false;
}

/* The catalog cache is not used, because it would load a body of any size. */
static bool
visit_proc_row(Search *search, HeapTuple tuple)
{
	Oid function = ((Form_pg_proc) GETSTRUCT(tuple))->oid;
	Oid language = ((Form_pg_proc) GETSTRUCT(tuple))->prolang;
	Datum body;
	bool is_source;
	char *code;

	if (paxos_is_keyed_function((Form_pg_proc) GETSTRUCT(tuple)))
		return true;
	if (function < FirstNormalObjectId || language == ClanguageId ||
		language == INTERNALlanguageId || list_member_oid(search->functions, function))
		return false;
	if (is_exhausted(search))
		return true;
	search->functions = lappend_oid(search->functions, function);
	body = SysCacheGetAttr(PROCOID, tuple, Anum_pg_proc_prosqlbody, &is_source);
	if (is_source)
	{
		bool isnull;

		body = SysCacheGetAttr(PROCOID, tuple, Anum_pg_proc_prosrc, &isnull);
	}
	search->code_bytes += toast_raw_datum_size(body);
	if (search->code_bytes > MOST_CODE_BYTES)
		return true;
	code = TextDatumGetCString(body);

	if (!is_source)
		return visit_tree(search, code, ":relid ", visit_relation) ||
			   visit_tree(search, code, ":funcid ", visit_function);
	if (language != SQLlanguageId && strcmp(get_language_name(language, false), "plpgsql") != 0)
		return true;
	return visit_source(search, code);
}

static bool
visit_function(Search *search, Oid function)
{
	ScanKeyData key;

	if (function < FirstNormalObjectId)
		return false;
	ScanKeyInit(&key, Anum_pg_proc_oid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(function));
	return visit_rows(search, ProcedureRelationId, ProcedureOidIndexId, &key, visit_proc_row);
}

static bool
search_from(Oid function)
{
	MemoryContext context =
		AllocSetContextCreate(CurrentMemoryContext, "paxos function reach", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HASHCTL ctl = {.keysize = NAMEDATALEN, .entrysize = NAMEDATALEN, .hcxt = context};
	Search search = {
		.names = hash_create("paxos names", 64, &ctl, HASH_ELEM | HASH_STRINGS | HASH_CONTEXT)};
	bool reaches = visit_function(&search, function);

	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return reaches;
}

static void
at_invalidation(Datum arg, int cache, uint32 hash)
{
	answers_are_stale = true;
}

bool
paxos_function_reaches_consensus(Oid function)
{
	Answer *answer;
	bool reaches;

	PAXOS_ONCE(CacheRegisterSyscacheCallback(PROCOID, at_invalidation, (Datum) 0));
	PAXOS_ONCE(CacheRegisterSyscacheCallback(RELOID, at_invalidation, (Datum) 0));
	if (answers == NULL || answers_are_stale)
	{
		HASHCTL ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(Answer)};

		hash_destroy(answers);
		answers = NULL;
		answers_are_stale = false;
		answers = hash_create("paxos function reach", 16, &ctl, HASH_ELEM | HASH_BLOBS);
	}
	answer = hash_search(answers, &function, HASH_FIND, NULL);
	if (answer != NULL)
		return answer->reaches;
	reaches = search_from(function);
	answer = hash_search(answers, &function, HASH_ENTER, NULL);
	answer->reaches = reaches;
	return reaches;
}
