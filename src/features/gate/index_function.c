/*
 * index_function.c
 *	  The gate through which the functions of indexes run, in the same way on every node.
 *
 * The origin evaluates an index expression in a user's session, and the other nodes in a learner.  If a setting of the
 * session could change the result, a role could commit a row that fails everywhere else.  So a function that an index
 * calls (gate/index_code.c) always runs with the same search path and settings, also in queries, which must
 * agree with the index.  It is not inlined.
 *
 * The exception is a function that is not declared IMMUTABLE, which PostgreSQL accepts in an index only if it can
 * inline it.  That is allowed where its body means what it does with the fixed settings, as it always does in a learner
 * (gate/index_code.c).  Any other process calls it like the rest, and gets the same values.
 *
 * The same holds for the functions of extensions that are not written in C.
 *
 * While it runs, only functions that qualify (gate/function_rules.c) can be called, and no table can be read.  This
 * holds in sessions, too, so that the origin is the first to fail.  The other objects that it uses are checked, too
 * (gate/function_uses.c).
 *
 * The function of an ordinary role can run with the privileges of another.  PostgreSQL announces each function that it is
 * about to execute for it, including those of domain constraints, default arguments, casts, negators and aggregates, which
 * no body shows.  Only those that compute a value from their arguments pass.  The body must be in SQL, because PL/pgSQL keeps
 * prepared expressions, and does not announce them again.
 *
 * An exception handler could turn an error that only this process gets, such as a missing privilege or a lack of stack, into
 * another result.  Such an error is therefore raised again when the function returns.
 *
 * A local cast has no name, and can come and go while the function runs.  If the body has values of an ordinary role's
 * type, the result is therefore rejected unless the catalog shows that the type has had no such cast during the call.
 *
 * State: facts about functions, until the catalogs change; what the names in their bodies could mean at the last call; the
 * calls that are running; the types that have had no local cast since a transaction last ended; whether a statement is
 * running that can create an index.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "storage/lwlock.h"
#include "utils/acl.h"
#include "utils/catcache.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/plancache.h"
#include "utils/regproc.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/invalidation.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/worker_settings.h"
#include "gate/compiled_function.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/function_rules.h"
#include "gate/function_uses.h"
#include "gate/index_code.h"
#include "gate/index_function.h"
#include "tables/function_catalog.h"
#include "tables/object.h"

typedef struct Facts
{
	Oid function; /* hash key */
	bool is_replicated;
	bool is_compiled_member; /* of an extension, or the constructor of a range type */
	bool is_installed;       /* any other member of an extension */
	bool is_immutable;
	bool is_trusted;
	bool is_called; /* by an index */

	/* The rest is found out at the first call. */
	bool is_examined;
	const char *trouble;
	const char *cast_trouble;
	List *users_types;
	bool is_polymorphic;
	char *meaning; /* of its body, if it has to be inlined and may be */
	const char *search_path;
	List *schemas;
	List *settings;
	List *hiding_objects;
} Facts;

typedef struct Names
{
	Oid function;  /* hash key */
	List *objects; /* OIDs, in TopMemoryContext */
} Names;

typedef struct Call
{
	PaxosRunningFunction function;
	int nest_level; /* 0: the function manager has begun one */
	bool has_snapshot;
	List *users_types;    /* in the memory context of the caller */
	Snapshot casts;       /* registered, if there are such types */
	uint64 began_at;      /* completion_count() */
	bool is_castless;     /* they were known to have no local cast then */
	MemoryContext memory; /* of the caller */
	ErrorContextCallback watcher;
	ErrorData *local_error; /* the first that other nodes may not get */
} Call;

static MemoryContext facts_context = NULL;
static HTAB *known = NULL;
static uint64 invalidations = 0;
static uint64 known_at = 0;
static bool flushes_casts = false;

static HTAB *last_names = NULL;

static List *running = NIL; /* of Call *, in TopMemoryContext */
static PaxosCompiled compiled;

static bool defines_index = false;

static List *castless = NIL; /* OIDs of types, in TopMemoryContext */
static uint64 castless_at = 0;

/* ---- facts ---- */

static bool
needs_inlining(Oid function)
{
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	bool needs;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	needs = ((Form_pg_proc) GETSTRUCT(tuple))->provolatile != PROVOLATILE_IMMUTABLE &&
			((Form_pg_proc) GETSTRUCT(tuple))->prolang == SQLlanguageId;
	ReleaseSysCache(tuple);
	return needs;
}

