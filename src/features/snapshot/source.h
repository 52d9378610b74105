/*
 * source.h
 *	  The member that a snapshot comes from (snapshot/source.c).  Learner only.
 */
#ifndef PAXOS_SNAPSHOT_SOURCE_H
#define PAXOS_SNAPSHOT_SOURCE_H

#include "nodes/pg_list.h"

#include "acceptor/configuration.h"
#include "core/px_base.h"

/* What the other node says of one part. */
typedef struct PaxosSourcePart
{
	int number;
	int64 table_id; /* 0: a table of ours */
	char *schema;
	char *schema_owner;
	char *name;
	char *owner;
	char *definition;                 /* NULL: it is here and stays */
	int64 altered;                    /* as in paxos.tables */
	List *indexes;                    /* of char *: statements for when the rows are here */
	List *grants;                     /* of char * */
	List *afterwards;                 /* of char *: when all tables are in their places */
	int loading;                      /* number of the schema it is loaded in */
	bool is_source;                   /* a column of another table has its row type */
	Oid relid;                        /* what was loaded */
	struct PaxosSuspended *suspended; /* while it is loaded (ddl/apply/origin_only.c) */
} PaxosSourcePart;

/* The row of paxos.replicated as text, ready for SQL. */
typedef struct PaxosSourceState
{
	px_slot applied;
	char *digest;
	char *log_time_us;
	char *origins;
	char *requests;
	char *request_bytes;
	char *configuration;
	char *window_from;
	char *window_used;
} PaxosSourceState;

/*
 * Outside a transaction: the members that may have a snapshot, of PaxosMember *, in memory of
 * 'where', which is current afterwards.
 */
extern List *paxos_source_members(MemoryContext where);

/* Connect, and have the member keep its tables as they are; NULL: out of reach. */
extern PaxosSourceState *paxos_source_open(const PaxosMember *member);

/* That is over; also when nothing is open. */
extern void paxos_source_close(void);

/* Its tables, of PaxosSourcePart *; its other objects, of PaxosObjectPart *. */
extern List *paxos_source_parts(uint64 *bytes_expected);
extern List *paxos_source_objects(void);

/* The relations that it has analyzed, of RangeVar *. */
extern List *paxos_source_analyzed(void);

/* Fill an empty relation with the rows of a part. */
extern void paxos_source_copy_rows(Oid relid, const PaxosSourcePart *part, bool frozen);

/* For a part whose pieces have a format of their own. */
extern void paxos_source_read_pieces(const PaxosSourcePart *part,
									 void (*load)(const char *bytes, int len));

/* Whatever ended that, the last piece of them is in nobody's memory. */
extern void paxos_source_drop_piece(void);

/*
 * Outside a transaction: ask the members whether this node has been removed; if one says so,
 * that is recorded.
 */
extern bool paxos_source_told_removed(void);

#endif /* PAXOS_SNAPSHOT_SOURCE_H */
