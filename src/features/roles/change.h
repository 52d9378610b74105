/*
 * change.h
 *	  Changes of roles, memberships and settings, as they travel (roles/change.c).
 */
#ifndef PAXOS_ROLES_CHANGE_H
#define PAXOS_ROLES_CHANGE_H

#include "command/command.h"

/*
 * A change states a result, so applying it twice does no harm.
 *
 *	kind				role		name			value
 *	DEFINE				the role	its ID			"t" if a superuser replicates a local role, else "f"
 *	MEMBER				the role	a member that it has on the origin	(follows DEFINE and the attributes)
 *	RENAME				the role	its new name
 *	DROP				the role	its ID, in the rest of a mixed transaction
 *	DECISION			a verdict	the transaction	its rest	(roles/decision.c)
 *	ATTRIBUTE			the role	the attribute	its value, or NULL
 *	RESET				the role									(its memberships and settings go)
 *	REVOKE				the member	the group						(by whichever grantor)
 *	GRANT				the member	the group		options, a colon, the grantor
 *	SETTING				the role	the setting		its value, or NULL
 *	DATABASE_SETTING	the same, for this database only
 *	OWNER				the owner of the database, or NULL if it stays	(privileges on it go)
 *	PRIVILEGES			the grantee	the grantor		privileges, a space, grant options
 *	OPTIONS				NULL		a database's number		its options	(from version 7; roles/database_options.c)
 *	STAMP				NULL		of the root		its epoch	(in the snapshot of a further database)
 *
 * For settings and RESET, a role of NULL means all roles.  For PRIVILEGES it means the owner.  In a further database, RESET
 * concerns only the settings for that database.  Of the bootstrap superuser it concerns no memberships.
 */
typedef enum PaxosRoleChangeKind
{
	PAXOS_ROLE_DEFINE = 'C',
	PAXOS_ROLE_MEMBER = 'M',
	PAXOS_ROLE_RENAME = 'N',
	PAXOS_ROLE_DROP = 'D',
	PAXOS_ROLE_DECISION = 'X', /* from version 7 on */
	PAXOS_ROLE_ATTRIBUTE = 'A',
	PAXOS_ROLE_RESET = 'R',
	PAXOS_ROLE_REVOKE = 'V',
	PAXOS_ROLE_GRANT = 'G',
	PAXOS_ROLE_SETTING = 'S',
	PAXOS_ROLE_DATABASE_SETTING = 'L',
	PAXOS_ROLE_OWNER = 'O',
	PAXOS_ROLE_PRIVILEGES = 'P',
	PAXOS_ROLE_OPTIONS = 'B',
	PAXOS_ROLE_STAMP = 'W'
} PaxosRoleChangeKind;

/* No role can have these names.  The bootstrap superuser need not have the same one on all nodes. */
#define PAXOS_BOOTSTRAP_ROLE ""
#define PAXOS_PUBLIC_ROLE "public"

/* The options of a GRANT.  From PostgreSQL 16 on, the grant depends on its grantor. */
#define PAXOS_GRANT_ADMIN 'a'
#define PAXOS_GRANT_INHERIT 'i'
#define PAXOS_GRANT_SET 's'
#define PAXOS_GRANT_DEPENDS 'd'

/* The attribute that is no column of pg_authid. */
#define PAXOS_ROLE_COMMENT "comment"

typedef struct PaxosRoleChange
{
	PaxosRoleChangeKind kind;
	const char *role;
	const char *name;
	const char *value;
} PaxosRoleChange;

/* Append to a list of PaxosRoleChange *.  The strings are not copied. */
extern List *paxos_role_change_add(List *changes, PaxosRoleChangeKind kind, const char *role,
								   const char *name, const char *value);

extern char *paxos_role_changes_encode(const List *changes);

/* The bytes that it needs for the contents of a field. */
extern Size paxos_role_field_length(const char *field);

/* 08P01 for malformed text. */
extern List *paxos_role_changes_decode(const char *text);

/* In PaxosDdlOp.flags of PAXOS_DDL_ROLE. */
#define PAXOS_DDL_BY_SUPERUSER PAXOS_DDL_REPLACE

/* 'what' is shown in paxos.log, and must not be secret. */
extern PaxosDdlOp paxos_role_op(const char *what, const List *changes, bool by_superuser);
extern List *paxos_role_changes_of(const PaxosDdlOp *op);

#endif /* PAXOS_ROLES_CHANGE_H */
