/*
 * former.c
 *	  The roles that were replicated when this server left its cluster.
 *
 * A server that leaves keeps its roles.  If it joins again, the snapshot must drop and rename those that the cluster has dropped
 * and renamed meanwhile, and leave local ones alone.  But paxos.replicated_role is gone by then, and for a major upgrade the
 * whole extension is.  So each of its roles gets a *mark*: a setting, which pg_upgrade and pg_dumpall keep, and which only a superuser
 * can change.  The value has a word for each cluster that the server has left, with the cluster's ID in hex and the role's ID there.
 *
 * Only that cluster, or one that was recovered from it, heeds the word.  The setting is not replicated (roles/catalog_read.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "utils/builtins.h"

#include "acceptor/lineage.h"
#include "base/catalog_scan.h"
#include "base/clusters.h"
#include "base/shmem.h"
#include "roles/catalog_write.h"
#include "roles/deparse.h"
#include "roles/former.h"
#include "roles/replicated.h"
#include "tables/table.h"

#define CLUSTER_DIGITS (2 * UUID_LEN)

static pg_uuid_t
own_cluster(void)
{
	pg_uuid_t cluster;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	cluster = paxos_shared->cluster_id;
	LWLockRelease(paxos_identity_lock);
	return cluster;
}

static bool
is_of_own_cluster(const char *word)
{
	pg_uuid_t own = own_cluster();
	pg_uuid_t cluster;

	if (strspn(word, "0123456789abcdef") != CLUSTER_DIGITS || word[CLUSTER_DIGITS] != '/')
		return false;
	(void) hex_decode(word, CLUSTER_DIGITS, (char *) cluster.data);
	return paxos_lineage_shared(&cluster, &own);
}

/* Replaces this cluster's word, or removes it if 'word' is NULL.  Returns the ID that the old one had, or 0. */
static int64
replace_word(Oid role, const char *word)
{
	HeapTuple row = paxos_catalog_row(paxos_key_of_settings(InvalidOid, role), NULL);
	const char *value = word;
	int64 id = 0;
	ListCell *lc;

	foreach (lc, paxos_settings_of_row(row))
	{
		char *rest = unconstify(char *, paxos_setting_value(lfirst(lc), PAXOS_FORMER_ID_SETTING));
		const char *old;

		while ((old = strsep(&rest, " ")) != NULL)
		{
			if (is_of_own_cluster(old))
				id = strtoi64(old + CLUSTER_DIGITS + 1, NULL, 10);
			else
				value = value != NULL ? psprintf("%s %s", value, old) : old;
		}
	}
	if (word != NULL || id != 0)
		paxos_role_set_setting(InvalidOid, role, PAXOS_FORMER_ID_SETTING, value);
	return id;
}

void
paxos_former_roles_mark(void)
{
	pg_uuid_t cluster = own_cluster();
	char digits[CLUSTER_DIGITS + 1] = "";
	ListCell *lc;

	if (PaxosIsFurther(paxos_cluster))
		return;
	(void) hex_encode((const char *) cluster.data, UUID_LEN, digits);
	foreach (lc, paxos_replicated_roles(NULL))
	{
		const PaxosReplicatedRole *known = lfirst(lc);
		Oid role = get_role_oid(NameStr(known->name), true);

		if (OidIsValid(role) && !PaxosRoleIsBuiltIn(role))
			(void) replace_word(role, psprintf("%s/" INT64_FORMAT, digits, known->id));
	}
}

/* A node that is in no cluster has made the marks when it left. */
void
paxos_former_roles_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						  void *arg)
{
	if (access == OAT_DROP && class_id == RelationRelationId && sub_id == 0 &&
		object_id == paxos_internal_relid(PAXOS_ROLE_TABLE) &&
		paxos_shared->database_oid == MyDatabaseId && paxos_shared->membership >= PAXOS_FORMING)
		paxos_former_roles_mark();
}

List *
paxos_former_roles_take(void)
{
	List *roles = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_all(AuthIdRelationId, NULL))
	{
		Form_pg_authid form = lfirst_form(lc);
		PaxosReplicatedRole *role = palloc(sizeof(PaxosReplicatedRole));

		*role = (PaxosReplicatedRole){.name = form->rolname, .id = replace_word(form->oid, NULL)};
		if (role->id != 0)
			roles = lappend(roles, role);
	}
	return roles;
}
