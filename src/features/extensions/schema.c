/*
 * schema.c
 *	  DROP SCHEMA and CREATE SCHEMA for a schema with extensions in it, in a replicated database.
 *
 * Other extensions are dropped first, by their own statement.
 *
 * The schema of paxos_ext has to stay.  But it is "public" by default, which applications drop and create again to get an
 * empty database.  So DROP SCHEMA drops everything else in it, and revokes all privileges on it, even its owner's.
 * CREATE SCHEMA recognizes it by that, and gives it the owner and privileges of a new schema.
 *
 * All parts are ordinary statements of the user, in one transaction (ddl/origin/object_split.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "nodes/value.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/settings.h"
#include "base/utility.h"
#include "ddl/deparse/query.h"
#include "extensions/schema.h"

/* In all queries, $1 is the schema. */

#define GRANTEES(acl)                                                                          \
	"(SELECT string_agg(DISTINCT coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), ', ')" \
	" FROM aclexplode(" acl "))"

static const char *const own_query =
	"SELECT (cardinality(nspacl) = 0 IS TRUE)::text FROM pg_extension e"
	" JOIN pg_namespace n ON n.oid = extnamespace"
	" WHERE n.oid = $1 AND extname = '" PAXOS_EXTENSION "'";

static const char *const extensions_query =
	"SELECT format('DROP EXTENSION IF EXISTS %s CASCADE', string_agg(quote_ident(extname), ', '))"
	" FROM pg_extension WHERE extnamespace = $1 AND extname <> '" PAXOS_EXTENSION "'"
	" HAVING count(*) > 0";

/* PostgreSQL also drops an extension of another schema, if it has a member in this one. */
static const char *const other_extensions_query =
	"SELECT DISTINCT format('DROP EXTENSION IF EXISTS %I CASCADE', extname)"
	" FROM pg_depend d JOIN pg_depend m USING (classid, objid) JOIN pg_extension e ON e.oid = m.refobjid"
	" WHERE (d.refclassid, d.refobjid) = ('pg_namespace'::regclass, $1) AND m.deptype = 'e'"
	"  AND extnamespace <> $1";

/*
 * Tables go first, or they would lose their columns one by one.  DROP AGGREGATE has its own syntax for arguments, and the
 * statements for operator classes and families take a single name.  A regnamespace constant has the same dependency as the contents.
 */
static const char *const contents_query =
	"SELECT format('DROP %s IF EXISTS %s CASCADE', replace(replace(o.type, ' object', ''), 'aggregate', 'routine'),"
	"  string_agg(o.identity, ', ' ORDER BY d.objid))"
	" FROM pg_depend d, pg_identify_object(d.classid, d.objid, 0) o"
	" WHERE (d.refclassid, d.refobjid, d.deptype) = ('pg_namespace'::regclass, $1, 'n')"
	"  AND o.type <> 'extension' AND o.identity IS NOT NULL"
	"  AND o.schema = $1::oid::regnamespace::text AND o.type NOT LIKE '% constraint'"
	"  AND NOT EXISTS (SELECT FROM pg_depend p WHERE (p.classid, p.objid, p.objsubid) ="
	"   (d.classid, d.objid, 0) AND p.deptype IN ('i', 'e') AND (p.refclassid, p.refobjid) <> (d.classid, d.objid))"
	" GROUP BY o.type, CASE WHEN o.type LIKE 'operator %' THEN d.objid END"
	" ORDER BY o.type <> 'table', max(d.objid) DESC";

static const char *const privileges_query =
	"SELECT format('ALTER DEFAULT PRIVILEGES FOR ROLE %s IN SCHEMA %s REVOKE ALL ON %s FROM %s',"
	"  defaclrole::regrole, $1::oid::regnamespace, CASE defaclobjtype WHEN 'r' THEN 'TABLES'"
	"  WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS' ELSE 'TYPES' END, " GRANTEES(
		"defaclacl") ")"
					 " FROM pg_default_acl WHERE defaclnamespace = $1"
					 " UNION ALL SELECT format('REVOKE ALL ON SCHEMA %I FROM %s CASCADE', nspname, " GRANTEES(
						 "coalesce(nspacl, acldefault('n', nspowner))") ")"
																		" FROM pg_namespace WHERE oid = $1 AND cardinality(nspacl) IS DISTINCT FROM 0"
																		" UNION ALL SELECT format('COMMENT ON SCHEMA %s IS NULL', $1::oid::regnamespace)";

