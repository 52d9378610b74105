/*
 * type_range.c
 *	  Range types in a snapshot.
 *
 * The constructors of a range type get its name and schema, and keep them when the type is renamed or moved.  Other
 * definitions call them by these names, and another function can have taken the type's new name.  So the snapshot
 * has one more statement for such a type, which only carries names:
 *
 *		ALTER FUNCTION schema.range_constructor RENAME TO multirange_constructor
 *
 * The receiver creates the type under a name that collides with nothing, and then gives each part its own.
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "parser/parser.h"
#include "utils/builtins.h"

#include "base/command_text.h"
#include "ddl/apply/statement.h"
#include "ddl/deparse/query.h"
#include "ddl/trial/scratch_name.h"
#include "snapshot/schemas.h"
#include "snapshot/type_range.h"

#define CONSTRUCTORS_OF(type)                                                                   \
	"pg_proc p WHERE p.prorettype = " type " AND p.oid IN (SELECT objid FROM pg_depend"         \
	" WHERE (classid, refclassid, refobjid, deptype) = (p.tableoid, 'pg_type'::regclass, " type \
	", 'i'))"

/* clang-format off */
static const char *const names_query =
	"SELECT format('ALTER FUNCTION %s.%I RENAME TO %I', a.pronamespace::regnamespace, a.proname, b.proname)"
	" FROM pg_range JOIN pg_type r ON r.oid = rngtypid JOIN pg_type m ON m.oid = rngmultitypid,"
	" LATERAL (SELECT proname, pronamespace FROM " CONSTRUCTORS_OF("r.oid") " LIMIT 1) a,"
	" LATERAL (SELECT proname FROM " CONSTRUCTORS_OF("m.oid") " LIMIT 1) b"
	" WHERE rngtypid = $1 AND (a.pronamespace, a.proname, b.proname) <> (r.typnamespace, r.typname, m.typname)";
/* clang-format on */

List *
paxos_range_describe_constructors(Oid type)
{
	return paxos_ddl_texts_of(names_query, type);
}

bool
paxos_range_names_constructors(const Node *stmt)
{
	return IsA(stmt, RenameStmt) && ((const RenameStmt *) stmt)->renameType == OBJECT_FUNCTION;
}

static Node *
parse(const char *sql)
{
	return linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;
}

static void
run(const char *sql)
{
	paxos_ddl_run_statement(parse(sql), sql);
}

/* Of the type that has been created as 'scratch'.  All lists are a schema and a name. */
static void
give_names(List *scratch, List *name, const char *constructor)
{
	Oid type = typenameTypeId(NULL, makeTypeNameFromNameList(scratch));
	const char *schema = strVal(linitial(name));
	ListCell *lc;

	foreach (lc, paxos_ddl_texts_of("SELECT p.oid::regprocedure FROM " CONSTRUCTORS_OF("$1"), type))
		run(psprintf("ALTER FUNCTION %s RENAME TO %s", (char *) lfirst(lc),
					 quote_identifier(constructor)));
	run(psprintf("ALTER TYPE %s SET SCHEMA %s", NameListToQuotedString(scratch),
				 quote_identifier(schema)));
	run(psprintf("ALTER TYPE %s RENAME TO %s",
				 quote_qualified_identifier(schema, strVal(lsecond(scratch))),
				 quote_identifier(strVal(lsecond(name)))));
}

void
paxos_range_load(CreateRangeStmt *stmt, const char *sql, const List *rest)
{
	RenameStmt *names = rest != NIL ? (RenameStmt *) parse(linitial(rest)) : NULL;
	DefElem *option = paxos_find_option(stmt->params, "multirange_type_name");
	List *range = stmt->typeName;
	List *multirange;
	List *constructor;
	List *scratch;

	if (option == NULL)
		elog(ERROR, "a range type of the snapshot has no multirange type");
	multirange = defGetQualifiedName(option);
	paxos_schema_provide(strVal(linitial(multirange)));
	if (names == NULL || !paxos_range_names_constructors((Node *) names))
	{
		paxos_ddl_run_statement((Node *) stmt, sql);
		return;
	}
	constructor = castNode(ObjectWithArgs, names->object)->objname;
	paxos_schema_provide(strVal(linitial(constructor)));

	scratch = list_make2(linitial(multirange), makeString(paxos_scratch_name("multirange")));
	stmt->typeName = list_make2(linitial(constructor), makeString(paxos_scratch_name("range")));
	option->arg = (Node *) scratch;
	paxos_ddl_run_statement((Node *) stmt, sql);
	give_names(stmt->typeName, range, strVal(lsecond(constructor)));
	give_names(scratch, multirange, names->newname);
}
