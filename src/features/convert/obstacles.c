/*
 * obstacles.c
 *	  What keeps a database from being converted.
 *
 * This file has no rules of its own.  In a subtransaction that is rolled back, it pretends that all local objects are
 * replicated, and then puts each before the code that judges new objects.  Every error is an obstacle.  An object is
 * thus never rejected merely because it uses another one that is.
 *
 * The rules for tables are spread over the statements that create their parts.  So the tables are moved out of their
 * schemas, and created again, empty, by executing a snapshot's description of them as a user's DDL.  Other sessions do
 * not notice, because the original tables are not locked for that.  What the description omits, the copy lacks, and
 * so would every other node: that is an obstacle, too.  As in a snapshot, the copy of a materialized view is a table.
 *
 * All of this runs with a superuser's privileges, under which no function of an ordinary role is executed
 * (gate/user_code.c).  Only those of indexes and partition keys are, as the table's owner (convert/index_values.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "base/catalog_scan.h"
#include "base/command_text.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/worker_settings.h"
#include "convert/convertible.h"
#include "convert/index_values.h"
#include "convert/inventory.h"
#include "convert/obstacles.h"
#include "core/px_table.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/members.h"
#include "ddl/trial/scratch_name.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "gate/overload_trust.h"
#include "indexes/entry.h"
#include "replicated/database.h"
#include "snapshot/send.h"
#include "tables/matview.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"
#include "values/value_check.h"

PG_FUNCTION_INFO_V1(paxos_sql_check_conversion);

void (*paxos_check_local_dependents)(Oid relid) = NULL;

typedef struct Search
{
	List *obstacles;
	int n_of_columns; /* so many are from describing tables, and recur where a copy refers to one */
	char *object;     /* the one that is being checked */
	List *definitions; /* for the other members: the fields of one Coming after another */
	Snapshot rows;     /* those for which users' functions are evaluated */
	List *evaluated;   /* of Code * */
	bool is_partial;   /* other local objects can be converted with these */
} Search;

/* An object that is about to be converted, as the other members are told of it. */
typedef struct Coming
{
	char *description;
	char *definition; /* empty for a table */
	char *owner;
	bool owner_is_superuser; /* other members can lack the role until the conversion */
} Coming;

#define COMING_FIELDS 4

typedef struct Table
{
	Oid relid;
	char *description;
	char *name; /* qualified and quoted */
	RangeVar *range_var;
	List *features;
	char *definition;   /* NULL if it is an obstacle */
	List *constraints;  /* statements that add them one by one */
	List *indexes;      /* the statements that follow CREATE TABLE */
	List *afterwards;   /* and those that follow when all tables exist */
	List *foreign_keys; /* and when they have their keys */
	bool has_obstacle;
} Table;

/*
 * What a copy of table $1 has to have in common with it.  Sequences can have other names there.  A snapshot can set any
 * default that is just a call of nextval(), with statements that the copy does without.
 */
static const char *const features_query =
	"WITH r AS (SELECT * FROM pg_class"
	"  WHERE oid = ANY ($1::oid || ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid = $1)))"
	"SELECT 'dependency on ' || pg_describe_object(refclassid, refobjid, refobjsubid)"
	"  FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = $1 AND deptype <> 'e'"
	" UNION ALL SELECT format('tablespace %I of %s', spcname, r.oid::regclass)"
	"  FROM r JOIN pg_tablespace t ON t.oid = reltablespace"
	" UNION ALL SELECT format('invalid index %s', indexrelid::regclass)"
	"  FROM pg_index WHERE indrelid = $1 AND NOT indisvalid"
	" UNION ALL SELECT format('default %s of column %I',"
	"   regexp_replace(pg_get_expr(adbin, adrelid), '''[^'']*''::regclass', '...', 'g'), attname)"
	"  FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)"
	"  WHERE adrelid = $1 AND pg_get_expr(adbin, adrelid) !~ '^nextval[(]''[^'']*''::regclass[)]$'"
	" UNION ALL SELECT pg_describe_object(classid, objid, 0) FROM pg_depend"
	"  WHERE refclassid = 'pg_class'::regclass AND refobjid = $1 AND deptype IN ('a', 'i')"
	"  AND CASE classid::regclass::text WHEN 'pg_class' THEN objid IN (SELECT oid FROM r)"
	"   WHEN 'pg_trigger' THEN (SELECT NOT tgisinternal FROM pg_trigger WHERE oid = objid)"
	"   WHEN 'pg_rewrite' THEN deptype = 'a'"
	"   WHEN 'pg_constraint' THEN (SELECT contype <> 'n' AND (contype <> 'f' OR conparentid = 0)"
	"    FROM pg_constraint WHERE oid = objid)"
	"   ELSE classid::regclass::text NOT IN ('pg_type', 'pg_attrdef', 'pg_publication_rel') END";

