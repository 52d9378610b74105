/*
 * origin.c
 *	  Statements about roles and settings in a replicated database (docs/roles.md).
 *
 * PostgreSQL executes the statement itself, in the user's transaction, with all of its checks and
 * messages.  What the statement names is then read from the catalogs (roles/deparse.c), and becomes a step
 * of the transaction's write set (ddl/origin/transaction.c), in autocommit too.  Other nodes never see the text
 * of the statement, which can contain a password.
 *
 * What is named is sent even if it has not changed here, so repeating a statement repairs a node that
 * differs.  Nothing else is sent, so a role cannot spread an attribute that it has on one node by
 * changing its password there.
 *
 * A local role becomes replicated when a superuser's statement names it.
 *
 * Roles are locked before the statement runs, by the rule of roles/apply.c, and on all nodes (table_locks/object_lock.c).
 * But a role that is going to be rejected, or to change nothing, must not keep others waiting.  It gets the locks only
 * if PostgreSQL has accepted its statement after all.
 *
 * State: the last transaction that has changed roles without a step.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc_tables.h"
#include "utils/snapmgr.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/subtransaction.h"
#include "base/version.h"
#include "ddl/catalog/object_name.h"
#include "ddl/origin/members.h"
#include "ddl/origin/propagate.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/transaction.h"
#include "large_objects/capture.h"
#include "replicated/one_node.h"
#include "replicated/server.h"
#include "roles/bootstrap.h"
#include "roles/catalog_read.h"
#include "roles/database_options.h"
#include "roles/deparse.h"
#include "roles/order.h"
#include "roles/origin.h"
#include "roles/owned.h"
#include "roles/replicated.h"
#include "roles/updated.h"
#include "table_locks/object_lock.h"
#include "writeset/capture.h"

/* Another command or step is begun instead of exceeding this many bytes. */
#define COMMAND_BYTES (PX_MAX_COMMAND_BYTES / 4)

/* For what a command must carry beside its largest value, such as the other attributes and the members of a role. */
#define RESERVED_BYTES (PX_MAX_COMMAND_BYTES / 16)

typedef struct RoleLock
{
	Oid role;
	PaxosRolePart part;
	LOCKMODE mode;
} RoleLock;

typedef struct Statement
{
	PaxosUtility *u;
	bool by_superuser; /* before the statement, which can change that */
	bool entitled;     /* to lock more than the user's own attributes and settings */
	List *postponed;   /* of RoleLock *, which it was not entitled to */
	PaxosRoleDescription d;
	List *local; /* OIDs of the roles for which a notice has been given */
} Statement;

bool paxos_roles_delegated = false;
bool paxos_roles_tried = false;
bool paxos_roles_postponed = false;

static LocalTransactionId uncommitted_in = InvalidLocalTransactionId;

/* ---- which roles ---- */

/* InvalidOid if there is no such role, which PostgreSQL is going to report. */
static Oid
role_of(const RoleSpec *spec)
{
	return spec->roletype == ROLESPEC_PUBLIC ? InvalidOid : get_rolespec_oid(spec, true);
}

static List *
roles_of(const List *specs)
{
	List *roles = NIL;
	ListCell *lc;

	foreach (lc, specs)
	{
		if (OidIsValid(role_of(lfirst(lc))))
			roles = list_append_unique_oid(roles, role_of(lfirst(lc)));
	}
	return roles;
}

/* The cluster-wide lock comes first: the learner may need the local one to apply its former holder. */
static void
lock_part(Statement *s, Oid role, PaxosRolePart part, LOCKMODE mode)
{
	char *name = OidIsValid(role) ? GetUserNameFromId(role, true) : NULL;

	if (name == NULL)
		return;
	if (!s->entitled &&
		(role != GetUserId() || (part == PAXOS_LOCK_OF_MEMBERSHIPS && mode != AccessShareLock)))
	{
		RoleLock *lock = palloc(sizeof(RoleLock));

		*lock = (RoleLock){role, part, mode};
		s->postponed = lappend(s->postponed, lock);
		return;
	}
	if (!paxos_role_is_reserved(role))
		paxos_lock_role_name(name, part, mode);
	LockSharedObject(AuthIdRelationId, role, paxos_role_lock_of(part), mode);
}

static void
lock_role(Statement *s, Oid role, LOCKMODE mode)
{
	lock_part(s, role, PAXOS_LOCK_OF_MEMBERSHIPS, mode);
}

/* A part that the role itself can change.  Whoever waits for that holds nothing else yet. */
static void
lock_own_part(Statement *s, Oid role, PaxosRolePart part)
{
	lock_part(s, role, part, ShareUpdateExclusiveLock);
	lock_role(s, role, AccessShareLock);
}

static void
lock_attributes(Statement *s, Oid role)
{
	lock_own_part(s, role, PAXOS_LOCK_OF_ATTRIBUTES);
	lock_role(s, role, ShareUpdateExclusiveLock);
}

