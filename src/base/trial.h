/*
 * trial.h
 *	  Trying a statement: it is executed in a subtransaction that is rolled back (base/trial.c).
 *	  Acting as a superuser or as the owner of a table (base/powers.c).
 */
#ifndef PAXOS_BASE_TRIAL_H
#define PAXOS_BASE_TRIAL_H

#include "utils/resowner.h"

#include "base/compat.h"

typedef struct PaxosTrial
{
	MemoryContext context;
	ResourceOwner owner;
	int nest_level;
	bool nested;
	bool collects; /* what it does is kept from the event triggers of its statement */
} PaxosTrial;

extern void paxos_trial_begin(PaxosTrial *trial);
extern void paxos_trial_end(PaxosTrial *trial);

/*
 * A statement takes the names of schemas before its trial, without a lock, and the trial's SQL uses them.  So between
 * the first two calls, the names that are noted are checked when a trial begins (40001), and locked while it runs.
 * A new attempt forgets those of its own statement, but not those of the statements around it.
 */
extern int paxos_trial_watch_schema_names(void);
extern void paxos_trial_unwatch_schema_names(int before);
extern void paxos_trial_forget_schema_names(void);
extern void paxos_trial_note_schema_name(Oid nsp, const char *name);
extern void paxos_trial_keep_schema_names(void);

/*
 * In PG_CATCH: the subtransaction must be gone before the error goes on, else
 * only it would be aborted and the session be left in a failed transaction.
 */
extern void paxos_trial_rethrow(PaxosTrial *trial) pg_attribute_noreturn();

/*
 * Had somebody, the learner mostly, changed a row of the catalogs that the trial was about to
 * change?  Objects other than relations have no lock against that.
 */
extern bool paxos_trial_met(const ErrorData *error);

/* In PG_CATCH: ends the trial, and returns if it has failed for that reason.  Rethrows any other error. */
extern void paxos_trial_catch_concurrent_update(PaxosTrial *trial);

/*
 * Execute one statement inside a trial.  The second is for a statement that only the trial
 * needs, and fires no event trigger.
 */
extern void paxos_ddl_run_text(const char *sql);
extern void paxos_ddl_run_unseen(const char *sql);

/*
 * Executes a part of the current user's statement as another role, with one of those two.  Event triggers still run as
 * the current user (gate/user_code.c).
 */
extern void paxos_ddl_run_as(Oid role, int security_flags, void (*run)(const char *sql),
							 const char *sql);

/* Like paxos_ddl_run_text(), for a caller that has parsed the text and changed the tree. */
extern void paxos_ddl_run_parsed(const char *sql, Node *stmt);

/* Is this, by its address, the text that one of these functions is executing? */
extern bool paxos_trial_runs(const char *sql);

/*
 * In a trial: as a superuser, so that no privilege of the user's is in the way, and no event
 * trigger sees it.  The search path and the settings that affect parsing are the learner's.
 */
typedef struct PaxosPowers
{
	Oid user;
	int security;
	int nest_level;
	SubTransactionId taken_in;
} PaxosPowers;

extern PaxosPowers paxos_take_powers(void);
extern void paxos_give_back(PaxosPowers before);

/* The same settings and limits on users' functions, in a security-restricted operation of this role. */
extern PaxosPowers paxos_restrict_to_owner(Oid owner);

/* True until paxos_give_back(), also while acting as the owner of a table. */
extern bool paxos_has_powers(void);

/* Have we set session_replication_role in this session? */
extern bool paxos_has_disabled_triggers(void);

/* Are the functions of ordinary roles refused (gate/user_code.c)? */
extern bool paxos_limits_user_code(void);

/*
 * True in the learner, and where a session does the same.  False in the rest of a trial, where users' functions run: their
 * reads and locks must work as in any other statement.
 */
extern bool paxos_runs_replicated_ddl(void);

/*
 * A trial of the statements between the two, which are a block of their own:
 *
 *		PAXOS_TRIAL();
 *		{
 *			...
 *		}
 *		PAXOS_END_TRIAL();
 *
 * What PG_TRY() asks of variables holds here, too.
 */
#define PAXOS_TRIAL()               \
	do                              \
	{                               \
		PaxosTrial trial_;          \
		paxos_trial_begin(&trial_); \
		PG_TRY();                   \
	paxos_trial_keep_schema_names()

#define PAXOS_END_TRIAL()             \
	PG_CATCH();                       \
	{                                 \
		paxos_trial_rethrow(&trial_); \
	}                                 \
	PG_END_TRY();                     \
	paxos_trial_end(&trial_);         \
	}                                 \
	while (0)

/* Can the current user be another than the role that has issued the statement?  That role is then paxos_trying_for. */
extern bool paxos_is_for_issuer(void);

/* The same, and that role is neither a superuser nor a node's. */
extern bool paxos_is_for_ordinary_role(void);

/* Before that becomes true. */
extern void paxos_note_issuer(void);

/* That role in either case.  It receives the errors. */
extern Oid paxos_issuer(void);

/*
 * Simplifies a generated column or domain constraint, to see that a node that joins could do so.  That is done as its owner,
 * because an error can quote a result.  A privilege that the owner lacks does not block a superuser's statement.
 * It is then simplified as a superuser, as in a snapshot, and an error is replaced with one that names it by 'description'.
 */
extern void paxos_simplify_as(Oid owner, const char *description, void (*simplify)(void *arg),
							  void *arg);

extern void paxos_powers_at_rollback(SubTransactionId ended);

#endif /* PAXOS_BASE_TRIAL_H */
