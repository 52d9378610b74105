/*
 * definition.c
 *	  Statements through the log at their slot, in the learner; and tables as a
 *	  snapshot brings them.
 *
 * A statement is carried out on every node as the owner the user would get, under
 * fixed settings, and paxos.tables learns the number of a new table: slot and
 * position, so the same everywhere (apply/open_table.h).  A table is then known by this
 * number: renaming a schema here or there changes nothing.  What the replicated
 * catalogue decides - the name is that of another consensus table, the table is
 * gone - is marked with paxos_err_decided() and becomes the result; a schema or role
 * that is missing on this node, or a local table in the way, is trouble of this node:
 * the slot is tried again until somebody has put it right (protocol.md § 6).
 *
 * Serial and identity columns get a sequence on each node that counts in steps
 * of PAXOS_SEQUENCE_STEP from the node's id, unless the command makes it ordered.
 *
 * In a transaction that changes definitions a session does the same, on its own node, before there
 * is a slot (ddl/origin/transaction.c).  It waits for locks where the learner ends who has them.
 *
 * State: the current command; what a crash interrupts is rolled back with the slot's transaction.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "commands/sequence.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parser.h"
#include "storage/ipc.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "apply/execution.h"
#include "apply/write_set.h"
#include "base/address_list.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "convert/access_method.h"
#include "convert/apply.h"
#include "convert/fill.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/create_table.h"
#include "ddl/apply/definition.h"
#include "ddl/apply/drop_events.h"
#include "ddl/apply/dropped.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/apply/names.h"
#include "ddl/apply/not_null.h"
#include "ddl/apply/not_null_older.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/target_schema.h"
#include "ddl/apply/temporary_schema.h"
#include "ddl/apply/trigger.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/impostor.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/table.h"
#include "extensions/dependency.h"
#include "feed/apply.h"
#include "feed/record.h"
#include "gate/apply.h"
#include "indexes/pending_apply.h"
#include "privileges/defaults.h"
#include "replicated/database.h"
#include "replicated/parts.h"
#include "replicated/watermark.h"
#include "roles/apply.h"
#include "roles/replicated.h"
#include "sequences/apply.h"
#include "sequences/catalog.h"
#include "sequences/follow.h"
#include "sequences/ordered_apply.h"
#include "sequences/ordered_catalog.h"
#include "sequences/owned_apply.h"
#include "session/queue.h"
#include "session/yield.h"
#include "table_locks/ddl_locks.h"
#include "tables/acl.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/own_triggers.h"
#include "tables/pending_index.h"
#include "tables/table.h"

/* The command that is being executed. */
static const PaxosDdlOp *current = NULL;
static bool drops_unlisted_table = false;

/* Never returns. */
static void refuse_rows(IndexStmt *stmt, ErrorData *error) pg_attribute_noreturn();

/* A superuser has the privileges of every role, but does not mean an ordinary role's table. */
static bool
is_table_of(Oid relid, Oid owner)
{
	return superuser_arg(owner) ? paxos_belongs_to_superuser(RelationRelationId, relid)
								: PaxosOwnsRelation(relid, owner);
}

/*
 * An empty partitioned table of this node's own, as it stands where the statement was
 * issued, makes room for the consensus table (ddl/origin/partition.c).
 */
