/*
 * suspect.c
 *	  Definitions of consensus tables that need not come to the same on every node.
 *
 * Owns: which expressions belong to a table's rows - CHECK constraints, stored generated
 * columns, indexes, partitions, domains of its columns - and what follows when one of them
 * depends on the server, by the rule of values/portable.c.
 *
 * Where only text is the matter (lower(name) = name, an ordinary CHECK) the definition is
 * accepted, and plain statements on the table are write sets (keyed/plan.c): it is computed and
 * judged once, where the statement runs.  Versions tell when libraries begin to differ: those of
 * collations are compared when a member comes, and watched.
 *
 * Of time zone rules and the C library's floating point there is nothing to compare, and rows
 * that are there, or that a new member gets, are computed and judged by each node: a new
 * definition that depends on them is refused, unless only the origin evaluates it
 * (tables/origin_only.c).
 *
 * An index that is not unique is each node's own.  It only must not be able to fail on one node
 * alone while a keyed operation is carried out.  Nor may it depend on the local state of a server,
 * such as an OID, by which anybody could make it fail on all nodes but the origin.
 *
 * What 1.0 has accepted stays, and is named by an alarm and the view
 * paxos.unportable_definitions.  Keyed operations on such a table that come all the same, from
 * the paxos_* functions or a log of 1.0, are carried out as ever: whether they are must not
 * depend on the version.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_index.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/alarm.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/suspect.h"
#include "replicated/database.h"
#include "tables/composite.h"
#include "tables/origin_only.h"
#include "tables/stored_tree.h"
#include "tables/table.h"
#include "values/portable.h"

PG_FUNCTION_INFO_V1(paxos_unportable_definitions);

typedef struct Definition
{
	const char *kind;
	const char *name;
	Node *expr;
	PaxosLikeness between; /* what a keyed operation needs */
	bool kept;             /* nodes store, or accept, by what they make of it */
} Definition;

static List *
add(List *list, const char *kind, const char *name, void *expr, PaxosLikeness between, bool kept)
{
	Definition *d = palloc(sizeof(Definition));

	d->kind = kind;
	d->name = pstrdup(name);
	d->expr = expr;
	d->between = between;
	d->kept = kept;
	return lappend(list, d);
}

static bool
is_listed(const List *list, const Definition *d)
{
	ListCell *lc;

	foreach (lc, list)
	{
		if (equal(((Definition *) lfirst(lc))->expr, d->expr))
			return true;
	}
	return false;
}

/* The constraints of a domain include those of the domains under it. */
static List *
of_domain(List *list, Oid type)
{
	DomainConstraintRef *domain =
		palloc(sizeof(DomainConstraintRef)); /* lives as long as this context */
	ListCell *lc;

	/* They are simplified, and no lock has kept the domain from getting one that calls a user's function. */
	PAXOS_WITHOUT_USER_CODE(InitDomainConstraintRef(type, domain, CurrentMemoryContext, false));
	foreach (lc, domain->constraints)
	{
		const DomainConstraintState *c = lfirst(lc);

		if (c->constrainttype == DOM_CONSTRAINT_CHECK)
			list = add(list, "domain constraint", c->name, copyObject(c->check_expr),
					   PAXOS_ANY_SERVERS, true);
	}
	return list;
}

static List *
with_unlisted(List *list, List *more)
{
	ListCell *lc;

	foreach (lc, more)
	{
		if (!is_listed(list, lfirst(lc)))
			list = lappend(list, lfirst(lc));
	}
	return list;
}

static bool
add_cast_types(Node *node, List **types)
{
	if (node == NULL)
		return false;
	if (IsA(node, CoerceToDomain) || IsA(node, CoerceViaIO))
		*types = list_append_unique_oid(*types, exprType(node));
	return expression_tree_walker(node, add_cast_types, types);
}

/*
 * Adds the constraints that a node checks when it reads values of these types, or evaluates the definitions.  Each type is
 * visited once; their list grows on the way.
 */
static List *
with_domains(List *list, List *types)
{
	List *covered = NIL; /* by the constraints of a domain over them */
	ListCell *lc;

	foreach (lc, list)
		(void) add_cast_types(((Definition *) lfirst(lc))->expr, &types);
	for (int i = 0; i < list_length(types); i++)
	{
		Oid type = list_nth_oid(types, i);
		bool is_covered = list_member_oid(covered, type);
		int n_before = list_length(list);

		CHECK_FOR_INTERRUPTS();
		if (type < FirstNormalObjectId)
			continue;
		types = list_concat_unique_oid(types, paxos_inner_types(type));
		if (get_typtype(type) != TYPTYPE_DOMAIN || (!is_covered && paxos_type_is_origin_only(type)))
			continue;
		covered = list_concat(covered, paxos_inner_types(type));
		if (!is_covered)
			list = with_unlisted(list, of_domain(NIL, type));
		for_each_from(lc, list, n_before)(void)
			add_cast_types(((Definition *) lfirst(lc))->expr, &types);
	}
	return list;
}