static void
lock_whole_role(Statement *s, Oid role)
{
	lock_own_part(s, role, PAXOS_LOCK_OF_SETTINGS);
	lock_attributes(s, role);
}

/*
 * Waits for the transactions whose DDL mentions the name.  Later DDL queues behind that wait, so it is not for a role
 * whose statement is going to be rejected.
 */
static void
lock_out_users(const char *name)
{
	if (has_createrole_privilege(GetUserId()))
		paxos_lock_role_name(name, 0, AccessExclusiveLock);
}

static void
lock_roles(Statement *s, const List *roles, LOCKMODE mode)
{
	ListCell *lc;

	foreach (lc, roles)
		lock_role(s, lfirst_oid(lc), mode);
}

static void
lock_database(void)
{
	paxos_lock_role_name(NULL, 0, ShareUpdateExclusiveLock);
	LockSharedObject(DatabaseRelationId, MyDatabaseId, 0, ShareUpdateExclusiveLock);
}

/* Anybody else's GRANT or DROP OWNED succeeds, and leaves the privileges on the database as they are. */
static bool
may_grant_on_database(void)
{
	HeapTuple row = paxos_catalog_row(paxos_key_of_database(), NULL);

	return PaxosOwnsDatabase(MyDatabaseId, GetUserId()) ||
		   aclmask(paxos_database_acl(row), GetUserId(),
				   ((Form_pg_database) GETSTRUCT(row))->datdba,
				   ACL_GRANT_OPTION_FOR(ACL_ALL_RIGHTS_DATABASE), ACLMASK_ANY) != 0;
}

static void
entitle_admin_of(Statement *s, Oid group)
{
	s->entitled |= OidIsValid(group) && is_admin_of_role(GetUserId(), group);
}

/* A dump repeats what each node has granted to the roles of the nodes. */
static void
notice_local(Statement *s, Oid role, const char *name)
{
	if (!paxos_roles_tried && !(paxos_restoring() && paxos_role_is_reserved(role)))
		paxos_refuse_one_node(CreateCommandName(s->u->pstmt->utilityStmt),
							  psprintf("Role \"%s\" is not replicated.", name));
	paxos_note_one_node();
	if (list_member_oid(s->local, role))
		return;
	s->local = lappend_oid(s->local, role);
	ereport(NOTICE, (errmsg("role \"%s\" is not replicated", name),
					 errdetail("The statement changes it on this node only.")));
}

static bool
is_replicated(const Statement *s, Oid role)
{
	return !PaxosRoleIsBuiltIn(role) && paxos_role_shared_name(&s->d, role) != NULL;
}

static bool
can_replicate(const Statement *s, Oid role)
{
	return is_replicated(s, role) ||
		   (s->by_superuser && !paxos_roles_delegated && !paxos_role_is_reserved(role));
}

/* Make the role replicated if it is not.  Returns false, with a notice, if it stays local. */
static bool
replicate(Statement *s, Oid role)
{
	if (!can_replicate(s, role))
	{
		notice_local(s, role, GetUserNameFromId(role, false));
		return false;
	}
	if (!is_replicated(s, role))
	{
		lock_whole_role(s, role);
		s->d.joining = lappend_oid(s->d.joining, role);
	}
	return true;
}

static void
note_accepted(Statement *s)
{
	ListCell *lc;

	CommandCounterIncrement();
	s->entitled = true;
	foreach (lc, s->postponed)
	{
		const RoleLock *lock = lfirst(lc);

		lock_part(s, lock->role, lock->part, lock->mode);
	}
}

/* The client of a delegated statement has had PostgreSQL's notices.  An error ends the worker. */
static void
run(Statement *s)
{
	int level = client_min_messages;

	if (paxos_roles_delegated)
		client_min_messages = ERROR;
	paxos_utility_next(s->u);
	if (paxos_roles_delegated)
		client_min_messages = level;
	note_accepted(s);
}

/* ---- questions to the other members ---- */

static void
ask_for_name(const char *name)
{
	paxos_ddl_ask(
		"SELECT format('a local role \"%s\" exists there', rolname) FROM pg_roles"
		" WHERE rolname = $4::name AND rolname NOT IN (SELECT rolname FROM paxos.replicated_role)",
		name, "Choose another name, or drop or rename the role on that node.");
}

/* A superuser's new role replaces a local one, unless that is in use (roles/apply.c). */
static void
ask_for_users(const char *name)
{
	paxos_ddl_ask(
		"SELECT format('a local role \"%s\" with members, objects or privileges exists there', rolname)"
		" FROM pg_roles r"
		" WHERE rolname = $4::name AND rolname NOT IN (SELECT rolname FROM paxos.replicated_role)"
		" AND (r.oid IN (SELECT roleid FROM pg_auth_members) OR r.oid IN"
		"  (SELECT refobjid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass))",
		name,
		"Choose another name, or drop or rename the role on that node.  To replicate that role, "
		"name it in ALTER ROLE there.");
}

