/*
 * origin.c
 *	  Sequences of serial and identity columns: what can be changed about one - where it goes
 *	  on, and how many values a session takes at once - and how a column gets one after it
 *	  was made.
 *
 * An ordered sequence can be changed in any way.  Otherwise
 * each node has a sequence of its own for such a column, which counts in steps of
 * PAXOS_SEQUENCE_STEP from the node's id (ddl/apply/definition.c).  So a value that is given for
 * all of them means, on each, the first of its own that is not below; and what would
 * change the step, or end or turn around a sequence where another node's goes on, is
 * refused.  The statement travels as one about the column, for each node has named its
 * sequence by itself; also where the column is serial, which PostgreSQL would refuse.
 *
 * PostgreSQL checks the options in a trial on the sequence.  RENAME and COMMENT are in ddl/origin/rename.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/utility.h"
#include "command/command.h"
#include "convert/conversion_lock.h"
#include "convert/convertible.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "privileges/defaults.h"
#include "privileges/kept_privileges.h"
#include "sequences/alter.h"
#include "sequences/catalog.h"
#include "sequences/deparse.h"
#include "sequences/nextval.h"
#include "sequences/ordered_catalog.h"
#include "sequences/origin.h"
#include "tables/inheritance.h"
#include "tables/matview.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Options
 * ------------------------------------------------------------------
 */

/*
 * Does the option say what is so already?  Tools compare the catalog with their model, and
 * write back what differs: INCREMENT 1, where each node counts in steps of its own.
 */
static bool
is_so(const DefElem *e, const FormData_pg_sequence *s, bool ordered)
{
	bool given = e->arg != NULL;

	/* The defaults of its bounds depend on other options. */
	if (ordered && !given)
		return false;
	if (strcmp(e->defname, "increment") == 0)
		return defGetInt64((DefElem *) e) == s->seqincrement ||
			   (!ordered && defGetInt64((DefElem *) e) * PAXOS_SEQUENCE_STEP == s->seqincrement);
	if (strcmp(e->defname, "minvalue") == 0)
		return s->seqmin == (given ? defGetInt64((DefElem *) e) : 1);
	if (strcmp(e->defname, "maxvalue") == 0)
		return s->seqmax ==
			   (given ? defGetInt64((DefElem *) e) : paxos_sequence_last_of_type(s->seqtypid));
	if (strcmp(e->defname, "cycle") == 0)
		return given && boolVal(e->arg) == s->seqcycle;
	if (strcmp(e->defname, "as") == 0)
		return typenameTypeId(NULL, defGetTypeName((DefElem *) e)) == s->seqtypid;
	return false;
}

List *
paxos_sequence_others(Oid sequence, const List *options)
{
	FormData_pg_sequence current = paxos_sequence_options(sequence);
	bool ordered = paxos_is_ordered(sequence);
	List *others = NIL;
	ListCell *lc;

	foreach (lc, options)
	{
		if (!is_so(lfirst_node(DefElem, lc), &current, ordered))
			others = lappend(others, lfirst(lc));
	}

	/* A new type would change the bounds that are not named. */
	return ordered && paxos_option_of(others, "as") != NULL ? list_copy(options) : others;
}

/* One option as ALTER SEQUENCE takes it. */
static char *
deparse_option(const PaxosAlter *s, DefElem *e)
{
	if (strcmp(e->defname, "cycle") == 0)
		return boolVal(e->arg) ? "CYCLE" : "NO CYCLE";
	if (strcmp(e->defname, "as") == 0)
		return psprintf("AS %s", format_type_be(typenameTypeId(NULL, defGetTypeName(e))));
	if (e->arg == NULL)
		return strcmp(e->defname, "restart") == 0 ? "RESTART" : psprintf("NO %s", e->defname);
	if (!IsA(e->arg, Integer) && !IsA(e->arg, Float))
		paxos_refuse(s->table, "this change of a sequence", NULL);
	return psprintf("%s " INT64_FORMAT, e->defname, defGetInt64(e));
}