/* Foreign keys are among the statements of the snapshot. */
static const char *const constraints_query =
	"SELECT format('ALTER TABLE %s ADD CONSTRAINT %I %s', conrelid::regclass, conname,"
	" pg_get_constraintdef(c.oid)) FROM pg_constraint c JOIN pg_class r ON r.oid = conrelid"
	" WHERE conrelid = $1 AND convalidated"
	" AND (contype = 'c' OR (contype IN ('p', 'u', 'x') AND relkind <> 'p')) ORDER BY c.oid";

/* A snapshot says this with a statement that only its loader understands. */
static const char *const parents_query =
	"SELECT format('ALTER TABLE %s INHERIT %s', inhrelid::regclass, inhparent::regclass)"
	" FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid"
	" WHERE inhrelid = $1 AND NOT relispartition ORDER BY inhseqno";

static bool
has_text(const List *texts, const char *text)
{
	ListCell *lc;

	foreach (lc, texts)
	{
		if (strcmp(lfirst(lc), text) == 0)
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------
 * Turning errors into obstacles
 * ------------------------------------------------------------------
 */

static bool
is_obstacle(const ErrorData *error)
{
	return !paxos_error_is_transient(error) &&
		   ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_SYSTEM_ERROR;
}

static void
add_obstacle(Search *search, ErrorData *error)
{
	PaxosObstacle *obstacle;
	ListCell *lc;

	foreach (lc, search->obstacles)
	{
		obstacle = lfirst(lc);
		if ((foreach_current_index(lc) < search->n_of_columns ||
			 strcmp(obstacle->object, search->object) == 0) &&
			strcmp(obstacle->error->message, error->message) == 0)
			return;
	}
	obstacle = palloc(sizeof(PaxosObstacle));
	*obstacle = (PaxosObstacle){search->object, error};
	search->obstacles = lappend(search->obstacles, obstacle);
}

/* Returns the error that the check has raised, or NULL.  One that says nothing about the object is raised again. */
static ErrorData *
error_of(void (*check)(void *arg), void *arg)
{
	bool trying = paxos_trying;
	ErrorData *error;

	CHECK_FOR_INTERRUPTS();
	error = paxos_catch_error(check, arg);
	paxos_trying = trying;
	if (error != NULL && !is_obstacle(error))
		ReThrowError(error);
	return error;
}

/* Returns false if the check has raised an error, which is now an obstacle of the current object. */
static bool
passes(Search *search, void (*check)(void *arg), void *arg)
{
	ErrorData *error = error_of(check, arg);

	if (error != NULL)
		add_obstacle(search, error);
	return error == NULL;
}

/* ------------------------------------------------------------------
 * Objects other than tables
 * ------------------------------------------------------------------
 */

typedef struct Object
{
	const ObjectAddress *address;
	char *definition;
} Object;

/* Other nodes would not get the link. */
static void
check_owning_view(const ObjectAddress *object)
{
	Oid owner;
	int32 column;

	if (paxos_object_is_sequence(object) &&
		sequenceIsOwned(object->objectId, DEPENDENCY_AUTO, &owner, &column) &&
		get_rel_relkind(owner) == RELKIND_VIEW)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a sequence that is owned by a view cannot be replicated"),
						errhint("Use ALTER SEQUENCE ... OWNED BY NONE.")));
}