/* Earlier statements of the transaction may remove dependencies in this database, which they still see. */
static void
ask_for_dependents(const char *name)
{
	const PaxosCapture *set = paxos_capture_current();

	paxos_ddl_ask(
		psprintf(
			"SELECT format('role \"%%s\" cannot be dropped because some objects of that node "
			"depend on it', rolname) FROM pg_roles r JOIN pg_shdepend ON refobjid = r.oid"
			" WHERE rolname = $4::name AND refclassid = 'pg_authid'::regclass"
			" AND classid <> 'pg_auth_members'::regclass %s LIMIT 1",
			paxos_server_is_whole()
				? "AND dbid IN (SELECT oid FROM pg_database WHERE datname <> current_database()"
				  " AND datname NOT IN (SELECT name FROM paxos.server_database))"
			: set == NULL || (set->n_steps == 0 && !paxos_large_objects_changed())
				? ""
				: "AND dbid IN (SELECT oid FROM pg_database WHERE datname <> "
				  "current_database())"),
		name, "Drop or reassign those objects on that node.");
}

/* ---- memberships ---- */

static void
describe_membership(Statement *s, Oid member, Oid group)
{
	if (!PaxosRoleIsBuiltIn(member) && !can_replicate(s, member))
		notice_local(s, member, GetUserNameFromId(member, false));
	else if (PaxosRoleIsBuiltIn(group) ? !PaxosRoleIsBuiltIn(member) || replicate(s, member)
									   : replicate(s, group))
	{
		if (!PaxosRoleIsBuiltIn(member))
			(void) replicate(s, member);
		paxos_describe_membership(&s->d, member, group);
	}
}

/* 'option' is one of CREATE ROLE or ALTER GROUP that names other roles. */
static void
describe_option(Statement *s, Oid role, const DefElem *option)
{
	bool in_role = strcmp(option->defname, "addroleto") == 0;
	ListCell *lc;

	foreach (lc, roles_of((List *) option->arg))
		describe_membership(s, in_role ? role : lfirst_oid(lc), in_role ? lfirst_oid(lc) : role);
}

/* Only a superuser can change the members of a superuser, so the group must not become one meanwhile. */
static LOCKMODE
mode_for_group(const Statement *s)
{
	return s->by_superuser ? AccessShareLock : ShareLock;
}

/* Locks those roles, and returns whether the option names any. */
static bool
lock_option(Statement *s, const DefElem *option)
{
	if (option->arg == NULL || !IsA(option->arg, List))
		return false;
	lock_roles(s, roles_of((List *) option->arg),
			   strcmp(option->defname, "addroleto") == 0 ? mode_for_group(s)
														 : ShareUpdateExclusiveLock);
	return true;
}

/* From PostgreSQL 16 on, CASCADE can revoke the group from any of its members. */
static void
grant_roles(Statement *s, const GrantRoleStmt *stmt)
{
	const char *first = linitial_node(AccessPriv, stmt->granted_roles)->priv_name;
	List *grants = NIL;
	ListCell *lc;
	ListCell *lm;

	entitle_admin_of(s, first != NULL ? get_role_oid(first, true) : InvalidOid);
	lock_roles(s, roles_of(stmt->grantee_roles), ShareUpdateExclusiveLock);
	foreach (lc, stmt->granted_roles)
	{
		const char *name = lfirst_node(AccessPriv, lc)->priv_name;
		Oid group = name != NULL ? get_role_oid(name, true) : InvalidOid;

		lock_role(s, group, mode_for_group(s));
		if (OidIsValid(group) && !stmt->is_grant && stmt->behavior == DROP_CASCADE)
			grants = list_concat(grants,
								 paxos_catalog_rows(paxos_key_of_grants(InvalidOid, group), NULL));
	}
	run(s);
	foreach (lc, stmt->granted_roles)
	{
		foreach (lm, roles_of(stmt->grantee_roles))
			describe_membership(s, lfirst_oid(lm),
								get_role_oid(lfirst_node(AccessPriv, lc)->priv_name, false));
	}
	foreach (lc, grants)
	{
		Form_pg_auth_members grant = (Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc));

		lock_role(s, grant->member, ShareUpdateExclusiveLock);
		paxos_describe_membership(&s->d, grant->member, grant->roleid);
	}
}

/* ---- the bootstrap superuser ---- */

/* The statement can contain a password. */
static void
refuse_for_bootstrap(int code, const char *what, const char *why)
{
	ereport(ERROR, (errcode(code), errmsg("cannot replicate %s of the bootstrap superuser", what),
					errdetail_internal("%s", why),
					errhint("Run the statement on each node, after SET paxos.ddl = tables."),
					errhidestmt(true), errhidecontext(true)));
}

static void
require_version_for_bootstrap(void)
{
	if (!paxos_version_reached(PAXOS_VERSION_1_5))
		refuse_for_bootstrap(ERRCODE_FEATURE_NOT_SUPPORTED, "a change",
							 "Not all members run version 1.5 of paxos_ext.");
}

