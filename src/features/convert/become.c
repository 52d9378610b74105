/*
 * become.c
 *	  ALTER TABLE ... SET ACCESS METHOD paxos on a table of this node, and CREATE TABLE AS
 *	  ... USING paxos, where they are issued.
 *
 * Owns: what such a table may consist of besides what CREATE TABLE checks, and how it and
 * its rows get into the log.  Not its business: what this node keeps of it
 * meanwhile (convert/access_method.c); what is done at the slot (ddl/apply/definition.c, convert/fill.c).
 *
 * Three transactions of this session, so neither statement can stand in a block:
 *
 *	1	locks the table against everybody, writes its definition down from the
 *		catalogs, tries that on an empty copy, and marks the table as on its way.  Nobody
 *		writes it from here on, whatever becomes of session or server.
 *	2	reads the rows and sends them, in parts, as those of a large write set go
 *		(replicated/parts.c): nobody holds more than one of them in memory, and others'
 *		commands come between.
 *	3	holds no lock, and sends the statement that makes the table on all nodes and names
 *		the parts.  Its slot does everything or nothing.
 *
 * CREATE TABLE AS makes an ordinary table in the first of them, and goes on like that.  So
 * the query is run once, and what goes wrong leaves no empty table behind.  If that table is
 * large, it is copied within the first transaction instead, which parallel apply workers apply (architecture.md § 6).
 *
 * What fails, and whoever dies, between them: the parts are given up through the log, and
 * then the table is what it was.  A crash: the same (convert/access_method.c).
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/catalog.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_type.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/utility.h"
#include "command/command.h"
#include "convert/access_method.h"
#include "convert/become.h"
#include "convert/conversion_lock.h"
#include "convert/converted_code.h"
#include "convert/convertible.h"
#include "ddl/apply/replace_table.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/callees.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/since_trial.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/events.h"
#include "ddl/origin/heavy.h"
#include "ddl/origin/members.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "ddl/origin/unlogged.h"
#include "ddl/trial/scratch_name.h"
#include "gate/origin.h"
#include "privileges/kept_privileges.h"
#include "roles/replicated.h"
#include "sequences/catalog.h"
#include "sequences/deparse.h"
#include "session/send_parts.h"
#include "tables/cascade.h"
#include "tables/foreign_key.h"
#include "tables/library.h"
#include "tables/matview.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/parsed_text.h"
#include "tables/table.h"
#include "values/exact_text.h"
#include "writeset/capture.h"
#include "writeset/propose.h"

/* A table on its way. */
typedef struct Becoming
{
	PaxosUtility *u;
	MemoryContext cxt; /* outlives the transactions */
	Oid relid;
	Oid owner;
	List *roles; /* the replicated ones, before the definition got their names */
	char *schema;
	char *name;
	bool made;
	uint64 set;
	uint32 n_parts;
	StringInfoData sql;
	PaxosDdlOp op;
} Becoming;

/* ------------------------------------------------------------------
 * What it may consist of
 * ------------------------------------------------------------------
 */

static bool
has_user_trigger(Relation rel)
{
	TriggerDesc *triggers = rel->trigdesc;

	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		if (!triggers->triggers[i].tgisinternal)
			return true;
	}
	return false;
}

static bool
has_columns(Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped)
			return true;
	}
	return false;
}

/* Other nodes get only the sequences of serial and identity columns, and would stop at DDL on another one. */
static void
check_owned_sequences(Relation rel)
{
	List *others = getOwnedSequences(RelationGetRelid(rel));

	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
		Oid used = att->attidentity != '\0' ? paxos_sequence_of_column(RelationGetRelid(rel),
																	   NameStr(att->attname), true)
											: paxos_serial_sequence(rel, attnum);

		if (OidIsValid(used) && get_rel_persistence(used) != RELPERSISTENCE_PERMANENT)
			paxos_ddl_not_supported(
				"an unlogged sequence",
				psprintf("Use ALTER SEQUENCE %s SET LOGGED first.", paxos_qualified_name(used)));
		others = list_delete_oid(others, used);
	}
	if (others != NIL)
		paxos_ddl_not_supported("a sequence that its column does not draw from",
								psprintf("Use ALTER SEQUENCE %s OWNED BY NONE first.",
										 paxos_qualified_name(linitial_oid(others))));
}

