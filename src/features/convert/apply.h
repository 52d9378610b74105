/*
 * apply.h
 *	  The commands that convert a database with data (convert/apply.c).
 */
#ifndef PAXOS_CONVERT_APPLY_H
#define PAXOS_CONVERT_APPLY_H

#include "catalog/objectaddress.h"

#include "command/command.h"
#include "core/px_sequence.h"
#include "replicated/watermark.h"

/* The other half of a slot's numbers is left to the steps of the transaction. */
#define PAXOS_MAX_CONVERTED 32768

typedef enum PaxosConvertedKind
{
	PAXOS_CONVERTED_TABLE,
	PAXOS_CONVERTED_COLUMN_SEQUENCE,
	PAXOS_CONVERTED_OBJECT,
	PAXOS_CONVERTED_EXTENSION,
	PAXOS_CONVERTED_UNSUPPORTED
} PaxosConvertedKind;

/* A local object of the origin. */
typedef struct PaxosConverted
{
	ObjectAddress address;
	px_sequence_position position; /* of a sequence, when it was locked */
} PaxosConverted;

typedef struct PaxosConversion
{
	List *objects; /* of PaxosConverted *; their order determines their numbers */
	uint64 seed;   /* for the ids of sequences */
	uint64 set; /* its first parts have the snapshot for the other members; 0 if there are none */
	uint32 n_parts; /* of the snapshot */
} PaxosConversion;

extern PaxosConvertedKind paxos_converted_kind(const ObjectAddress *object);

/* PAXOS_DDL_FREEZE or PAXOS_DDL_CONVERT. */
extern PaxosDdlOp paxos_conversion_command(const PaxosConversion *conversion, PaxosDdlKind kind);

/* The OIDs of the unlogged tables and sequences among the objects. */
extern List *paxos_conversion_unlogged(const List *objects);

/* For a table or sequence that is unlogged.  A table loses its rows. */
extern void paxos_make_logged(Oid relid);

/* Locks them in ACCESS EXCLUSIVE mode.  The tables lose their rows. */
extern void paxos_conversion_make_logged(const PaxosConversion *conversion);

/*
 * Records the objects as replicated, with open numbers, and leaves out the triggers that only writers need.  The
 * caller must roll this back.  It needs SHARE UPDATE EXCLUSIVE locks on the tables.
 */
extern void paxos_conversion_pretend(const PaxosConversion *conversion);

extern void paxos_conversion_apply(const PaxosDdlOp *op, px_slot slot, const PaxosReplicated *r,
								   px_node origin);

/* What a member other than the origin does.  The learner's code is in a higher layer, which sets this. */
extern void (*paxos_conversion_load)(const PaxosConversion *conversion, px_slot slot,
									 const PaxosReplicated *r, px_node origin);

#endif /* PAXOS_CONVERT_APPLY_H */
