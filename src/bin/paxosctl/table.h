/*
 * table.h
 *	  Output in aligned columns.
 */
#ifndef PAXOSCTL_TABLE_H
#define PAXOSCTL_TABLE_H

#include "text.h"

/* Initialize it with the number of columns. */
typedef struct Table
{
	int n_columns;
	Buffer cells; /* an array of strings, row by row */
} Table;

/* NULL is printed as "-". */
extern void add_cell(Table *table, const char *text);
extern void print_table(const Table *table);

#endif /* PAXOSCTL_TABLE_H */