/* What PostgreSQL would accept, but an interleaved sequence cannot have. */
static void
check_interleaved(const PaxosAlter *s, Oid sequence, DefElem *e, bool alone)
{
	FormData_pg_sequence current = paxos_sequence_options(sequence);

	if (strcmp(e->defname, "as") == 0 && alone)
	{
		if (current.seqmax > paxos_sequence_last_of_type(typenameTypeId(NULL, defGetTypeName(e))))
			paxos_refuse(s->table, "a smaller type of a sequence", NULL);
	}
	else if (strcmp(e->defname, "start") == 0 || strcmp(e->defname, "restart") == 0)
	{
		/* Every node must have a value left. */
		if (e->arg != NULL && !paxos_sequence_leaves_room(defGetInt64(e), current.seqmax))
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("%s value (" INT64_FORMAT
								   ") cannot be greater than MAXVALUE (" INT64_FORMAT ") less %d",
								   strcmp(e->defname, "start") == 0 ? "START" : "RESTART",
								   defGetInt64(e), current.seqmax, PAXOS_SEQUENCE_STEP)));
	}
	else if (strcmp(e->defname, "cache") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("this change of a sequence is not supported on consensus table \"%s\"",
						s->name),
				 errdetail("Each node's sequence counts in steps of %d, so that no two nodes "
						   "draw the same value; RESTART, START and CACHE can be changed.",
						   PAXOS_SEQUENCE_STEP)));
}

typedef struct Change
{
	Oid sequence;
	List *options;
} Change;

static void
try_change(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	const Change *change = arg;
	TypeName *type = (TypeName *) paxos_option_of(change->options, "as");

	if (type != NULL && !paxos_is_ordered(change->sequence)) /* as at the slot */
		paxos_sequence_fit_type(change->sequence, typenameTypeId(NULL, type));
	paxos_sequence_alter(change->sequence, change->options);
	if (!paxos_ddl_in_transaction)
		paxos_sequence_unlock(&(ObjectAddress){RelationRelationId, change->sequence, 0});
}

static bool
changes_bounds(const List *options)
{
	ListCell *lc;

	foreach (lc, options)
	{
		const char *name = lfirst_node(DefElem, lc)->defname;

		if (strcmp(name, "minvalue") == 0 || strcmp(name, "maxvalue") == 0 ||
			strcmp(name, "as") == 0)
			return true;
	}
	return false;
}

/* PostgreSQL compares the position with new bounds, but that in this node's relation need not be the cluster's. */
static DefElem *
restart_for_trial(Oid sequence, List *options)
{
	px_sequence_position position;

	if (!paxos_is_ordered(sequence) || !changes_bounds(options))
		return makeDefElem("restart", NULL, -1);
	if (!paxos_ordered_position(sequence, &position))
		position = paxos_sequence_position(sequence);
	return makeDefElem("restart", (Node *) makeFloat(psprintf(INT64_FORMAT, position.value)), -1);
}

/*
 * ALTER SEQUENCE of a column's sequence, and what ALTER TABLE says of it.  The command is ALTER SEQUENCE schema.table.column,
 * or ALTER TABLE if each node has to round its values.
 */
