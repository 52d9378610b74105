/*
 * call_fast.h
 *	  A call as a keyed command (keyed/call_fast.c).
 */
#ifndef PAXOS_KEYED_CALL_FAST_H
#define PAXOS_KEYED_CALL_FAST_H

#include "keyed/call.h"

/* Evaluates the defaults, and sets the command's kind and body.  Returns false if no command can say what the call does. */
extern bool paxos_call_make_command(PaxosCall *call, PaxosCommand *command);

/*
 * Sets the call's result and slot.  No table may be locked.  Returns false if one was altered meanwhile: nothing has been
 * done, and the call has to be parsed again.
 */
extern bool paxos_call_submit(PaxosCall *call, PaxosCommand *command);

#endif /* PAXOS_KEYED_CALL_FAST_H */