/* In the words of CREATE TABLE (ddl/origin/table.c) where it has them. */
static void
check_table(Relation rel, bool made)
{
	Oid relid = RelationGetRelid(rel);
	Form_pg_class form = rel->rd_rel;

	if (form->relkind == RELKIND_PARTITIONED_TABLE || form->relispartition)
		paxos_ddl_not_supported("partitioning", "Create a consensus table, and copy the rows.");
	if (form->relkind != RELKIND_RELATION)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a table", RelationGetRelationName(rel))));
	if (!has_columns(rel))
		paxos_ddl_not_supported("a table without columns", NULL);
	if (form->relpersistence == RELPERSISTENCE_TEMP)
		paxos_ddl_not_supported("TEMPORARY", NULL);
	if (form->relpersistence == RELPERSISTENCE_UNLOGGED && !made)
		paxos_ddl_not_supported("UNLOGGED", "Use ALTER TABLE ... SET LOGGED first.");
	if (IsCatalogRelation(rel) || form->relnamespace == paxos_own_schema() ||
		OidIsValid(getExtensionOfObject(RelationRelationId, relid)))
		paxos_ddl_not_supported("a table of the system or of an extension", NULL);
	if (has_superclass(relid) || find_inheritance_children(relid, NoLock) != NIL)
		paxos_ddl_not_supported("inheritance", NULL);
	if (OidIsValid(form->reloftype))
		paxos_ddl_not_supported("CREATE TABLE OF", "Use ALTER TABLE ... NOT OF first.");
	if (OidIsValid(form->reltablespace))
		paxos_ddl_not_supported("a tablespace", "Tablespaces are local to a node.");
	if (form->relrowsecurity || paxos_catalog_names(PolicyRelationId, PolicyPolrelidPolnameIndexId,
													Anum_pg_policy_polrelid, relid))
		paxos_ddl_not_supported("row-level security",
								"Drop policies, and create them again afterwards.");
	if (rel->rd_rules != NULL || paxos_catalog_names(RewriteRelationId, RewriteRelRulenameIndexId,
													 Anum_pg_rewrite_ev_class, relid))
		paxos_ddl_not_supported("a rule", NULL);
	if (paxos_fkey_any(relid))
		paxos_ddl_not_supported("a foreign key",
								"Drop it, and add it again between consensus tables afterwards.");
	if (has_user_trigger(rel))
		paxos_ddl_not_supported("a trigger", "Drop it, and create it again afterwards.");
	paxos_require_convertible(relid, ERRCODE_FEATURE_NOT_SUPPORTED);
	paxos_reparse_check_fields_of_table(relid);
	paxos_check_serial_columns(rel);
	check_owned_sequences(rel);
	paxos_ddl_check_column_names(relid);
	paxos_ddl_check_parts(relid);
}

static bool
is_constraint_of(Oid constraint, Oid relid)
{
	char *name = get_constraint_name(constraint);

	return name != NULL && get_relation_constraint_oid(relid, name, true) == constraint;
}

/*
 * Nothing else of this node may hang on it, its row type, its indexes or its sequences: DROP TABLE at a
 * slot would be refused here alone.
 */