/* PostgreSQL does not require the functions of an operator class to be declared immutable. */
static bool
can_be_support(Oid function)
{
	return get_func_nargs(function) > 0 && !paxos_function_is_compiled(function) &&
		   paxos_function_is_trusted(function);
}

static void
invalidate(Datum arg, int cache, uint32 hash)
{
	if (!flushes_casts)
		invalidations++;

	/* PostgreSQL keeps the plans that use a cast, and so the casts that PL/pgSQL has prepared. */
	if (cache == CASTSOURCETARGET)
		ResetPlanCache();
}

static void
invalidate_relation(Datum arg, Oid relid)
{
	invalidations++;
}

static void
forget_outdated(void)
{
	static const int caches[] = {PROCOID, OPEROID, TYPEOID,     CASTSOURCETARGET, NAMESPACEOID,
								 AUTHOID, COLLOID, TSCONFIGOID, TSDICTOID};
	HASHCTL ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(Facts)};

	if (facts_context == NULL)
	{
		facts_context =
			AllocSetContextCreate(TopMemoryContext, "paxos index functions", ALLOCSET_SMALL_SIZES);
		for (int i = 0; i < lengthof(caches); i++)
			CacheRegisterSyscacheCallback(caches[i], invalidate, (Datum) 0);
		paxos_register_relcache_callback(invalidate_relation);
		ResetPlanCache();
	}
	if (known != NULL && known_at == invalidations)
		return;
	known = NULL;
	paxos_compiled_forget(&compiled);
	MemoryContextReset(facts_context);
	ctl.hcxt = facts_context;
	known = hash_create("paxos index functions", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	known_at = invalidations;
}

static void
look_up(Facts *facts)
{
	Oid function = facts->function;

	facts->is_immutable = func_volatile(function) == PROVOLATILE_IMMUTABLE;
	facts->is_replicated = paxos_object_id(ProcedureRelationId, function) != 0;
	facts->is_installed =
		!facts->is_replicated && OidIsValid(paxos_installed_code(ProcedureRelationId, function));
	if (!facts->is_replicated && !facts->is_installed)
	{
		facts->is_compiled_member = paxos_is_on_all_nodes(ProcedureRelationId, function);
		return;
	}
	facts->is_trusted = paxos_function_is_trusted(function);
	facts->is_called =
		(facts->is_immutable || (facts->is_replicated && needs_inlining(function))) &&
		paxos_code_is_called(function);
	if (can_be_support(function) && paxos_code_is_support(function))
		facts->is_called = true;
}

/* PostgreSQL keeps a cached plan when a new function or type would match a name better.  Other nodes may have none. */
static void
forget_outdated_plans(Oid function)
{
	HASHCTL ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(Names)};
	List *objects = NIL;
	MemoryContext caller;
	Names *last;
	bool found;
	ListCell *lc;

	foreach (lc, paxos_function_names(function))
		objects = lappend_oid(objects, ((ObjectAddress *) lfirst(lc))->objectId);
	if (last_names == NULL)
		last_names = hash_create("paxos names in functions", 16, &ctl, HASH_ELEM | HASH_BLOBS);
	last = hash_search(last_names, &function, HASH_ENTER, &found);
	if (!found)
		last->objects = NIL;
	if (equal(last->objects, objects))
		return;
	ResetPlanCache();
	caller = MemoryContextSwitchTo(TopMemoryContext);
	objects = list_copy(objects);
	MemoryContextSwitchTo(caller);
	list_free(last->objects);
	last->objects = objects;
}

/* No later lookup has an older one. */
static Snapshot
snapshot_of_casts(void)
{
	return RegisterSnapshot(GetCatalogSnapshot(CastRelationId));
}

/* A commit becomes visible before it sends its invalidations, so the caches can have a cast that no snapshot shows. */
static void
flush_casts(void)
{
	flushes_casts = true;
	CatalogCacheFlushCatalog(CastRelationId);
	flushes_casts = false;
}

