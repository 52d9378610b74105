/*
 * builtin_call.h
 *	  Functions of the extension that run in place of a built-in one (base/builtin_call.c).
 */
#ifndef PAXOS_BASE_BUILTIN_CALL_H
#define PAXOS_BASE_BUILTIN_CALL_H

/* Check EXECUTE on the built-in function and report its call to hooks, as the executor would. */
extern void paxos_builtin_check_execute(Oid builtin);

/* True during that report: the built-in function itself is not about to run. */
extern bool paxos_builtin_is_replaced;

/* Remember which function replaces nextval(), currval() or lastval() in this session's plans. */
extern void paxos_builtin_note_replacement(Oid builtin, Oid replacement);

/* The built-in function that this one was noted to replace; otherwise the function itself. */
extern Oid paxos_builtin_of(Oid function);

/* The parse location of a constant argument that was added when a call was replaced. */
#define PAXOS_ADDED_ARGUMENT (-2)

#endif /* PAXOS_BASE_BUILTIN_CALL_H */