static List *
of_columns(List *list, Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);
	const TupleConstr *constr = desc->constr;

	/* In other databases the keyed functions evaluate these on every node. */
	bool varying = paxos_database_replicated();

	for (int i = 0; constr != NULL && i < constr->num_check; i++)
	{
		if (!paxos_check_needs_origin(&constr->check[i], varying))
			list = add(list, "constraint", constr->check[i].ccname,
					   stringToNode(constr->check[i].ccbin), PAXOS_ANY_SERVERS, true);
	}
	for (int i = 0; constr != NULL && i < constr->num_defval; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, constr->defval[i].adnum - 1);

		if (att->attgenerated != '\0' && !paxos_column_needs_origin(desc, att->attnum, varying))
			list = add(list, "generated column", NameStr(att->attname),
					   stringToNode(constr->defval[i].adbin), PAXOS_ANY_SERVERS, true);
	}
	return list;
}

/* The relation cache would evaluate constant parts, and so call the owner's functions as the current user. */
static List *
of_indexes(List *list, Relation rel)
{
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	foreach (lc, indexes)
	{
		HeapTuple tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(lfirst_oid(lc)));
		const char *name = get_rel_name(lfirst_oid(lc));
		Form_pg_index form;
		bool unique;
		PaxosLikeness between;
		Node *expressions;
		Node *predicate;

		if (!HeapTupleIsValid(tuple))
			continue;
		form = (Form_pg_index) GETSTRUCT(tuple);
		unique = form->indisunique || form->indisexclusion;
		between = unique ? PAXOS_ANY_SERVERS : PAXOS_LIKE_SERVERS;
		expressions = paxos_index_expressions(lfirst_oid(lc));
		predicate = paxos_index_predicate(lfirst_oid(lc));
		if (expressions != NULL)
			list = add(list, "index", name, expressions, between, unique);
		if (predicate != NULL)
			list = add(list, "condition of index", name, predicate, between, unique);
		ReleaseSysCache(tuple);
	}
	list_free(indexes);
	return list;
}

/* The bounds include the keys of the ancestors, whose constant parts are evaluated as the current user. */
static List *
definitions_of(Relation rel, bool with_bounds)
{
	List *list = of_indexes(of_columns(NIL, rel), rel);
	List *types = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
		types = list_append_unique_oid(types, TupleDescAttr(RelationGetDescr(rel), i)->atttypid);
	if (with_bounds && rel->rd_rel->relispartition)
		list = add(list, "partition", RelationGetRelationName(rel), RelationGetPartitionQual(rel),
				   PAXOS_ANY_SERVERS, false);
	if (rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE)
		list = add(list, "partition key", RelationGetRelationName(rel),
				   paxos_partition_expressions(RelationGetRelid(rel)), PAXOS_ANY_SERVERS, true);
	return with_domains(list, types);
}

const char *
paxos_portable_row_trouble(Relation rel)
{
	ListCell *lc;

	foreach (lc, definitions_of(rel, true))
	{
		Definition *d = lfirst(lc);
		const char *why = paxos_portable_trouble(d->expr, d->between);

		if (why != NULL)
			return psprintf("Nodes may evaluate %s \"%s\" differently.  %s", d->kind, d->name, why);
	}
	return NULL;
}

bool
paxos_portable_table_takes_long(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	bool found = false;
	ListCell *lc;

	foreach (lc, definitions_of(rel, true))
		found |= paxos_portable_takes_long(((Definition *) lfirst(lc))->expr);
	table_close(rel, NoLock);
	return found;
}

/* An expression, or several. */
static char *
written(Relation rel, Node *expr)
{
	List *context = deparse_context_for(RelationGetRelationName(rel), RelationGetRelid(rel));
	StringInfoData out;
	ListCell *lc;

	if (!IsA(expr, List))
		return deparse_expression(expr, context, false, false);
	initStringInfo(&out);
	foreach (lc, (List *) expr)
		appendStringInfo(&out, "%s%s", out.len > 0 ? ", " : "",
						 deparse_expression(lfirst(lc), context, false, false));
	return out.data;
}

List *
paxos_portable_suspects_of(Oid relid)
{
	Relation rel = try_table_open(relid, AccessShareLock);
	List *list = NIL;
	ListCell *lc;

	if (rel == NULL)
		return NIL;
	foreach (lc, definitions_of(rel, false))
	{
		Definition *d = lfirst(lc);
		const char *why = d->kept ? paxos_portable_trouble(d->expr, PAXOS_LIKE_SERVERS)
								  : paxos_portable_local_trouble(d->expr);
		PaxosSuspect *s;

		if (why == NULL)
			continue;
		s = palloc(sizeof(PaxosSuspect));
		s->relid = relid;
		s->kind = d->kind;
		s->name = d->name;
		s->expression = written(rel, d->expr);
		s->why = why;
		list = lappend(list, s);
	}
	table_close(rel, AccessShareLock);
	return list;
}