static bool
alter_sequence(PaxosAlter *s, AttrNumber attnum, Oid sequence, const List *options, CommandTag tag)
{
	Change change = {sequence};
	bool ordered = paxos_is_ordered(sequence);
	bool restarts = false;
	bool rounded;
	ListCell *lc;

	paxos_ddl_check_owner(s->table);
	change.options = paxos_sequence_others(sequence, options);
	if (change.options == NIL)
		return paxos_alter_nothing(s, tag);
	if (paxos_is_former_serial(sequence))
		paxos_refuse(s->table, "altering a second sequence of an identity column",
					 "Drop it instead.");
	rounded = !ordered && paxos_option_of(change.options, "as") == NULL;
	appendStringInfo(&s->sql, rounded ? "ALTER TABLE %s ALTER COLUMN %s" : "ALTER SEQUENCE %s.%s",
					 paxos_alter_qualified(s),
					 quote_identifier(get_attname(s->table, attnum, false)));
	foreach (lc, change.options)
	{
		DefElem *e = lfirst_node(DefElem, lc);
		bool is_restart = strcmp(e->defname, "restart") == 0;

		if (!ordered)
			check_interleaved(s, sequence, e, list_length(change.options) == 1);
		appendStringInfo(&s->sql, " %s%s", rounded && !is_restart ? "SET " : "",
						 deparse_option(s, e));
		restarts |= is_restart;
	}

	if (!restarts)
		change.options = lappend(change.options, restart_for_trial(sequence, change.options));
	return paxos_alter_try(s, AccessExclusiveLock, false, try_change, &change) &&
		   paxos_alter_send(s, tag);
}

static bool
alter_own_sequence(PaxosUtility *u, AlterSeqStmt *stmt, Oid table, Oid sequence)
{
	PaxosAlter s;
	Oid owner;
	int32 column;

	if (!paxos_alter_begin(&s, u, table, sequence, "ALTER SEQUENCE of a consensus table"))
		return false;
	if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &owner, &column) &&
		!sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &owner, &column))
		return false;
	return alter_sequence(&s, (AttrNumber) column, sequence, stmt->options, CMDTAG_ALTER_SEQUENCE);
}

bool
paxos_sequence_alter_identity(PaxosAlter *s, const AlterTableCmd *cmd)
{
	AttrNumber attnum = get_attnum(s->table, cmd->name);
	Oid sequence = paxos_ddl_sequence_of(s->table, attnum);

	if (!paxos_is_identity_sequence(sequence))
	{
		paxos_utility_try(s->u); /* says what is wrong */
		paxos_object_is_gone();
	}
	return alter_sequence(s, attnum, sequence, castNode(List, cmd->def), CMDTAG_ALTER_TABLE);
}

/* ------------------------------------------------------------------
 * A column becomes serial, in the three statements that pg_dump makes of it
 * ------------------------------------------------------------------
 *
 * CREATE SEQUENCE is this node's alone.  ALTER SEQUENCE ... OWNED BY makes the column what
 * "serial" is: at the slot every node gives it a sequence of its own, and the default.
 * While a dump is restored, the default is left to the SET DEFAULT that follows.
 */

static bool
owned_by_column(Oid sequence, Oid table, const char *column)
{
	Oid owner;
	int32 attnum;

	return OidIsValid(sequence) && get_rel_relkind(sequence) == RELKIND_SEQUENCE &&
		   sequenceIsOwned(sequence, DEPENDENCY_AUTO, &owner, &attnum) && owner == table &&
		   attnum == get_attnum(table, column);
}

static bool
is_partitioned_or_partition(Oid table)
{
	return get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE || get_rel_relispartition(table);
}

static Form_pg_attribute
column_named(Oid table, const char *column)
{
	HeapTuple tuple = SearchSysCacheCopyAttName(table, column);

	if (!HeapTupleIsValid(tuple))
		paxos_object_is_gone();
	return (Form_pg_attribute) GETSTRUCT(tuple);
}

/* A column that is not like "serial" has its default set late in a snapshot. */
static bool
may_draw(Oid table, const FormData_pg_attribute *att)
{
	Oid type = getBaseType(att->atttypid);

	return att->attidentity == '\0' && att->attgenerated == '\0' && !paxos_is_matview(table) &&
		   (paxos_is_serial_like(att) || ((type == INT2OID || type == INT4OID || type == INT8OID) &&
										  !is_partitioned_or_partition(table)));
}

