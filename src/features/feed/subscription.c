/*
 * subscription.c
 *	  Owners of subscriptions.
 *
 * A row of paxos.subscription belongs to the role that inserted it.  Only roles with the privileges of
 * that role may update or delete it.  A row that version 1.1 has stored has no
 * owner, and the privileges on the table alone decide.
 *
 * The table cannot get another column: nodes run ALTER EXTENSION at different times, and must agree on
 * the definition of a replicated table at every slot.  So the owner is stored in a second row, the
 * *owner row*, which write sets, snapshots and paxos_verify() handle like any other.  Its name is
 * PAXOS_OWNER_PREFIX and the subscription's name, and its position is a hash of the role's name, the *tag*.
 * Queries do not see owner rows (feed/owner_rows.c).
 *
 * Roles and memberships are local to each server, so the session decides for whom it may act:
 *
 * - In a write set it has locked the row.  It checks the owner and writes the owner row itself.
 * - A keyed operation is *signed* with the tag of the user, and with that of the owner on this node if the
 *	 user has its privileges.  At the slot the learner compares tags and looks at no role.  Commands of
 *	 protocol versions before 4 have no signature, and do what they did in 1.1.
 *
 * Invariant: an owner row changes only together with its subscription.  So the lock on the subscription,
 * and its key in the window, protect both.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/own_scan.h"
#include "base/text_digest.h"
#include "feed/subscription.h"
#include "tables/readable.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_subscription_owner);

/* Set in every tag: read as a position, a tag is beyond the end of any log, and holds no changes. */
#define TAG_BIT (INT64CONST(1) << 62)

/* In PaxosKeyedOp.acts_for: a superuser. */
#define ACTS_FOR_ALL INT64CONST(1)

/* ------------------------------------------------------------------
 * Roles
 * ------------------------------------------------------------------
 */

int64
paxos_role_tag(const char *role)
{
	return (int64) (paxos_text_digest(role) >> 2) | TAG_BIT;
}

static int64
current_tag(void)
{
	return paxos_role_tag(GetUserNameFromId(GetUserId(), false));
}

Oid
paxos_role_of_tag(int64 tag)
{
	Relation roles = table_open(AuthIdRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(roles, InvalidOid, false, NULL, 0, NULL);
	Oid role = InvalidOid;
	HeapTuple tuple;

	while (!OidIsValid(role) && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_authid form = (Form_pg_authid) GETSTRUCT(tuple);

		if (paxos_role_tag(NameStr(form->rolname)) == tag)
			role = form->oid;
	}
	systable_endscan(scan);
	table_close(roles, AccessShareLock);
	return role;
}

static bool
may_act_for(int64 owner)
{
	Oid role;

	if (owner == 0 || superuser() || owner == current_tag())
		return true;
	role = paxos_role_of_tag(owner);
	return OidIsValid(role) && has_privs_of_role(GetUserId(), role);
}

/* The name is a value of the table.  At a slot it is not known who will see the error, so it is no part of the message. */
static void
refuse_not_owner(const char *name, bool at_slot)
{
	bool may_read = at_slot || paxos_role_reads_table(
								   paxos_table_relid(PAXOS_SUBSCRIPTION_TABLE_ID), GetUserId());

	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("must be owner of subscription"),
			 may_read ? errdetail("Its name is \"%s\".", name) : 0,
			 errhint("A subscription belongs to the role that inserted it into "
					 "paxos.subscription."),
			 at_slot ? paxos_err_decided() : 0));
}

/* ------------------------------------------------------------------
 * Owner rows
 * ------------------------------------------------------------------
 */

bool
paxos_is_owner_row(const char *name)
{
	return name[0] == PAXOS_OWNER_PREFIX[0];
}

/* The name in a row that a user changes. */
static char *
checked_name(TupleTableSlot *row, bool at_slot)
{
	bool isnull;
	Datum value = slot_getattr(row, PAXOS_SUBSCRIPTION_NAME, &isnull);
	char *name = isnull ? pstrdup("") : TextDatumGetCString(value); /* NOT NULL is checked later */

	if (paxos_is_owner_row(name))
		ereport(ERROR,
				(errcode(ERRCODE_RESERVED_NAME), errmsg("subscription name is reserved"),
				 errdetail("Names that begin with the character U+0001 are for internal use."),
				 at_slot ? paxos_err_decided() : 0));
	return name;
}

/* A copy of the latest version of the row with this name, or NULL. */
static HeapTuple
find_row(Relation rel, const char *prefix, const char *name)
{
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, PAXOS_SUBSCRIPTION_NAME, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(psprintf("%s%s", prefix, name)));
	scan = paxos_own_scan(rel, PaxosPrimaryKeyIndex(rel), 1, &key);
	tuple = heap_copytuple(systable_getnext(scan));
	systable_endscan(scan);
	return tuple;
}

static int64
tag_in(Relation rel, HeapTuple owner_row)
{
	return paxos_own_int64(rel, owner_row, PAXOS_SUBSCRIPTION_POSITION);
}

int64
paxos_subscription_owner_tag(Relation rel, const char *name)
{
	HeapTuple tuple = find_row(rel, PAXOS_OWNER_PREFIX, name);

	return tuple == NULL ? 0 : tag_in(rel, tuple);
}

