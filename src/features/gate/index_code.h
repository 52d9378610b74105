/*
 * index_code.h
 *	  Replicated functions and similar objects that every node executes (gate/index_code.c).
 */
#ifndef PAXOS_GATE_INDEX_CODE_H
#define PAXOS_GATE_INDEX_CODE_H

#include "catalog/objectaddress.h"

#include "command/command.h"

/* An index, the key of a partitioned table, a statistics object with expressions, a range type, or the constraint of a domain. */
typedef struct PaxosCodeUser
{
	ObjectAddress address;
	Oid table; /* InvalidOid for a type */
	int64 table_altered;
	Oid owner;     /* of the table or range type; InvalidOid for a constraint or generated column */
	List *called;  /* OIDs of the functions that its expressions call */
	List *support; /* and of those of its operator classes, or of the range type */
	List *installed;    /* OIDs of all installed code on which its values can depend */
	PaxosDdlOp needs;   /* all replicated objects on which its values can depend */
	List *named;        /* those, and members of extensions, that bodies name in strings */
	PaxosDdlOp schemas; /* the replicated schemas in which they look for these names */
	bool is_late;       /* one of the objects depends on a table */
	bool is_exact;      /* see paxos_code_exact() */

	/* Of int64 *: when the tables and views last changed whose row types have the name of another type in a body. */
	List *types_altered;
} PaxosCodeUser;

/* The users among the parts of a table, which can be a copy in a trial; and those of the whole database. */
extern List *paxos_code_users_of(Oid relid);
extern List *paxos_code_users(void);

/* The users among the generated columns of a table, which paxos_code_users_of() leaves out. */
extern List *paxos_code_generated_columns(Oid relid);

/*
 * The user without what the bodies of ordinary roles merely mention, for example in a comment.  Such a mention must not
 * preserve a privilege.  This depends on local state, so only origins ask.
 */
extern const PaxosCodeUser *paxos_code_exact(const PaxosCodeUser *user);

/* Is this replicated object among its 'needs'? */
extern bool paxos_code_needs(const PaxosCodeUser *user, int64 id);

/* Those objects, as ObjectAddress *. */
extern List *paxos_code_needed(const PaxosCodeUser *user);

/* The OIDs of the functions among them, and of its installed code. */
extern List *paxos_code_functions(const PaxosCodeUser *user);

/* The replicated code, and perhaps the installed code, on which the object as a whole depends, as ObjectAddress *. */
extern List *paxos_code_of(Oid class_id, Oid object_id, bool installed);

/* The user's expressions as they were written.  The relation cache would simplify them. */
extern List *paxos_code_expressions(const ObjectAddress *user);

/* Can a value of any type reach a body that is not verified? */
extern bool paxos_code_passes_any_type(const PaxosCodeUser *user);

/* Do only origins evaluate the users of this catalog? */
extern bool paxos_code_is_only_simplified(Oid class_id);

/* Does storing a row in this table execute replicated code or, if that is to count, installed code? */
extern bool paxos_rows_need_code(Oid relid, bool installed);

/* While it is set, no function is inlined that an index calls (gate/index_function.c). */
extern bool paxos_code_keeps_calls;

/* Does a user call this function directly?  Unless it is immutable, only indexes count. */
extern bool paxos_code_is_called(Oid function);

/* Does an operator family or a replicated range type use it? */
extern bool paxos_code_is_support(Oid function);

/* The entry for the same index, key or type in another list, or NULL. */
extern const PaxosCodeUser *paxos_code_find(const List *users, const PaxosCodeUser *user);

/* Was the user not in that list, or has DDL since changed its table or one of its objects? */
extern bool paxos_code_differs(const List *before, const PaxosCodeUser *user);

/* Was it in that list, and has one of the types in 'types_altered' since come or gone? */
extern bool paxos_code_types_differ(const List *before, const PaxosCodeUser *user);

/* This transaction has checked the user.  Has other DDL since affected a user that the transaction has changed? */
extern void paxos_code_note_checked(const PaxosCodeUser *user);
extern bool paxos_code_changed_concurrently(void);

#endif /* PAXOS_GATE_INDEX_CODE_H */