static void
give_way(const char *name, Oid nsp, Oid owner)
{
	Oid relid = paxos_ddl_holder_of_name(name, nsp);
	ObjectAddress object;
	ListCell *lc;

	if (!OidIsValid(relid) || get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE ||
		paxos_is_consensus_table(relid) || !is_table_of(relid, owner) ||
		!paxos_lock_for_apply(relid, AccessExclusiveLock))
		return;

	/* It can have changed until it was locked. */
	if (get_relname_relid(name, nsp) != relid || !is_table_of(relid, owner) ||
		find_inheritance_children(relid, NoLock) != NIL)
		return;
	foreach (lc, getOwnedSequences(relid))
		(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
	ObjectAddressSet(object, RelationRelationId, relid);
	performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	CommandCounterIncrement();
}

/* A converted table has its privileges in the command.  The default ones can have changed while its rows were sent. */
static void
undo_default_privileges(Oid table)
{
	ListCell *lc;

	foreach (lc, lcons_oid(table, getOwnedSequences(table)))
		paxos_acl_reset(&(ObjectAddress){RelationRelationId, lfirst_oid(lc), 0});
}

static void
give_origins_privileges(const PaxosDdlOp *op, Oid table)
{
	ListCell *lc;

	foreach (lc, lcons_oid(table, getOwnedSequences(table)))
		(void) paxos_privileges_apply(op,
									  lfirst_oid(lc) == table ? PAXOS_OPTION_PRIVILEGES
															  : PAXOS_OPTION_SEQUENCE_PRIVILEGES,
									  &(ObjectAddress){RelationRelationId, lfirst_oid(lc), 0});
}

/*
 * The names that CREATE TABLE takes: its own, and those of its indexes.  Another statement
 * may have taken one since this one was tried.  What other consensus tables have is
 * looked for first: that is what all nodes see.
 */
static void
check_names(const List *statements, Oid nsp, Oid mine)
{
	CreateStmt *stmt = castNode(CreateStmt, linitial_node(RawStmt, statements)->stmt);
	List *names = list_make1(stmt->relation->relname);
	ListCell *lc;

	foreach (lc, stmt->tableElts)
	{
		Constraint *c = lfirst(lc);

		if (IsA(c, Constraint) && c->conname != NULL && paxos_ddl_has_index(c))
			names = lappend(names, c->conname);
	}
	foreach (lc, statements)
	{
		IndexStmt *index = (IndexStmt *) lfirst_node(RawStmt, lc)->stmt;

		if (IsA(index, IndexStmt))
			names = lappend(names, index->idxname);
	}
	for (int pass = 0; pass < 2; pass++)
	{
		foreach (lc, names)
		{
			Oid existing = get_relname_relid(lfirst(lc), nsp);

			if (OidIsValid(existing) && paxos_consensus_owner(existing) == mine && OidIsValid(mine))
				continue;
			existing = paxos_ddl_holder_of_name(lfirst(lc), nsp);
			if (OidIsValid(existing) && (pass == 1 || paxos_ddl_is_known(existing)))
				paxos_ddl_name_taken(lfirst(lc), existing);
		}
	}
}

static void
run_as(Node *stmt, const char *sql, Oid role)
{
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(role,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	if (IsA(stmt, CreateStmt))
		(void) paxos_create_table((CreateStmt *) stmt, sql);
	else
		paxos_ddl_run_statement(stmt, sql);
	SetUserIdAndSecContext(user, security);
}

/*
 * CREATE TABLE, then a foreign key for each of op->table_ids, then what else belongs to
 * the table.  Its rows may have come before; on the node from which they come it is there,
 * as this node's own, and keeps what it has.
 */
static void
apply_create_table(const PaxosDdlOp *op, int64 table_id, const PaxosReplicated *r, px_node origin)
{
	List *statements = raw_parser(op->sql, RAW_PARSE_DEFAULT);
	CreateStmt *stmt = castNode(CreateStmt, linitial_node(RawStmt, statements)->stmt);
	bool filled = (op->flags & PAXOS_DDL_ROWS) != 0;
	Oid mine = InvalidOid;
	bool again = false;
	Oid nsp;
	Oid owner;
	Oid existing;
	Oid relid;
	ListCell *lc;

	if (filled && !paxos_part_complete(r, origin, op->parts_of, op->n_parts))
		ereport(ERROR,
				(errcode(ERRCODE_OPERATOR_INTERVENTION),
				 errmsg("the rows sent for table \"%s\" were discarded", stmt->relation->relname),
				 errdetail("The paxos proposer of the sending node was restarted, or the "
						   "transfer took too long."),
				 paxos_err_decided()));
	if (filled && origin == paxos_shared->node_id)
		mine = paxos_becoming_of(op->parts_of);
	nsp = paxos_ddl_schema_here(op->schema);
	if (OidIsValid(mine) && get_rel_namespace(mine) != nsp)
		paxos_ddl_name_differs("schema", op->schema);
	owner = paxos_ddl_role_here(op->owner);
	if (stmt->if_not_exists && !OidIsValid(mine))
	{
		existing = paxos_ddl_holder_of_name(stmt->relation->relname, nsp);
		if (OidIsValid(existing) && paxos_table_id(existing) != 0)
		{
			/* The further steps of a transaction would be about that table, which can be another role's. */
			if (!paxos_applying)
				ereport(ERROR,
						(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						 errmsg("table \"%s\" was created concurrently", stmt->relation->relname),
						 errhint("The transaction might succeed if retried.")));
			return;
		}
	}
	if ((op->flags & PAXOS_DDL_TREE) != 0 && op->n_tables == 0)
		give_way(stmt->relation->relname, nsp, owner);
	check_names(statements, nsp, mine);

	if (OidIsValid(mine))
	{
		relid = mine;
		again = get_rel_persistence(relid) == RELPERSISTENCE_PERMANENT; /* convert/become.c */
		paxos_ddl_empty(relid);
		paxos_ddl_lock_parts(relid);
		paxos_becoming_done(relid);
	}
	else
	{
		paxos_ddl_only_create((Node *) stmt);
		run_as((Node *) stmt, op->sql, owner);
		relid = get_relname_relid(stmt->relation->relname, nsp);
		if (filled)
			paxos_add_null_defaults(stmt, relid, op->sql);
		if (filled && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
			undo_default_privileges(relid);
		give_origins_privileges(op, relid);
		paxos_ddl_drop_holes(paxos_schema_name(nsp), relid);
		if (paxos_ddl_option(op, PAXOS_OPTION_POSTGRES) != NULL)
			paxos_not_null_make_way(relid, op->sql);
		if (stmt->partspec == NULL)
			paxos_backstop_create(relid);
	}
	foreach (lc, getOwnedSequences(relid))
		paxos_sequence_adopt_column(lfirst_oid(lc), true);
	paxos_ddl_record_table(table_id, relid, 0);
	CommandCounterIncrement();
	if (filled)
	{
		paxos_fill_table(relid, again, r, origin, op->parts_of, op->n_parts);
		paxos_part_finish(r, origin, op->parts_of);
	}
	if ((op->flags & PAXOS_DDL_TREE) != 0)
	{
		(void) paxos_alter_run(op, list_delete_first(statements), relid);
		return;
	}
	paxos_fkey_apply(op, list_copy_tail(list_truncate(list_copy(statements), op->n_tables + 1), 1),
					 relid);
	for_each_from(lc, statements, op->n_tables + 1)
	{
		Node *rest = lfirst_node(RawStmt, lc)->stmt;

		if (paxos_sequence_apply(rest, relid) || OidIsValid(mine))
			continue;
		if (IsA(rest, GrantStmt))
			paxos_sequence_bind_grant((GrantStmt *) rest, relid);
		run_as(rest, op->sql, owner);
	}
	if (filled)
		paxos_follow_table(relid);
	CacheInvalidateRelcacheByRelid(relid);
}

/*
 * It counts one by one again, above what all nodes have drawn: the values of the others are
 * among the rows.
 */
static void
gather_sequence(Oid sequence, Oid relid)
{
	AlterSeqStmt *stmt = makeNode(AlterSeqStmt);
	FormData_pg_sequence options;
	char *next = NULL;
	Oid table;
	Oid type;
	int32 column;
	int64 min;

	stmt->sequence = paxos_range_var(sequence);
	stmt->for_identity = sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &table, &column);
	if (!stmt->for_identity && !sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column))
		return;
	type = get_atttype(relid, (AttrNumber) column);
	if (type == INT2OID || type == INT4OID || type == INT8OID)
		next = paxos_ddl_next_value(relid, (AttrNumber) column, sequence);
	options = paxos_sequence_options(sequence);
	min = paxos_version_of_statement() >= PAXOS_VERSION_1_2 ? options.seqmin : PG_INT64_MIN;
	stmt->options = list_make1(makeDefElem("increment", (Node *) makeInteger(1), -1));

	/* The value differs between nodes, so it must not make the command fail. */
	if (next != NULL && strtoi64(next, NULL, 10) >= min &&
		strtoi64(next, NULL, 10) <= options.seqmax)
		stmt->options =
			lappend(stmt->options, makeDefElem("restart", (Node *) makeFloat(next), -1));
	AlterSequence(make_parsestate(NULL), stmt);
	CommandCounterIncrement();
}

/*
 * Every node keeps its copy, as an ordinary table of its own, with the rows that it has at
 * this slot.
 */
static void
apply_leave(const PaxosDdlOp *op)
{
	Oid relid = paxos_table_relid(op->table_ids[0]);
	ListCell *lc;

	paxos_ddl_lock_parts(relid);
	if (paxos_fkey_any(relid))
		ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
						errmsg("table \"%s\" has foreign keys to or from consensus tables",
							   get_rel_name(relid)),
						paxos_err_decided()));
	paxos_object_check_leave(relid, true, paxos_version_of_statement());
	foreach (lc, getOwnedSequences(relid))
	{
		if (paxos_is_ordered(lfirst_oid(lc)))
			paxos_ordered_end(lfirst_oid(lc));
		else
			gather_sequence(lfirst_oid(lc), relid);
	}
	paxos_ddl_forget_table(op->table_ids[0], relid);
	CommandCounterIncrement();
	paxos_method_heap(relid);
}