static void
examine(Facts *facts)
{
	Snapshot casts = snapshot_of_casts();
	List *callees = NIL;

	forget_outdated_plans(facts->function);
	facts->users_types = paxos_users_types_among(paxos_function_objects(facts->function));
	if (facts->users_types != NIL)
		flush_casts();
	facts->trouble = paxos_function_trouble(facts->function, false, &callees);
	facts->is_polymorphic = !paxos_function_is_compiled(facts->function) &&
							paxos_function_is_polymorphic(facts->function);

	/* The body of a trusted function is not parsed just because another one calls it. */
	if (facts->trouble == NULL && facts->is_replicated && needs_inlining(facts->function) &&
		(facts->is_called || !facts->is_trusted))
		(void) paxos_function_inlining_trouble(facts->function, false, &facts->meaning);
	facts->search_path = paxos_function_search_path(facts->function);
	facts->schemas = paxos_function_schemas(facts->function);
	facts->settings = paxos_function_settings(facts->function);
	facts->hiding_objects = paxos_function_hiding_objects(facts->function);
	facts->cast_trouble = paxos_cast_trouble(facts->users_types, casts);
	UnregisterSnapshot(casts);
	facts->is_examined = true;
}

static void
remember(const Facts *facts)
{
	MemoryContext caller = MemoryContextSwitchTo(facts_context);
	Facts copy = *facts;
	ListCell *lc;

	if (facts->is_examined)
	{
		copy.trouble = facts->trouble != NULL ? pstrdup(facts->trouble) : NULL;
		copy.cast_trouble = facts->cast_trouble != NULL ? pstrdup(facts->cast_trouble) : NULL;
		copy.meaning = facts->meaning != NULL ? pstrdup(facts->meaning) : NULL;
		copy.search_path = pstrdup(facts->search_path);
		copy.schemas = list_copy(facts->schemas);
		copy.users_types = list_copy(facts->users_types);
		copy.hiding_objects = paxos_copy_addresses(facts->hiding_objects);
		copy.settings = NIL;
		foreach (lc, facts->settings)
			copy.settings = lappend(copy.settings, pstrdup(lfirst(lc)));
	}
	*(Facts *) hash_search(known, &facts->function, HASH_ENTER, NULL) = copy;
	MemoryContextSwitchTo(caller);
}

/* Its pointers are valid until the next call.  Reading the catalogs can lead to further calls. */
static Facts
facts_of(Oid function, bool examined)
{
	uint64 before = invalidations;
	Facts facts = {.function = function};
	const Facts *entry;

	forget_outdated();
	entry = hash_search(known, &function, HASH_FIND, NULL);
	if (entry != NULL && (entry->is_examined || !examined))
		return *entry;
	look_up(&facts);
	if (examined)
		examine(&facts);
	if (invalidations == before)
		remember(&facts);
	return facts;
}

/* ---- calls ---- */

const PaxosRunningFunction *
paxos_index_function(void)
{
	return running != NIL ? &((Call *) llast(running))->function : NULL;
}

static void
refuse_cast(const Call *call, int code, const char *why)
{
	if (why != NULL)
		ereport(ERROR, (errcode(code),
						errmsg("cannot execute function %s for an index of a consensus table",
							   format_procedure_qualified(call->function.info->fn_oid)),
						errdetail_internal("%s", why), errhint(PAXOS_CAST_HINT)));
}

static uint64
completion_count(void)
{
	uint64 count;

	LWLockAcquire(ProcArrayLock, LW_SHARED);
	count = PaxosCompletionCount();
	LWLockRelease(ProcArrayLock);
	return count;
}

/* In a learner, too: with other values in a unique index, its node would accept rows that stop all the others. */
static void
check_casts(Call *call, const Facts *facts)
{
	List *arguments = facts->is_polymorphic
						  ? paxos_users_types_among(paxos_objects_of_arguments(call->function.info))
						  : NIL;

	refuse_cast(call, ERRCODE_INSUFFICIENT_PRIVILEGE, facts->cast_trouble);
	call->users_types = list_copy(facts->users_types);
	refuse_cast(call, ERRCODE_INSUFFICIENT_PRIVILEGE, paxos_cast_trouble(arguments, NULL));
	call->users_types = list_concat(call->users_types, arguments);
	if (call->users_types == NIL)
		return;
	call->began_at = completion_count();
	call->is_castless =
		call->began_at == castless_at && list_difference_oid(call->users_types, castless) == NIL;
	call->casts = snapshot_of_casts();
}

/* The memory context of the caller can last for a whole sort. */
static void
look_for_casts(const Call *call, uint64 now)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos casts", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	refuse_cast(call, ERRCODE_OBJECT_IN_USE, paxos_cast_trouble(call->users_types, call->casts));
	MemoryContextSwitchTo(TopMemoryContext);
	if (castless_at != now)
	{
		list_free(castless);
		castless = NIL;
	}
	castless = list_concat_unique_oid(castless, call->users_types);
	castless_at = now;
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

