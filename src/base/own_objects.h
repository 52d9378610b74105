/*
 * own_objects.h
 *	  Finding the extension's objects in the current database, by their membership in it.
 */
#ifndef PAXOS_BASE_OWN_OBJECTS_H
#define PAXOS_BASE_OWN_OBJECTS_H

/*
 * The search path for all SQL that we run with privileges other than the caller's.  Unless pg_temp
 * is named, the caller's temporary tables and types come before those of pg_catalog.
 */
#define PAXOS_SAFE_SEARCH_PATH "pg_catalog, pg_temp"

/* In pg_db_role_setting, for all roles in all databases (replicated/session_preload.c). */
#define PAXOS_SESSION_PRELOAD_ENTRY "session_preload_libraries=paxos_ext"

/* Sets it, and turns JIT compilation off, until AtEOXact_GUC() is called with the nest level returned. */
extern int paxos_secure_search_path(void);

/* The role that may call the functions for peers.  It is shared by all databases. */
#define PAXOS_PEER_ROLE "paxos_peer"
#define PAXOS_INVITATION_PREFIX \
	"paxos_invitation_" /* of the roles that "paxosctl invite" creates */

/*
 * The extension's schema "paxos" and its table access method.  InvalidOid in a database without
 * the extension, whatever else has those names there.  Both are cached, and need a transaction.
 */
extern Oid paxos_own_schema(void);
extern Oid paxos_own_access_method(void);

/* Is this object a member of the extension?  False for InvalidOid. */
extern bool paxos_is_own_object(Oid class_id, Oid object_id);

#endif /* PAXOS_BASE_OWN_OBJECTS_H */