/*
 * The rows do not allow the index.  Which row is met first, and so which of
 * several errors comes up, depends on the order of rows on this node's disk:
 * what every node answers must not.
 */
static void
refuse_rows(IndexStmt *stmt, ErrorData *error)
{
	bool plain = stmt->whereClause == NULL;
	ListCell *lc;

	if (paxos_error_of_catalogs(error))
		ReThrowError(error);
	foreach (lc, stmt->indexParams)
	{
		if (lfirst_node(IndexElem, lc)->expr != NULL)
			plain = false;
	}
	ereport(ERROR, (errcode(!plain         ? ERRCODE_DATA_EXCEPTION
							: stmt->unique ? ERRCODE_UNIQUE_VIOLATION
										   : ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					errmsg("the rows of table \"%s\" do not allow index \"%s\"",
						   stmt->relation->relname, stmt->idxname),
					errdetail("%s.", error->message)));
}

static void
apply_create_index(const PaxosDdlOp *op)
{
	IndexStmt *stmt = (IndexStmt *) paxos_ddl_parse_one(op->sql, T_IndexStmt);
	Oid table;
	Oid nsp;
	Oid existing;
	Oid owner;
	Oid user;
	int security;

	table = op->n_tables == 1 ? paxos_ddl_lock_table(op->table_ids[0], ShareLock) : InvalidOid;
	if (!OidIsValid(table))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
						errmsg("table \"%s\" does not exist", stmt->relation->relname),
						paxos_err_decided()));
	nsp = get_rel_namespace(table);
	existing = paxos_ddl_holder_of_name(stmt->idxname, nsp);
	if (OidIsValid(existing))
	{
		if (stmt->if_not_exists && OidIsValid(paxos_consensus_owner(existing)))
			return;
		paxos_ddl_name_taken(stmt->idxname, existing);
	}

	if (paxos_pending_adopt(op, table, stmt->idxname))
		return;
	stmt->concurrent = false;
	paxos_ddl_only_create((Node *) stmt);

	/* By the name it has here: another node may call the schema otherwise. */
	stmt->relation = makeRangeVar(paxos_schema_name(nsp), paxos_relation_name(table), -1);

	/* The nodes that have built it concurrently accept it now, even if its owner has lost a privilege or its name since. */
	owner = paxos_ddl_option(op, PAXOS_OPTION_BUILT_AS) != NULL ? BOOTSTRAP_SUPERUSERID
																: paxos_ddl_role_here(op->owner);
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(owner,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	PG_TRY();
	{
		paxos_ddl_run_statement((Node *) stmt, op->sql);
	}
	PG_CATCH();
	{
		ErrorData *error;

		/* With users' code the origin is alone in meeting the error, so it need not be the same on all nodes. */
		if (op->runs_code || !paxos_ddl_is_data_error())
			PG_RE_THROW();
		MemoryContextSwitchTo(TopTransactionContext);
		error = CopyErrorData();
		FlushErrorState();
		refuse_rows(stmt, error);
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
	CacheInvalidateRelcacheByRelid(table);
}

/*
 * The tables at the other ends of foreign keys that have ended.  What was tried on them as
 * they were (RENAME CONSTRAINT, say) would fail at its slot, and hold up every node.
 */
static void
note_partners_altered(List *partners, int64 altered)
{
	ListCell *lc;

	foreach (lc, partners)
	{
		int64 table_id = paxos_table_id(lfirst_oid(lc));

		if (table_id != 0)
			paxos_ddl_note_altered(table_id, lfirst_oid(lc), altered);
	}
}

/* Locks what goes with a table, and adds the tables at the other end of its foreign keys to 'partners'. */
static List *
lock_dropped_table(List *partners, Oid relid)
{
	List *all;
	ListCell *lc;

	paxos_ddl_lock_parts(relid);
	foreach (lc, paxos_fkey_own_partners(relid))
		(void) paxos_lock_for_ddl(lfirst_oid(lc), AccessExclusiveLock);
	all = paxos_fkey_partners(relid);
	foreach (lc, all)
		(void) paxos_lock_for_ddl(lfirst_oid(lc), ShareUpdateExclusiveLock);
	return list_concat_unique_oid(partners, all);
}

/* Tables that go with their schema (ddl/apply/object.c); returns their partners. */
static List *
lock_for_drop(const PaxosDdlOp *op)
{
	List *partners = NIL;

	for (int i = 0; i < op->n_tables; i++)
		partners = lock_dropped_table(partners, paxos_table_relid(op->table_ids[i]));
	return partners;
}

/*
 * Partitions go with their parents, and with CASCADE so do children and materialized views.  The command's other tables
 * stay.
 */
static void
apply_drop_tree(const PaxosDdlOp *op, int64 altered)
{
	DropStmt *stmt = (DropStmt *) paxos_ddl_parse_one(op->sql, T_DropStmt);
	List *named = NIL;
	List *all = NIL;
	List *partners = NIL;
	Oid *relids;
	ListCell *lc;

	foreach (lc, stmt->objects)
		named = list_append_unique_oid(
			named, paxos_alter_table_named(op, makeRangeVarFromNameList(lfirst(lc)), InvalidOid));
	foreach (lc, named)
		all = list_concat_unique_oid(all, stmt->behavior == DROP_CASCADE
											  ? find_all_inheritors(lfirst_oid(lc), NoLock, NULL)
											  : paxos_with_partitions(lfirst_oid(lc)));
	relids = palloc_array(Oid, list_length(all));
	foreach (lc, all)
	{
		relids[foreach_current_index(lc)] = lfirst_oid(lc);
		partners = lock_dropped_table(partners, lfirst_oid(lc));
	}
	if (stmt->behavior == DROP_RESTRICT)
	{
		paxos_fkey_check_drop(relids, list_length(all), true);
		paxos_object_check_drop(relids, list_length(all), true, paxos_version_of_statement());
	}
	foreach (lc, named)
	{
		if (get_rel_relkind(lfirst_oid(lc)) != '\0') /* or it has gone with its parent */
			paxos_ddl_drop_relation(lfirst_oid(lc));
	}
	paxos_dropped_purge();
	note_partners_altered(partners, altered);
}

static void
apply_drop_table(const PaxosDdlOp *op, int64 altered)
{
	DropStmt *stmt = (DropStmt *) paxos_ddl_parse_one(op->sql, T_DropStmt);
	Oid *relids = palloc_array(Oid, op->n_tables + 1);
	List *partners = NIL;

	/* All or none; a table named twice is dropped once. */
	for (int i = 0; i < op->n_tables; i++)
	{
		bool again = false;

		for (int j = 0; j < i; j++)
			again |= op->table_ids[j] == op->table_ids[i];
		relids[i] = InvalidOid;
		if (again)
			continue;
		relids[i] = paxos_ddl_lock_table(op->table_ids[i], AccessExclusiveLock);
		if (!OidIsValid(relids[i]))
		{
			if (stmt->missing_ok)
				continue;
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_TABLE),
					 errmsg("table of \"%s\" does not exist", op->sql), paxos_err_decided()));
		}
		partners = lock_dropped_table(partners, relids[i]);
	}
	if (stmt->behavior == DROP_RESTRICT)
	{
		paxos_fkey_check_drop(relids, op->n_tables, true);
		paxos_object_check_drop(relids, op->n_tables, true, paxos_version_of_statement());
	}

	for (int i = 0; i < op->n_tables; i++)
	{
		if (get_rel_relkind(relids[i]) != '\0') /* or it has gone with another */
			paxos_ddl_drop_relation(relids[i]);
	}
	paxos_dropped_purge();
	note_partners_altered(partners, altered);
}

