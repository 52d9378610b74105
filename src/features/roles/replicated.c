/*
 * replicated.c
 *	  Which roles are replicated: the table paxos.replicated_role.
 *
 * The table follows from the log alone, and is empty unless the database is replicated, or the node is rejoining.
 * It has only names.  What a role is stands in the catalogs, which other databases of the server can change, too.
 * The row with an empty name is that of roles/bootstrap.c, and is left out of lists.
 *
 * DDL names its roles in its text, so a DROP ROLE or a rename that is decided before it would make it
 * fail on every node.  Two rules prevent that:
 *
 *	- DDL locks the roles that it mentions.  So the learner ends a transaction whose DDL mentions a role
 *	  that has to go.
 *	- An autocommit statement holds no lock while it waits for its slot.  It carries a digest of the roles
 *	  that it mentions, and is retried if that differs at the slot.
 *
 * Any word of the text counts as a mention.  A column with the name of a role costs a retry at worst.
 *
 * A further database of a replicated server has no roles of its own, and cannot read the root's table.  There every role counts as
 * replicated unless it is reserved, and the digest is that of the last DDL pause (roles/order.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/formatting.h"
#include "utils/rel.h"

#include "base/catalog_scan.h"
#include "base/clusters.h"
#include "base/digest.h"
#include "base/error.h"
#include "command/ddl_option.h"
#include "replicated/database.h"
#include "replicated/own_table.h"
#include "roles/catalog_read.h"
#include "roles/ddl_pause.h"
#include "roles/deparse.h"
#include "roles/replicated.h"
#include "session/yield.h"
#include "tables/table.h"

#define TABLE PAXOS_ROLE_TABLE
#define INDEX PAXOS_ROLE_TABLE "_pkey"

enum
{
	COLUMN_NAME,
	COLUMN_ID,
	COLUMN_BY_SUPERUSER,
	COLUMNS
};

/* Over the row of this name, or over all if it is NULL.  DROP EXTENSION takes the index first. */
static SysScanDesc
begin_scan(Relation rel, const char *name, Snapshot snapshot)
{
	Oid index = paxos_internal_relid(INDEX);
	ScanKeyData key;

	if (name != NULL)
		ScanKeyInit(&key, COLUMN_NAME + 1, BTEqualStrategyNumber, F_NAMEEQ,
					DirectFunctionCall1(namein, CStringGetDatum(name)));
	return systable_beginscan(rel, index, OidIsValid(index), snapshot, name != NULL, &key);
}

static List *
roles_of_server(const char *name, Snapshot snapshot)
{
	List *rows = name == NULL ? paxos_scan_all(AuthIdRelationId, snapshot)
							  : paxos_catalog_rows(paxos_key_of_role_name(name), snapshot);
	List *roles = NIL;
	ListCell *lc;

	foreach (lc, rows)
	{
		Form_pg_authid form = lfirst_form(lc);
		PaxosReplicatedRole *role;

		if (paxos_role_is_reserved(form->oid))
			continue;
		role = palloc0(sizeof(PaxosReplicatedRole));
		role->name = form->rolname;
		role->id = (int64) (paxos_digest_text(0, NameStr(form->rolname)) >> 1) | 1;
		roles = lappend(roles, role);
	}
	return roles;
}