/* The column's default if that draws from the sequence already. */
static Oid
default_drawing_from(Oid table, AttrNumber attnum, Oid sequence)
{
	Relation rel = table_open(table, AccessShareLock);
	bool draws = paxos_default_sequence(rel, attnum) == sequence;

	table_close(rel, AccessShareLock);
	return draws ? GetAttrDefaultOid(table, attnum) : InvalidOid;
}

/* Does OWNED BY leave the column without a default?  A dump sets it by itself, if there is one. */
static bool
default_comes_later(const PaxosAlter *s, const FormData_pg_attribute *att)
{
	return !att->atthasdef && !is_partitioned_or_partition(s->table) &&
		   (paxos_restoring() || !paxos_is_serial_like(att));
}

static void
check_may_own(const PaxosAlter *s, Oid sequence, const char *column)
{
	Form_pg_attribute att = column_named(s->table, column);
	FormData_pg_attribute as_needed = *att;
	Oid own_default =
		att->atthasdef ? default_drawing_from(s->table, att->attnum, sequence) : InvalidOid;

	if (!paxos_ddl_may_take_sequence(sequence, s->owner, own_default))
		paxos_refuse(
			s->table, "owning such a sequence",
			"It must be logged, owned and used by nothing else, and have no INCREMENT, CYCLE or "
			"small MAXVALUE.");
	paxos_require_convertible(sequence, ERRCODE_FEATURE_NOT_SUPPORTED);

	/* A dump has no default for a column that has lost NOT NULL. */
	as_needed.attnotnull |= paxos_restoring() && default_comes_later(s, att);
	if ((att->atthasdef && !OidIsValid(own_default)) ||
		OidIsValid(paxos_nearest_sequence(s->table, column)) || !may_draw(s->table, &as_needed))
		paxos_refuse(s->table, "a sequence of a column that cannot become serial",
					 "The column must be of an integer type, and have no other default and no "
					 "sequence yet.");
}

/*
 * The other nodes create the column's sequence with default options.  Give them those of the local
 * sequence that it is made from, its position and its privileges.
 */
static void
append_options(PaxosAlter *s, const char *column, Oid sequence)
{
	FormData_pg_sequence options = paxos_sequence_options(sequence);
	int64 next = paxos_sequence_next(sequence);
	ListCell *lc;

	appendStringInfo(&s->sql, "; %s",
					 paxos_deparse_sequence_options(paxos_alter_qualified(s), column, sequence));
	if (next != options.seqstart)
		appendStringInfo(&s->sql, " WITH " INT64_FORMAT,
						 paxos_ordered_or_to_be(sequence)
							 ? Max(Min(next, options.seqmax), options.seqmin)
							 : Min(next, options.seqmax - PAXOS_SEQUENCE_STEP));
	paxos_default_privileges_send(&s->op, OBJECT_SEQUENCE, s->owner, s->nsp);
	foreach (lc, paxos_kept_sequence_privileges(sequence, column))
		appendStringInfo(&s->sql, "; %s", (char *) lfirst(lc));
}

/* At the slot it is known by this form that the column's own sequence is meant. */
static bool
make_serial(PaxosAlter *s, const char *column, Oid sequence, bool recurse, CommandTag tag)
{
	char *name = quote_qualified_identifier(s->schema, paxos_relation_name(sequence));
	Form_pg_attribute att = column_named(s->table, column);
	char *alter = psprintf("ALTER TABLE %s%s ALTER COLUMN %s", recurse ? "" : "ONLY ",
						   paxos_alter_qualified(s), quote_identifier(column));

	/* A node takes the sequence only if nothing uses it. */
	if (tag == CMDTAG_ALTER_SEQUENCE && att->atthasdef)
		appendStringInfo(&s->sql, "%s DROP DEFAULT; ", alter);
	appendStringInfo(&s->sql, "%s SET DEFAULT nextval(%s::pg_catalog.regclass)", alter,
					 quote_literal_cstr(name));
	s->op.flags |= PAXOS_DDL_AS_OWNER;

	/* One of all nodes is the column's from then on (ddl/apply/alter.c). */
	if (paxos_object_id(RelationRelationId, sequence) != 0)
	{
		paxos_object_need(&s->op, paxos_object_id(RelationRelationId, sequence));
		s->op.flags |= PAXOS_DDL_REPLACE;
	}
	else if (!OidIsValid(paxos_consensus_owner(sequence)))
	{
		paxos_conversion_lock_grants(list_make1_oid(sequence));
		append_options(s, column, sequence);
		s->op.names_in = s->nsp;
		paxos_ddl_ask_target_schemas(&s->op);
	}
	if (tag == CMDTAG_ALTER_SEQUENCE && default_comes_later(s, att))
		appendStringInfo(&s->sql, "; %s DROP DEFAULT", alter);
	return paxos_alter_send(s, tag);
}

