/*
 * columns.c
 *	  Tables as the functions that users call know them: columns and key, defaults, what the
 *	  caller may do with them.
 *
 * Owns: a cache of what is costly to find out about a table; the evaluation of defaults,
 * once, in the session of the caller; privileges on columns.  Not its business: JSON
 * (keyed/json.c), and what is done with an operation (keyed/functions.c).
 *
 * State: the cache, private to the backend and dropped by relcache invalidation.  Nothing
 * here survives a crash or needs to.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "utils/acl.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/typcache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "command/command.h"
#include "ddl/catalog/definition.h"
#include "keyed/columns.h"
#include "replicated/database.h"
#include "tables/composite.h"
#include "tables/library.h"
#include "tables/missing.h"
#include "tables/restriction.h"
#include "tables/table.h"
#include "values/exact_text.h"
#include "values/expression_write.h"
#include "values/inner_types.h"
#include "values/portable.h"
#include "values/position.h"
#include "values/value_check.h"
#include "values/value_text.h"

/*
 * A default may call a function that calls us again, for the same table, after an
 * invalidation or as another role.  What the outer call holds must then stay as it
 * is: what is replaced lives on to the end of the transaction (retire()).
 */
typedef struct ApiEntry
{
	Oid relid;            /* hash key */
	bool valid;           /* cleared by relcache invalidation */
	PaxosApiTable *table; /* NULL: not built */
} ApiEntry;

static HTAB *api_tables = NULL;
static uint64 last_generation = 0;
static bool any_composites = false;

Node *(*paxos_api_replace_calls)(Node *expression) = NULL;

/* ------------------------------------------------------------------
 * What we know about a table
 * ------------------------------------------------------------------
 */

static void
api_table_invalidated(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS scan;
	ApiEntry *e;

	if (OidIsValid(relid) && !any_composites)
	{
		e = hash_search(api_tables, &relid, HASH_FIND, NULL);
		if (e != NULL)
			e->valid = false;
		return;
	}

	hash_seq_init(&scan, api_tables);
	while ((e = hash_seq_search(&scan)) != NULL)
	{
		if (!OidIsValid(relid) || e->relid == relid ||
			(e->table != NULL && list_member_oid(e->table->composites, relid)))
			e->valid = false;
	}
}

/* Nobody finds it any more; who holds it still may use it in this transaction. */
static void
retire(MemoryContext context)
{
	MemoryContextSetParent(context, TopTransactionContext);
}

/* Is there type <op> type = type in pg_catalog? */
static bool
has_own_operator(const char *op, Oid type)
{
	Oid oper;

	oper =
		OpernameGetOprid(list_make2(makeString("pg_catalog"), makeString(pstrdup(op))), type, type);
	return OidIsValid(oper) && get_op_rettype(oper) == type;
}

static void
describe_column(PaxosApiColumn *c, Relation rel, Form_pg_attribute att, MemoryContext context)
{
	Oid base;
	List *within;
	Oid func;
	bool is_varlena;

	c->relid = RelationGetRelid(rel);
	c->attnum = att->attnum;
	c->dropped = att->attisdropped;
	if (c->dropped)
		return;

	strlcpy(c->name, NameStr(att->attname), NAMEDATALEN);
	c->name_len = strlen(c->name);
	c->type = att->atttypid;
	c->typmod = att->atttypmod;
	c->collation = att->attcollation;
	c->generated = att->attgenerated != '\0';
	c->identity = att->attidentity;

	/* A domain can get a default without invalidating the table's entry. */
	base = c->base = getBaseType(c->type);
	c->may_have_default = att->atthasdef || att->attidentity != '\0' || base != c->type ||
						  get_typdefault(c->type) != NULL;

	if (att->atthasdef && !c->generated)
	{
		Node *expr = build_column_default(rel, c->attnum);

		c->default_has_effect = paxos_expr_has_effect(expr) && !paxos_has_position(expr);
	}

	within = paxos_types_within(base);
	c->has_json = list_member_oid(within, JSONBOID) || list_member_oid(within, JSONOID);
	getTypeInputInfo(c->type, &func, &c->ioparam);
	fmgr_info_cxt(func, &c->input, context);
	getTypeOutputInfo(c->type, &func, &is_varlena);
	fmgr_info_cxt(func, &c->output, context);
	paxos_use_exact_text(&c->output, c->type);

	c->comparable = OidIsValid(lookup_type_cache(c->type, TYPECACHE_CMP_PROC)->cmp_proc);
	c->equal_alike = paxos_portable_comparison(c->type, c->collation, false);
	c->ordered_alike = paxos_portable_comparison(c->type, c->collation, true);
	c->can_add = has_own_operator("+", base);
	c->can_subtract = has_own_operator("-", base);
}

