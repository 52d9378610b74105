/*
 * ddl_option.c
 *	  Options of a DDL command that say what was done before its slot.
 *
 * They travel among the command's settings, under names that no setting can have, from version 4 on.
 *
 * No state.
 */
#include "postgres.h"

#include "command/ddl_option.h"

void
paxos_ddl_add_option(PaxosDdlOp *op, const char *name, const char *value)
{
	int n = 2 * op->n_settings;
	char **settings = palloc_array(char *, n + 2);

	for (int i = 0; i < n; i++)
		settings[i] = op->settings[i];
	settings[n] = pstrdup(name);
	settings[n + 1] = pstrdup(value);
	op->settings = settings;
	op->n_settings++;
}

const char *
paxos_ddl_option(const PaxosDdlOp *op, const char *name)
{
	for (int i = 0; i < 2 * op->n_settings; i += 2)
	{
		if (strcmp(op->settings[i], name) == 0)
			return op->settings[i + 1];
	}
	return NULL;
}

bool
paxos_ddl_leaves_writers_alone(const PaxosDdlOp *op)
{
	return (op->kind == PAXOS_DDL_DROP_INDEX && (op->flags & PAXOS_DDL_BESIDE) != 0) ||
		   paxos_ddl_option(op, PAXOS_OPTION_VALIDATED) != NULL;
}