static List *
read_rows(const char *name, Snapshot snapshot)
{
	Oid relid = paxos_internal_relid(TABLE);
	List *roles = NIL;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	if (!OidIsValid(relid))
		return NIL; /* no extension */
	if (PaxosIsFurther(paxos_cluster) && (name == NULL || strcmp(name, PAXOS_BOOTSTRAP_ROLE) != 0))
		return roles_of_server(name, snapshot);
	rel = table_open(relid, AccessShareLock);
	scan = begin_scan(rel, name, snapshot);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		PaxosReplicatedRole *role = palloc(sizeof(PaxosReplicatedRole));
		Datum values[COLUMNS];
		bool nulls[COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		role->name = *DatumGetName(values[COLUMN_NAME]);
		role->id = DatumGetInt64(values[COLUMN_ID]);
		role->by_superuser = DatumGetBool(values[COLUMN_BY_SUPERUSER]);
		if (name != NULL || strcmp(NameStr(role->name), PAXOS_BOOTSTRAP_ROLE) != 0)
			roles = lappend(roles, role);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return roles;
}

uint16
paxos_role_lock_of(PaxosRolePart part)
{
	return part != PAXOS_LOCK_OF_MEMBERSHIPS && PaxosIsFurther(paxos_cluster)
			   ? (uint16) (paxos_cluster << 8 | part)
			   : part;
}

List *
paxos_replicated_roles(Snapshot snapshot)
{
	return read_rows(NULL, snapshot);
}

PaxosReplicatedRole *
paxos_replicated_role(const char *name, Snapshot snapshot)
{
	List *found = read_rows(name, snapshot);

	return found != NIL ? linitial(found) : NULL;
}

static void
delete_rows(const char *name)
{
	Oid index;
	Relation rel = paxos_own_table(TABLE, INDEX, &index);
	SysScanDesc scan = begin_scan(rel, name, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		CatalogTupleDelete(rel, &tuple->t_self);
	systable_endscan(scan);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
paxos_replicated_role_remove(const char *name)
{
	delete_rows(name);
}

void
paxos_replicated_role_put(const char *name, int64 id, bool by_superuser)
{
	Datum values[COLUMNS] = {DirectFunctionCall1(namein, CStringGetDatum(name)), Int64GetDatum(id),
							 BoolGetDatum(by_superuser)};
	bool nulls[COLUMNS] = {false};
	Relation rel;
	Oid index;

	delete_rows(name);
	rel = paxos_own_table(TABLE, INDEX, &index);
	CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls));
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

bool
paxos_replicated_roles_lock(void)
{
	Oid index;

	if (!paxos_database_replicated())
		return false;
	table_close(paxos_own_table(TABLE, INDEX, &index), NoLock);
	return paxos_database_replicated();
}

/* The lock ends the transactions that are changing roles, and lets readers pass. */
void
paxos_replicated_roles_clear(void)
{
	Oid relid = paxos_internal_relid(TABLE);

	if (paxos_lock_for_apply(relid, ExclusiveLock))
		delete_rows(NULL);
}

/* ---- roles that DDL mentions ---- */

static bool
is_word_character(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
}

/* 'text' is in lower case.  A name is compared up to its first quote, which the text would double. */
static bool
mentions(const char *text, const char *name)
{
	Size len = strcspn(name, "\"'\\");
	char *word = asc_tolower(name, len);
	bool found = len == 0;

	for (const char *at = text; !found && (at = strstr(at, word)) != NULL; at++)
		found = (at == text || !is_word_character(at[-1])) && !is_word_character(at[len]);
	pfree(word);
	return found;
}

bool
paxos_mentions_role(const char *sql, const char *name)
{
	return mentions(asc_tolower(sql, strlen(sql)), name);
}

/* All of the command that can name a role, in lower case. */
static char *
text_of(const PaxosDdlOp *op)
{
	const char *options[] = {PAXOS_OPTION_PRIVILEGES, PAXOS_OPTION_SEQUENCE_PRIVILEGES};
	const char *text = op->sql;

	for (int i = 0; i < lengthof(options); i++)
	{
		if (paxos_ddl_option(op, options[i]) != NULL)
			text = psprintf("%s %s", text, paxos_ddl_option(op, options[i]));
	}
	return asc_tolower(text, strlen(text));
}

static List *
mentioned_by(const PaxosDdlOp *op, const List *roles)
{
	char *text = roles != NIL ? text_of(op) : NULL;
	List *mentioned = NIL;
	ListCell *lc;

	foreach (lc, roles)
	{
		const char *name = NameStr(((PaxosReplicatedRole *) lfirst(lc))->name);

		if (strcmp(op->owner, name) == 0 || mentions(text, name))
			mentioned = lappend(mentioned, lfirst(lc));
	}
	return mentioned;
}

uint64
paxos_roles_digest(const PaxosDdlOp *op, const List *roles)
{
	uint64 digest = 0;
	ListCell *lc;

	foreach (lc, mentioned_by(op, roles))
		digest ^= paxos_digest_text((uint64) ((PaxosReplicatedRole *) lfirst(lc))->id,
									NameStr(((PaxosReplicatedRole *) lfirst(lc))->name));
	return digest;
}

List *
paxos_roles_for_digest(Snapshot snapshot)
{
	return PaxosIsFurther(paxos_cluster) ? paxos_roles_before_trial()
										 : paxos_replicated_roles(snapshot);
}

List *
paxos_roles_mentioned(const PaxosDdlOp *op)
{
	return mentioned_by(op, paxos_replicated_roles(NULL));
}

void
paxos_roles_check(const PaxosDdlOp *op)
{
	List *roles;
	ListCell *lc;

	if (op->kind == PAXOS_DDL_ROLE || op->kind == PAXOS_DDL_RAISE)
		return;
	roles = paxos_roles_mentioned(op);
	if (op->roles != 0 &&
		op->roles !=
			paxos_roles_digest(op, PaxosIsFurther(paxos_cluster) ? paxos_roles_of_pause() : roles))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("a role that the statement uses was changed concurrently"),
						errhint("The statement might succeed if retried."), paxos_err_decided()));
	foreach (lc, roles)
	{
		Oid role = get_role_oid(NameStr(((PaxosReplicatedRole *) lfirst(lc))->name), true);

		if (OidIsValid(role))
			paxos_lock_shared_for_apply(AuthIdRelationId, role, 0, AccessShareLock);
	}
}