/* Their attributes decide how a column is compared, and ALTER TYPE does not invalidate the table. */
static void
watch_composites(PaxosApiTable *t, Oid column_type)
{
	ListCell *lc;

	if (column_type < FirstNormalObjectId)
		return;
	foreach (lc, paxos_types_within(column_type))
	{
		Oid relid = get_typ_typrelid(lfirst_oid(lc));

		if (OidIsValid(relid))
		{
			MemoryContext caller = MemoryContextSwitchTo(t->context);

			t->composites = list_append_unique_oid(t->composites, relid);
			any_composites = true;
			MemoryContextSwitchTo(caller);
		}
	}
}

/* The primary key's columns, in its order. */
static void
describe_key(PaxosApiTable *t, Relation rel)
{
	Relation index;
	Oid primary = PaxosPrimaryKeyIndex(rel);

	if (!OidIsValid(primary))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("table \"%s\" has no primary key", t->name)));

	index = index_open(primary, AccessShareLock);
	t->n_key = index->rd_index->indnkeyatts;
	t->key = MemoryContextAlloc(t->context, t->n_key * sizeof(PaxosApiColumn *));
	for (int i = 0; i < t->n_key; i++)
	{
		t->key[i] = &t->columns[index->rd_index->indkey.values[i] - 1];
		t->key[i]->is_key = true;
	}
	t->definition = paxos_definition_of(rel, index);
	index_close(index, AccessShareLock);
}

PaxosApiTable *
paxos_api_open(Oid relid, Relation *rel)
{
	ApiEntry *e;
	PaxosApiTable *t;
	int64 table_id;
	MemoryContext context;
	bool found;
	Relation r;

	if (api_tables == NULL)
	{
		HASHCTL ctl = {0};

		ctl.keysize = sizeof(Oid);
		ctl.entrysize = sizeof(ApiEntry);
		ctl.hcxt = CacheMemoryContext;
		api_tables = hash_create("paxos tables", 32, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
		paxos_register_relcache_callback(api_table_invalidated);
	}

	r = try_relation_open(relid, AccessShareLock);
	if (r == NULL)
	{
		e = hash_search(api_tables, &relid, HASH_FIND, NULL);
		if (e != NULL)
		{
			if (e->table != NULL)
				retire(e->table->context);
			(void) hash_search(api_tables, &relid, HASH_REMOVE, NULL);
		}
		paxos_raise_missing_table(relid);
	}
	*rel = r;

	e = hash_search(api_tables, &relid, HASH_ENTER, &found);
	if (!found)
	{
		e->valid = false;
		e->table = NULL;
	}
	if (e->valid)
		return e->table;

	if (e->table != NULL)
		retire(e->table->context);
	e->table = NULL;

	if ((r->rd_rel->relkind != RELKIND_RELATION &&
		 r->rd_rel->relkind != RELKIND_PARTITIONED_TABLE) ||
		!paxos_is_consensus_table(relid))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a consensus table", RelationGetRelationName(r)),
						errhint("Create it with CREATE TABLE ... USING paxos.")));

	table_id = paxos_known_table_id(relid);

	context = AllocSetContextCreate(CacheMemoryContext, "paxos table", ALLOCSET_SMALL_SIZES);
	t = MemoryContextAllocZero(context, sizeof(PaxosApiTable));
	t->relid = relid;
	t->context = context;
	t->table_id = table_id;
	t->generation = ++last_generation;
	t->name = MemoryContextStrdup(t->context, RelationGetRelationName(r));
	t->n_columns = RelationGetDescr(r)->natts;
	t->columns = MemoryContextAllocZero(t->context, t->n_columns * sizeof(PaxosApiColumn));
	e->table = t;

	/*
	 * Valid from here: an invalidation that arrives while the catalogs are read
	 * below marks the entry stale again, and the next call rebuilds it.
	 */
	e->valid = true;
	PG_TRY();
	{
		MemoryContext old;
		List *sequences;

		for (int i = 0; i < t->n_columns; i++)
		{
			watch_composites(t, TupleDescAttr(RelationGetDescr(r), i)->atttypid);
			describe_column(&t->columns[i], r, TupleDescAttr(RelationGetDescr(r), i), t->context);
		}
		describe_key(t, r);
		sequences = getOwnedSequences(relid);
		old = MemoryContextSwitchTo(t->context);
		t->sequences = list_copy(sequences);
		MemoryContextSwitchTo(old);
	}
	PG_CATCH();
	{
		e->valid = false;
		PG_RE_THROW();
	}
	PG_END_TRY();
	return t;
}