/* A definition can have come to name it since the statement was tried.  Version 1.1 drops that, too. */
static void
check_index_unused(Oid index)
{
	PG_TRY();
	{
		paxos_cascade_restrict(paxos_append_address(NIL, RelationRelationId, index));
	}
	PG_CATCH();
	{
		if (geterrcode() == ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST)
			(void) paxos_err_decided();
		PG_RE_THROW();
	}
	PG_END_TRY();
}

static void
apply_drop_index(const PaxosDdlOp *op)
{
	DropStmt *stmt = (DropStmt *) paxos_ddl_parse_one(op->sql, T_DropStmt);
	RangeVar *rv = makeRangeVarFromNameList(linitial(stmt->objects));
	Oid table;
	Oid index = InvalidOid;

	table = op->n_tables >= 1 ? paxos_ddl_lock_table(op->table_ids[0], paxos_ddl_lock_mode(op, 0))
							  : InvalidOid;
	if (OidIsValid(table))
	{
		index = get_relname_relid(rv->relname, get_rel_namespace(table));
		if (IndexGetRelation(index, true) != table || paxos_index_is_pending(index))
			index = InvalidOid;
	}
	if (!OidIsValid(index))
	{
		if (stmt->missing_ok)
			return;
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("index \"%s\" does not exist", rv->relname), paxos_err_decided()));
	}
	paxos_fkey_check_drop_index(table, index, true);
	if (stmt->behavior == DROP_RESTRICT && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		check_index_unused(index);
	if (paxos_pending_retire(op, table, index))
		return;
	for (int i = 1; i < op->n_tables; i++)
		paxos_ddl_lock_parts(paxos_table_relid(op->table_ids[i]));
	(void) paxos_lock_for_apply(index, AccessExclusiveLock);
	paxos_ddl_drop_relation(index);
	CacheInvalidateRelcacheByRelid(table);
}