/* pg_dumpall names all attributes.  So one that cannot be replicated is refused only if it has changed since 'before'. */
static void
describe_bootstrap_attribute(Statement *s, const PaxosRoleAttribute *a, HeapTuple before)
{
	const char *old = paxos_role_attribute_text(a, before);
	const char *new = paxos_role_attribute_text(
		a, paxos_catalog_row(paxos_key_of_role(BOOTSTRAP_SUPERUSERID), NULL));
	bool changed = old == NULL || new == NULL ? old != new : strcmp(old, new) != 0;
	const char *member;

	if (!paxos_bootstrap_can_share(a->name))
	{
		if (changed)
			refuse_for_bootstrap(ERRCODE_FEATURE_NOT_SUPPORTED, "this change",
								 "Only its password, comment and settings are replicated.");
		return;
	}
	member = paxos_bootstrap_password_user();
	if (member == NULL)
	{
		require_version_for_bootstrap();
		paxos_describe_attribute(&s->d, BOOTSTRAP_SUPERUSERID, a->name);
	}
	else if (changed)
		refuse_for_bootstrap(
			ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE, "the password",
			psprintf("The connection to member \"%s\" logs in with it, or could not be checked.",
					 member));
}

/* ---- roles ---- */

static void
create_role(Statement *s, const CreateRoleStmt *stmt)
{
	List *memberships = NIL;
	Oid role;
	ListCell *lc;

	if (!OidIsValid(get_role_oid(stmt->role, true)))
		lock_out_users(stmt->role);
	foreach (lc, stmt->options)
	{
		if (lock_option(s, lfirst(lc)))
			memberships = lappend(memberships, lfirst(lc));
	}
	run(s);
	role = get_role_oid(stmt->role, false);
	if (paxos_role_is_reserved(role))
	{
		notice_local(s, role, stmt->role);
		return;
	}
	if (s->by_superuser)
		ask_for_users(stmt->role);
	else
		ask_for_name(stmt->role);
	s->d.joining = list_make1_oid(role);
	s->d.created = role;
	foreach (lc, memberships)
		describe_option(s, role, lfirst(lc));
}

/* Any role may do that to itself. */
static bool
sets_only_password(const AlterRoleStmt *stmt)
{
	return stmt->options == NIL ||
		   (list_length(stmt->options) == 1 &&
			strcmp(linitial_node(DefElem, stmt->options)->defname, "password") == 0);
}

static bool
changes_superuser(const AlterRoleStmt *stmt)
{
	const Node *value = paxos_option_of(stmt->options, "superuser");

	return value != NULL && boolVal(value) != superuser_arg(role_of(stmt->role));
}

static void
alter_role(Statement *s, const AlterRoleStmt *stmt)
{
	List *memberships = NIL;
	HeapTuple before;
	Oid role;
	ListCell *lc;

	entitle_admin_of(s, role_of(stmt->role));

	/* Since PostgreSQL 16 this needs no privilege.  It changes nothing. */
	if (stmt->options == NIL && !s->entitled)
	{
		paxos_utility_try(s->u);
		return;
	}
	if (sets_only_password(stmt))
		lock_own_part(s, role_of(stmt->role), PAXOS_LOCK_OF_ATTRIBUTES);
	else if (changes_superuser(stmt))
		lock_whole_role(s, role_of(stmt->role)); /* it decides who may change the settings */
	else
		lock_attributes(s, role_of(stmt->role));
	foreach (lc, stmt->options)
	{
		if (lock_option(s, lfirst(lc)))
			memberships = lappend(memberships, lfirst(lc));
	}
	before = paxos_catalog_row(paxos_key_of_role(BOOTSTRAP_SUPERUSERID), NULL);
	run(s);
	role = role_of(stmt->role);
	foreach (lc, memberships)
		describe_option(s, role, lfirst(lc));
	if ((memberships != NIL && list_length(stmt->options) == 1) ||
		(role != BOOTSTRAP_SUPERUSERID && !replicate(s, role)))
		return;
	foreach (lc, stmt->options)
	{
		const PaxosRoleAttribute *a = paxos_role_attribute(lfirst_node(DefElem, lc)->defname);

		if (a != NULL && role == BOOTSTRAP_SUPERUSERID)
			describe_bootstrap_attribute(s, a, before);
		else if (a != NULL)
			paxos_describe_attribute(&s->d, role, a->name);
	}
}

static void
comment_on_role(Statement *s, const char *name)
{
	Oid role;

	lock_attributes(s, get_role_oid(name, true));
	run(s);
	role = get_role_oid(name, false);
	if (role == BOOTSTRAP_SUPERUSERID)
		require_version_for_bootstrap();
	else if (!replicate(s, role))
		return;
	paxos_describe_attribute(&s->d, role, PAXOS_ROLE_COMMENT);
}