/* Version 1.1 accepts some of the tables that need their origin.  It has no replicated databases. */
bool
paxos_api_needs_origin(Relation rel)
{
	return rel->rd_rel->relkind != RELKIND_RELATION || paxos_fast_path_loses_values(rel, false) ||
		   (paxos_database_replicated() && paxos_needs_origin(rel)) ||
		   (paxos_only_by_writeset(rel) && paxos_referred_columns(rel) == NULL);
}

PaxosApiColumn *
paxos_api_column(PaxosApiTable *t, const char *name, int len)
{
	for (int i = 0; i < t->n_columns; i++)
	{
		PaxosApiColumn *c = &t->columns[i];

		if (!c->dropped && c->name_len == len && memcmp(c->name, name, len) == 0)
			return c;
	}
	return NULL;
}

PaxosApiColumn *
paxos_api_without_domain(PaxosApiColumn *c)
{
	PaxosApiColumn *base;
	Oid input;

	if (c->base == c->type)
		return c;
	base = palloc_object(PaxosApiColumn);
	*base = *c;
	base->type = getBaseTypeAndTypmod(c->type, &base->typmod);
	getTypeInputInfo(base->type, &input, &base->ioparam);
	fmgr_info(input, &base->input);
	return base;
}

void
paxos_api_no_column(PaxosApiTable *t, const char *name, int len)
{
	ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN),
					errmsg("column \"%.*s\" of table \"%s\" does not exist", len, name, t->name)));
}

/* ------------------------------------------------------------------
 * What is said of its columns
 * ------------------------------------------------------------------
 */

PaxosColumn *
paxos_api_find(const PaxosApiList *list, const PaxosApiColumn *c)
{
	for (int i = 0; i < list->n; i++)
	{
		if (list->column[i] == c)
			return &list->at[i];
	}
	return NULL;
}

void
paxos_api_add(PaxosApiList *list, PaxosApiColumn *c, uint8 op, char *text)
{
	int n = list->n++;

	list->at = n == 0 ? palloc_object(PaxosColumn) : repalloc_array(list->at, PaxosColumn, n + 1);
	list->column = n == 0 ? palloc_object(PaxosApiColumn *)
						  : repalloc_array(list->column, PaxosApiColumn *, n + 1);
	paxos_api_put_text(&list->at[n], c, text);
	list->at[n].op = op;
	list->column[n] = c;
}

/* No subtransaction is needed, because these input functions only look at the text. */
bool
paxos_api_try_input(Oid type, int32 typmod, const char *text, Datum *value)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool good = true;
	Oid input;
	Oid param;

	getTypeInputInfo(type, &input, &param);
	PG_TRY();
	{
		*value = OidInputFunctionCall(input, pstrdup(text), param, typmod);
	}
	PG_CATCH();
	{
		if (ERRCODE_TO_CATEGORY(geterrcode()) != ERRCODE_DATA_EXCEPTION)
			PG_RE_THROW();
		MemoryContextSwitchTo(context);
		FlushErrorState();
		good = false;
	}
	PG_END_TRY();
	return good;
}

void
paxos_api_put_null(PaxosColumn *out, PaxosApiColumn *c)
{
	out->attnum = c->attnum;
	out->op = 0;
	out->isnull = true;
	out->text = pstrdup("");
}

void
paxos_api_put_text(PaxosColumn *out, PaxosApiColumn *c, char *text)
{
	out->attnum = c->attnum;
	out->op = 0;
	out->isnull = false;
	out->text = text;
}