static void
check_object(void *arg)
{
	Object *object = arg;
	const ObjectAddress *address = object->address;
	PaxosDdlOp op = {.kind = PAXOS_DDL_CREATE_OBJECT};
	ListCell *lc;

	if (paxos_converted_kind(address) == PAXOS_CONVERTED_UNSUPPORTED)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s cannot be replicated", getObjectDescription(address, false)),
						errdetail("Objects of this kind are always local."), errhint("Drop it.")));
	check_owning_view(address);
	if (address->classId == RelationRelationId)
		paxos_require_convertible(address->objectId, ERRCODE_FEATURE_NOT_SUPPORTED);
	object->definition = paxos_object_definition(address);
	paxos_object_needs_new(&op, address);
	paxos_loadable_check_new(address);

	/* PostgreSQL prints some definitions that it cannot read, such as COST 1e100. */
	foreach (lc, lcons(object->definition, paxos_object_rest(address, false)))
	{
		(void) pg_verifymbstr(lfirst(lc), (int) strlen(lfirst(lc)), false);
		(void) paxos_parse_command_text(lfirst(lc));
	}
	paxos_loadable_check(paxos_loadable_change(&op, address));
	if (paxos_converted_kind(address) == PAXOS_CONVERTED_OBJECT)
		(void) paxos_object_check_cycle(paxos_object_id(address->classId, address->objectId));
}

/* A rule, policy or statistics object is also created again with its table. */
static void
add_to_table(List *tables, const Object *object)
{
	Oid relid = paxos_object_relation(object->address);
	ListCell *lc;

	foreach (lc, OidIsValid(relid) ? tables : NIL)
	{
		Table *table = lfirst(lc);

		if (table->relid == relid)
			table->afterwards = lappend(table->afterwards, object->definition);
	}
}

static void
add_coming(Search *search, const ObjectAddress *object, char *definition)
{
	Oid owner = paxos_object_owner(object);

	search->definitions = list_concat(
		search->definitions, list_make4(search->object, definition, GetUserNameFromId(owner, false),
										pstrdup(superuser_arg(owner) ? "t" : "f")));
}

static void
check_objects(Search *search, const List *objects, List *tables, void (*report)(void))
{
	ListCell *lc;

	foreach (lc, objects)
	{
		Object object = {&((PaxosConverted *) lfirst(lc))->address};
		PaxosConvertedKind kind = paxos_converted_kind(object.address);

		search->object = getObjectDescription(object.address, true);
		if (kind == PAXOS_CONVERTED_TABLE)
		{
			if (paxos_is_matview(object.address->objectId))
				(void) passes(search, check_object, &object);
			continue;
		}
		if (kind != PAXOS_CONVERTED_COLUMN_SEQUENCE && kind != PAXOS_CONVERTED_EXTENSION &&
			search->object != NULL && passes(search, check_object, &object))
		{
			add_to_table(tables, &object);
			add_coming(search, object.address, object.definition);
		}
		report();
	}
}

/* ------------------------------------------------------------------
 * Code that every node would execute
 * ------------------------------------------------------------------
 */

typedef struct Code
{
	const PaxosCodeUser *user;
	char *object; /* its table, if it has one */
	Snapshot rows;
	uint64 digest;        /* of its values */
	const List *settings; /* in place of the fixed ones */
} Code;

static void
check_rules(void *code)
{
	paxos_code_check(((Code *) code)->user);
	paxos_code_check_overloads(((Code *) code)->user);
}

static void
compute_values(void *arg)
{
	Code *code = arg;

	paxos_settings_instead = code->settings;
	PG_TRY();
	{
		code->digest = paxos_index_values_digest(code->user, code->rows);
	}
	PG_FINALLY();
	{
		paxos_settings_instead = NIL;
	}
	PG_END_TRY();
}

