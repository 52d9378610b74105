/*
 * effect.h
 *	  What a statement has created, altered and dropped (ddl/trial/effect.c).
 */
#ifndef PAXOS_DDL_TRIAL_EFFECT_H
#define PAXOS_DDL_TRIAL_EFFECT_H

#include "catalog/objectaddress.h"

#include "base/hook_call.h"
#include "tables/object.h"

typedef struct PaxosDropped
{
	ObjectAddress object; /* must be first */
	bool is_internal;     /* PostgreSQL has dropped it for its own purposes, as to build it again */
	Oid table;            /* of an index or constraint, which also has a name */
	char *name;
	char *identity; /* of a constraint, index or statistics object that is built again */
	List *schemas;  /* of its calls */

	/* What it is, or is part of.  PAXOS_PLACE_LOCAL also stands for what only implements another object, as a row type does. */
	PaxosPlace place;
	ObjectAddress holder;
	int64 id;
	int64 altered; /* of the holder, when the statement had it locked */
} PaxosDropped;

/* The lists are in the order of events.  A default is created under the address of its column. */
typedef struct PaxosEffect
{
	MemoryContext context;
	List *created; /* of ObjectAddress *, including what CREATE OR REPLACE has replaced */
	List *altered; /* of ObjectAddress * */
	List *dropped; /* of PaxosDropped * */
} PaxosEffect;

/* In a trial: executes the statement.  The result is in the current memory context, and outlasts the trial. */
extern PaxosEffect *paxos_effect_of(PaxosUtility *u);

/* 'column' is 0 for the whole object. */
extern bool paxos_effect_created(const PaxosEffect *effect, Oid class_id, Oid object_id,
								 int column);

extern bool paxos_effect_has_dropped(const PaxosEffect *effect, const ObjectAddress *object);

/* After the trial: are the tables and objects that it has dropped, wholly or in part, still as it found them? */
extern bool paxos_effect_is_current(const PaxosEffect *effect);

/* The index or constraint of the table that had this name, or NULL. */
extern const PaxosDropped *paxos_effect_dropped(const PaxosEffect *effect, Oid table,
												const char *name);

/* Has ALTER COLUMN ... TYPE built the index or constraint of this name again?  It does the same on every node. */
extern bool paxos_effect_rebuilt(const PaxosEffect *effect, Oid table, const char *name);

/* The rebuilt objects in which a call has moved to another schema, as ObjectAddress *.  An index stands for its constraint. */
extern List *paxos_effect_rebound(const PaxosEffect *effect);

/* 40001: PostgreSQL has looked the name up again in the trial, and found another object. */
extern void paxos_effect_report_missed(const char *name) pg_attribute_noreturn();

extern PaxosAccessHandler paxos_effect_access;

#endif