static void
check_dependents(Oid relid)
{
	Oid type = get_rel_type_id(relid);
	List *types = list_make2_oid(type, get_array_type(type));
	List *parts = list_concat_copy(types, paxos_conversion_relations(relid));

	for (int i = 0; i < list_length(parts); i++)
	{
		bool is_type = i < list_length(types);
		ObjectAddress part = {is_type ? TypeRelationId : RelationRelationId, list_nth_oid(parts, i),
							  0};
		ListCell *lc;

		foreach (lc, paxos_dependencies_on(&part))
		{
			Form_pg_depend d = lfirst(lc);
			ObjectAddress other;

			/* what else goes with it is part of it; publications may list it */
			if ((d->deptype != DEPENDENCY_NORMAL && !paxos_is_from_of_trigger(d)) ||
				(d->classid == RelationRelationId && d->objid == relid) ||
				(d->classid == ConstraintRelationId && !is_type &&
				 is_constraint_of(d->objid, relid)) ||
				(d->classid == AttrDefaultRelationId &&
				 GetAttrDefaultColumnAddress(d->objid).objectId == relid))
				continue;
			ObjectAddressSubSet(other, d->classid, d->objid, d->objsubid);
			ereport(ERROR,
					(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					 errmsg("cannot make table \"%s\" a consensus table because other objects "
							"depend on it",
							get_rel_name(relid)),
					 errdetail("%s depends on it, and is local to this node.",
							   getObjectDescription(&other, false)),
					 errhint("Drop what depends on the table first.")));
		}
	}
}

/* ------------------------------------------------------------------
 * Its definition
 * ------------------------------------------------------------------
 */

static void
append_all(Becoming *b, List *statements)
{
	ListCell *lc;

	foreach (lc, statements)
		appendStringInfo(&b->sql, ";\n%s", (char *) lfirst(lc));
}

/*
 * Made once, empty, in a schema of the trial's: as it will be made elsewhere.  As the owner: what
 * it consists of has not been looked at yet, and CREATE INDEX computes what is constant in an
 * expression.  The learner's settings keep event triggers from firing, but also disable other
 * triggers, so users' functions are refused as in the learner (gate/user_code.c).
 */
static void
try_on_copy(Becoming *b, const char *definition, List *rest)
{
	char *schema = paxos_scratch_name("trial");
	char *owner = (char *) quote_identifier(GetUserNameFromId(b->owner, false));

	PAXOS_TRIAL();
	{
		PaxosPowers before = paxos_take_powers();
		int nest_level = paxos_deparse_begin(); /* it is read as it was written */
		ListCell *lc;
		Oid copy;

		paxos_ddl_run_text(psprintf("CREATE SCHEMA %s AUTHORIZATION %s", schema, owner));
		SetUserIdAndSecContext(b->owner, before.security | SECURITY_LOCAL_USERID_CHANGE |
											 SECURITY_RESTRICTED_OPERATION);
		copy = paxos_ddl_create_in(schema, definition);
		foreach (lc, rest)
			paxos_ddl_run_in(schema, lfirst(lc));
		AtEOXact_GUC(true, nest_level);
		CommandCounterIncrement();
		paxos_callees_check(copy, paxos_callees_of(b->relid));
		paxos_give_back(before);
		paxos_ddl_check_dependencies(&b->op, copy, NIL);
		paxos_code_check_conversion(copy);
		paxos_code_try_rows(copy, b->relid);
		paxos_converted_check_values(b->relid);
	}
	PAXOS_END_TRIAL();
}

/* If the trial has refused a user's function, report the local object that the table depends on. */
static void
check_definition(Becoming *b, const char *definition, List *rest)
{
	MemoryContext caller = CurrentMemoryContext;

	PG_TRY();
	{
		try_on_copy(b, definition, rest);
	}
	PG_CATCH();
	{
		ErrorData *error;

		if (geterrcode() != ERRCODE_INSUFFICIENT_PRIVILEGE)
			PG_RE_THROW();
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState(); /* the trial has been rolled back */
		paxos_ddl_check_dependencies(&b->op, b->relid, NIL);
		ReThrowError(error);
	}
	PG_END_TRY();
}

