/*
 * powers.c
 *	  Acting as a superuser or as the owner of a table, on behalf of the role that has issued a statement.
 *
 * The functions are declared in base/trial.h.  State: whether the powers are taken.  An error ends them.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/worker_settings.h"

/* The subtransaction in which the powers were taken; they end when it aborts. */
static SubTransactionId powers_taken_in = InvalidSubTransactionId;
static bool runs_unseen = false;

/* The type cache keeps the constraints of domains as they were simplified, with the settings and privileges of that moment. */
static void
forget_domain_constraints(void)
{
	CallSyscacheCallbacks(CONSTROID, 0);
}

static void
lose_powers(void)
{
	powers_taken_in = InvalidSubTransactionId;
	forget_domain_constraints();
}

void
paxos_powers_at_rollback(SubTransactionId ended)
{
	if (ended <= powers_taken_in)
		lose_powers();
}

bool
paxos_has_powers(void)
{
	return powers_taken_in != InvalidSubTransactionId;
}

bool
paxos_limits_user_code(void)
{
	return paxos_refuses_user_code || paxos_applying || runs_unseen || paxos_has_powers();
}

bool
paxos_runs_replicated_ddl(void)
{
	return paxos_applying || (paxos_trying && paxos_has_powers());
}

bool
paxos_is_for_issuer(void)
{
	return paxos_trying || OidIsValid(paxos_acting_for) || (paxos_has_powers() && !paxos_applying);
}

bool
paxos_is_for_ordinary_role(void)
{
	return paxos_is_for_issuer() &&
		   !has_privs_of_role(paxos_trying_for, get_role_oid(PAXOS_PEER_ROLE, true));
}

Oid
paxos_issuer(void)
{
	return paxos_is_for_issuer() ? paxos_trying_for : GetUserId();
}

void
paxos_note_issuer(void)
{
	paxos_trying_for = paxos_issuer();
}

PaxosPowers
paxos_take_powers(void)
{
	PaxosPowers before;

	paxos_note_issuer();
	before.taken_in = powers_taken_in;
	if (!paxos_has_powers())
		powers_taken_in = GetCurrentSubTransactionId();
	before.nest_level = paxos_secure_search_path();
	paxos_fix_settings_of_data();
	forget_domain_constraints();
	GetUserIdAndSecContext(&before.user, &before.security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, before.security | SECURITY_LOCAL_USERID_CHANGE);
	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	return before;
}

PaxosPowers
paxos_restrict_to_owner(Oid owner)
{
	PaxosPowers before;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);

	/* The owner has to count as the issuer, too. */
	SetUserIdAndSecContext(owner, security | SECURITY_LOCAL_USERID_CHANGE);
	before = paxos_take_powers();
	SetUserIdAndSecContext(owner, before.security | SECURITY_RESTRICTED_OPERATION);
	before.user = user;
	before.security = security;
	return before;
}

void
paxos_give_back(PaxosPowers before)
{
	SetUserIdAndSecContext(before.user, before.security);
	AtEOXact_GUC(true, before.nest_level);
	powers_taken_in = before.taken_in;
	forget_domain_constraints();
}

/* For a statement that only the trial needs.  No event trigger fires, and no function of a user runs. */
void
paxos_ddl_run_unseen(const char *sql)
{
	bool outer = runs_unseen;
	int nest_level = NewGUCNestLevel();

	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	runs_unseen = true;
	PG_TRY();
	{
		paxos_ddl_run_text(sql);
	}
	PG_FINALLY();
	{
		runs_unseen = outer;
	}
	PG_END_TRY();
	AtEOXact_GUC(true, nest_level);
}

bool
paxos_has_disabled_triggers(void)
{
	return runs_unseen || paxos_has_powers();
}

void
paxos_ddl_run_as(Oid role, int security_flags, void (*run)(const char *sql), const char *sql)
{
	Oid outer = paxos_acting_for;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	paxos_note_issuer();
	paxos_acting_for = paxos_trying_for;
	SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE | security_flags);
	PG_TRY();
	{
		run(sql);
	}
	PG_FINALLY();
	{
		paxos_acting_for = outer;
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
}

static ErrorData *
error_as(Oid role, void (*simplify)(void *arg), void *arg)
{
	PaxosPowers before = paxos_take_powers();
	ErrorData *error;

	SetUserIdAndSecContext(role, before.security | SECURITY_LOCAL_USERID_CHANGE |
									 SECURITY_RESTRICTED_OPERATION);
	error = paxos_catch_error(simplify, arg);
	paxos_give_back(before);
	return error;
}

void
paxos_simplify_as(Oid owner, const char *description, void (*simplify)(void *arg), void *arg)
{
	ErrorData *error = error_as(owner, simplify, arg);

	if (error == NULL)
		return;
	if (error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE || error->filename == NULL ||
		strcmp(error->filename, "aclchk.c") != 0 || !superuser_arg(paxos_trying_for))
		ReThrowError(error);
	error = error_as(BOOTSTRAP_SUPERUSERID, simplify, arg);
	if (error == NULL)
		return;
	if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_OPERATOR_INTERVENTION ||
		ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_TRANSACTION_ROLLBACK)
		ReThrowError(error);
	ereport(
		ERROR,
		(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
		 errmsg("a constant part of %s would be invalid", description),
		 errdetail(
			 "Its owner lacks a privilege to evaluate that part, and it fails for a superuser, too."),
		 errhint("Drop or change it first.")));
}
