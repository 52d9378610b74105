/*
 * rows.h
 *	  Large objects as rows of a write set (large_objects/rows.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_ROWS_H
#define PAXOS_LARGE_OBJECTS_ROWS_H

#include "large_objects/catalog.h"
#include "session/send_parts.h"

/* The table of such rows.  No slot gives out this number. */
#define PAXOS_LARGE_OBJECT_TABLE_ID 65535

/* The columns.  The key of an object is its OID, and that of a page has the page's number, too. */
enum
{
	PAXOS_LARGE_OBJECT_OID = 1,
	PAXOS_LARGE_OBJECT_PAGE,
	PAXOS_LARGE_OBJECT_DATA,       /* of a page */
	PAXOS_LARGE_OBJECT_OWNER,      /* these three are of an object */
	PAXOS_LARGE_OBJECT_PRIVILEGES, /* changes of kind PAXOS_ROLE_PRIVILEGES, or null */
	PAXOS_LARGE_OBJECT_COMMENT
};

/* Where rows go. */
typedef struct PaxosLargeObjectRows
{
	PaxosPartRows *rows;
	uint16 table;                /* its place among the tables of rows->body */
	void (*name_role)(Oid role); /* called before a role's name is looked up; or NULL */
} PaxosLargeObjectRows;

/* Adds the object without its pages, if the snapshot shows it. */
extern void paxos_large_object_put(const PaxosLargeObjectRows *to, Oid object, Snapshot snapshot);
extern void paxos_large_object_put_gone(const PaxosLargeObjectRows *to, Oid object);

/* Adds the current page of the scan; or that it has been deleted. */
extern void paxos_large_object_put_page(const PaxosLargeObjectRows *to, const PaxosPageScan *pages,
										bool gone);

#endif /* PAXOS_LARGE_OBJECTS_ROWS_H */