/*
 * A statement is carried out on the definition it was tried on, or not at all: what
 * fails on another one - a column that is there already, or gone - would be an
 * error of class 42, which the learner takes for trouble of its node.
 */
static void
check_altered(const PaxosDdlOp *op, LOCKMODE mode)
{
	for (int i = 0; op->altered != NULL && i < op->n_tables; i++)
	{
		bool beside = i == 0 && (op->flags & PAXOS_DDL_BESIDE) != 0;
		bool referred = paxos_ddl_only_refers_to(op, i);
		Oid relid = paxos_ddl_lock_table(op->table_ids[i], beside     ? ShareUpdateExclusiveLock
														   : referred ? ShareRowExclusiveLock
																	  : mode);

		if (!OidIsValid(relid) || paxos_table_altered(op->table_ids[i]) != op->altered[i])
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("the table was altered concurrently"),
					 errhint("The statement might succeed if retried."), paxos_err_decided()));
	}
	paxos_pending_make_way(op);
	paxos_not_null_before(op);
}

/* Returns the tables whose row types the command uses.  They count as altered (ddl/catalog/row_type.c). */
static List *
lock_row_types(const PaxosDdlOp *op, px_slot slot)
{
	List *sources = paxos_row_types_needed(op, slot);
	ListCell *lc;

	if (!paxos_row_types_unaltered(op, slot))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("a table whose row type is used was altered concurrently"),
						errhint("The statement might succeed if retried."), paxos_err_decided()));
	foreach (lc, sources)
		(void) paxos_lock_for_ddl(lfirst_oid(lc), ShareUpdateExclusiveLock);
	return sources;
}