static void
rename_role(Statement *s, const RenameStmt *stmt)
{
	Oid role;

	lock_out_users(stmt->subname);
	lock_out_users(stmt->newname);
	lock_whole_role(s, get_role_oid(stmt->subname, true));
	run(s);
	role = get_role_oid(stmt->newname, false);
	if (role == BOOTSTRAP_SUPERUSERID)
		refuse_for_bootstrap(ERRCODE_FEATURE_NOT_SUPPORTED, "the name",
							 "Each server has its own name for that role.");
	if (paxos_role_is_reserved(role) || paxos_replicated_role(stmt->subname, NULL) == NULL)
	{
		notice_local(s, role, stmt->newname);
		return;
	}

	/* Wait for transactions whose DDL uses the old name (roles/replicated.c). */
	lock_role(s, role, AccessExclusiveLock);
	ask_for_name(stmt->newname);
	s->d.changes =
		paxos_role_change_add(NIL, PAXOS_ROLE_RENAME, stmt->subname, stmt->newname, NULL);
}

static void
run_caught(void *s)
{
	run(s);
}

/* PostgreSQL checks the privileges first.  The session has found that nothing will depend on its only role. */
static void
run_postponed_drop(Statement *s)
{
	ErrorData *error = paxos_catch_error(run_caught, s);

	if (error != NULL && error->sqlerrcode != ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST)
		ReThrowError(error);
}

static const char *
postponed_id(const char *name)
{
	const PaxosReplicatedRole *role = paxos_replicated_role(name, NULL);

	return paxos_roles_postponed && role != NULL && !px_number_is_open(role->id)
			   ? psprintf(INT64_FORMAT, role->id)
			   : NULL;
}

static void
drop_roles(Statement *s, const DropRoleStmt *stmt)
{
	List *local = NIL;
	List *names = NIL;
	ListCell *lc;
	ListCell *ln;

	if (s->entitled && !paxos_roles_postponed)
		paxos_roles_catch_up();
	foreach (lc, roles_of(stmt->roles))
	{
		if (is_replicated(s, lfirst_oid(lc)))
			lock_out_users(GetUserNameFromId(lfirst_oid(lc), false));
	}
	foreach (lc, roles_of(stmt->roles))
		lock_whole_role(s, lfirst_oid(lc));
	foreach (lc, roles_of(stmt->roles))
	{
		char *name = GetUserNameFromId(lfirst_oid(lc), false);

		if (is_replicated(s, lfirst_oid(lc)))
			s->d.changes = paxos_role_change_add(s->d.changes, PAXOS_ROLE_DROP, name,
												 postponed_id(name), NULL);
		else
		{
			local = lappend_oid(local, lfirst_oid(lc));
			names = lappend(names, name);
		}
	}
	if (paxos_roles_postponed)
		run_postponed_drop(s);
	else
		run(s);
	foreach (lc, s->d.changes)
		ask_for_dependents(((PaxosRoleChange *) lfirst(lc))->role);
	forboth (lc, local, ln, names)
		notice_local(s, lfirst_oid(lc), lfirst(ln));
}

/* ---- settings ---- */

static List *
settings_of(Oid database, Oid role)
{
	return paxos_replicated_settings(database, role, NULL);
}

/* Describe the settings of 'entries' that 'others' lacks, or has with another value. */
static void
describe_difference(Statement *s, Oid database, Oid role, const List *entries, const List *others)
{
	ListCell *lc;
	ListCell *lo;

	foreach (lc, entries)
	{
		const char *entry = lfirst(lc);
		bool same = false;

		foreach (lo, others)
			same |= strcmp(entry, lfirst(lo)) == 0;
		if (!same)
			paxos_describe_setting(&s->d, database, role, pnstrdup(entry, strcspn(entry, "=")));
	}
}

/* 'spec' is NULL for all roles, and 'database' InvalidOid for all databases. */
static void
alter_settings(Statement *s, const RoleSpec *spec, Oid database, const VariableSetStmt *set)
{
	Oid role = spec != NULL ? role_of(spec) : InvalidOid;
	List *before;
	List *after;
	ListCell *lc;

	if (spec == NULL && PaxosOwnsDatabase(MyDatabaseId, GetUserId()))
		lock_database();
	lock_own_part(s, role, PAXOS_LOCK_OF_SETTINGS);
	before = settings_of(database, role);
	run(s);
	if (spec == NULL)
		lock_database();
	role = spec != NULL ? role_of(spec) : InvalidOid;
	if (role == BOOTSTRAP_SUPERUSERID && !paxos_bootstrap_is_shared(NULL, NULL))
	{
		require_version_for_bootstrap();
		paxos_describe_bootstrap_settings(&s->d);
		return;
	}
	if (spec != NULL && role != BOOTSTRAP_SUPERUSERID && !replicate(s, role))
		return;
	after = settings_of(database, role);
	describe_difference(s, database, role, before, after);
	describe_difference(s, database, role, after, before);
	if (s->d.changes != NIL || set->name == NULL)
		return;

	/* PostgreSQL checks no privilege for a RESET if there are no settings at all. */
	foreach (lc, after)
	{
		if (paxos_setting_value(lfirst(lc), set->name) != NULL)
			paxos_describe_setting(&s->d, database, role, pnstrdup(lfirst(lc), strlen(set->name)));
	}
	if (s->d.changes == NIL && s->by_superuser)
		paxos_describe_setting(&s->d, database, role, set->name);
}