/* Zero removes the owner.  Appends the row that was written or deleted, if any, to 'changed'. */
static List *
store_owner(Relation rel, const char *name, int64 owner, List *changed)
{
	HeapTuple old = find_row(rel, PAXOS_OWNER_PREFIX, name);
	Datum values[PAXOS_SUBSCRIPTION_COLUMNS];
	bool nulls[PAXOS_SUBSCRIPTION_COLUMNS] = {false};
	HeapTuple new;

	if (owner == (old == NULL ? 0 : tag_in(rel, old)))
		return changed;
	if (old != NULL)
	{
		CommandCounterIncrement(); /* the same statement may have written it */
		CatalogTupleDelete(rel, &old->t_self);
	}
	if (owner == 0)
		return lappend(changed, old);
	values[PAXOS_SUBSCRIPTION_NAME - 1] =
		CStringGetTextDatum(psprintf("%s%s", PAXOS_OWNER_PREFIX, name));
	values[PAXOS_SUBSCRIPTION_POSITION - 1] = Int64GetDatum(owner);
	new = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	CatalogTupleInsert(rel, new);
	return lappend(changed, new);
}

/* paxos.subscription_owner(name text) */
Datum
paxos_subscription_owner(PG_FUNCTION_ARGS)
{
	Relation rel = paxos_open_internal("subscription", AccessShareLock);
	int64 owner;
	Oid role;

	paxos_require_select(RelationGetRelid(rel), true);
	owner = paxos_subscription_owner_tag(rel, text_to_cstring(PG_GETARG_TEXT_PP(0)));
	table_close(rel, AccessShareLock);
	if (owner == 0)
		PG_RETURN_NULL();
	role = paxos_role_of_tag(owner);
	PG_RETURN_TEXT_P(
		cstring_to_text(OidIsValid(role) ? GetUserNameFromId(role, false) : "unknown role"));
}

/* ------------------------------------------------------------------
 * Keyed operations
 * ------------------------------------------------------------------
 */

static void
sign_operation(PaxosKeyedOp *op)
{
	Relation rel;
	int64 owner;

	if (op->table_id != PAXOS_SUBSCRIPTION_TABLE_ID || op->verb == PAXOS_VERB_GET)
		return;
	rel = paxos_open_internal("subscription", AccessShareLock);
	owner = paxos_subscription_owner_tag(rel, op->key[0].text);
	table_close(rel, AccessShareLock);
	op->role = current_tag();
	op->acts_for = superuser() ? ACTS_FOR_ALL : may_act_for(owner) ? owner : 0;
}

static void
sign_list(const PaxosKeyedList *list)
{
	for (int i = 0; i < list->n; i++)
		sign_operation(&list->ops[i]);
}

const PaxosCommand *
paxos_subscription_sign(const PaxosCommand *command)
{
	if (command->kind == PAXOS_COMMAND_KEYED)
		sign_operation(unconstify(PaxosKeyedOp *, &command->u.keyed));
	else if (command->kind == PAXOS_COMMAND_LIST)
		sign_list(&command->u.list);
	else if (command->kind == PAXOS_COMMAND_TXN)
	{
		sign_list(&command->u.txn.then_ops);
		sign_list(&command->u.txn.else_ops);
	}
	return command;
}

void
paxos_subscription_check(Relation rel, const PaxosKeyedOp *op, TupleTableSlot *row)
{
	char *name = checked_name(row, true);
	int64 owner = paxos_subscription_owner_tag(rel, name);

	if (owner != 0 && owner != op->role && owner != op->acts_for && op->acts_for != ACTS_FOR_ALL)
		refuse_not_owner(name, true);
}

void
paxos_subscription_applied(Relation rel, const PaxosKeyedOp *op, TupleTableSlot *row, bool inserted)
{
	(void) store_owner(rel, checked_name(row, true), inserted ? op->role : 0, NIL);
}

/* ------------------------------------------------------------------
 * Write sets
 * ------------------------------------------------------------------
 */

static int64
require_owner(Relation rel, const char *name)
{
	int64 owner = paxos_subscription_owner_tag(rel, name);

	if (!may_act_for(owner))
		refuse_not_owner(name, false);
	return owner;
}

/*
 * This is called by an AFTER trigger.  A function in a DELETE may insert the same name again, and its
 * trigger fires first.  So a new name is checked, too, and the table says which names still exist.
 * Likewise a function may rename a row that has no owner yet, so a new name always gets one.
 */
List *
paxos_subscription_changed(Relation rel, TupleTableSlot *old, TupleTableSlot *new)
{
	char *old_name = old == NULL ? NULL : checked_name(old, false);
	char *new_name = new == NULL ? NULL : checked_name(new, false);
	List *changed = NIL;
	int64 owner = old == NULL ? 0 : require_owner(rel, old_name);

	if (owner == 0 && new != NULL && (old == NULL || strcmp(old_name, new_name) != 0))
		owner = current_tag();
	if (old != NULL && find_row(rel, "", old_name) == NULL)
		changed = store_owner(rel, old_name, 0, changed);
	if (new != NULL)
	{
		(void) require_owner(rel, new_name);
		if (find_row(rel, "", new_name) != NULL)
			changed = store_owner(rel, new_name, owner, changed);
	}
	return changed;
}

void
paxos_subscription_check_truncate(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	SysScanDesc scan = paxos_own_scan(rel, InvalidOid, 0, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		char *name = TextDatumGetCString(paxos_own_value(rel, tuple, PAXOS_SUBSCRIPTION_NAME));

		if (paxos_is_owner_row(name) && !may_act_for(tag_in(rel, tuple)))
			refuse_not_owner(name + strlen(PAXOS_OWNER_PREFIX), false);
		pfree(name);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
}
