/*
 * open.h
 *	  For other commands that meet a copy, and advise "paxosctl open".
 */
#ifndef PAXOSCTL_OPEN_H
#define PAXOSCTL_OPEN_H

#include "cluster.h"

/* Is this server a quarantined copy, while another one runs at the member's address?  The member may be NULL. */
extern bool is_copy_beside_original(const Member *member);

/* The shell command that stops this server, and opens its directory. */
extern const char *open_command(void);

/* The same as a hint, with a sentence on what the caller's command could do instead. */
extern const char *open_hint(const char *otherwise);

#endif /* PAXOSCTL_OPEN_H */
