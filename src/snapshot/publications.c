/*
 * publications.c
 *	  Local publications keep their tables when a snapshot replaces those.
 *
 * A replicated publication comes with the snapshot.  A local one would stay, and silently publish nothing.  It has neither row
 * filters nor column lists (hooks/statement.c), so the numbers of its tables say all.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_publication.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "ddl/apply/statement.h"
#include "ddl/deparse/query.h"
#include "snapshot/publications.h"
#include "tables/table.h"

/* The OID of a publication and the number of a table, in turn. */
List *
paxos_publications_remember(void)
{
	return paxos_ddl_texts(
		"SELECT unnest(ARRAY[prpubid::text, table_id::text]) FROM pg_publication_rel JOIN paxos.tables ON relid = prrelid"
		" WHERE table_id > " CppAsString2(
			PAXOS_LAST_OWN_TABLE_ID) " AND ('pg_publication'::regclass, prpubid) NOT IN (SELECT classid, objid FROM paxos.object)",
		0, NULL, NULL, NULL);
}

void
paxos_publications_restore(const List *remembered)
{
	for (int i = 0; i < list_length(remembered); i += 2)
	{
		char *publication = get_publication_name(atooid(list_nth(remembered, i)), true);
		Oid table = paxos_table_relid(strtoi64(list_nth(remembered, i + 1), NULL, 10));
		char *sql;

		if (publication == NULL || !OidIsValid(table))
			continue;
		sql = psprintf("ALTER PUBLICATION %s ADD TABLE ONLY %s", quote_identifier(publication),
					   paxos_qualified_name(table));
		paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_AlterPublicationStmt), sql);
	}
}
