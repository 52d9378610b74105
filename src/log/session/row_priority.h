/*
 * row_priority.h
 *	  The learner gets a row before sessions that come later (session/row_priority.c).
 */
#ifndef PAXOS_SESSION_ROW_PRIORITY_H
#define PAXOS_SESSION_ROW_PRIORITY_H

/* Learner: until the second call, or an error, no session begins to lock or change an existing row of the table. */
extern void paxos_row_priority_begin(Oid relid);
extern void paxos_row_priority_end(Oid relid);

/* Session: before it does. */
extern void paxos_row_priority_wait(Oid relid);

#endif /* PAXOS_SESSION_ROW_PRIORITY_H */