static void
try_owned_by(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterSeqStmt *stmt = castNode(AlterSeqStmt, u->pstmt->utilityStmt);

	s->effect = paxos_effect_of(u);
	if (!owned_by_column(*(Oid *) arg, s->table, strVal(llast(paxos_owned_by(stmt->options)))))
		paxos_object_is_gone();
}

static bool
own_sequence(PaxosUtility *u, AlterSeqStmt *stmt, Oid table, Oid sequence, const char *column)
{
	PaxosAlter s;

	if (!paxos_alter_begin(&s, u, table, table, "ALTER SEQUENCE OWNED BY a consensus table"))
		return false;
	paxos_ddl_check_owner(table);
	if (list_length(stmt->options) != 1)
		paxos_refuse(table, "OWNED BY together with other options", "Use a separate statement.");
	if (!paxos_alter_try(&s, AccessExclusiveLock, false, try_owned_by, &sequence))
		return false;
	check_may_own(&s, sequence, column);

	/* The partitions get the default, too.  A command that listed them could have no statement about the sequence. */
	if (is_partitioned_or_partition(table))
	{
		PaxosDdlOp tree = {0};

		paxos_tree_add(&tree, table, true);
		paxos_tree_check_owners(&tree, s.owner);
	}
	return make_serial(&s, column, sequence, is_partitioned_or_partition(table),
					   CMDTAG_ALTER_SEQUENCE);
}

static bool
names_other_schema(const FuncCall *call)
{
	int n = list_length(call->funcname);

	return n > 1 && strcmp(strVal(list_nth(call->funcname, n - 2)), "pg_catalog") != 0;
}

Oid
paxos_sequence_made_default(Oid table, const AlterTableCmd *cmd)
{
	Oid sequence = paxos_ddl_sequence_drawn_from(cmd->def);

	return OidIsValid(sequence) && !names_other_schema(castNode(FuncCall, cmd->def)) &&
				   sequence == paxos_nearest_sequence(table, cmd->name) &&
				   owned_by_column(sequence, paxos_consensus_owner(sequence), cmd->name)
			   ? sequence
			   : InvalidOid;
}

bool
paxos_sequence_set_default(PaxosAlter *s, const char *column, Oid sequence, bool recurse)
{
	ListCell *lc;

	paxos_ddl_check_owner(s->table);
	if (recurse && paxos_in_tree(s->table))
	{
		paxos_tree_add(&s->op, s->table, true);
		paxos_tree_check_owners(&s->op, s->owner);
	}
	foreach (lc, recurse ? find_all_inheritors(s->table, NoLock, NULL) : list_make1_oid(s->table))
	{
		if (!may_draw(lfirst_oid(lc), column_named(lfirst_oid(lc), column)))
			paxos_refuse(lfirst_oid(lc),
						 "a default from a sequence for a column that is not a plain integer",
						 "In a partitioned table it must also be NOT NULL.");
	}
	return make_serial(s, column, sequence, recurse, CMDTAG_ALTER_TABLE);
}

/* ------------------------------------------------------------------
 * ALTER SEQUENCE
 * ------------------------------------------------------------------
 */

