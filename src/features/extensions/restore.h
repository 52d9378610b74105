/*
 * restore.h
 *	  What a snapshot says of a replicated extension, beyond its version and schema (extensions/restore.c).
 */
#ifndef PAXOS_EXTENSIONS_RESTORE_H
#define PAXOS_EXTENSIONS_RESTORE_H

#include "core/px_base.h"
#include "tables/object.h"

typedef struct PaxosExtensionSource
{
	int64 id; /* 0: it is local there, and nothing else is known */
	int64 altered;
	int major_version;    /* of PostgreSQL */
	bool needs_superuser; /* to create it, although its owner is none any more */
	bool has_tables;      /* consensus tables */
} PaxosExtensionSource;

/* On the source: the texts that follow the first in the 'rest' of its part.  NIL for a local extension. */
extern List *paxos_extension_describe_state(Oid extension);

extern PaxosExtensionSource paxos_extension_source(const PaxosObjectPart *part);

/* The others take all objects of a snapshot.  For that of a conversion: gives the new extensions their numbers. */
extern void paxos_extensions_number(List *coming, px_slot slot);

/* Must this node drop its consensus tables before it loads the new ones? */
extern bool paxos_extensions_need_room(const List *coming);

/* After that: drops the replicated extensions that the source no longer has. */
extern void paxos_extensions_drop_gone(const List *coming);

/* When the extension has the source's version.  'was_local': this node has had it before, as one of its own. */
extern void paxos_extension_restore(const PaxosObjectPart *part, bool was_local);

/* When everything else has been loaded. */
extern void paxos_extensions_end_load(const List *coming);

#endif /* PAXOS_EXTENSIONS_RESTORE_H */
