/*
 * worker_settings.h
 *	  Settings that could break a worker or a connection between nodes, made what we
 *	  need whatever ALTER SYSTEM, ALTER DATABASE and ALTER ROLE say.
 */
#ifndef PAXOS_BASE_WORKER_SETTINGS_H
#define PAXOS_BASE_WORKER_SETTINGS_H

#include "nodes/pg_list.h"

/* In a worker, once it is connected to its database. */
extern void paxos_fix_worker_settings(void);

/* Those that shape data, in a session, until its GUC nest level ends. */
extern void paxos_fix_settings_of_data(void);

/* The same for those on which the result of a function can depend, but for the names in 'except'. */
extern void paxos_fix_settings_of_functions(const char *search_path, const List *except);

/*
 * The session's values of those among them that do not affect parsing, such as TimeZone.  While paxos_settings_instead is
 * such a list, functions get these values.
 */
extern List *paxos_settings_of_values(void);
extern const List *paxos_settings_instead;

/* In a backend that serves a peer: what a peer's role may not set itself.  Quick
 * when it has been done. */
extern void paxos_fix_peer_settings(void);

/* The rest, as an "options=-c ..." string for libpq connections to peers. */
extern const char *paxos_peer_options(void);

/* max_parallel_maintenance_workers as the server is configured; for a worker, as it was at its start. */
extern int paxos_configured_maintenance_workers(void);

#endif /* PAXOS_BASE_WORKER_SETTINGS_H */
