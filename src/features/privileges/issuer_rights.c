/*
 * issuer_rights.c
 *	  The privileges of a statement's user on the relations that it locks.
 *
 * PostgreSQL checks them when it has the lock.  Replicated DDL is checked in its trial, and waits afterwards.  Neither REVOKE nor
 * a change of a local role counts as a change of the table, so the statement starts again if its user has lost anything meanwhile.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/syscache.h"

#include "privileges/issuer_rights.h"
#include "table_locks/ddl_locks.h"

typedef struct Rights
{
	Oid relid;
	bool owns;
	AclMode granted;
	Bitmapset *referable; /* columns */
} Rights;

/* NULL if the relation has been dropped. */
static Rights *
rights_on(Oid relid)
{
	HeapTuple row = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid));
	const FormData_pg_class *form;
	Rights *rights;
	bool is_missing = false;

	if (row == NULL)
		return NULL;
	form = (Form_pg_class) GETSTRUCT(row);
	rights = palloc(sizeof(Rights));
	*rights = (Rights){relid, has_privs_of_role(GetUserId(), form->relowner)};
	if (pg_class_aclcheck_ext(relid, GetUserId(), ACL_TRIGGER, &is_missing) == ACLCHECK_OK)
		rights->granted |= ACL_TRIGGER;
	if (pg_class_aclcheck_ext(relid, GetUserId(), ACL_REFERENCES, &is_missing) == ACLCHECK_OK)
		rights->granted |= ACL_REFERENCES;
	for (AttrNumber i = 1; (rights->granted & ACL_REFERENCES) == 0 && i <= form->relnatts; i++)
	{
		if (pg_attribute_aclcheck_ext(relid, i, GetUserId(), ACL_REFERENCES, &is_missing) ==
			ACLCHECK_OK)
			rights->referable = bms_add_member(rights->referable, i);
	}
	return rights;
}

List *
paxos_issuer_rights(const PaxosDdlOp *op)
{
	List *all = NIL;
	ListCell *lc;

	foreach (lc, paxos_ddl_locks(op))
	{
		Rights *rights = rights_on(((PaxosDdlLock *) lfirst(lc))->relid);

		if (rights != NULL)
			all = lappend(all, rights);
	}
	return all;
}

bool
paxos_issuer_has_lost(const List *rights)
{
	ListCell *lc;

	AcceptInvalidationMessages();
	foreach (lc, rights)
	{
		const Rights *before = lfirst(lc);
		const Rights *now = rights_on(before->relid);

		if (now == NULL || (before->owns && !now->owns) || (before->granted & ~now->granted) != 0 ||
			!bms_is_subset(before->referable, now->referable))
			return true;
	}
	return false;
}