static bool
write_down(PaxosUtility *u, void *becoming)
{
	Becoming *b = becoming;
	int nest_level = paxos_deparse_begin();
	char *definition = paxos_deparse_table(b->relid, NULL, false, false, true);
	List *rest;
	ObjectAddress schema;
	int64 id;

	AtEOXact_GUC(true, nest_level);
	ObjectAddressSet(schema, NamespaceRelationId, get_rel_namespace(b->relid));
	if (paxos_object_place(&schema, &id) == PAXOS_PLACE_OBJECT)
		paxos_object_need(&b->op, id);
	rest = paxos_deparse_rest(b->relid);

	/* This node keeps its definitions, so their text must mean the same, now and at the slot. */
	b->op.unseen = PaxosTableId(paxos_applied_here() + 1, 0);
	AcceptInvalidationMessages();
	check_definition(b, definition, rest);
	paxos_loadable_check_new(&(ObjectAddress){RelationRelationId, b->relid, 0});
	appendStringInfoString(&b->sql, definition);
	append_all(b, rest);
	append_all(b, paxos_kept_privileges(b->relid, true));
	append_all(b, paxos_deparse_sequences(b->relid));
	b->op.sql = b->sql.data;
	paxos_binding_send(&b->op);
	paxos_require_same_meaning(&b->op);
	return true;
}

/* Can the sequence return values before 'next'?  Raises an error unless every node would have a later one. */
static bool
needs_restart(Oid sequence, const char *column, int64 next)
{
	FormData_pg_sequence options = paxos_sequence_options(sequence);

	if (next > options.seqmax - PAXOS_SEQUENCE_STEP)
		ereport(ERROR, (errcode(ERRCODE_SEQUENCE_GENERATOR_LIMIT_EXCEEDED),
						errmsg("the sequence of column \"%s\" has reached its limit", column)));
	return next > options.seqmin;
}

/*
 * Where the values of serial and identity columns go on: above all that are there, and all
 * that were drawn here.  At the slot it is known by this form (ddl/apply/definition.c).
 */
static void
deparse_restarts(Becoming *b)
{
	Relation rel = table_open(b->relid, AccessShareLock);
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Oid sequence;
		char *name;
		char *column;
		char *next;

		if (att->attisdropped ||
			(att->attidentity == '\0' && !OidIsValid(paxos_serial_sequence(rel, att->attnum))))
			continue;
		sequence = paxos_ddl_sequence_of(b->relid, att->attnum);
		name = pstrdup(NameStr(att->attname));
		column = (char *) quote_identifier(name);
		next = paxos_ddl_next_value(b->relid, att->attnum, sequence);
		if (next == NULL || !needs_restart(sequence, name, strtoi64(next, NULL, 10)))
			continue;
		appendStringInfo(&b->sql, ";\nALTER TABLE %s ALTER COLUMN %s RESTART WITH %s",
						 quote_qualified_identifier(b->schema, b->name), column, next);
	}
	table_close(rel, AccessShareLock);
}

/* ------------------------------------------------------------------
 * Its rows
 * ------------------------------------------------------------------
 */

typedef struct Shipping
{
	Becoming *b;
	Relation rel;
	TupleTableSlot *row;
	FmgrInfo *output;
	List *parsed;
	PaxosSetTable table;
	PaxosPartRows rows; /* not sent yet */
} Shipping;

static void
send_part(Shipping *s)
{
	paxos_part_send_ahead(s->b->set, &s->b->n_parts, &s->rows.body);
	paxos_part_empty(&s->rows);
}

/* In s->rows.cxt; returns what it takes. */
static Size
describe_row(Shipping *s, PaxosSetRow *out)
{
	memset(out, 0, sizeof(*out));
	out->what = PAXOS_ROW_PRESENT;
	return PAXOS_PART_ROW_BYTES +
		   paxos_part_put_row(out, s->rel, s->row, s->output, s->parsed, NULL);
}

static void
add_row(Shipping *s)
{
	MemoryContext old = MemoryContextSwitchTo(s->rows.cxt);
	PaxosSetRow row;
	Size bytes = describe_row(s, &row);

	paxos_part_check_row(s->rel, s->row, &row, bytes);
	if (!paxos_part_has_room(&s->rows, bytes))
	{
		/* what has been described goes with those before it */
		send_part(s);
		bytes = describe_row(s, &row);
	}
	paxos_part_add_row(&s->rows, &row, bytes);
	MemoryContextSwitchTo(old);
}

