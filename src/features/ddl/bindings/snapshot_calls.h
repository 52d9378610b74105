/*
 * snapshot_calls.h
 *	  A loaded definition must not call another role's code unless it does so on the source (ddl/bindings/snapshot_calls.c).
 */
#ifndef PAXOS_DDL_BINDINGS_SNAPSHOT_CALLS_H
#define PAXOS_DDL_BINDINGS_SNAPSHOT_CALLS_H

/* 'first_converted' is the lowest id that a conversion can assign on this node, or this. */
#define PAXOS_NONE_CONVERTED PG_INT64_MAX

/* For the source.  Returns one row. */
extern char *paxos_calls_query(int64 first_converted);

/* The statement that compares the receiver with that result, once it has all definitions. */
extern char *paxos_calls_check_statement(const char *calls, int64 first_converted);

#endif /* PAXOS_DDL_BINDINGS_SNAPSHOT_CALLS_H */
