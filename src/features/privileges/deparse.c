/*
 * deparse.c
 *	  Queries that return the privileges on an object as GRANT and REVOKE statements.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"

#include "ddl/deparse/query.h"
#include "privileges/deparse.h"
#include "tables/object.h"

/*
 * 'acls' is a query that returns, for each ACL: the object as GRANT names it, the column or null,
 * the ACL, the owner, and the kind of object as acldefault() names it.
 *
 * What PUBLIC has by default is revoked, and so is what the owner has if that was changed.  The
 * grants follow in the order of the ACL, where a grant option comes before its uses.
 */
#define GRANTS_QUERY(acls, grantors)                                                               \
	"WITH s(target, col, acl, owner, kind) AS (" acls "),"                                         \
	" t AS (SELECT s.*,"                                                                           \
	"  (SELECT count(*) FROM aclexplode(s.acl) x"                                                  \
	"    WHERE x.grantee = s.owner AND x.grantor = s.owner) ="                                     \
	"  (SELECT count(*) FROM aclexplode(acldefault(s.kind, s.owner)) x WHERE x.grantee = s.owner)" \
	"  AS owner_has_all FROM s WHERE s.acl IS NOT NULL)"                                           \
	"SELECT statement FROM ("                                                                      \
	" SELECT target, col, 0::bigint AS n, format('REVOKE ALL ON %s FROM PUBLIC', target)"          \
	"  AS statement FROM t WHERE kind IN ('n', 'f', 'T')"                                          \
	" UNION ALL SELECT target, col, 0, format('REVOKE ALL ON %s FROM %I', target,"                 \
	"  pg_get_userbyid(owner)) FROM t WHERE col IS NULL AND NOT owner_has_all"                     \
	" UNION ALL SELECT target, col, a.ordinality, format('GRANT %s%s ON %s TO %s%s%s',"            \
	"  a.privilege_type, '(' || quote_ident(col) || ')', target,"                                  \
	"  CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(a.grantee)) END,"    \
	"  CASE WHEN a.is_grantable THEN ' WITH GRANT OPTION' END,"                                    \
	"  CASE WHEN " grantors " AND a.grantor <> owner"                                              \
	"   THEN ' GRANTED BY ' || quote_ident(pg_get_userbyid(a.grantor)) END)"                       \
	"  FROM t, aclexplode(acl) WITH ORDINALITY a WHERE NOT (col IS NULL AND owner_has_all"         \
	"   AND a.grantee = owner AND a.grantor = owner AND NOT a.is_grantable)"                       \
	") x ORDER BY target, col NULLS FIRST, n, statement"

#define RELATION_ACLS                                                                   \
	"SELECT format('TABLE %I.%I', n.nspname, c.relname), a.attname, a.acl, c.relowner," \
	"  (CASE c.relkind WHEN 'S' THEN 's' ELSE 'r' END)::\"char\""                       \
	" FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace,"                   \
	" LATERAL (SELECT NULL::name AS attname, c.relacl AS acl UNION ALL"                 \
	"  SELECT b.attname, b.attacl FROM pg_attribute b"                                  \
	"  WHERE b.attrelid = c.oid AND NOT b.attisdropped) a WHERE c.oid = $1"

#define SEQUENCE_ACLS                                                                                      \
	"SELECT format('SEQUENCE %s%I', CASE WHEN d.deptype = 'a' AND a.attidentity <> '' THEN 'serial.' END," \
	"  a.attname), NULL::name, c.relacl, c.relowner, 's'::\"char\""                                        \
	" FROM pg_depend d JOIN pg_class c ON c.oid = d.objid AND c.relkind = 'S'"                             \
	" JOIN pg_attribute a ON a.attrelid = d.refobjid AND a.attnum = d.refobjsubid"                         \
	" WHERE d.classid = 'pg_class'::regclass AND d.refclassid = 'pg_class'::regclass"                      \
	"  AND d.refobjid = $1"

/* Of any other object: $1 is its OID, $2 its catalog, $3 its name in GRANT. */
#define OBJECT_ACLS                                                                  \
	"SELECT $3, NULL::name, nspacl, nspowner, 'n'::\"char\" FROM pg_namespace"       \
	"  WHERE oid = $1 AND tableoid = $2"                                             \
	" UNION ALL SELECT $3, NULL, typacl, typowner, 'T' FROM pg_type"                 \
	"  WHERE oid = $1 AND tableoid = $2"                                             \
	" UNION ALL SELECT $3, NULL, proacl, proowner, 'f' FROM pg_proc"                 \
	"  WHERE oid = $1 AND tableoid = $2"                                             \
	" UNION ALL SELECT $3, NULL, fdwacl, fdwowner, 'F' FROM pg_foreign_data_wrapper" \
	"  WHERE oid = $1 AND tableoid = $2"                                             \
	" UNION ALL SELECT $3, NULL, srvacl, srvowner, 'S' FROM pg_foreign_server"       \
	"  WHERE oid = $1 AND tableoid = $2"

const char *const paxos_grants_query = GRANTS_QUERY(RELATION_ACLS, "false");

const char *const paxos_table_grants_query =
	GRANTS_QUERY(RELATION_ACLS " UNION ALL " SEQUENCE_ACLS " AND c.oid <> ALL ($2)", "true");

const char *const paxos_sequence_grants_query = GRANTS_QUERY(SEQUENCE_ACLS, "false");

List *
paxos_deparse_grants(const ObjectAddress *object, bool grantors)
{
	Oid types[] = {OIDOID, OIDOID, TEXTOID, BOOLOID};
	Datum args[] = {ObjectIdGetDatum(object->objectId), ObjectIdGetDatum(object->classId),
					CStringGetTextDatum(psprintf("%s %s", paxos_object_kind_in_grant(object),
												 paxos_object_name(object))),
					BoolGetDatum(grantors)};

	return paxos_ddl_texts(object->classId == RelationRelationId ? GRANTS_QUERY(RELATION_ACLS, "$4")
																 : GRANTS_QUERY(OBJECT_ACLS, "$4"),
						   lengthof(args), types, args, NULL);
}
