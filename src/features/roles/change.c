/*
 * change.c
 *	  The encoding of changes of roles, for the log, for snapshots and for witnesses.
 *
 * A change is its kind and three fields.  A field is "-" for NULL, or its length, a colon and its
 * bytes.  The text contains password verifiers, so it is never part of a message, and a command
 * carries it beside PaxosDdlOp.sql, which is shown in paxos.log and enters the digest.
 *
 * The strings of a command must be valid in the database's encoding, but those of the shared catalogs can be in any.
 * A field that is not valid has an "x" in place of the colon, and its bytes and length are those of its hex form.
 *
 * No state.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "base/error.h"
#include "roles/change.h"

#define CHANGES "changes"

List *
paxos_role_change_add(List *changes, PaxosRoleChangeKind kind, const char *role, const char *name,
					  const char *value)
{
	PaxosRoleChange *change = palloc(sizeof(PaxosRoleChange));

	*change = (PaxosRoleChange){kind, role, name, value};
	return lappend(changes, change);
}

static bool
needs_hex(const char *field)
{
	return !pg_verifymbstr(field, (int) strlen(field), true);
}

Size
paxos_role_field_length(const char *field)
{
	return strlen(field) * (needs_hex(field) ? 2 : 1);
}

static void
put_field(StringInfo out, const char *field)
{
	if (field == NULL)
		appendStringInfoChar(out, '-');
	else if (needs_hex(field))
	{
		char *hex = palloc0(2 * strlen(field) + 1);

		(void) hex_encode(field, strlen(field), hex);
		appendStringInfo(out, "%zux%s", strlen(hex), hex);
	}
	else
		appendStringInfo(out, "%zu:%s", strlen(field), field);
}

char *
paxos_role_changes_encode(const List *changes)
{
	StringInfoData out;
	ListCell *lc;

	initStringInfo(&out);
	foreach (lc, changes)
	{
		const PaxosRoleChange *change = lfirst(lc);

		appendStringInfoChar(&out, (char) change->kind);
		put_field(&out, change->role);
		put_field(&out, change->name);
		put_field(&out, change->value);
	}
	return out.data;
}

static void
require(bool well_formed)
{
	if (!well_formed)
		ereport(ERROR, (errcode(ERRCODE_PROTOCOL_VIOLATION),
						errmsg("a change of roles could not be decoded")));
}

static char *
get_field(const char **at)
{
	char *mark;
	char *field;
	Size len;

	if (**at == '-')
	{
		(*at)++;
		return NULL;
	}
	len = strtoul(*at, &mark, 10);
	require(mark != *at && (*mark == ':' || *mark == 'x') && strnlen(mark + 1, len) == len);
	*at = mark + 1 + len;
	if (*mark == ':')
		return pnstrdup(mark + 1, len);
	require(len % 2 == 0 && strspn(mark + 1, "0123456789abcdef") >= len);
	field = palloc0(len / 2 + 1);
	(void) hex_decode(mark + 1, len, field);
	return field;
}

static bool
is_role(const char *name)
{
	return name != NULL && strlen(name) < NAMEDATALEN;
}

static bool
is_well_formed(const PaxosRoleChange *c)
{
	switch (c->kind)
	{
		case PAXOS_ROLE_DEFINE:
			return is_role(c->role) && c->name != NULL && c->value != NULL;
		case PAXOS_ROLE_MEMBER:
		case PAXOS_ROLE_RENAME:
		case PAXOS_ROLE_REVOKE:
			return is_role(c->role) && is_role(c->name);
		case PAXOS_ROLE_DROP:
			return is_role(c->role);
		case PAXOS_ROLE_DECISION:
			return c->role != NULL && c->name != NULL && c->value != NULL;
		case PAXOS_ROLE_ATTRIBUTE:
			return is_role(c->role) && c->name != NULL;
		case PAXOS_ROLE_GRANT:
			return is_role(c->role) && is_role(c->name) && c->value != NULL &&
				   strchr(c->value, ':') != NULL;
		case PAXOS_ROLE_SETTING:
		case PAXOS_ROLE_DATABASE_SETTING:
			return c->name != NULL;
		case PAXOS_ROLE_PRIVILEGES:
			return c->value != NULL;
		case PAXOS_ROLE_OPTIONS:
			return c->name != NULL && c->value != NULL && strlen(c->value) > 2;
		case PAXOS_ROLE_STAMP:
			return c->name != NULL && c->value != NULL;
		case PAXOS_ROLE_RESET:
		case PAXOS_ROLE_OWNER:
			return true;
	}
	return false;
}

List *
paxos_role_changes_decode(const char *text)
{
	List *changes = NIL;

	while (*text != '\0')
	{
		PaxosRoleChangeKind kind = (PaxosRoleChangeKind) *text++;
		char *role = get_field(&text);
		char *name = get_field(&text);
		char *value = get_field(&text);

		changes = paxos_role_change_add(changes, kind, role, name, value);
		require(is_well_formed(llast(changes)));
	}
	return changes;
}

PaxosDdlOp
paxos_role_op(const char *what, const List *changes, bool by_superuser)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_ROLE,
					 .flags = by_superuser ? PAXOS_DDL_BY_SUPERUSER : 0,
					 .sql = pstrdup(what),
					 .schema = "",
					 .owner = "",
					 .n_settings = 1,
					 .settings = palloc(2 * sizeof(char *))};

	op.settings[0] = CHANGES;
	op.settings[1] = paxos_role_changes_encode(changes);
	return op;
}

List *
paxos_role_changes_of(const PaxosDdlOp *op)
{
	require(op->n_settings == 1 && strcmp(op->settings[0], CHANGES) == 0);
	return paxos_role_changes_decode(op->settings[1]);
}
