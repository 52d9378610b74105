/*
 * reparse.h
 *	  Would a stored definition be the same if it were parsed again from its text (ddl/bindings/reparse.c)?
 */
#ifndef PAXOS_DDL_BINDINGS_REPARSE_H
#define PAXOS_DDL_BINDINGS_REPARSE_H

#include "catalog/objectaddress.h"
#include "catalog/pg_cast.h"

/* Is it an aggregate, or does it have an expression or query?  A view has one in its rule, a column in its default. */
extern bool paxos_needs_parsing(const ObjectAddress *part);

/*
 * Returns a sentence that says why it would not, or NULL.  An input function can raise an error instead.  'is_new'
 * also objects to an aggregate whose state nothing keeps valid, and to a cast that has replaced a conversion.
 *
 * The caller must have taken a superuser's powers (base/trial.h), so that no user's function is executed.
 */
extern char *paxos_reparse_problem(const ObjectAddress *part, bool is_new);

/* Raises 0A000 for such a problem of a call.  Even a new expression can have one, because implicit casts and VARIADIC arrays are written out. */
extern void paxos_reparse_check_calls(const ObjectAddress *part);

/* The OIDs of the casts that the parser would have to find. */
extern List *paxos_expression_casts(Node *expr);
extern List *paxos_reparse_casts(const ObjectAddress *part);

/* For an expression that every node will parse: calls the hook for each local cast that an ordinary role can have created. */
extern void paxos_reparse_check_casts(Node *expr);
extern void (*paxos_require_cast)(const FormData_pg_cast *cast);

/*
 * For a new definition: the same, and 0A000 if a constant names objects, on which PostgreSQL records no dependency,
 * or if its text would have another meaning (ddl/deparse/printable.h).
 */
extern void paxos_reparse_check_names(Oid class_id, Oid object_id);

extern bool paxos_is_generation_expression(const ObjectAddress *part);

/*
 * Might it have a problem because the columns of a relation have changed?  Unlike the problem itself, this depends
 * on replicated state alone.
 */
extern bool paxos_reparse_minds_columns(const ObjectAddress *part);

/*
 * Raises 22023 if the field of an EXTRACT is more than a word.  Some minor releases of PostgreSQL print it without quotes,
 * so it would become part of the statement that a superuser executes.
 */
extern void paxos_reparse_check_fields(Node *tree);

/* For all parts of a table. */
extern void paxos_reparse_check_fields_of_table(Oid relid);

/* A copy of its row in pg_cast. */
extern Form_pg_cast paxos_cast_form(Oid cast);

#endif /* PAXOS_DDL_BINDINGS_REPARSE_H */