static void
ship_rows(Becoming *b)
{
	Shipping s = {b, table_open(b->relid, AccessShareLock)};
	TableScanDesc scan;

	/* Values are read back, and no lock has kept their types from getting a constraint that calls a user's function. */
	PaxosPowers before = paxos_restrict_to_owner(s.rel->rd_rel->relowner);

	paxos_part_begin_rows(&s.rows, CurrentMemoryContext);
	s.row = table_slot_create(s.rel, NULL);
	s.output = paxos_exact_outputs(RelationGetDescr(s.rel));
	s.parsed = paxos_parsed_arguments(s.rel, PAXOS_PARSED_BY_ANY);
	s.table.hold = PAXOS_TABLE_CHANGED; /* its number is not known yet */
	s.rows.body.n_tables = 1;
	s.rows.body.tables = &s.table;
	scan = table_beginscan(s.rel, GetActiveSnapshot(), 0, NULL);
	while (table_scan_getnextslot(scan, ForwardScanDirection, s.row))
	{
		CHECK_FOR_INTERRUPTS();
		add_row(&s);
	}
	table_endscan(scan);
	paxos_give_back(before);

	/* One there is always: by it the statement is known to be alive. */
	if (s.rows.body.n_rows > 0 || b->n_parts == 0)
		send_part(&s);
	paxos_part_settle();
	ExecDropSingleTupleTableSlot(s.row);
	table_close(s.rel, NoLock);
}

/* ------------------------------------------------------------------
 * The statements
 * ------------------------------------------------------------------
 */

static Becoming *
begin(PaxosUtility *u, const char *what)
{
	MemoryContext cxt;
	MemoryContext old;
	Becoming *b;

	paxos_ddl_begin_statement(u, what);
	if (paxos_ddl_in_transaction) /* it ends some on its way */
		PreventInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL, what);
	cxt = AllocSetContextCreate(PortalContext, "paxos becoming", ALLOCSET_DEFAULT_SIZES);
	old = MemoryContextSwitchTo(cxt);
	b = palloc0(sizeof(Becoming));
	b->u = u;
	b->cxt = cxt;
	b->set = paxos_part_new_set();
	initStringInfo(&b->sql);
	MemoryContextSwitchTo(old);
	return b;
}

/* Who it is, and whether the other members could have it.  The table is locked. */
static void
look(Becoming *b, Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	MemoryContext old;

	CheckTableNotInUse(rel, "SET ACCESS METHOD");
	check_table(rel, b->made);
	check_dependents(relid);
	b->relid = relid;
	b->owner = rel->rd_rel->relowner;
	old = MemoryContextSwitchTo(b->cxt);
	b->schema = paxos_schema_name(RelationGetNamespace(rel));
	b->name = pstrdup(RelationGetRelationName(rel));
	MemoryContextSwitchTo(old);
	table_close(rel, NoLock);
}

static void
ask(Becoming *b)
{
	char *owner = GetUserNameFromId(b->owner, false);

	paxos_ddl_ask_members(b->schema, owner, 0, paxos_ddl_names_taken(b->relid));
	paxos_kept_privileges_ask(b->relid);
}

static void
next_transaction(void)
{
	if (ActiveSnapshotSet())
		PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
}

/* The table is locked against everybody, and has been looked at: it is on its way. */
static void
mark(Becoming *b)
{
	PaxosDdlOp *op = &b->op;
	MemoryContext old = MemoryContextSwitchTo(b->cxt);
	bool nested;

	b->roles = paxos_roles_for_digest(NULL);
	AcceptInvalidationMessages();
	op->kind = PAXOS_DDL_CREATE_TABLE;
	op->flags = PAXOS_DDL_ROWS;
	op->schema = b->schema;
	op->owner = GetUserNameFromId(b->owner, false);
	(void) paxos_watch_attempt(b->u, write_down, b);

	nested = paxos_begin_trying(); /* the dispatcher stands aside */
	PG_TRY();
	{
		paxos_becoming_begin(b->relid, b->set, b->made);
	}
	PG_FINALLY();
	{
		paxos_end_trying(nested);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(old);
}

/* One of the two transactions that follow; what its error leaves behind is given up. */
static ErrorData *
caught(Becoming *b, void (*step)(void *becoming))
{
	MemoryContextSwitchTo(b->cxt);
	return paxos_catch_error(step, b);
}

static void
send_rows(void *becoming)
{
	ship_rows(becoming);
	deparse_restarts(becoming);
}

static void
send_definition(void *becoming)
{
	Becoming *b = becoming;

	b->op.sql = b->sql.data;
	b->op.parts_of = b->set;
	b->op.n_parts = b->n_parts;
	b->op.roles = paxos_roles_digest(&b->op, b->roles);
	if (!paxos_ddl_submit(&b->op))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("an object that table \"%s\" uses was changed while its rows were being "
						"sent",
						b->name),
				 errhint("The statement might succeed if retried.")));
}

