/*
 * late_cancel.h
 *	  A cancel request or timeout that cannot be reported yet is postponed (session/late_cancel.c).
 */
#ifndef PAXOS_SESSION_LATE_CANCEL_H
#define PAXOS_SESSION_LATE_CANCEL_H

/*
 * Withdraw the pending cancel request, if there is one.  It comes back if the statement continues
 * to run, unless the apply worker sent it.  Use this instead of clearing QueryCancelPending.
 */
extern void paxos_cancel_postpone(void);

/* The statement is about to wait or to retry: raise the cancellation that was postponed, if any. */
extern void paxos_cancel_resume(void);

extern void paxos_late_cancel_drop_expired_timeout(void);

#endif /* PAXOS_SESSION_LATE_CANCEL_H */
