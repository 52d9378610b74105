/*
 * obstacles.h
 *	  What keeps a database from being converted (convert/obstacles.c).
 */
#ifndef PAXOS_CONVERT_OBSTACLES_H
#define PAXOS_CONVERT_OBSTACLES_H

#include "convert/apply.h"

typedef struct PaxosObstacle
{
	char *object; /* its description */
	ErrorData *error;
} PaxosObstacle;

/*
 * Returns a list of PaxosObstacle *.  The objects must be locked (convert/conversion_lock.c).  Changes nothing.
 * 'report' is called for each object that has been checked.
 */
extern List *paxos_find_obstacles(const PaxosConversion *conversion, void (*report)(void));

/* The same for some tables by themselves: the other members are not asked, and what depends on the tables is no obstacle. */
extern List *paxos_find_obstacles_here(const PaxosConversion *conversion);

/* Raises an error if an object that stays local depends on the table.  The rule is in a higher layer, which sets this. */
extern void (*paxos_check_local_dependents)(Oid relid);

#endif /* PAXOS_CONVERT_OBSTACLES_H */