/* The rows are given up, and the learner drops the table, which was made for them. */
static bool
start_over(Becoming *b, px_usec deadline)
{
	paxos_part_give_up(b->set);
	paxos_becoming_shipped(b->relid);
	while (get_rel_relkind(b->relid) != '\0' && paxos_is_consensus_table(b->relid) &&
		   paxos_table_id(b->relid) == 0)
	{
		if (deadline != 0 && paxos_now_us() >= deadline)
			return false;
		PAXOS_SLEEP(5L, "PaxosDefinition");
		AcceptInvalidationMessages();
	}
	return true;
}

/*
 * Nobody writes the table any more.  False: it was overtaken, and is gone.  That is for a new one
 * only: one that was there may stand aside by now, under another name, and its owner must hear
 * of it.
 */
static bool
ship(Becoming *b, px_usec deadline)
{
	MemoryContext old = CurrentMemoryContext;
	ErrorData *error;

	next_transaction();
	paxos_becoming_ships(b->set);
	PushActiveSnapshot(GetTransactionSnapshot());
	error = caught(b, send_rows);
	if (error != NULL)
		PopActiveSnapshot();
	else
	{
		next_transaction();
		error = caught(b, send_definition);
	}
	if (error != NULL && !(b->made && paxos_ddl_was_overtaken(error) && start_over(b, deadline)))
		ReThrowError(error);
	if (error == NULL)
		paxos_becoming_shipped(b->relid);
	MemoryContextSwitchTo(old);
	return error == NULL;
}

static void
become(PaxosUtility *u, PaxosDdlAttempt attempt)
{
	px_usec deadline = paxos_statement_timeout_ms == 0
						   ? 0
						   : paxos_now_us() + (px_usec) paxos_statement_timeout_ms * 1000;
	Becoming *b;

	do
	{
		b = NULL;
		paxos_ddl_until_done(u, attempt, &b);
	} while (b != NULL && !ship(b, deadline));
}

/* '*to_ship' stays NULL if there is nothing to do. */
static bool
alter(PaxosUtility *u, void *arg)
{
	Becoming **to_ship = arg;
	AlterTableStmt *stmt = castNode(AlterTableStmt, u->pstmt->utilityStmt);
	Becoming *b;
	Oid relid;
	int64 bytes;

	if (list_length(stmt->cmds) > 1)
		paxos_ddl_not_supported("SET ACCESS METHOD together with other clauses",
								"Use a separate statement.");
	b = begin(u, "ALTER TABLE ... SET ACCESS METHOD paxos");
	paxos_utility_try_events(u);
	relid = RangeVarGetRelid(stmt->relation, AccessShareLock, stmt->missing_ok);
	if (!OidIsValid(relid))
	{
		ereport(NOTICE,
				(errmsg("relation \"%s\" does not exist, skipping", stmt->relation->relname)));
		return true;
	}
	paxos_ddl_check_owner(relid);
	look(b, relid);
	ask(b);
	bytes = DatumGetInt64(DirectFunctionCall1(pg_table_size, ObjectIdGetDatum(relid)));
	if (bytes >= PAXOS_LARGE_BYTES)
		ereport(NOTICE, (errmsg("table \"%s\" has " INT64_FORMAT
								" MB: it cannot be written until its rows are in the log",
								b->name, bytes / (1024 * 1024))));
	UnlockRelationOid(relid, AccessShareLock);

	/* Once more, for good: nobody was kept away meanwhile. */
	relid = RangeVarGetRelid(stmt->relation, AccessExclusiveLock, false);
	paxos_ddl_check_owner(relid);
	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_ALTER_TABLE, 0);
	if (paxos_is_consensus_table(relid))
	{
		/* somebody else was quicker */
		(void) paxos_known_table_id(relid);
		return true;
	}
	paxos_conversion_lock_definition(relid);
	look(b, relid);
	mark(b);
	*to_ship = b;
	return true;
}

