/*
 * statement.c
 *	  Statements that change the owner, privileges or comment of large objects.
 *
 * They are not DDL for the cluster.  The objects are locked, PostgreSQL executes the statement, and the result goes into
 * the write set like a changed row.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_shdepend.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/require.h"
#include "base/stand_aside.h"
#include "large_objects/capture.h"
#include "large_objects/statement.h"
#include "reads/read_consistency.h"

bool paxos_dropping_owned = false;

/* Nodes for oidparse(). */
static List *
objects_named(Node *stmt)
{
	if (IsA(stmt, GrantStmt) && ((GrantStmt *) stmt)->objtype == OBJECT_LARGEOBJECT)
		return ((GrantStmt *) stmt)->objects;
	if (IsA(stmt, CommentStmt) && ((CommentStmt *) stmt)->objtype == OBJECT_LARGEOBJECT)
		return list_make1(((CommentStmt *) stmt)->object);
	if (IsA(stmt, AlterOwnerStmt) && ((AlterOwnerStmt *) stmt)->objectType == OBJECT_LARGEOBJECT)
		return list_make1(((AlterOwnerStmt *) stmt)->object);
	return NIL;
}

static List *
roles_named(Node *stmt)
{
	if (IsA(stmt, ReassignOwnedStmt))
		return ((ReassignOwnedStmt *) stmt)->roles;
	return IsA(stmt, DropOwnedStmt) ? ((DropOwnedStmt *) stmt)->roles : NIL;
}

bool
paxos_alters_replicated_large_objects(Node *stmt)
{
	List *named = objects_named(stmt);
	ListCell *lc;

	foreach (lc, named)
	{
		if (!paxos_large_object_is_replicated(oidparse(lfirst(lc))))
			return false;
	}
	return named != NIL;
}

static List *
add_objects_of_role(List *objects, Oid role, SharedDependencyType kind)
{
	ListCell *lc;

	foreach (lc, paxos_scan_role_dependents(role, (char) kind))
	{
		const FormData_pg_shdepend *d = lfirst(lc);

		if (d->classid == LargeObjectRelationId)
			objects = lappend_oid(objects, d->objid);
	}
	return objects;
}

/* Those that it may alter, in the order in which they are locked.  What DROP OWNED drops is seen by large_objects/watch.c. */
static List *
objects_of(Node *stmt)
{
	List *objects = NIL;
	ListCell *lc;

	foreach (lc, objects_named(stmt))
		objects = lappend_oid(objects, oidparse(lfirst(lc)));
	foreach (lc, roles_named(stmt))
	{
		Oid role = get_rolespec_oid(lfirst(lc), false);

		if (has_privs_of_role(GetUserId(), role))
			objects = add_objects_of_role(objects, role,
										  IsA(stmt, DropOwnedStmt) ? SHARED_DEPENDENCY_ACL
																   : SHARED_DEPENDENCY_OWNER);
	}
	list_sort(objects, list_oid_cmp);
	return objects;
}

static List *
lock_replicated(const List *objects)
{
	List *locked = NIL;
	ListCell *lc;

	if (objects != NIL)
		paxos_large_objects_will_change();
	foreach (lc, objects)
	{
		if (paxos_large_object_is_replicated(lfirst_oid(lc)) &&
			paxos_large_object_lock(lfirst_oid(lc), LockTupleNoKeyExclusive, LockWaitBlock) ==
				PAXOS_LARGE_OBJECT_LOCKED)
			locked = lappend_oid(locked, lfirst_oid(lc));
	}
	return locked;
}

void
paxos_large_object_utility(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	List *objects;
	ListCell *lc;

	if (IsA(stmt, RenameStmt) && ((RenameStmt *) stmt)->renameType == OBJECT_ROLE)
		paxos_large_objects_before_rename();
	if ((objects_named(stmt) == NIL && roles_named(stmt) == NIL) || paxos_applying ||
		IsBinaryUpgrade || XactReadOnly || !paxos_extension_here())
	{
		paxos_utility_pass(u);
		return;
	}
	if (paxos_member_here())
		paxos_read_wait();
	objects = lock_replicated(objects_of(stmt));
	PAXOS_WITH_FLAG(paxos_dropping_owned, IsA(stmt, DropOwnedStmt), paxos_utility_pass(u));
	foreach (lc, objects)
		paxos_large_object_altered(lfirst_oid(lc));
}
