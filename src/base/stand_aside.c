/*
 * stand_aside.c
 *	  When hooks let everything pass: the learner applies, a statement is tried, the extension's own
 *	  script runs, or there is no extension here.
 *
 * State: one flag for each, of this backend.
 */
#include "postgres.h"

#include "commands/extension.h"
#include "utils/plancache.h"

#include "base/own_objects.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/trial.h"

bool paxos_trying = false;
Oid paxos_trying_for = InvalidOid;
Oid paxos_acting_for = InvalidOid;

bool paxos_refuses_user_code = false;
bool paxos_trying_as_owner = false;
bool paxos_creating_as_schema_owner = false;
bool paxos_applying = false;
int paxos_event_trigger_depth = 0;
bool paxos_applying_ahead = false;

bool paxos_attempting = false;

/* PL/pgSQL keeps expressions prepared for a transaction, and gate/user_code.c would not see their calls. */
bool
paxos_begin_trying(void)
{
	bool outer = paxos_trying;

	paxos_note_issuer();
	paxos_trying = true;
	ResetPlanCache();
	return outer;
}

/* The planner hooks have stood aside, too, so the plans that functions have cached meanwhile must go. */
void
paxos_end_trying(bool outer)
{
	paxos_trying = outer;
	ResetPlanCache();
}

bool
paxos_in_own_script(void)
{
	return creating_extension && CurrentExtensionObject == get_extension_oid(PAXOS_EXTENSION, true);
}

bool
paxos_extension_here(void)
{
	return OidIsValid(paxos_own_access_method());
}

bool paxos_read_as_it_is = false;