void
paxos_become_alter(PaxosUtility *u, AlterTableStmt *stmt)
{
	if (paxos_is_matview(RangeVarGetRelid(stmt->relation, NoLock, true)))
		paxos_ddl_not_supported("converting a materialized view",
								"Drop it, and create it again with USING paxos.");
	if (stmt->objtype != OBJECT_TABLE)
	{
		paxos_utility_try(u); /* says what is wrong */
		if (!stmt->missing_ok)
			paxos_object_is_gone();
		return;
	}
	become(u, alter);
}

/* With IF NOT EXISTS, the caller of a SECURITY DEFINER function could put a view of its own in that place. */
void
paxos_create_aside(CreateTableAsStmt *stmt)
{
	static uint32 n_tables = 0;

	stmt->objtype = OBJECT_TABLE;
	stmt->if_not_exists = false;
	stmt->into->viewQuery = NULL;
	stmt->into->accessMethod = pstrdup(DEFAULT_TABLE_ACCESS_METHOD);
	stmt->into->rel =
		makeRangeVar("pg_temp", psprintf("%s_%u", paxos_scratch_name("rows"), n_tables++), -1);
	stmt->into->rel->relpersistence = RELPERSISTENCE_TEMP;
}

/* Default privileges can withhold SELECT from the owner.  The hooks would count the GRANT as a local change. */
static void
make_readable(Oid relid, const char *name)
{
	List *parsed;

	if (pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) == ACLCHECK_OK)
		return;
	parsed = raw_parser(psprintf("GRANT SELECT ON %s TO CURRENT_USER", name), RAW_PARSE_DEFAULT);
	ExecuteGrantStmt(castNode(GrantStmt, linitial_node(RawStmt, parsed)->stmt));
	CommandCounterIncrement();
}

void
paxos_create_from(Oid source, const IntoClause *into, Oid nsp)
{
	RangeVar *target = makeRangeVar(paxos_schema_name(nsp), into->rel->relname, -1);
	const char *name = quote_qualified_identifier(target->schemaname, target->relname);
	const char *rows = quote_qualified_identifier(
		get_namespace_name_or_temp(get_rel_namespace(source)), get_rel_name(source));
	StringInfoData create;
	bool any = false;
	bool withheld;
	Oid relid;

	make_readable(source, rows);
	initStringInfo(&create);
	appendStringInfo(&create, "CREATE TABLE %s (LIKE %s) USING paxos", name, rows);
	paxos_deparse_reloptions(&create, "", source, &any);
	if (any)
		appendStringInfoChar(&create, ')');
	paxos_ddl_run_text(create.data);
	if (into->skipData)
		return;
	relid = paxos_created_relation(target);

	/* Default privileges can withhold INSERT from the owner, who needs none to create the table with rows. */
	withheld = pg_class_aclcheck(relid, GetUserId(), ACL_INSERT) != ACLCHECK_OK;
	if (withheld)
		paxos_ddl_run_text(psprintf("GRANT INSERT ON %s TO CURRENT_USER", name));
	paxos_insert_from_table(relid, source, psprintf("INSERT INTO %s SELECT * FROM %s", name, rows));
	if (withheld)
		paxos_ddl_run_text(psprintf("REVOKE INSERT ON %s FROM CURRENT_USER", name));
}