/* With 'missed' nobody is waited for; it says whether somebody had a table locked. */
static List *
all_suspects(bool *missed)
{
	MemoryContext caller = CurrentMemoryContext;
	List *tables = paxos_ddl_texts("SELECT relid::oid::text FROM paxos.tables ORDER BY table_id", 0,
								   NULL, NULL, NULL);
	List *list = NIL;
	ListCell *lc;

	foreach (lc, tables)
	{
		Oid relid = atooid(lfirst(lc));
		MemoryContext per_table;
		List *found;

		if (missed == NULL)
			LockRelationOid(relid, AccessShareLock);
		else if (!ConditionalLockRelationOid(relid, AccessShareLock))
		{
			*missed = true;
			continue;
		}
		per_table = AllocSetContextCreate(caller, "paxos definitions", ALLOCSET_DEFAULT_SIZES);
		MemoryContextSwitchTo(per_table);
		found = paxos_portable_suspects_of(relid);
		MemoryContextSwitchTo(caller);
		if (found == NIL)
			MemoryContextDelete(per_table);
		list = list_concat(list, found);
		UnlockRelationOid(relid, AccessShareLock);
	}
	return list;
}

List *
paxos_portable_suspects(void)
{
	return all_suspects(NULL);
}

static bool
stands_already(const PaxosSuspect *new, const List *old)
{
	ListCell *lc;

	foreach (lc, old)
	{
		const PaxosSuspect *s = lfirst(lc);

		if (strcmp(s->kind, new->kind) == 0 && strcmp(s->name, new->name) == 0 &&
			strcmp(s->expression, new->expression) == 0 && new->relid == s->relid)
			return true;
	}
	return false;
}

static void
refuse(const char *kind, const char *name, const char *why)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s \"%s\" of a consensus table may give different values on other nodes", kind,
					name),
			 errdetail("%s", why),
			 errhint("Use numeric instead of floating point, and UTC instead of a named time "
					 "zone.  Or use a trigger, which runs on one node, and whose results are "
					 "replicated.")));
}

static void
check_origin_only_columns(Oid relid)
{
	Relation rel = try_table_open(relid, NoLock);
	TupleDesc desc;

	if (rel == NULL)
		return;
	desc = RelationGetDescr(rel);
	for (int i = 0; desc->constr != NULL && i < desc->constr->num_defval; i++)
	{
		const AttrDefault *def = &desc->constr->defval[i];
		const char *why = paxos_column_needs_origin(desc, def->adnum, paxos_database_replicated())
							  ? paxos_portable_constant_trouble(stringToNode(def->adbin))
							  : NULL;

		if (why != NULL)
			refuse("generated column", NameStr(TupleDescAttr(desc, def->adnum - 1)->attname),
				   psprintf("Every node evaluates its constant parts.  %s", why));
	}
	table_close(rel, NoLock);
}

void
paxos_portable_check_table(Oid relid, const List *old)
{
	ListCell *lc;

	foreach (lc, paxos_portable_suspects_of(relid))
	{
		const PaxosSuspect *s = lfirst(lc);

		if (!stands_already(s, old))
			refuse(s->kind, s->name, s->why);
	}
	check_origin_only_columns(relid);
}

void
paxos_portable_check_domain(Oid domain)
{
	ListCell *lc;

	foreach (lc, with_domains(NIL, list_make1_oid(domain)))
	{
		const Definition *d = lfirst(lc);
		const char *why = paxos_portable_trouble(d->expr, PAXOS_LIKE_SERVERS);

		if (why != NULL)
			refuse(d->kind, d->name, why);
	}
}

bool
paxos_portable_domains_in(Node *expr)
{
	List *types = NIL;
	ListCell *lc;

	(void) add_cast_types(expr, &types);
	foreach (lc, with_domains(NIL, types))
	{
		if (paxos_portable_trouble(((Definition *) lfirst(lc))->expr, PAXOS_LIKE_SERVERS) != NULL)
			return false;
	}
	return true;
}

bool
paxos_portable_alarm(void)
{
	bool missed = false;
	List *list = all_suspects(&missed);
	const PaxosSuspect *first;
	char *detail;

	if (list == NIL)
	{
		if (!missed)
			(void) paxos_alarm_clear(PAXOS_ALARM_DEFINITION, 0);
		return missed;
	}
	first = linitial(list);
	detail = psprintf("%s \"%s\" of table %s: %s", first->kind, first->name,
					  paxos_qualified_name(first->relid), first->why);
	if (list_length(list) > 1)
		detail = psprintf("%s  And %d more: see paxos.unportable_definitions.", detail,
						  list_length(list) - 1);
	paxos_alarm_raise(PAXOS_ALARM_DEFINITION, 0, detail);
	return true;
}

/* paxos.find_unportable_definitions(): behind the view */
Datum
paxos_unportable_definitions(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	List *list = paxos_portable_suspects();
	ListCell *lc;

	InitMaterializedSRF(fcinfo, 0);
	foreach (lc, list)
	{
		const PaxosSuspect *s = lfirst(lc);
		Datum values[5] = {ObjectIdGetDatum(s->relid), CStringGetTextDatum(s->kind),
						   CStringGetTextDatum(s->name), CStringGetTextDatum(s->expression),
						   CStringGetTextDatum(s->why)};
		bool nulls[5] = {false};

		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}
