/*
 * snapshot_calls.c
 *	  A loaded definition must not call another role's code unless it does so on the source.
 *
 * DDL is rejected if it lets an overload capture a call in the text of a definition (ddl/bindings/loadable.c).  That check predicts the
 * parser, and version 1.1 has not made it.  This one looks at the result: it compares the dependencies on replicated functions,
 * operators and domains.  For local ones, see ddl/bindings/binding.c.
 *
 * It keeps a node from joining, so it is limited to calls by which an ordinary role would gain something.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "ddl/bindings/snapshot_calls.h"

/*
 * 'call' has the ids of the calling table or object and of the callee.  The function of a trigger is left out, because it has no
 * overloads, and can differ between nodes.  Converted objects have no final ids on the source, so they count from the first.
 * The constructors of a range type have the id and the owner of that type.
 */
#define WITH_CALLS                                                                                                              \
	"WITH part(classid, objid, class, whole) AS ("                                                                              \
	" SELECT tableoid, oid, 'pg_class'::regclass::oid, ev_class FROM pg_rewrite"                                                \
	" UNION ALL SELECT tableoid, oid, 'pg_class'::regclass, adrelid FROM pg_attrdef"                                            \
	" UNION ALL SELECT tableoid, oid, 'pg_class'::regclass, polrelid FROM pg_policy"                                            \
	" UNION ALL SELECT tableoid, oid, 'pg_class'::regclass, tgrelid FROM pg_trigger"                                            \
	" UNION ALL SELECT tableoid, oid, 'pg_class'::regclass, conrelid FROM pg_constraint WHERE conrelid <> 0"                    \
	" UNION ALL SELECT tableoid, oid, 'pg_type'::regclass, contypid FROM pg_constraint WHERE contypid <> 0"                     \
	" UNION ALL SELECT 'pg_class'::regclass, indexrelid, 'pg_class'::regclass, indrelid FROM pg_index),"                        \
	" constructor AS (SELECT p.tableoid AS classid, p.oid AS objid, o.object_id, t.typowner FROM paxos.object o"                \
	"  JOIN pg_type t ON (t.tableoid, t.oid) = (o.classid, o.objid) JOIN pg_range ON rngtypid = t.oid"                          \
	"  JOIN pg_proc p ON prorettype IN (rngtypid, rngmultitypid) AND prosrc ~ '^(multi)?range_constructor.$'"                   \
	"  JOIN pg_language l ON l.oid = prolang AND lanname = 'internal'),"                                                        \
	" used AS MATERIALIZED (SELECT d.*, o.object_id AS callee,"                                                                 \
	"  coalesce(p.class, d.classid) AS class, coalesce(p.whole, d.objid) AS whole"                                              \
	"  FROM (SELECT classid, objid, object_id FROM paxos.object UNION ALL SELECT classid, objid, object_id FROM constructor) o" \
	"  JOIN pg_depend d ON (d.refclassid, d.refobjid) = (o.classid, o.objid)"                                                   \
	"  LEFT JOIN part p ON (p.classid, p.objid) = (d.classid, d.objid)"                                                         \
	"  WHERE o.classid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass) AND NOT EXISTS"                   \
	"  (SELECT FROM pg_trigger t WHERE (t.tableoid, t.oid, t.tgfoid) = (d.classid, d.objid, d.refobjid))),"                     \
	" calls AS (SELECT used.*, concat(CASE WHEN id < first THEN id ELSE first - id - 1 END, ' ',"                               \
	"  CASE WHEN callee < first THEN callee ELSE first - callee - 1 END) AS call"                                               \
	"  FROM (VALUES (" INT64_FORMAT ")) converted(first), used"                                                                 \
	"  JOIN (SELECT classid, objid, object_id FROM paxos.object"                                                                \
	"   UNION ALL SELECT 'pg_class'::regclass::oid, relid::oid, table_id FROM paxos.tables) c(class, whole, id)"                \
	"  USING (class, whole)) "

char *
paxos_calls_query(int64 first_converted)
{
	return psprintf(WITH_CALLS "SELECT ARRAY(SELECT DISTINCT call FROM calls)", first_converted);
}

char *
paxos_calls_check_statement(const char *calls, int64 first_converted)
{
	char *body = psprintf(
		"DECLARE wrong record; BEGIN " WITH_CALLS
		", owners AS NOT MATERIALIZED (SELECT classid, objid, refobjid AS owner FROM pg_shdepend WHERE deptype = 'o'"
		"  AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())"

		/* PostgreSQL records no dependency on a predefined role. */
		"  UNION ALL SELECT tableoid, oid, proowner FROM pg_proc UNION ALL SELECT tableoid, oid, oprowner FROM pg_operator"
		"  UNION ALL SELECT tableoid, oid, typowner FROM pg_type UNION ALL SELECT classid, objid, typowner FROM constructor)"
		" SELECT c.* INTO wrong FROM calls c JOIN owners o ON (o.classid, o.objid) = (c.refclassid, c.refobjid)"
		" JOIN pg_roles r ON r.oid = o.owner WHERE NOT r.rolsuper AND call <> ALL (%s::text[])"

		/* The text can name types that the source only implies.  Only with a function's name can one turn a call into a cast. */
		" AND (c.refclassid <> 'pg_type'::regclass OR EXISTS (SELECT FROM pg_type t JOIN pg_proc"
		"  ON (proname, pronamespace) = (typname, typnamespace) WHERE t.oid = c.refobjid AND typtype = 'd'))"
		" AND NOT EXISTS (SELECT FROM owners s WHERE (s.classid, s.objid, s.owner) = (c.class, c.whole, o.owner));"
		" IF FOUND THEN RAISE '%% would use %% on this node, but does not on the source',"
		"  pg_describe_object(wrong.classid, wrong.objid, 0), pg_describe_object(wrong.refclassid, wrong.refobjid, 0)"
		"  USING ERRCODE = '55000', HINT = 'Drop or rename the latter on a member of the cluster.'; END IF; END",
		first_converted, quote_literal_cstr(calls));

	return psprintf("DO %s", quote_literal_cstr(body));
}
