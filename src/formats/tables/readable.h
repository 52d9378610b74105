/*
 * readable.h
 *	  What a role may read of rows that are stored outside their table (tables/readable.c).
 */
#ifndef PAXOS_TABLES_READABLE_H
#define PAXOS_TABLES_READABLE_H

#include "access/tupdesc.h"

#include "command/result.h"

/* Would SELECT * by this role return every row of the table?  False if there is no such table. */
extern bool paxos_role_reads_table(Oid relid, Oid role);

/* The same for the table that an error names.  The names can be NULL. */
extern bool paxos_role_reads_named_table(const char *schema, const char *table, Oid role);

/* The same, regardless of row-level security. */
extern bool paxos_role_reads_columns(Oid relid, Oid role);

/* Does no privilege and no policy keep any row of any table from this role? */
extern bool paxos_role_reads_everything(Oid role);

/* Raise 42501 without USAGE on the table's schema.  PostgreSQL does not check that for a table given by its OID. */
extern void paxos_require_schema_usage(Oid relid);

/* Raise 42501 unless the current user has SELECT on all columns of the table, or on any. */
extern void paxos_require_select(Oid relid, bool all_columns);

/*
 * Which columns were already dropped when an image of a row was made: bit n - 1 stands for column
 * number n.  It is never zero, so zero can mean that it is not known.
 */
typedef int64 PaxosLayout;

#define PAXOS_LAYOUT_UNKNOWN ((PaxosLayout) 0)

extern PaxosLayout paxos_layout_of(TupleDesc desc);

typedef struct PaxosImageFilter PaxosImageFilter;

/*
 * The filter for images of this table's rows, for the current user, who can read all present columns.
 * Returns NULL if there is nothing to leave out.
 */
extern PaxosImageFilter *paxos_image_filter(Oid relid);

/* The image, a JSON object made at this slot, without the values of columns dropped since. */
extern char *paxos_image_filter_apply(const PaxosImageFilter *filter, char *json, px_slot slot,
									  PaxosLayout layout);

/*
 * Remove from the result of a command what the current user may not read, although the caller's check
 * of the table's present columns would let it pass.  'own': the user has just sent that command.
 */
extern void paxos_result_restrict(PaxosCommandResult *result, bool own);

/* The current user, as PaxosCommandResult.reader; and may that user see the result's rows of this table? */
extern uint64 paxos_result_reader(void);
extern bool paxos_result_shows_rows(const PaxosCommandResult *result, Oid relid);

/* Removes from the error of a command whatever can quote a value. */
extern void paxos_result_hide_values(PaxosCommandResult *result);

/* May the current user see a row that an error of that slot quotes?  It can have a column that has been dropped since. */
extern bool paxos_may_see_error(Oid relid, px_slot slot);

#endif /* PAXOS_TABLES_READABLE_H */