/* ---- the database's owner and privileges ---- */

static char *
privileges_now(void)
{
	PaxosRoleDescription d = {0};

	paxos_describe_privileges(&d);
	return paxos_role_changes_encode(d.changes);
}

/* A GRANT without the right to it succeeds, with a warning.  It must not send anything. */
static void
alter_privileges(Statement *s, const List *specs)
{
	bool owns = PaxosOwnsDatabase(MyDatabaseId, GetUserId());
	char *before;
	ListCell *lc;

	if (!may_grant_on_database())
	{
		run(s);
		return;
	}
	lock_database();
	before = privileges_now();
	run(s);
	foreach (lc, roles_of(specs))
	{
		if (!PaxosRoleIsBuiltIn(lfirst_oid(lc)))
			(void) replicate(s, lfirst_oid(lc));
	}
	if (owns || strcmp(before, privileges_now()) != 0)
		paxos_describe_privileges(&s->d);
}

static bool
is_still_granted(const FormData_pg_auth_members *grant)
{
	ListCell *lc;

	foreach (lc, paxos_catalog_rows(paxos_key_of_grants(grant->member, grant->roleid), NULL))
	{
		if (((Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc)))->grantor == grant->grantor)
			return true;
	}
	return false;
}

/*
 * DROP OWNED and REASSIGN OWNED also cover the database.  From PostgreSQL 16 on, the first revokes the
 * memberships that the roles have granted.
 */
static void
alter_owned(Statement *s, const List *specs, const RoleSpec *new_owner)
{
	List *roles = roles_of(specs);
	List *grants = paxos_catalog_rows(paxos_key_of_grants(InvalidOid, InvalidOid), NULL);
	char *before = NULL;
	ListCell *lc;

	if (may_grant_on_database())
	{
		lock_database();
		before = privileges_now();
	}
	paxos_owned_execute(s->u, roles);
	note_accepted(s);
	if (before != NULL && strcmp(before, privileges_now()) != 0)
	{
		if (new_owner != NULL && !PaxosRoleIsBuiltIn(role_of(new_owner)))
			(void) replicate(s, role_of(new_owner));
		paxos_describe_privileges(&s->d);
	}
	foreach (lc, grants)
	{
		Form_pg_auth_members grant = (Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc));

		if (!list_member_oid(roles, grant->grantor) || is_still_granted(grant))
			continue;
		lock_role(s, grant->member, ShareUpdateExclusiveLock);
		paxos_describe_membership(&s->d, grant->member, grant->roleid);
	}
}

/* The lock is the root's, whichever database the statement names. */
static void
alter_options(Statement *s, const AlterDatabaseStmt *stmt)
{
	Oid database = get_database_oid(stmt->dbname, false);

	if (PaxosOwnsDatabase(database, GetUserId()))
		lock_database();
	run(s);
	lock_database();
	paxos_root_require_updated();
	s->d.changes = paxos_database_options_describe(database);
}

/* ---- commands ---- */

/* Other changes are applied together with those before them. */
static bool
can_begin_command(const PaxosRoleChange *change)
{
	return change->kind == PAXOS_ROLE_DEFINE || change->kind == PAXOS_ROLE_RESET ||
		   change->kind == PAXOS_ROLE_SETTING || change->kind == PAXOS_ROLE_DATABASE_SETTING;
}

/* The change at this position, and those that must be in the same command. */
static List *
inseparable_from(const List *changes, int position)
{
	List *group = list_make1(list_nth(changes, position));

	while (++position < list_length(changes) && !can_begin_command(list_nth(changes, position)))
		group = lappend(group, list_nth(changes, position));
	return group;
}

/* Returns a list of changes for each command. */
static List *
split_changes(const List *changes)
{
	List *parts = NIL;
	Size bytes = 0;

	for (int position = 0; position < list_length(changes);)
	{
		List *group = inseparable_from(changes, position);
		Size size = strlen(paxos_role_changes_encode(group));

		if (parts == NIL || bytes + size > COMMAND_BYTES)
		{
			parts = lappend(parts, NIL);
			bytes = 0;
		}
		llast(parts) = list_concat(llast(parts), group);
		bytes += size;
		position += list_length(group);
	}
	return parts;
}

/* ---- statements ---- */

static bool
is_database(const char *name, Oid database)
{
	return !OidIsValid(database) || get_database_oid(name, true) == database;
}