static List *
parse_all(const List *texts)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, texts)
		statements = lappend(
			statements, linitial_node(RawStmt, raw_parser(lfirst(lc), RAW_PARSE_DEFAULT))->stmt);
	return statements;
}

static List *
statements_of(const char *query, Oid nsp)
{
	return parse_all(paxos_ddl_texts_of(query, nsp));
}

/* InvalidOid for a schema that PostgreSQL would not let the user drop. */
static Oid
owned_schema(const char *name)
{
	Oid nsp = get_namespace_oid(name, true);

	return OidIsValid(nsp) && !IsCatalogNamespace(nsp) && PaxosOwnsSchema(nsp, GetUserId())
			   ? nsp
			   : InvalidOid;
}

static List *
split_one(DropStmt *stmt)
{
	Oid nsp = owned_schema(strVal(linitial(stmt->objects)));
	List *extensions = statements_of(extensions_query, nsp);
	List *contents;

	if (paxos_ddl_texts_of(own_query, nsp) == NIL)
		return extensions != NIL && stmt->behavior == DROP_CASCADE ? lappend(extensions, stmt)
																   : NIL;
	contents = list_concat(statements_of(contents_query, nsp), extensions);
	contents = list_concat(contents, statements_of(other_extensions_query, nsp));
	if (contents != NIL && stmt->behavior == DROP_RESTRICT)
		ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
						errmsg("cannot drop schema %s because other objects depend on it",
							   strVal(linitial(stmt->objects))),
						errhint("Use DROP ... CASCADE to drop the dependent objects too.")));
	paxos_utility_fire_events((Node *) stmt);
	ereport(NOTICE,
			(errmsg("schema \"%s\" is emptied instead of dropped", strVal(linitial(stmt->objects))),
			 errdetail("Extension \"%s\" is installed in it.", PAXOS_EXTENSION),
			 errhint("CREATE SCHEMA makes it usable again.")));
	return list_concat(contents, statements_of(privileges_query, nsp));
}

List *
paxos_split_drop_schema(DropStmt *stmt)
{
	List *parts = NIL;
	bool any = false;
	ListCell *lc;

	if (list_length(stmt->objects) == 1)
		return split_one(stmt);
	foreach (lc, stmt->objects)
	{
		DropStmt *part = copyObject(stmt);

		any |= paxos_ddl_texts_of("SELECT extname::text FROM pg_extension WHERE extnamespace = $1",
								  owned_schema(strVal(lfirst(lc)))) != NIL;
		part->objects = list_make1(lfirst(lc));
		parts = lappend(parts, part);
	}
	return any ? parts : NIL;
}

List *
paxos_split_recreate_schema(CreateSchemaStmt *stmt)
{
	const char *schema;
	const char *owner;
	List *dropped;
	Oid nsp;
	Oid role;

	if (stmt->schemaname == NULL || stmt->schemaElts != NIL)
		return NIL;
	nsp = owned_schema(stmt->schemaname);
	dropped = paxos_ddl_texts_of(own_query, nsp);
	if (dropped == NIL || strcmp(linitial(dropped), "true") != 0 ||
		paxos_ddl_texts_of(contents_query, nsp) != NIL ||
		paxos_ddl_texts_of(other_extensions_query, nsp) != NIL)
		return NIL;

	/* ALTER SCHEMA checks nothing if the owner stays the same. */
	role = stmt->authrole != NULL ? get_rolespec_oid(stmt->authrole, false) : GetUserId();
	if (PaxosDatabaseAclCheck(MyDatabaseId, GetUserId(), ACL_CREATE) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_DATABASE, get_database_name(MyDatabaseId));
	PaxosCheckCanBecome(role);
	schema = quote_identifier(stmt->schemaname);
	owner = quote_identifier(GetUserNameFromId(role, false));
	paxos_utility_fire_events((Node *) stmt);
	return parse_all(list_make2(psprintf("ALTER SCHEMA %s OWNER TO %s", schema, owner),
								psprintf("GRANT ALL ON SCHEMA %s TO %s", schema, owner)));
}
