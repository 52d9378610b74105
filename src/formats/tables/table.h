/*
 * table.h
 *	  Which relations are consensus tables, and under which number the replicated
 *	  commands know them (protocol.md § 6).
 */
#ifndef PAXOS_TABLES_TABLE_H
#define PAXOS_TABLES_TABLE_H

#include "access/attnum.h"
#include "nodes/primnodes.h"
#include "storage/lockdefs.h"
#include "utils/relcache.h"

#include "core/px_table.h"

/*
 * A table, view or index of the extension, by its name in schema paxos.  InvalidOid if the extension
 * has none of that name in this database, even if another relation does (base/own_objects.c).
 */
extern Oid paxos_internal_relid(const char *name);

/*
 * The same of a function, by the types of its arguments: for calls that take the place of others.  Whoever may
 * make those needs no privilege on the schema.
 */
extern Oid paxos_internal_function(const char *name, int n_types, const Oid *types);

/*
 * table ids: paxos.kv is PAXOS_KV_TABLE_ID; a table created at a slot has
 * (slot << 16 | index of the command within the slot), the same on every node.
 */
#define PAXOS_KV_TABLE_ID 1
#define PAXOS_KEEPER_TABLE_ID 2 /* src/sql/1.1/70-session.sql */
#define PAXOS_SESSION_TABLE_ID 3
#define PAXOS_LOCK_TABLE_ID 4
#define PAXOS_SUBSCRIPTION_TABLE_ID 5
#define PAXOS_KV_VERSION_TABLE_ID 6
#define PAXOS_KV_EXPIRY_TABLE_ID 7 /* from version 1.5 on */
#define PAXOS_LAST_OWN_TABLE_ID 7
#define PaxosTableIsOwn(id) ((id) >= PAXOS_KV_TABLE_ID && (id) <= PAXOS_LAST_OWN_TABLE_ID)
#define PaxosTableOfSessions(id) ((id) >= PAXOS_KEEPER_TABLE_ID && (id) <= PAXOS_LOCK_TABLE_ID)
/* Written by the extension alone, whatever privileges somebody has. */
#define PaxosTableIsKept(id) (PaxosTableOfSessions(id) || (id) == PAXOS_KV_VERSION_TABLE_ID)
#define PaxosTableId(at_slot, index) px_number(at_slot, index)

/* paxos.tables: InvalidOid / 0 when unknown.  But 55000 for paxos.kv_expiry, until this node has the script of 1.5. */
extern Oid paxos_table_relid(int64 table_id);
extern int64 paxos_table_id(Oid relid);

/*
 * Names of what was found before it was locked, or is not locked at all: an error (42P01,
 * 3F000) if the learner has dropped it since, where get_rel_name() and its kin give NULL.
 * The second and the last but one: of the relation's schema, and of both, quoted.
 */
extern char *paxos_relation_name(Oid relid);
extern char *paxos_schema_of(Oid relid);
extern char *paxos_schema_name(Oid nsp);
extern char *paxos_qualified_name(Oid relid);
extern RangeVar *paxos_range_var(Oid relid);

/*
 * The owner of two schemas can exchange their names, and so redirect SQL that we execute with another role's privileges.
 * These keep a schema from being renamed until the (sub)transaction ends.  The second does so only in a trial, in a
 * learner, or in a security-restricted operation; the functions above call it.  Both ignore InvalidOid.
 */
extern void paxos_schema_keep_name(Oid nsp);
extern void paxos_schema_keep_name_for_sql(Oid nsp);

/* How they lock it.  A learner must not wait for a session (session/yield.c). */
extern void (*paxos_lock_schema_with)(Oid class_id, Oid object_id, LOCKMODE mode);

/*
 * The last statement that changed the definition of a table, as a number like that
 * of a table; 0: none has.  A statement is carried out at its slot only on the
 * definition it was tried on.
 */
extern int64 paxos_table_altered(int64 table_id);

/* Is it a table with access method paxos (or a partitioned table of such)?  Cheap:
 * cached by relcache invalidation. */
extern bool paxos_is_consensus_table(Oid relid);

/* After an error in the learner: the map is read anew. */
extern void paxos_table_forget(void);

/*
 * What a sequence of a consensus table counts in.  Members' ids differ modulo this,
 * so that no two members draw the same value.
 */
#define PAXOS_SEQUENCE_STEP 32

/*
 * The consensus table that a relation is or belongs to (as index, or as sequence
 * owned by a column of it); InvalidOid if none.
 */
extern Oid paxos_consensus_owner(Oid relid);

/* A table is no more that of its number. */
extern void paxos_ddl_forget_table(int64 table_id, Oid relid);

extern Oid paxos_ddl_owner_of(Oid relid);

/* The sequence of a serial or identity column on this node, that of the identity if it has both; InvalidOid: none. */
extern Oid paxos_ddl_sequence_of(Oid table, AttrNumber attnum);

/* The other way round: the column that owns it. */
extern char *paxos_ddl_column_of_sequence(Oid sequence);

extern bool paxos_is_identity_sequence(Oid sequence);

/* Does its column have an identity by now, with a sequence of its own? */
extern bool paxos_is_former_serial(Oid sequence);

/* Its name in a GRANT or COMMENT that other nodes execute: the column, or serial.column for such a one.  Quoted. */
extern char *paxos_ddl_sequence_name(Oid sequence);

/* Is it, or does it belong to, a table that the cluster knows? */
extern bool paxos_ddl_is_known(Oid relid);

/* Has the catalog a row whose column names the relation? */
extern bool paxos_catalog_names(Oid catalog_id, Oid index, AttrNumber column, Oid relid);

/* A table of the extension by its name; an error if it is missing. */
extern Relation paxos_open_internal(const char *name, LOCKMODE mode);

/* Needs no lock.  False if the relation has been dropped, where get_rel_persistence() fails. */
extern bool paxos_is_temporary_relation(Oid relid);

#endif /* PAXOS_TABLES_TABLE_H */