/* The copies of tables do not suffice for this, because they have no rows, and a superuser owns them. */
static void
check_code(Search *search)
{
	ListCell *lc;

	foreach (lc, paxos_code_users())
	{
		const PaxosCodeUser *user = lfirst(lc);
		ObjectAddress table = {RelationRelationId, user->table, 0};
		Code *code = palloc(sizeof(Code));

		search->object =
			getObjectDescription(OidIsValid(user->table) ? &table : &user->address, false);
		*code = (Code){user, search->object, search->rows};
		if (passes(search, check_rules, code) && paxos_index_values_are_stored(user) &&
			paxos_number_is_open(paxos_table_id(user->table)) &&
			passes(search, compute_values, code))
			search->evaluated = lappend(search->evaluated, code);
	}
}

static void
reject_values(void *code)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("the values of %s would change", paxos_code_describe(((Code *) code)->user)),
			 errdetail("One of its functions depends on a setting, such as TimeZone, which is "
					   "fixed for indexes and partition keys of consensus tables."),
			 errhint("Use ALTER FUNCTION ... SET to give the function the value with which the "
					 "rows were written.")));
}

/*
 * All rules for the functions hold as before, and so does their search path.  A failure proves nothing.  Neither run may
 * use the plans of the other.
 */
static void
compare_values(Search *search, const List *session_settings)
{
	ListCell *lc;

	InvalidateSystemCaches();
	foreach (lc, search->evaluated)
	{
		const Code *replicated = lfirst(lc);
		Code local = *replicated;

		search->object = local.object;
		local.settings = session_settings;
		if (error_of(compute_values, &local) == NULL && local.digest != replicated->digest)
			(void) passes(search, reject_values, &local);
	}
	InvalidateSystemCaches();
}

/* ------------------------------------------------------------------
 * Describing tables
 * ------------------------------------------------------------------
 */

/* Before the pretense, which changes the access method. */
static List *
list_tables(const List *objects)
{
	List *relids = paxos_tables_among(objects);
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, paxos_row_type_order(relids))
	{
		Table *table = palloc0(sizeof(Table));
		ObjectAddress address;

		table->relid = list_nth_oid(relids, lfirst_int(lc));
		ObjectAddressSet(address, RelationRelationId, table->relid);
		table->description = getObjectDescription(&address, false);
		if (paxos_is_consensus_table(table->relid))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("%s is being converted to a consensus table", table->description),
					 errhint("Retry when that has finished or has been rolled back.")));
		paxos_reparse_check_fields_of_table(table->relid);
		table->name = paxos_qualified_name(table->relid);
		table->range_var = paxos_range_var(table->relid);
		table->features = paxos_ddl_texts_of(features_query, table->relid);
		tables = lappend(tables, table);
	}
	return tables;
}

static Node *
parse(const char *sql)
{
	return linitial_node(RawStmt, paxos_parse_command_text(sql))->stmt;
}

static bool
is_about_foreign_key(Node *stmt)
{
	return paxos_adds_foreign_key(stmt) ||
		   (IsA(stmt, AlterTableStmt) &&
			PaxosAltersEnforcement(linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds)));
}

static void
describe_statements(void *arg)
{
	Table *table = arg;
	List **statements = &table->indexes;
	ListCell *lc;

	foreach (lc, paxos_ddl_texts("SELECT unnest(indexes || ''::text || afterwards)"
								 " FROM paxos.snapshot_parts()",
								 0, NULL, NULL, NULL))
	{
		char *sql = lfirst(lc);

		if (*sql == '\0')
			statements = &table->afterwards;
		else if (is_about_foreign_key(parse(sql)))
			table->foreign_keys = lappend(table->foreign_keys, sql);
		else
			*statements = lappend(*statements, sql);
	}
	table->afterwards =
		list_concat(table->afterwards, paxos_ddl_texts_of(parents_query, table->relid));
	table->constraints = paxos_ddl_texts_of(constraints_query, table->relid);
}

static void
describe_definition(void *arg)
{
	Table *table = arg;

	table->definition = paxos_deparse_consensus_table(table->relid, false);
}

typedef struct Column
{
	Oid relid;
	AttrNumber attnum;
} Column;