static void
note_all_altered(const PaxosDdlOp *op, int64 altered)
{
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		/* SET ACCESS METHOD heap */
		if (OidIsValid(relid))
			paxos_ddl_note_altered(op->table_ids[i], relid, altered);
	}
}

static void
apply_definition(const PaxosDdlOp *op, px_slot at_slot, uint32 index, const PaxosReplicated *r,
				 px_node origin, const PaxosDropEvents *events)
{
	char *patience = GetConfigOptionByName("lock_timeout", NULL, false);
	int nest_level = paxos_ddl_begin_apply();
	List *partners;
	List *statistics;
	List *sequences;
	List *code_users;
	List *sources;

	/* A session waits for locks as long as its user likes. */
	if (!paxos_applying)
		(void) set_config_option("lock_timeout", patience, PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
	paxos_objects_check(op);
	paxos_roles_check(op);
	sources = lock_row_types(op, at_slot);
	paxos_target_schemas_lock(op);
	code_users = paxos_code_before_command(op);
	paxos_drop_events_before(events);
	switch (op->kind)
	{
		case PAXOS_DDL_CREATE_TABLE:
			check_altered(op, AccessExclusiveLock);
			apply_create_table(op, PaxosTableId(at_slot, index), r, origin);
			if (op->altered != NULL)
				note_all_altered(op, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_DROP_TABLE:
			check_altered(op, AccessExclusiveLock);
			if ((op->flags & PAXOS_DDL_TREE) != 0)
				apply_drop_tree(op, PaxosTableId(at_slot, index));
			else
				apply_drop_table(op, PaxosTableId(at_slot, index));
			if (op->altered != NULL)
				note_all_altered(op, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_CREATE_INDEX:
			check_altered(op, ShareLock);
			apply_create_index(op);
			note_all_altered(op, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_DROP_INDEX:
			check_altered(op, AccessExclusiveLock);
			apply_drop_index(op);
			paxos_dropped_purge(); /* CASCADE */
			note_all_altered(op, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_ALTER:
		case PAXOS_DDL_ALTER_KEYS:
			check_altered(op, paxos_alter_lock_mode(op));
			statistics = paxos_statistics_remember();
			sequences = paxos_owned_by_remember(op);
			partners = paxos_code_rebuild(op) ? NIL : paxos_alter_apply(op);
			paxos_statistics_find_again(statistics);
			paxos_dropped_purge(); /* DROP COLUMN ... CASCADE */
			paxos_owned_by_note_changes(sequences, PaxosTableId(at_slot, index));
			note_all_altered(op, PaxosTableId(at_slot, index));
			note_partners_altered(partners, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_NOTE:
			check_altered(op, AccessShareLock);
			(void) paxos_alter_apply(op);
			break;
		case PAXOS_DDL_CREATE_TRIGGER:
			paxos_ddl_apply_create_trigger(op);

			/* Concurrent DDL has not seen its WHEN clause, nor checked the privileges to clone it. */
			if (paxos_version_of_statement() >= PAXOS_VERSION_1_2)
				note_all_altered(op, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_DROP_TRIGGER:
			paxos_ddl_apply_drop_trigger(op);
			break;
		case PAXOS_DDL_FOREIGN_KEY:
			check_altered(op, ShareRowExclusiveLock);
			paxos_fkey_apply_alter(op);
			note_all_altered(op, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_CREATE_OBJECT:
		case PAXOS_DDL_ALTER_OBJECT:
		case PAXOS_DDL_NOTE_OBJECT:
			check_altered(op, (op->flags & PAXOS_DDL_VALUES) != 0 ? AccessExclusiveLock
																  : AccessShareLock);
			if (paxos_applying)
				paxos_ddl_check_schema_names(op);
			paxos_object_apply(op, PaxosTableId(at_slot, index), false);
			break;
		case PAXOS_DDL_EXTENSION:
			check_altered(op, AccessExclusiveLock);
			partners = lock_for_drop(op);
			paxos_object_apply(op, PaxosTableId(at_slot, index), false);
			note_all_altered(op, PaxosTableId(at_slot, index));
			note_partners_altered(partners, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_DROP_OBJECT:
			check_altered(op, AccessExclusiveLock);
			partners = lock_for_drop(op);
			paxos_object_apply(op, PaxosTableId(at_slot, index), false);
			note_partners_altered(partners, PaxosTableId(at_slot, index));
			break;
		case PAXOS_DDL_LEAVE:
			check_altered(op, AccessExclusiveLock);
			apply_leave(op);
			break;
		case PAXOS_DDL_RAISE:
			check_altered(op, AccessShareLock);
			paxos_setval_apply(op);
			break;
		case PAXOS_DDL_RECORD:
			paxos_record_apply(op);
			break;
		case PAXOS_DDL_REPLICATE:
			paxos_database_apply(op, at_slot);
			break;
		case PAXOS_DDL_ROLE:
			paxos_roles_apply(op);
			break;
		case PAXOS_DDL_FREEZE:
		case PAXOS_DDL_CONVERT:
			paxos_conversion_apply(op, at_slot, r, origin);
			break;
	}
	note_partners_altered(sources, PaxosTableId(at_slot, index));
	paxos_not_null_after(op, PaxosTableId(at_slot, index));
	paxos_dropped_purge();
	if (op->kind != PAXOS_DDL_RAISE && op->kind != PAXOS_DDL_NOTE)
		paxos_extension_dependencies_remove();
	paxos_code_after_command(op, code_users);
	paxos_drop_events_after(events);

	AtEOXact_GUC(true, nest_level);
	if (paxos_applying && op->kind != PAXOS_DDL_RAISE && at_slot != PX_OPEN_SLOT)
	{
		paxos_queue_defines(at_slot);
		pg_atomic_write_u64(&paxos_shared->defined_at, at_slot);
	}
}

const char *
paxos_ddl_current_role(void)
{
	return current != NULL ? current->owner : NULL;
}

/*
 * Only the tables that a command lists are locked on all nodes, and conflict with write sets.  CASCADE can reach another
 * one that has been created since the statement was tried.
 */
void
paxos_ddl_check_drops(void)
{
	if (drops_unlisted_table)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("an object that depends on the dropped one was created concurrently"),
				 errhint("The statement might succeed if retried."), paxos_err_decided()));
}

static void
note_drop_of_relation(Oid relid)
{
	int64 table_id = paxos_table_id(relid);
	bool is_listed = false;

	if (table_id == 0)
		return;
	for (int i = 0; i < current->n_tables; i++)
		is_listed |= current->table_ids[i] == table_id;
	drops_unlisted_table |= !is_listed;
	paxos_ddl_forget_table(table_id, relid);
}

/*
 * PostgreSQL's CASCADE continues from a member of an extension to the extension, and to all its users.  Members differ between
 * nodes, so that is no result of the command.  The extension comes last, and the error about a table has to wait for it.
 */
void
paxos_ddl_note_drop(Oid class_id, Oid object_id, int flags)
{
	if (current == NULL || proc_exit_inprogress)
		return;
	if (class_id == ExtensionRelationId && current->kind != PAXOS_DDL_EXTENSION)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the statement would drop extension \"%s\" on this node only",
							   get_extension_name(object_id)),
						errdetail("A member of the extension depends on a dropped object."),
						errhint("Use ALTER EXTENSION ... DROP for that member.")));
	paxos_dropped_note(class_id, object_id);
	if (class_id == RelationRelationId)
		note_drop_of_relation(object_id);
	if ((flags & PERFORM_DELETION_SKIP_EXTENSIONS) != 0)
		paxos_ddl_check_drops();
}

void
paxos_ddl_apply(const PaxosDdlOp *op, px_slot at_slot, uint32 index, const PaxosReplicated *r,
				px_node origin)
{
	PaxosDropEvents events;

	paxos_ordered_seed = paxos_ordered_seed_of(op);
	events = paxos_drop_events_begin(op);
	current = op;
	if (paxos_applying)
		paxos_temporary_note_command(op, at_slot);
	if (paxos_applying)
		paxos_impostors_begin(op);
	if (paxos_applying && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		paxos_binding_expect(op);
	if (!paxos_applying)
		paxos_binding_step(true);
	PG_TRY();
	{
		apply_definition(op, at_slot, index, r, origin, &events);
		paxos_ddl_check_drops();
		if (paxos_applying)
			paxos_target_schemas_check(op);
		paxos_impostors_end();
	}
	PG_FINALLY();
	{
		paxos_drop_events_end(&events);
		paxos_ordered_seed = 0;
		paxos_binding_expect(NULL);
		if (paxos_binding_in_step)
			paxos_binding_step(false);
		paxos_dropped_reset();
		current = NULL;
		drops_unlisted_table = false;
	}
	PG_END_TRY();
}

void
paxos_ddl_execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosDdlOp *op = &call->command->u.ddl;

	paxos_pending_begin_command();
	paxos_fkey_require_parents_unaltered(op);
	paxos_ddl_apply(op, call->slot, call->index, paxos_execution.working, call->origin);
	paxos_change_defines(op);
	*result = (PaxosCommandResult){.applied = true};
	paxos_execution.outcome->ends_transaction |= op->kind != PAXOS_DDL_RAISE;
}

void
paxos_ddl_check_failure(const PaxosCommandCall *call)
{
	if (paxos_pending_came_meanwhile(&call->command->u.ddl))
	{
		paxos_err_forget();
		ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
						errmsg("an index was created on this node while the command was applied")));
	}
	paxos_impostors_check_users();
	paxos_impostors_end();
}