void
paxos_api_refuse_unassignable(PaxosApiColumn *c, bool insert)
{
	if (c->generated)
		ereport(ERROR, (errcode(ERRCODE_GENERATED_ALWAYS),
						errmsg("column \"%s\" is generated and cannot be given a value", c->name)));
	if (c->identity == ATTRIBUTE_IDENTITY_ALWAYS)
		ereport(ERROR,
				(errcode(ERRCODE_GENERATED_ALWAYS),
				 errmsg("cannot %s a value %s column \"%s\"", insert ? "insert" : "assign",
						insert ? "into" : "to", c->name),
				 errdetail("Column \"%s\" is an identity column defined as GENERATED ALWAYS.",
						   c->name)));
}

void
paxos_api_refuse_null_key(PaxosApiTable *t, PaxosApiColumn *c)
{
	ereport(ERROR,
			(errcode(ERRCODE_NOT_NULL_VIOLATION),
			 errmsg("null value in primary key column \"%s\" of table \"%s\"", c->name, t->name)));
}

/* ------------------------------------------------------------------
 * Defaults
 * ------------------------------------------------------------------
 */

/*
 * nextval() keeps a lock on its sequence to the end of the transaction.  Held
 * while we wait, it would meet a DROP TABLE decided at an earlier slot: the
 * learner waits for this session and this session for the learner.
 */
static void
release_sequences(PaxosApiTable *t)
{
	ResourceOwner old = CurrentResourceOwner;
	ListCell *lc;

	foreach (lc, t->sequences)
	{
		LOCKTAG tag;
		LOCALLOCK *lock;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, lfirst_oid(lc));
		if (!PaxosLockHeldByMe(&tag, RowExclusiveLock))
			continue;

		/* Acquired only to find its entry.  A lock that a statement has taken has another owner, and stays. */
		CurrentResourceOwner = TopTransactionResourceOwner;
		(void) PaxosLockAcquireLocal(&tag, RowExclusiveLock, &lock);
		LockReleaseCurrentOwner(&lock, 1);
		CurrentResourceOwner = old;
	}
}

/* And a second nextval() of this transaction believes it still has the lock. */
static void
lock_sequences(PaxosApiTable *t)
{
	ResourceOwner old = CurrentResourceOwner;
	ListCell *lc;

	CurrentResourceOwner = TopTransactionResourceOwner;
	foreach (lc, t->sequences)
		LockRelationOid(lfirst_oid(lc), RowExclusiveLock);
	CurrentResourceOwner = old;
}

/* A write set checks its values itself, and can have those of domains that no learner could check. */
void
paxos_api_put_value(PaxosColumn *out, PaxosApiColumn *c, Datum value)
{
	bool may_be_sent = true;

	if (c->type >= FirstNormalObjectId)
	{
		Relation rel = relation_open(c->relid, NoLock);

		may_be_sent = !paxos_api_needs_origin(rel);
		relation_close(rel, NoLock);
	}
	paxos_api_put_text(out, c, paxos_fixed_output(&c->output, value));
	if (may_be_sent)
		(void) paxos_value_check_sent(c->type, c->typmod, value, out->text);
}

static Datum
value_of_part(Expr *part, void *arg, bool *isnull)
{
	return ExecEvalExprSwitchContext(ExecInitExpr(part, NULL), arg, isnull);
}

/*
 * The value of a column's default, or the expression of a value that is given at the slot.
 *
 * It is prepared anew for each call, as for a statement.  A prepared expression depends on the user, the search path,
 * functions and types, and preparing it can run functions that call us again.
 */
static void
evaluate_default(PaxosApiColumn *c, Relation rel, ExprContext *econtext, PaxosColumn *out)
{
	MemoryContext caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
	Node *expr = build_column_default(rel, c->attnum);
	ExprState *state;
	const char *why;
	Datum value;
	bool isnull;

	if (expr != NULL)
		expr = (Node *) expression_planner((Expr *) paxos_api_replace_calls(expr));
	state = ExecInitExpr((Expr *) expr, NULL);
	MemoryContextSwitchTo(caller);
	if (expr == NULL)
		return;

	if (paxos_has_position(expr) && paxos_expr_expressible(expr, &why, NULL))
	{
		paxos_api_put_text(out, c, paxos_expr_encode(expr, value_of_part, econtext));
		out->op = PAXOS_VALUE_EXPRESSION;
		return;
	}
	value = ExecEvalExprSwitchContext(state, econtext, &isnull);
	if (!isnull)
		paxos_api_put_value(out, c, value);
}