static void
describe_column(void *arg)
{
	const Column *column = arg;
	Relation rel = table_open(column->relid, NoLock);

	if (!TupleDescAttr(RelationGetDescr(rel), column->attnum - 1)->attisdropped)
		paxos_deparse_column(makeStringInfo(), rel, column->attnum, true, NULL);
	table_close(rel, NoLock);
}

static void
check_dependents(void *table)
{
	paxos_check_local_dependents(((Table *) table)->relid);
}

static void
check_values(void *table)
{
	paxos_value_check_stored(((Table *) table)->relid);
}

static void
describe_table(Search *search, Table *table)
{
	Relation rel;
	int n_columns;

	search->object = table->description;
	if (!search->is_partial)
		(void) passes(search, check_dependents, table);
	(void) passes(search, check_values, table);
	paxos_snapshot_open_tables(list_make1_oid(table->relid), false);
	table->has_obstacle = !passes(search, describe_statements, table);
	paxos_snapshot_close();
	add_coming(search, &(ObjectAddress){RelationRelationId, table->relid, 0}, "");
	if (passes(search, describe_definition, table))
		return;

	/* That was only the first of its obstacles. */
	rel = table_open(table->relid, NoLock);
	n_columns = RelationGetNumberOfAttributes(rel);
	table_close(rel, NoLock);
	for (int attnum = 1; attnum <= n_columns; attnum++)
		(void) passes(search, describe_column, &(Column){table->relid, (AttrNumber) attnum});
}

/* ------------------------------------------------------------------
 * Creating tables again
 * ------------------------------------------------------------------
 */

/* Frees its name.  ALTER ... SET SCHEMA would lock it against readers. */
static void
move_away(Oid class_id, Oid object_id)
{
	ObjectAddress object = {class_id, object_id, 0};
	char *name = psprintf("%s_%u", paxos_scratch_name("original"), paxos_object_schema(&object));
	Oid schema = get_namespace_oid(name, true);

	if (!OidIsValid(schema))
		schema = NamespaceCreate(name, BOOTSTRAP_SUPERUSERID, false);
	if (!paxos_object_set(class_id, object_id, get_object_attnum_namespace(class_id),
						  ObjectIdGetDatum(schema), true))
		paxos_object_is_gone();
	CommandCounterIncrement();
}

static void
move_table_away(Oid relid)
{
	Oid type = get_rel_type_id(relid);
	List *parts = paxos_ddl_texts_of(
		"SELECT unnest(ARRAY[class, id])::text FROM ("
		" SELECT 'pg_class'::regclass::oid, indexrelid FROM pg_index WHERE indrelid = $1"
		" UNION ALL SELECT tableoid, oid FROM pg_statistic_ext WHERE stxrelid = $1) p(class, id)",
		relid);
	ListCell *lc;

	for (int i = 0; i < list_length(parts); i += 2)
		move_away(atooid(list_nth(parts, i)), atooid(list_nth(parts, i + 1)));
	foreach (lc, lappend_oid(paxos_sequence_parts(relid), relid))
		move_away(RelationRelationId, lfirst_oid(lc));
	move_away(TypeRelationId, get_array_type(type));
	move_away(TypeRelationId, type);
}

static void
execute_as_user_ddl(void *sql)
{
	paxos_trying = false; /* passes() restores it */
	paxos_ddl_run_text(sql);
}

/* A snapshot also has statements that only its loader understands, such as those for sequences. */
static bool
is_users_ddl(const char *sql)
{
	Node *stmt = parse(sql);

	if (IsA(stmt, AlterTableStmt))
		return ((AlterTableStmt *) stmt)->objtype != OBJECT_SEQUENCE &&
			   list_length(((AlterTableStmt *) stmt)->cmds) == 1;
	return IsA(stmt, IndexStmt) || IsA(stmt, CreateTrigStmt) || IsA(stmt, CreatePolicyStmt) ||
		   IsA(stmt, RuleStmt) || IsA(stmt, CreateStatsStmt);
}

