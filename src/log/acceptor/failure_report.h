/*
 * failure_report.h
 *	  What this node tells other members about a command that they cannot apply
 *	  (acceptor/failure_report.c).
 */
#ifndef PAXOS_ACCEPTOR_FAILURE_REPORT_H
#define PAXOS_ACCEPTOR_FAILURE_REPORT_H

#include "fmgr.h"

#include "core/px_base.h"

/*
 * The argument table_id of paxos.verified() that asks about a command.  With an SQLSTATE other
 * than 0 it also says that an operator has failed the command with that result.
 */
extern int64 paxos_failure_question(uint32 command, int ordered_sqlstate);

/* The same to have the command interrupted.  It needs protocol version 5. */
extern int64 paxos_failure_interruption(uint32 command);

/* For paxos.verified(): is it called with such a question, and the answer. */
extern bool paxos_is_failure_question(FunctionCallInfo fcinfo);
extern Datum paxos_answer_failure_question(FunctionCallInfo fcinfo);

/*
 * May that member have applied a command which an operator has failed?  Then its tables and its
 * digests count for nothing.
 */
extern bool paxos_failure_suspects(px_node node);

#endif /* PAXOS_ACCEPTOR_FAILURE_REPORT_H */