bool
paxos_is_role_statement(Node *parse, Oid database)
{
	ListCell *lc;

	switch (nodeTag(parse))
	{
		case T_CreateRoleStmt:
		case T_AlterRoleStmt:
		case T_DropRoleStmt:
		case T_GrantRoleStmt:
		case T_DropOwnedStmt:
		case T_ReassignOwnedStmt:
			return true;
		case T_RenameStmt:
			return ((RenameStmt *) parse)->renameType == OBJECT_ROLE;
		case T_CommentStmt:
			return ((CommentStmt *) parse)->objtype == OBJECT_ROLE;
		case T_AlterRoleSetStmt:
			return ((AlterRoleSetStmt *) parse)->database == NULL ||
				   is_database(((AlterRoleSetStmt *) parse)->database, database);
		case T_AlterDatabaseStmt:
			return paxos_alters_database_options((AlterDatabaseStmt *) parse);
		case T_AlterDatabaseSetStmt:
			return is_database(((AlterDatabaseSetStmt *) parse)->dbname, database);
		case T_AlterOwnerStmt:
			return ((AlterOwnerStmt *) parse)->objectType == OBJECT_DATABASE &&
				   is_database(strVal(((AlterOwnerStmt *) parse)->object), database);
		case T_GrantStmt:
			if (((GrantStmt *) parse)->objtype != OBJECT_DATABASE)
				return false;
			foreach (lc, ((GrantStmt *) parse)->objects)
			{
				if (is_database(strVal(lfirst(lc)), database))
					return true;
			}
			return false;
		default:
			return false;
	}
}

List *
paxos_databases_of_role_statement(Node *parse)
{
	if (IsA(parse, AlterRoleSetStmt) && ((AlterRoleSetStmt *) parse)->database != NULL)
		return list_make1(makeString(((AlterRoleSetStmt *) parse)->database));
	if (IsA(parse, AlterDatabaseSetStmt))
		return list_make1(makeString(((AlterDatabaseSetStmt *) parse)->dbname));
	if (IsA(parse, AlterOwnerStmt))
		return list_make1(((AlterOwnerStmt *) parse)->object);
	return IsA(parse, GrantStmt) ? ((GrantStmt *) parse)->objects : NIL;
}

static void
execute(Statement *s, Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_CreateRoleStmt:
			create_role(s, (CreateRoleStmt *) parse);
			break;
		case T_AlterRoleStmt:
			alter_role(s, (AlterRoleStmt *) parse);
			break;
		case T_DropRoleStmt:
			drop_roles(s, (DropRoleStmt *) parse);
			break;
		case T_GrantRoleStmt:
			grant_roles(s, (GrantRoleStmt *) parse);
			break;
		case T_RenameStmt:
			rename_role(s, (RenameStmt *) parse);
			break;
		case T_CommentStmt:
			comment_on_role(s, strVal(((CommentStmt *) parse)->object));
			break;
		case T_AlterRoleSetStmt:
		{
			AlterRoleSetStmt *stmt = (AlterRoleSetStmt *) parse;

			alter_settings(s, stmt->role, stmt->database != NULL ? MyDatabaseId : InvalidOid,
						   stmt->setstmt);
			break;
		}
		case T_AlterDatabaseStmt:
			alter_options(s, (AlterDatabaseStmt *) parse);
			break;
		case T_AlterDatabaseSetStmt:
			alter_settings(s, NULL, MyDatabaseId, ((AlterDatabaseSetStmt *) parse)->setstmt);
			break;
		case T_AlterOwnerStmt:
			alter_privileges(s, list_make1(((AlterOwnerStmt *) parse)->newowner));
			break;
		case T_DropOwnedStmt:
			alter_owned(s, ((DropOwnedStmt *) parse)->roles, NULL);
			break;
		case T_ReassignOwnedStmt:
			alter_owned(s, ((ReassignOwnedStmt *) parse)->roles,
						((ReassignOwnedStmt *) parse)->newrole);
			break;
		default:
			alter_privileges(s, castNode(GrantStmt, parse)->grantees);
			break;
	}
}

/* The owner of the database can set its defaults, and must not keep an administrator's REVOKE from the other nodes. */
static bool
is_meant_for_this_node(void)
{
	return paxos_ddl_scope == PAXOS_DDL_TABLES &&
		   paxos_setting_record("paxos.ddl")->source != PGC_S_DATABASE;
}