/* The creation of the partitioned index has been reported as an obstacle. */
static bool
attaches_to_missing_index(const char *sql)
{
	const AlterTableStmt *stmt = (AlterTableStmt *) parse(sql);

	return IsA(stmt, AlterTableStmt) && stmt->objtype == OBJECT_INDEX &&
		   linitial_node(AlterTableCmd, stmt->cmds)->subtype == AT_AttachPartition &&
		   !OidIsValid(RangeVarGetRelid(stmt->relation, NoLock, true));
}

static void
execute_all(Search *search, Table *table, const List *statements)
{
	ListCell *lc;

	search->object = table->description;
	foreach (lc, statements)
	{
		if (is_users_ddl(lfirst(lc)) && !attaches_to_missing_index(lfirst(lc)) &&
			!passes(search, execute_as_user_ddl, lfirst(lc)))
			table->has_obstacle = true;
	}
}

static void
run_text(void *sql)
{
	paxos_ddl_run_text(sql);
}

/* In place of a table that has been rejected, so that its parts and what refers to it can be checked. */
static void
create_substitute(const Table *table)
{
	int64 number = paxos_table_id(table->relid);
	List *key =
		paxos_ddl_texts_of("SELECT ' PARTITION BY ' || pg_get_partkeydef($1)", table->relid);
	char *create =
		psprintf("CREATE TABLE %s (LIKE %s)", table->name, paxos_qualified_name(table->relid));
	Oid relid;

	/* The partition key can be the obstacle. */
	if (key == NIL || error_of(run_text, psprintf("%s%s", create, (char *) linitial(key))) != NULL)
		paxos_ddl_run_text(psprintf("%s USING paxos", create));
	relid = RangeVarGetRelid(table->range_var, NoLock, false);
	paxos_ddl_forget_table(number, table->relid);
	CommandCounterIncrement();
	paxos_ddl_record_table(number, relid, 0);
	CommandCounterIncrement();
}

static void
create_table(Search *search, Table *table)
{
	search->object = table->description;
	if (table->definition == NULL || !passes(search, execute_as_user_ddl, table->definition))
	{
		table->has_obstacle = true;
		create_substitute(table);
		execute_all(search, table, table->constraints);
	}
	execute_all(search, table, table->indexes);
}

static void
reject_feature(void *feature)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s cannot be replicated", (char *) feature),
					errdetail("Other nodes would create the table without it."),
					errhint("Alter or drop the table.")));
}

/* Where a statement has failed, it is known why the copy differs.  Partitions are attached by their root's. */
static void
compare_with_copy(Search *search, const Table *table, bool any_failed)
{
	List *features;
	ListCell *lc;

	if (table->has_obstacle || (any_failed && get_rel_relispartition(table->relid)))
		return;
	features =
		paxos_ddl_texts_of(features_query, RangeVarGetRelid(table->range_var, NoLock, false));
	search->object = table->description;
	foreach (lc, table->features)
	{
		if (!has_text(features, lfirst(lc)))
			(void) passes(search, reject_feature, lfirst(lc));
	}
}

/* Its copy has just been parsed, and can use other functions and casts than it does. */
static void
check_original(void *table)
{
	paxos_loadable_check_new(&(ObjectAddress){RelationRelationId, ((Table *) table)->relid, 0});
	paxos_require_convertible(((Table *) table)->relid, ERRCODE_FEATURE_NOT_SUPPORTED);
}

static void
check_index_entries(void *table)
{
	paxos_index_entry_check_table(((Table *) table)->relid);
}

static void
check_tables(Search *search, List *tables, void (*report)(void))
{
	bool any_failed = false;
	ListCell *lc;

	foreach (lc, tables)
	{
		search->object = ((Table *) lfirst(lc))->description;
		(void) passes(search, check_index_entries, lfirst(lc));
	}
	foreach (lc, tables)
		move_table_away(((Table *) lfirst(lc))->relid);
	foreach (lc, tables)
	{
		create_table(search, lfirst(lc));
		report();
	}
	foreach (lc, tables)
	{
		Table *table = lfirst(lc);

		execute_all(search, table, table->afterwards);
		any_failed |=
			table->has_obstacle && get_rel_relkind(table->relid) == RELKIND_PARTITIONED_TABLE;
	}
	foreach (lc, tables)
		execute_all(search, lfirst(lc), ((Table *) lfirst(lc))->foreign_keys);
	foreach (lc, tables)
	{
		Table *table = lfirst(lc);

		search->object = table->description;
		if (!table->has_obstacle)
			(void) passes(search, check_original, table);
		compare_with_copy(search, table, any_failed);
	}
}

