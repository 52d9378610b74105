/*
 * replace_table.h
 *	  Tables as a snapshot brings them: made beside the old ones, and put in their place.
 */
#ifndef PAXOS_DDL_APPLY_REPLACE_TABLE_H
#define PAXOS_DDL_APPLY_REPLACE_TABLE_H

/* Makes a table in another schema than its definition says. */
extern Oid paxos_ddl_create_in(const char *schema, const char *definition);

/* Makes what belongs to it, there. */
extern void paxos_ddl_run_in(const char *schema, const char *statement);

/* Takes down the relation (locked) that table_id has been here. */
extern void paxos_ddl_replace_table(int64 table_id, Oid relid);

/* Makes relid, which has its rows, that table. */
extern void paxos_ddl_adopt_table(int64 table_id, Oid relid, int64 altered);

/*
 * Move from 'rest' to the end of 'afterwards' (both of char *) the statements that can refer to
 * something that comes after the table: a foreign key, a partitioned index, a function.
 */
extern void paxos_snapshot_postpone(List **rest, List **afterwards);

#endif /* PAXOS_DDL_APPLY_REPLACE_TABLE_H */
