/*
 * own_objects.c
 *	  Finding the extension's objects in the current database, by their membership in it.
 *
 * The library's hooks run in every database of the server, and the workers connect to a database
 * whether or not the extension is installed there.  PostgreSQL does not reserve the name "paxos",
 * so the owner of a database can create a schema of that name, with functions and tables that
 * look like ours.  A name therefore only finds a candidate.  It is ours if pg_depend says that it
 * is a member of the extension, which only a superuser can arrange.
 *
 * State: a cache in each process.  PostgreSQL 15 sends no invalidations for pg_extension or
 * pg_depend, but CREATE EXTENSION and DROP EXTENSION also create and drop a schema and an access
 * method, and those invalidate the cache.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_am.h"
#include "catalog/pg_namespace.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "utils/guc.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/syscache.h"

#include "base/once.h"
#include "base/own_objects.h"
#include "base/settings.h"

typedef struct Member
{
	Oid class_id;
	Oid object_id;
} Member;

/* What follows is valid while these two are equal. */
static uint64 invalidations = 1;
static uint64 loaded_at = 0;

static Oid extension = InvalidOid;
static Oid schema = InvalidOid;
static Oid access_method = InvalidOid;

/* Members found so far.  Others are not cached, because an update script may add them. */
static HTAB *members = NULL;

static void
invalidate(Datum arg, int cache, uint32 hash)
{
	invalidations++;
}

static bool
is_member(Oid class_id, Oid object_id)
{
	return OidIsValid(extension) && OidIsValid(object_id) &&
		   getExtensionOfObject(class_id, object_id) == extension;
}

static void
load(void)
{
	uint64 began_at = invalidations;
	Oid named_schema;
	Oid named_method;

	PAXOS_ONCE(CacheRegisterSyscacheCallback(NAMESPACEOID, invalidate, (Datum) 0));
	PAXOS_ONCE(CacheRegisterSyscacheCallback(AMOID, invalidate, (Datum) 0));
	if (members != NULL)
		hash_destroy(members);
	members = NULL;

	named_schema = get_namespace_oid(PAXOS_SCHEMA, true);
	named_method = get_am_oid("paxos", true);
	extension = get_extension_oid(PAXOS_EXTENSION, true);
	schema = is_member(NamespaceRelationId, named_schema) ? named_schema : InvalidOid;
	access_method = is_member(AccessMethodRelationId, named_method) ? named_method : InvalidOid;

	/* If reading the catalogs has brought invalidations, the next call loads again. */
	loaded_at = began_at;
}

Oid
paxos_own_schema(void)
{
	if (loaded_at != invalidations)
		load();
	return schema;
}

Oid
paxos_own_access_method(void)
{
	if (loaded_at != invalidations)
		load();
	return access_method;
}

bool
paxos_is_own_object(Oid class_id, Oid object_id)
{
	Member key = {class_id, object_id};

	if (!OidIsValid(paxos_own_schema()))
		return false;
	if (members != NULL && hash_search(members, &key, HASH_FIND, NULL) != NULL)
		return true;
	if (!is_member(class_id, object_id))
		return false;
	if (members == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(Member), .entrysize = sizeof(Member)};

		members = hash_create("paxos extension members", 64, &ctl, HASH_ELEM | HASH_BLOBS);
	}
	(void) hash_search(members, &key, HASH_ENTER, NULL);
	return true;
}

int
paxos_secure_search_path(void)
{
	int nest_level = NewGUCNestLevel();

	(void) set_config_option("search_path", PAXOS_SAFE_SEARCH_PATH, PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);

	/* Queries on large catalogs get high estimates, and compiling one takes far longer than executing it. */
	(void) set_config_option("jit", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR,
							 false);
	return nest_level;
}