/* ------------------------------------------------------------------
 * Other members
 * ------------------------------------------------------------------
 */

static char *
array_literal(const List *texts)
{
	ArrayBuildState *array = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	ListCell *lc;

	foreach (lc, texts)
		(void) accumArrayResult(array, CStringGetTextDatum(lfirst(lc)), false, TEXTOID,
								CurrentMemoryContext);
	return OidOutputFunctionCall(F_ARRAY_OUT, makeArrayResult(array, CurrentMemoryContext));
}

static void
ask_about_names(void *definitions)
{
	paxos_ddl_ask("SELECT paxos.check_conversion($1::uuid, $2::int, $3::int, $4::text[])",
				  array_literal(definitions), "Drop or rename these objects on that node.");
}

static void
ask_about_extensions(void *arg)
{
	List *extensions = paxos_ddl_texts("SELECT extname || ' ' || extversion FROM pg_extension", 0,
									   NULL, NULL, NULL);

	paxos_ddl_ask("SELECT string_agg(format('extension %s is not available', e), '; ')"
				  " FROM unnest($4::text[]) e WHERE e NOT IN (SELECT name || ' ' || version"
				  "  FROM pg_available_extension_versions)",
				  array_literal(extensions), "Install the extension's files on that node.");
}

/* The rule of paxos_binding_check_transfer(), for a new owner that has the attributes which the conversion gives it. */
static bool
may_transfer(const ObjectAddress *object, const Coming *coming)
{
	if (coming->owner_is_superuser)
		return paxos_binding_objection(object, coming->owner) == NULL;
	return !paxos_object_has_owner(object) ||
		   paxos_object_owner(object) == get_role_oid(coming->owner, true);
}

/*
 * Why a local object is in the way of one with its name, or NULL.  The loader takes over an object with the same
 * definition and a suitable owner, but no table (snapshot/objects.c).
 */
static char *
conflict_with(const ObjectAddress *object, const Coming *coming)
{
	if (object->classId == DefaultAclRelationId ||
		(object->classId == NamespaceRelationId && object->objectId == PG_PUBLIC_NAMESPACE))
		return NULL;
	if (paxos_converted_kind(object) != PAXOS_CONVERTED_OBJECT ||
		strcmp(paxos_object_definition(object), coming->definition) != 0)
		return psprintf("%s exists there", coming->description);
	if (may_transfer(object, coming))
		return NULL;
	return psprintf("%s exists there, and belongs to role \"%s\" instead of \"%s\"",
					coming->description, GetUserNameFromId(paxos_object_owner(object), false),
					coming->owner);
}

static int
compare_descriptions(const void *a, const void *b)
{
	return strcmp(((const Coming *) a)->description, ((const Coming *) b)->description);
}

/* The result is sorted by description. */
static Coming *
read_coming(ArrayType *array, int *n)
{
	Datum *texts;
	Coming *coming;

	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &texts, NULL, n);
	*n /= COMING_FIELDS;
	coming = palloc(*n * sizeof(Coming));
	for (int i = 0; i < *n; i++, texts += COMING_FIELDS)
	{
		CHECK_FOR_INTERRUPTS();
		coming[i].description = TextDatumGetCString(texts[0]);
		coming[i].definition = TextDatumGetCString(texts[1]);
		coming[i].owner = TextDatumGetCString(texts[2]);
		coming[i].owner_is_superuser = strcmp(TextDatumGetCString(texts[3]), "t") == 0;
	}
	qsort(coming, *n, sizeof(Coming), compare_descriptions);
	return coming;
}

