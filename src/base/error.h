/*
 * error.h
 *	  Which errors are an answer of the cluster, and which are troubles of one node.
 */
#ifndef PAXOS_BASE_ERROR_H
#define PAXOS_BASE_ERROR_H

/*
 * Whose errors these are (ErrorData.domain).  Every file that raises 40001 includes this: a statement
 * that stands alone is repeated after ours, not after one that a function means for its client
 * (writeset/repeat.c).  So does a file that raises 08P01 or an error of class 55: the
 * learner waits for the cause of ours to be fixed (learner/failure.c).
 */
#define PAXOS_ERROR_DOMAIN "paxos_ext"
#undef TEXTDOMAIN
#define TEXTDOMAIN PAXOS_ERROR_DOMAIN

/*
 * Inside an ereport() of SQLSTATE class 42 in paxos_ddl_apply: the replicated
 * catalogue (paxos.tables at this slot) itself decided this, as when the name is
 * that of another consensus table; so every node gets the same error and it is
 * the command's result.  Without it an error of class 42 is of the surroundings
 * (a local table in the way, a role missing here): the slot is tried again.
 * Always returns 0.
 */
extern int paxos_err_decided(void);

/* Has it been said since it was forgotten? */
extern void paxos_err_forget(void);
extern bool paxos_err_was_decided(void);

/*
 * Is this an error that built-in functions raise of the values they are given, and
 * so on every node alike, although its class (42, 0A, XX) says nothing of the kind?
 */
extern bool paxos_error_of_values(const ErrorData *edata);

/* One of those, which was an internal error before PostgreSQL 18.  It is a result from format version 6 on. */
extern bool paxos_error_of_xpath(const ErrorData *edata);

/*
 * Does it look like an error of the values, although this node alone may get it?  From format
 * version 4 on it is no result, unless the members vote that the command has failed.
 */
extern bool paxos_error_is_ambiguous(const ErrorData *edata);

/*
 * Set while an index combines a key with others (indexes/entry.c).  Any error but that of a constraint is then
 * ambiguous.  paxos_err_forget() clears it.
 */
extern bool paxos_among_neighbors;

/* Or one that is never an answer: two met in a unique index of this node's catalogs. */
extern bool paxos_error_of_catalogs(const ErrorData *edata);

/* Has a built-in function raised it that works on nothing but its arguments? */
extern bool paxos_error_of_data_type(const ErrorData *edata);

/* Has this extension raised it?  Only for 40001, 08P01 and class 55. */
extern bool paxos_error_is_own(const ErrorData *edata);

/* Is PostgreSQL's lock table full? */
extern bool paxos_error_of_lock_table(const ErrorData *edata);

/* The error at hand comes from code that only this node may have, such as an event trigger.  Nothing makes it a result. */
extern void paxos_err_local(void);

/* Has a regular expression run out of stack or memory? */
extern bool paxos_error_of_regex_limit(const ErrorData *edata);

/* Has a procedural language raised it?  RAISE can choose any SQLSTATE. */
extern bool paxos_error_of_language(const ErrorData *edata);

#endif /* PAXOS_BASE_ERROR_H */