void
paxos_api_put_default(PaxosColumn *out, PaxosApiTable *t, PaxosApiColumn *c)
{
	Relation rel;
	ExprContext *econtext;

	paxos_api_put_null(out, c);
	out->op = 0;
	if (!c->may_have_default)
		return;
	rel = table_open(t->relid, AccessShareLock);
	lock_sequences(t);
	econtext = CreateStandaloneExprContext();
	evaluate_default(c, rel, econtext, out);
	FreeExprContext(econtext, true);
	release_sequences(t);
	table_close(rel, AccessShareLock);
}

/*
 * A whole row from what the caller gave: defaults evaluated, here and once;
 * generated columns, and what is given at the slot, left to every node.
 */
PaxosApiList
paxos_api_new_row(PaxosApiTable *t, Relation rel, const PaxosApiList *given)
{
	PaxosApiList out = {0};
	ExprContext *econtext = NULL;

	out.at = palloc_array(PaxosColumn, t->n_columns);
	out.column = palloc_array(PaxosApiColumn *, t->n_columns);

	for (int i = 0; i < t->n_columns; i++)
	{
		PaxosApiColumn *c = &t->columns[i];
		PaxosColumn *col;

		if (c->dropped || c->generated)
			continue;
		col = paxos_api_find(given, c);
		if (col != NULL)
			out.at[out.n] = *col;
		else
		{
			paxos_api_put_null(&out.at[out.n], c);
			if (c->may_have_default)
			{
				if (econtext == NULL)
				{
					lock_sequences(t);
					econtext = CreateStandaloneExprContext();
				}
				evaluate_default(c, rel, econtext, &out.at[out.n]);
			}
		}
		out.column[out.n] = c;
		out.n++;
	}

	if (econtext != NULL)
	{
		FreeExprContext(econtext, true);
		release_sequences(t);
	}
	return out;
}

/* ------------------------------------------------------------------
 * Privileges
 * ------------------------------------------------------------------
 */

void
paxos_api_need_columns(PaxosApiTable *t, const PaxosApiList *list, AclMode mode)
{
	if (pg_class_aclcheck(t->relid, GetUserId(), mode) == ACLCHECK_OK)
		return;
	if (list->n == 0 &&
		pg_attribute_aclcheck_all(t->relid, GetUserId(), mode, ACLMASK_ANY) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, t->name);
	for (int i = 0; i < list->n; i++)
	{
		if (pg_attribute_aclcheck(t->relid, list->column[i]->attnum, GetUserId(), mode) !=
			ACLCHECK_OK)
			aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, t->name);
	}
}

void
paxos_api_need_table(PaxosApiTable *t, AclMode mode)
{
	if (pg_class_aclcheck(t->relid, GetUserId(), mode) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, t->name);
}

void
paxos_api_need_sets(PaxosApiTable *t, const PaxosApiList *sets)
{
	paxos_api_need_columns(t, sets, ACL_UPDATE);
	for (int i = 0; i < sets->n; i++)
	{
		PaxosApiList one = {1, &sets->at[i], &sets->column[i]};

		if (sets->at[i].op == PAXOS_SET_ADD || sets->at[i].op == PAXOS_SET_SUBTRACT)
			paxos_api_need_columns(t, &one, ACL_SELECT);
	}
}

/* ------------------------------------------------------------------
 * Rows
 * ------------------------------------------------------------------
 */

void
paxos_api_need_row(PaxosApiTable *t, const PaxosApiList *given)
{
	for (int i = 0; i < given->n; i++)
		paxos_api_refuse_unassignable(given->column[i], true);
	paxos_api_need_columns(t, given, ACL_INSERT);
}

PaxosApiList
paxos_api_key_of_row(PaxosApiTable *t, const PaxosApiList *row)
{
	PaxosApiList key = {0};

	key.n = t->n_key;
	key.at = palloc_array(PaxosColumn, t->n_key);
	key.column = t->key;
	for (int i = 0; i < t->n_key; i++)
	{
		PaxosColumn *c = paxos_api_find(row, t->key[i]);

		if (c == NULL || c->isnull)
			paxos_api_refuse_null_key(t, t->key[i]);
		key.at[i] = *c;
	}
	return key;
}