/* Each node runs the script of an extension itself. */
bool
paxos_role_statement(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	Statement s = {.u = u};
	PaxosRoleDescription joining;
	px_usec waited_us = 0;
	ListCell *lc;

	if (creating_extension || XactReadOnly || !paxos_is_role_statement(parse, MyDatabaseId) ||
		is_meant_for_this_node() || !paxos_replicated_roles_lock())
		return false;

	/* Only a node that has not read the root's table yet comes here with that (roles/other_database.c). */
	if (PaxosIsFurther(paxos_cluster) && paxos_databases_of_role_statement(parse) == NIL &&
		!IsA(parse, DropOwnedStmt) && !IsA(parse, ReassignOwnedStmt))
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the roles of this node are not up to date"),
						errhint("Retry, or connect to another node."), errhidestmt(true)));
	s.by_superuser = superuser();
	s.entitled = has_createrole_privilege(GetUserId());
	execute(&s, copyObject(parse));

	joining = (PaxosRoleDescription){
		.joining = s.d.joining, .created = s.d.created, .reserve = RESERVED_BYTES};
	paxos_describe_roles(&joining, joining.joining, s.by_superuser, false);
	foreach (lc, split_changes(list_concat(joining.changes, s.d.changes)))
	{
		PaxosDdlOp op = paxos_role_op(CreateCommandName(parse), lfirst(lc), s.by_superuser);

		paxos_ddl_note_issued();
		if (!paxos_ddl_define(&op, &waited_us))
			elog(ERROR, "a change of roles has waited for a table");
	}
	return true;
}

/* ---- later DDL of the transaction ---- */

void
paxos_note_uncommitted_roles(void)
{
	uncommitted_in = PaxosMyTransaction();
}

static bool
uses_role(const char *sql, Oid owner, Oid role)
{
	const char *name = GetUserNameFromId(role, true);

	return name != NULL &&
		   (is_member_of_role_nosuper(owner, role) || paxos_mentions_role(sql, name));
}

static bool
is_uncommitted(HeapTuple row)
{
	return TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data));
}

static bool
uses_uncommitted_row(const char *sql, Oid owner)
{
	ListCell *lc;

	foreach (lc, paxos_scan_all(AuthIdRelationId, NULL))
	{
		if (is_uncommitted(lfirst(lc)) &&
			uses_role(sql, owner, ((Form_pg_authid) lfirst_form(lc))->oid))
			return true;
	}
	foreach (lc, paxos_scan_all(AuthMemRelationId, NULL))
	{
		if (is_uncommitted(lfirst(lc)) &&
			uses_role(sql, owner, ((Form_pg_auth_members) lfirst_form(lc))->member))
			return true;
	}
	return false;
}

static bool
is_needed(const PaxosRoleChange *change, const char *sql, Oid owner)
{
	const char *name = change->kind == PAXOS_ROLE_RENAME ? change->name : change->role;
	Oid role;

	switch (change->kind)
	{
		case PAXOS_ROLE_OWNER:
			return true;
		case PAXOS_ROLE_DEFINE:
		case PAXOS_ROLE_RENAME:
		case PAXOS_ROLE_GRANT:
			role = get_role_oid(name, true);
			return OidIsValid(role) && uses_role(sql, owner, role);
		default:
			return false;
	}
}

bool
paxos_needs_uncommitted_role(const char *sql, const char *owner)
{
	const PaxosCapture *set = paxos_capture_current();
	Oid role = owner != NULL ? get_role_oid(owner, true) : InvalidOid;

	if (!OidIsValid(role))
		role = BOOTSTRAP_SUPERUSERID;
	if (uncommitted_in == PaxosMyTransaction() && uses_uncommitted_row(sql, role))
		return true;
	for (int i = 0; set != NULL && i < set->n_steps; i++)
	{
		const PaxosDdlOp *op = &set->steps[i].step.ddl;
		ListCell *lc;

		foreach (lc, op->kind == PAXOS_DDL_ROLE ? paxos_role_changes_of(op) : NIL)
		{
			if (is_needed(lfirst(lc), sql, role))
				return true;
		}
	}
	return false;
}

/* ---- paxos_replicate_database() ---- */

static List *
roles_to_replicate(Snapshot snapshot)
{
	List *roles = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_all(AuthIdRelationId, snapshot))
	{
		Oid role = ((Form_pg_authid) lfirst_form(lc))->oid;

		if (!paxos_role_is_reserved(role))
			roles = lappend_oid(roles, role);
	}
	return roles;
}

/* A role that is replicated already keeps its ID. */
List *
paxos_role_commands_for_all(void)
{
	PaxosRoleDescription d = {.snapshot = RegisterSnapshot(GetLatestSnapshot()),
							  .reserve = RESERVED_BYTES};
	List *roles = roles_to_replicate(d.snapshot);
	List *commands = NIL;
	ListCell *lc;

	foreach (lc, roles)
	{
		if (paxos_role_shared_name(&d, lfirst_oid(lc)) == NULL)
			d.joining = lappend_oid(d.joining, lfirst_oid(lc));
	}
	paxos_describe_roles(&d, roles, true, true);
	UnregisterSnapshot(d.snapshot);
	foreach (lc, split_changes(d.changes))
	{
		PaxosCommand *command = palloc0(sizeof(PaxosCommand));

		command->kind = PAXOS_COMMAND_DDL;
		command->u.ddl = paxos_role_op("all roles", lfirst(lc), true);
		commands = lappend(commands, command);
	}
	return commands;
}