/* paxos.check_conversion(cluster, version, sender, objects): 'objects' has the fields of one Coming after another. */
Datum
paxos_sql_check_conversion(PG_FUNCTION_ARGS)
{
	StringInfoData answer;
	Coming *coming;
	int n;
	int nest_level;
	ListCell *lc;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("objects must not be null")));
	coming = read_coming(PG_GETARG_ARRAYTYPE_P(3), &n);
	initStringInfo(&answer);
	nest_level = paxos_deparse_begin();
	foreach (lc, paxos_local_objects())
	{
		const ObjectAddress *object = &((PaxosConverted *) lfirst(lc))->address;
		Coming key = {.description = getObjectDescription(object, true)};
		const Coming *namesake = NULL;
		char *conflict;

		CHECK_FOR_INTERRUPTS();
		if (key.description != NULL)
			namesake = bsearch(&key, coming, n, sizeof(Coming), compare_descriptions);
		if (namesake != NULL && (conflict = conflict_with(object, namesake)) != NULL)
			appendStringInfo(&answer, "%s%s", answer.len > 0 ? "; " : "", conflict);
	}
	AtEOXact_GUC(true, nest_level);
	if (answer.len == 0)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(answer.data));
}

/* ------------------------------------------------------------------
 * The search
 * ------------------------------------------------------------------
 */

/* As in a replicated database, except that no other node hears of the copies. */
static void
set_replicated_defaults(void)
{
	static const char *const settings[][2] = {{"paxos.ddl", "database"},
											  {"paxos.sequences", "ordered"},
											  {"paxos.row_locks", "local"},
											  {"client_min_messages", "error"},
											  {"paxos.parallel_apply_threshold", "-1"},
											  {"quote_all_identifiers", "off"}};

	for (int i = 0; i < lengthof(settings); i++)
		(void) set_config_option(settings[i][0], settings[i][1], PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
}

static void
search_here(Search *search, const PaxosConversion *conversion, void (*report)(void))
{
	List *session_settings = paxos_settings_of_values();
	PaxosPowers before = paxos_take_powers();
	PaxosCommand turn_on = paxos_database_command(true);
	List *tables;
	ListCell *lc;

	set_replicated_defaults();
	tables = list_tables(conversion->objects);
	paxos_database_apply(&turn_on.u.ddl, PX_OPEN_SLOT);
	paxos_conversion_pretend(conversion);
	foreach (lc, tables)
		describe_table(search, lfirst(lc));
	search->n_of_columns = list_length(search->obstacles);
	check_objects(search, conversion->objects, tables, report);
	check_code(search);
	compare_values(search, session_settings);
	check_tables(search, tables, report);
	paxos_give_back(before);
}

static void
search_in_trial(Search *search, const PaxosConversion *conversion, void (*report)(void))
{
	PAXOS_TRIAL();
	{
		search_here(search, conversion, report);
	}
	PAXOS_END_TRIAL();
}

static Search *
search_this_node(const PaxosConversion *conversion, void (*report)(void), bool is_partial)
{
	Search *search = palloc0(sizeof(Search));

	if (list_length(conversion->objects) > PAXOS_MAX_CONVERTED)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("cannot convert more than %d objects", PAXOS_MAX_CONVERTED),
						errhint("Restore a dump into a new replicated database.")));
	search->is_partial = is_partial;
	search->rows = RegisterSnapshot(GetLatestSnapshot());
	PAXOS_WITH_FLAG(paxos_ddl_asks_members, false, search_in_trial(search, conversion, report));
	UnregisterSnapshot(search->rows);
	return search;
}

static void
report_nothing(void)
{
}

List *
paxos_find_obstacles_here(const PaxosConversion *conversion)
{
	List *volatile obstacles = NIL;

	/* Describing a table sets it, and the caller's transaction goes on. */
	PAXOS_WITH_FLAG(paxos_read_as_it_is, true,
					obstacles = search_this_node(conversion, report_nothing, true)->obstacles);
	return obstacles;
}

List *
paxos_find_obstacles(const PaxosConversion *conversion, void (*report)(void))
{
	Search *search = search_this_node(conversion, report, false);

	search->object = "other members";
	(void) passes(search, ask_about_names, search->definitions);
	(void) passes(search, ask_about_extensions, NULL);
	return search->obstacles;
}