/* No other transaction can have created a cast unless it has ended. */
static void
check_casts_again(const Call *call)
{
	uint64 now = completion_count();

	if (!call->is_castless || now != call->began_at)
		look_for_casts(call, now);
	UnregisterSnapshot(call->casts);
	list_free(call->users_types);
}

/*
 * Until a new index exists, its functions are not known to be called.  But PostgreSQL already simplifies its
 * expressions, and a trusted function then needs its search path.
 */
bool
paxos_index_function_needs_hook(Oid function)
{
	Facts facts;

	if (function < FirstNormalObjectId)
		return false;

	/* An open cursor can go on calling a function that has been dropped. */
	if (running == NIL &&
		(!paxos_extension_here() || !SearchSysCacheExists1(PROCOID, ObjectIdGetDatum(function)) ||
		 (func_volatile(function) != PROVOLATILE_IMMUTABLE && !needs_inlining(function) &&
		  !can_be_support(function))))
		return false;
	facts = facts_of(function, false);
	if (running != NIL)
		return !facts.is_compiled_member && get_func_rettype(function) != TABLE_AM_HANDLEROID;
	if (facts.is_installed && creating_extension)
		return false;

	/* A trial opens indexes with a search path of ours. */
	if (facts.is_installed && facts.is_immutable && paxos_trying)
		return true;
	return facts.is_called || (facts.is_immutable && facts.is_trusted && paxos_limits_user_code());
}

bool
paxos_index_function_may_inline(Oid function)
{
	Facts facts;

	if (running != NIL || paxos_code_keeps_calls || !needs_inlining(function) ||
		!paxos_extension_here())
		return false;
	facts = facts_of(function, false);
	if (!facts.is_replicated || !(facts.is_called || defines_index))
		return false;
	facts = facts_of(function, true);
	return facts.meaning != NULL && facts.cast_trouble == NULL &&
		   paxos_function_means(function, pstrdup(facts.meaning));
}

/* That is how PostgreSQL simplifies an expression, which need not belong to an index. */
static bool
has_constant_arguments(const FmgrInfo *call)
{
	ListCell *lc;

	if (call->fn_expr == NULL || !IsA(call->fn_expr, FuncExpr))
		return call->fn_expr == NULL;
	foreach (lc, ((FuncExpr *) call->fn_expr)->args)
	{
		if (!IsA(lfirst(lc), Const))
			return false;
	}
	return true;
}

/* paxos_index_function_enter() then makes sure that the function qualifies. */
bool
paxos_index_function_admits(const FmgrInfo *call)
{
	return paxos_index_function_needs_hook(call->fn_oid) &&
		   (running != NIL || !has_constant_arguments(call) || needs_inlining(call->fn_oid));
}

void
paxos_index_function_check_call(Oid function)
{
	const PaxosRunningFunction *caller = paxos_index_function();

	if (caller != NULL && !caller->is_trusted && !paxos_function_may_be_called(function))
		paxos_uses_refuse_call(
			caller, psprintf("It calls %s, which is not immutable.", format_procedure(function)));
}

static void
check_variables(const List *types)
{
	if (running != NIL)
		paxos_uses_check_types(paxos_index_function(), types);
}

static bool
depends_on_process(const ErrorData *error)
{
	int sqlstate = error->sqlerrcode;

	if (error->elevel != ERROR || paxos_error_of_language(error))
		return false;
	if (sqlstate == ERRCODE_INVALID_REGULAR_EXPRESSION)
		return paxos_error_of_regex_limit(error);

	/* The parser has failed to resolve a name, which a local object can cause. */
	if (ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION &&
		sqlstate != ERRCODE_SYNTAX_ERROR && error->internalpos > 0)
		return true;
	return paxos_error_is_transient(error) || sqlstate == ERRCODE_INSUFFICIENT_PRIVILEGE ||
		   sqlstate == ERRCODE_OBJECT_IN_USE || sqlstate == ERRCODE_STATEMENT_TOO_COMPLEX;
}

static void
note_error(void *arg)
{
	Call *call = arg;
	MemoryContext caller;
	ErrorData *error;

	if (call->local_error != NULL || geterrcode() == ERRCODE_SUCCESSFUL_COMPLETION)
		return;
	caller = MemoryContextSwitchTo(call->memory);
	error = CopyErrorData();
	MemoryContextSwitchTo(caller);
	if (depends_on_process(error))
		call->local_error = error;
	else
		FreeErrorData(error);
}

