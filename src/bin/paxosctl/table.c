/*
 * table.c
 *	  Output in aligned columns.
 */
#include <stdio.h>

#include "table.h"

#define GAP 2

void
add_cell(Table *table, const char *text)
{
	const char *cell = text != NULL ? one_line(text) : "-";

	append_bytes(&table->cells, (const void *) &cell, sizeof(cell));
}

/* Counts the characters of UTF-8. */
static int
width_of(const char *text)
{
	int width = 0;

	for (const char *c = text; *c != '\0'; c++)
		width += (*c & 0xc0) != 0x80;
	return width;
}

void
print_table(const Table *table)
{
	const char *const *cells = (const char *const *) table->cells.data;
	int n_cells = (int) (table->cells.length / sizeof(*cells));

	for (int i = 0; i < n_cells; i++)
	{
		int column = i % table->n_columns;
		int width = 0;

		for (int other = column; other < n_cells; other += table->n_columns)
		{
			if (width_of(cells[other]) > width)
				width = width_of(cells[other]);
		}
		if (column < table->n_columns - 1)
			printf("%s%*s", cells[i], width - width_of(cells[i]) + GAP, "");
		else
			printf("%s\n", cells[i]);
	}
}
