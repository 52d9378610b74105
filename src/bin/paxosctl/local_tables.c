/*
 * local_tables.c
 *	  Local tables that have the names of the cluster's tables.
 *
 * A node never overwrites such a table, so it can neither load a snapshot nor apply the CREATE TABLE.
 * This happens when an application's schema was installed on each server.
 */
#include "local_tables.h"

#define QUALIFIED_NAME "format('%I.%I', nspname, relname)"
#define RELATIONS "pg_class c JOIN pg_namespace n ON n.oid = relnamespace"

/* A name that no schema has, because the owner of an existing one could drop the tables. */
#define NEW_SCHEMA                                                                                   \
	"(SELECT quote_ident(candidate) FROM generate_series(0, (SELECT count(*) FROM pg_namespace)) i," \
	" CAST(concat('local', nullif(i, 0), '_', n.nspname) AS name) candidate"                         \
	" WHERE candidate NOT IN (SELECT nspname FROM pg_namespace) ORDER BY i LIMIT 1)"

PGresult *
tables_in_the_way(PGconn *conn, PGconn *member)
{
	bool has_extension = extension_schema(conn) != NULL;
	const char *replicated =
		field(try_query(member,
						"SELECT array_agg(" QUALIFIED_NAME ") AS names FROM " RELATIONS
						" JOIN paxos.tables ON relid = c.oid WHERE nspname <> 'paxos'",
						NO_PARAMETERS),
			  0, "names");

	return (has_extension ? try_query_extension : try_query)(
		conn,
		format("SELECT %s AS name, " NEW_SCHEMA " AS new_schema FROM " RELATIONS
			   " WHERE relkind IN ('r', 'p') AND %s = ANY ($1) %s ORDER BY new_schema, name",
			   QUALIFIED_NAME, QUALIFIED_NAME,
			   has_extension ? "AND c.oid NOT IN (SELECT relid FROM paxos.tables)" : ""),
		PARAMETERS(replicated));
}

const char *
statement_to_move(const PGresult *tables)
{
	Buffer sql = {0};
	const char *schema = NULL;

	/* The new schemas must be local, even if the whole database is replicated. */
	append(&sql, "SET paxos.ddl = tables");
	for (int i = 0; i < PQntuples(tables); i++)
	{
		if (!equal(schema, field(tables, i, "new_schema")))
		{
			schema = field(tables, i, "new_schema");
			append(&sql, "; CREATE SCHEMA %s", schema);
		}
		append(&sql, "; ALTER TABLE %s SET SCHEMA %s", field(tables, i, "name"), schema);
	}
	return sql.data;
}