static void
push_call(const Call *template)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	Call *call = memcpy(palloc(sizeof(Call)), template, sizeof(Call));

	running = lappend(running, call);
	MemoryContextSwitchTo(caller);
	call->memory = caller;
	call->watcher = (ErrorContextCallback){error_context_stack, note_error, call};
	error_context_stack = &call->watcher;
}

void
paxos_index_function_enter(FmgrInfo *info)
{
	Call call = {.function.info = info};
	Facts facts;
	List *hiding_objects;
	ListCell *lc;

	if (!paxos_index_function_needs_hook(info->fn_oid))
		return;
	facts = facts_of(info->fn_oid, true);
	if (facts.users_types != NIL)
	{
		AcceptInvalidationMessages();
		facts = facts_of(info->fn_oid, true);
	}
	call.function.is_installed = facts.is_installed;
	call.function.is_trusted = facts.is_trusted;
	hiding_objects = paxos_copy_addresses(facts.hiding_objects);

	if (!facts.is_trusted && running != NIL && ((Call *) llast(running))->function.is_installed)
		facts.trouble = "It belongs to an ordinary role, and a function of an extension calls it.";
	if (facts.trouble != NULL)
		paxos_uses_refuse_call(&call.function, facts.trouble);

	/* PostgreSQL would leave such a schema out of the path, and could find another function of the same name. */
	foreach (lc, facts.schemas)
	{
		if (PaxosSchemaAclCheck(lfirst_oid(lc), GetUserId(), ACL_USAGE) != ACLCHECK_OK)
			aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(lfirst_oid(lc)));
	}

	/* The function manager ends its own nest level before it calls us again. */
	if (facts.settings == NIL)
		call.nest_level = NewGUCNestLevel();
	paxos_fix_settings_of_functions(facts.search_path, facts.settings);

	check_casts(&call, &facts);
	paxos_uses_check_hiding(&call.function, hiding_objects);

	compiled.check_variables = check_variables;
	paxos_compiled_require_fresh(&compiled, info);

	/* A learner stores rows without a snapshot. */
	call.has_snapshot = !ActiveSnapshotSet();
	if (call.has_snapshot)
		PushActiveSnapshot(GetTransactionSnapshot());
	push_call(&call);
}

void
paxos_index_function_leave(const FmgrInfo *info, bool succeeded)
{
	Call call;

	if (running == NIL || ((Call *) llast(running))->function.info != info)
		return;
	call = *(Call *) llast(running);
	error_context_stack = call.watcher.previous;
	pfree(llast(running));
	running = list_delete_last(running);
	if (call.has_snapshot && succeeded)
		PopActiveSnapshot();
	if (call.nest_level != 0)
		AtEOXact_GUC(false, call.nest_level);
	if (call.casts != NULL && succeeded)
		check_casts_again(&call);
	if (call.local_error != NULL && succeeded)
	{
		call.local_error->context = psprintf(
			"function %s, which cannot catch this error because an index of a consensus table uses it",
			format_procedure_qualified(info->fn_oid));
		ReThrowError(call.local_error);
	}
}

/* ---- queries ---- */

void
paxos_index_function_analyze(ParseState *pstate, Query *query)
{
	if (running != NIL)
		paxos_uses_check_query(paxos_index_function(), query, pstate->p_sourcetext);
	else if (pstate->p_pre_columnref_hook != NULL)
		paxos_compiled_forget(
			&compiled); /* PL/pgSQL is making a plan with the session's settings */
}

/* An SQL-standard body is not parsed again. */
void
paxos_index_function_start(PaxosExecutorCall *e)
{
	if (running != NIL)
		paxos_uses_check_relations(paxos_index_function(), e->query->plannedstmt->rtable);
	paxos_executor_pass(e);
}

/* ---- statements ---- */

/* Converting a column drops its indexes, and creates them again. */
static bool
can_create_index(const Node *stmt)
{
	ListCell *lc;

	if (!IsA(stmt, AlterTableStmt))
		return IsA(stmt, IndexStmt);
	foreach (lc, ((const AlterTableStmt *) stmt)->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (PaxosRebuildsColumn(cmd) ||
			(cmd->subtype == AT_AddConstraint &&
			 castNode(Constraint, cmd->def)->contype == CONSTR_EXCLUSION))
			return true;
	}
	return false;
}

void
paxos_index_function_utility(PaxosUtility *u)
{
	if (defines_index || !can_create_index(u->pstmt->utilityStmt))
		paxos_utility_pass(u);
	else
		PAXOS_WITH_FLAG(defines_index, true, paxos_utility_pass(u));
}