/* '*ours': the sequence is of a consensus table, or is to be. */
static bool
attempt(PaxosUtility *u, void *arg)
{
	AlterSeqStmt *stmt = castNode(AlterSeqStmt, u->pstmt->utilityStmt);
	bool *ours = arg;
	List *owned_by = paxos_owned_by(stmt->options);
	Oid table = paxos_owned_by_table(owned_by);
	Oid sequence = RangeVarGetRelid(stmt->sequence, NoLock, true);
	Oid owner = OidIsValid(sequence) ? paxos_consensus_owner(sequence) : InvalidOid;

	*ours = true;
	if (OidIsValid(owner) && get_rel_relkind(sequence) == RELKIND_SEQUENCE)
		return alter_own_sequence(u, stmt, owner, sequence);
	if (OidIsValid(table) && paxos_is_consensus_table(table) && OidIsValid(sequence))
		return own_sequence(u, stmt, table, sequence, strVal(llast(owned_by)));
	*ours = false;
	return true;
}

bool
paxos_sequence_statement(PaxosUtility *u)
{
	bool ours = false;

	paxos_ddl_until_done(u, attempt, &ours);
	return ours;
}

/* ------------------------------------------------------------------
 * DROP SEQUENCE
 * ------------------------------------------------------------------
 */

/* The first of the sequences named that belongs to a consensus table. */
static Oid
first_of_a_column(const DropStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		Oid relid = RangeVarGetRelid(makeRangeVarFromNameList(lfirst(lc)), NoLock, true);

		if (get_rel_relkind(relid) == RELKIND_SEQUENCE && OidIsValid(paxos_consensus_owner(relid)))
			return relid;
	}
	return InvalidOid;
}

static void
try_drop(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	s->effect = paxos_effect_of(u);
}

static bool
attempt_drop(PaxosUtility *u, void *arg)
{
	DropStmt *stmt = castNode(DropStmt, u->pstmt->utilityStmt);
	Oid sequence = first_of_a_column(stmt);
	Oid table = OidIsValid(sequence) ? paxos_consensus_owner(sequence) : InvalidOid;
	ObjectAddress address = {RelationRelationId, sequence, 0};
	bool *ours = arg;
	PaxosAlter s;

	*ours = OidIsValid(table);
	if (!*ours)
		return true;
	if (list_length(stmt->objects) > 1)
		paxos_refuse(table, "dropping the sequence of a column together with others",
					 "Drop them one by one.");
	if (!paxos_alter_begin(&s, u, table, sequence, "DROP SEQUENCE of a consensus table"))
		return false;
	paxos_ddl_check_may_drop(sequence, OBJECT_SEQUENCE);

	if (!paxos_alter_try(&s, AccessExclusiveLock, true, try_drop, NULL))
		return false;

	/* Other tables can use it, too.  The statement itself is about the first table. */
	paxos_tree_add(&s.op, table, true);
	paxos_tree_add_dropped(&s.op, s.effect);
	s.op.flags &= ~PAXOS_DDL_TREE;
	if (!paxos_effect_has_dropped(s.effect, &address) || !paxos_effect_is_current(s.effect))
	{
		UnlockRelationOid(table, AccessShareLock);
		return false;
	}
	appendStringInfo(&s.sql, "DROP SEQUENCE %s%s",
					 quote_identifier(paxos_ddl_column_of_sequence(sequence)),
					 stmt->behavior == DROP_CASCADE ? " CASCADE" : "");
	return paxos_alter_send(&s, CMDTAG_DROP_SEQUENCE);
}

bool
paxos_sequence_drop_statement(PaxosUtility *u)
{
	bool ours = false;

	if (castNode(DropStmt, u->pstmt->utilityStmt)->removeType == OBJECT_SEQUENCE)
		paxos_ddl_until_done(u, attempt_drop, &ours);
	return ours;
}