/* A transaction that has used temporary objects cannot be prepared.  If the session has no others, the query has used none. */
static void
drop_aside(Oid relid, bool had_used_any)
{
	Oid nsp = get_rel_namespace(relid);

	performDeletion(&(ObjectAddress){RelationRelationId, relid, 0}, DROP_RESTRICT,
					PERFORM_DELETION_INTERNAL);
	CommandCounterIncrement();
	if (!had_used_any && paxos_scan_dependencies_on(NamespaceRelationId, nsp, NULL) == NIL)
		MyXactFlags &= ~XACT_FLAGS_ACCESSEDTEMPNAMESPACE;
}

/*
 * In a transaction nothing has to be sent before the commit: the query runs once, into a temporary
 * table, and its rows are the transaction's like any others.
 */
static void
create_as_part(PaxosUtility *u, const IntoClause *into, Oid nsp)
{
	PaxosUtility local_u = *u;
	CreateTableAsStmt *copy = (CreateTableAsStmt *) paxos_utility_copy(&local_u);
	bool had_used_any = (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) != 0;
	Oid rows;

	paxos_create_aside(copy);
	paxos_utility_next(&local_u);
	CommandCounterIncrement();
	rows = paxos_created_relation(copy->into->rel);
	paxos_create_from(rows, into, nsp);
	drop_aside(rows, had_used_any);
}

/* The query has filled an ordinary table, which gives its name and its rows to the new one. */
static void
create_as_heavy(Oid filled, const IntoClause *into, Oid nsp)
{
	ObjectAddress object;

	paxos_ddl_continue_as_transaction();
	RenameRelationInternal(filled, paxos_scratch_name("rows"), true, false);
	CommandCounterIncrement();
	paxos_create_from(filled, into, nsp);
	ObjectAddressSet(object, RelationRelationId, filled);
	performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
	paxos_writeset_is_heavy();
}

static bool
create_as(PaxosUtility *u, void *arg)
{
	Becoming **to_ship = arg;
	CreateTableAsStmt *stmt = castNode(CreateTableAsStmt, u->pstmt->utilityStmt);
	PaxosUtility local_u = *u;
	IntoClause *into = stmt->into;
	Becoming *b;
	Oid nsp;
	Oid filled;
	int nest_level;

	nsp = RangeVarGetCreationNamespace(into->rel);
	paxos_ddl_check_into(into, nsp);
	paxos_ddl_begin_statement(u, "CREATE TABLE AS ... USING paxos");
	if (stmt->if_not_exists && OidIsValid(get_relname_relid(into->rel->relname, nsp)))
	{
		paxos_ddl_notice_exists(into->rel->relname);
		return true;
	}
	if (paxos_ddl_in_transaction)
	{
		paxos_events_note_sent(); /* the temporary table that takes the rows first fires nothing */
		create_as_part(u, into, nsp);
		return true;
	}
	b = begin(u, "CREATE TABLE AS ... USING paxos");

	/* What the query writes itself is not committed together with the table. */
	paxos_writeset_local();
	into = ((CreateTableAsStmt *) paxos_utility_copy(&local_u))->into;
	into->accessMethod = pstrdup(DEFAULT_TABLE_ACCESS_METHOD);

	/* Logical decoding is to see the rows once, when the statement takes effect.  They get a logged file then. */
	if (XLogLogicalInfoActive())
		into->rel->relpersistence = RELPERSISTENCE_UNLOGGED;
	nest_level = NewGUCNestLevel();
	(void) set_config_option("default_tablespace", "", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, ERROR, false);
	paxos_utility_next(&local_u);
	AtEOXact_GUC(true, nest_level);
	CommandCounterIncrement();
	filled = paxos_created_relation(makeRangeVar(paxos_schema_name(nsp), into->rel->relname, -1));
	b->made = true;
	look(b, filled);
	if (paxos_table_is_heavy(filled) && paxos_writeset_take_back_local())
	{
		create_as_heavy(filled, into, nsp);
		return true;
	}
	ask(b);
	mark(b);
	*to_ship = b;
	return true;
}

void
paxos_become_as(PaxosUtility *u)
{
	Becoming *none = NULL; /* a part of a transaction ships nothing */

	if (!paxos_unlogged_create(u, create_as, &none))
		become(u, create_as);
}
