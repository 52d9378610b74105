/*
 * builtin_call.h
 *	  Functions of the extension that run in place of a built-in one (base/builtin_call.c).
 */
#ifndef PAXOS_BASE_BUILTIN_CALL_H
#define PAXOS_BASE_BUILTIN_CALL_H

/* Check EXECUTE on the built-in function and report its call to hooks, as the executor would. */
extern void paxos_builtin_check_execute(Oid builtin);

/* Where built-in functions are reported although they are not about to run. */
typedef struct PaxosReplacing
{
	bool active;
	const ErrorContextCallback *context;
} PaxosReplacing;

/* Begin such a section, and end it with what the first call has returned. */
extern PaxosReplacing paxos_builtin_begin_replacing(void);
extern void paxos_builtin_end_replacing(PaxosReplacing outer);

/* True within one, but not in a user's function that it calls. */
extern bool paxos_builtin_is_replaced(void);

/* Remember which function replaces nextval(), currval() or lastval() in this session's plans. */
extern void paxos_builtin_note_replacement(Oid builtin, Oid replacement);

/* The built-in function that this one was noted to replace; otherwise the function itself. */
extern Oid paxos_builtin_of(Oid function);

/* The parse location of a constant argument that was added when a call was replaced. */
#define PAXOS_ADDED_ARGUMENT (-2)

#endif /* PAXOS_BASE_BUILTIN_CALL_H */
