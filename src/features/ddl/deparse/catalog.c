/*
 * catalog.c
 *	  SQL text for objects that are only rows of the catalogs: aggregates, operators, casts, rules and the like.
 *
 * Each kind is a row of the table below, with up to two queries.  The first returns the CREATE statement.  The second
 * returns the object's properties, such as the mappings of a text search configuration: for each, the statement
 * that sets it and the one that resets it.  An object is defined by the former followed by the setters.  Any
 * ALTER is sent as the difference between the properties before and after its trial run, so no form of ALTER needs
 * code of its own.
 *
 * Some properties cannot be set again without being reset first, such as the filter of a published table.  Their query has a
 * third column, which tells which property it is.  A fourth can have the statement that changes it in place.
 *
 * The queries run with the search path of paxos_deparse_begin(), under which the reg* types print qualified names.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_conversion.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_event_trigger.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_ts_parser.h"
#include "catalog/pg_ts_template.h"
#include "catalog/pg_type.h"
#include "catalog/pg_user_mapping.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "ddl/deparse/catalog.h"
#include "ddl/deparse/query.h"
#include "tables/object.h"

/* ------------------------------------------------------------------
 * Pieces of queries.  Each is null where its clause is to be left out.
 * ------------------------------------------------------------------
 */

/* clang-format off */
#define NAME_OF(catalog, oid) "(pg_identify_object('" catalog "'::regclass, " oid ", 0)).identity"
#define FUNCTION(option, oid) "'" option " = ' || nullif(" oid "::oid, 0)::regproc"
#define TYPE(option, oid) "'" option " = ' || format_type(nullif(" oid ", 0), NULL)"
#define LITERAL(option, text) "'" option " = ' || quote_literal(" text ")"
#define FLAG(option, condition) "CASE WHEN " condition " THEN '" option "' END"
#define MODIFY(option, code) \
	"'" option " = ' || CASE " code " WHEN 'r' THEN 'READ_ONLY' WHEN 's' THEN 'SHAREABLE' ELSE 'READ_WRITE' END"
#define FIRES(code) \
	"CASE " code " WHEN 'D' THEN 'DISABLE' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE ALWAYS' END"

/*
 * Not a shell, or a local operator: naming it would create a shell on the other nodes, or alter
 * another role's operator there.  What an ordinary role has added to an extension is local.
 */
#define OPERATOR(option, id) \
	"(SELECT format('" option " = OPERATOR(%s.%s)', x.oprnamespace::regnamespace, x.oprname) FROM pg_operator x" \
	" WHERE x.oid = " id " AND (x.oid = $1 OR x.oid < 16384" \
	"  OR (x.tableoid, x.oid) IN (SELECT classid, objid FROM paxos.object)" \
	"  OR EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (x.tableoid, x.oid, 'e'))" \
	"   AND (SELECT rolsuper FROM pg_roles WHERE oid = x.oprowner)))"

/* The members of operator families that depend on $1 in this catalog, or else on one of its classes. */
#define MEMBERS(catalog, condition) \
	"(SELECT * FROM (" \
	" SELECT tableoid AS class, oid, amopfamily AS family," \
	"  format('OPERATOR %s %s%s', amopstrategy, amopopr::regoperator," \
	"   (SELECT format(' FOR ORDER BY %s.%I', opfnamespace::regnamespace, opfname) FROM pg_opfamily f" \
	"    WHERE f.oid = amopsortfamily)) AS item," \
	"  format('OPERATOR %s (%s, %s)', amopstrategy, amoplefttype::regtype, amoprighttype::regtype) AS key" \
	" FROM pg_amop" \
	" UNION ALL SELECT tableoid, oid, amprocfamily," \
	"  format('FUNCTION %s (%s, %s) %s', amprocnum, amproclefttype::regtype, amprocrighttype::regtype," \
	"   amproc::regprocedure)," \
	"  format('FUNCTION %s (%s, %s)', amprocnum, amproclefttype::regtype, amprocrighttype::regtype)" \
	" FROM pg_amproc) m WHERE " condition " (class, oid) IN (SELECT classid, objid FROM pg_depend" \
	"  WHERE refclassid = '" catalog "'::regclass AND refobjid = $1)) m"

#define FAMILY_MEMBERS(condition) \
	"SELECT format('ALTER OPERATOR FAMILY %s ADD %s', $2, item), format('ALTER OPERATOR FAMILY %s DROP %s', $2, key)" \
	" FROM " MEMBERS("pg_opfamily", condition) " ORDER BY key COLLATE \"C\""

/* An array of the options of a wrapper, server, user mapping or foreign table, with each written by a format. */
#define EACH_OPTION(pattern, array) \
	"(SELECT string_agg(format('" pattern "', option_name, option_value), ', ') FROM pg_options_to_table(" array "))"
#define OPTIONS(array) "' OPTIONS (' || " EACH_OPTION("%I %L", array) " || ')'"

/* A validator judges all options together, so they are one property.  Its statements are only clauses (see replace_options()). */
#define OPTIONS_PROPERTY(array, rest) \
	"SELECT " EACH_OPTION("ADD %I %L", array) "," EACH_OPTION("DROP %I", array) " FROM " rest

#define COLUMN_TYPE \
	"format_type(atttypid, atttypmod) || coalesce(' COLLATE ' || nullif(attcollation, typcollation)::regcollation, '')"
#define STORAGE(code) \
	"CASE " code " WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' WHEN 'x' THEN 'EXTENDED' END"
#define COLUMN(options) \
	"concat(quote_ident(attname), ' ', format_type(atttypid, atttypmod)," options "," \
	" ' COLLATE ' || nullif(attcollation, typcollation)::regcollation," \
	" CASE WHEN attgenerated <> '' THEN format(' GENERATED ALWAYS AS (%s) %s', pg_get_expr(adbin, adrelid)," \
	"  CASE attgenerated WHEN 's' THEN 'STORED' ELSE 'VIRTUAL' END) END)"
/* From PostgreSQL 18 on, a column that is NOT NULL has a constraint.  Older servers can read this clause for a valid one. */
#define NOT_NULL_CONSTRAINT "FROM pg_constraint WHERE (conrelid, contype, conkey[1]) = (attrelid, 'n', attnum)"
#define NOT_NULL_CLAUSE \
	"(SELECT format(' CONSTRAINT %I NOT NULL%s', conname," FLAG(" NO INHERIT", "connoinherit") ") " NOT_NULL_CONSTRAINT \
	" AND convalidated)"
#define COLUMNS \
	"(SELECT * FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped) a" \
	" JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)"

/* ------------------------------------------------------------------
 * The kinds.  $1 is the OID of the object, and $2 its name as DROP would have it.
 * ------------------------------------------------------------------
 */

typedef struct Kind
{
	Oid class_id;
	const char *create;
	const char *properties;
	const char *options; /* which CREATE includes */
	const char *columns; /* likewise; as properties */
} Kind;

static const Kind kinds[] = {
	{ProcedureRelationId, /* aggregates only */
	 "SELECT format('CREATE OR REPLACE AGGREGATE %s.%I(%s) (%s)', pronamespace::regnamespace, proname,"
	 " CASE pronargs WHEN 0 THEN '*' ELSE pg_get_function_arguments(oid) END, concat_ws(', ',"
	 FUNCTION("SFUNC", "aggtransfn") "," TYPE("STYPE", "aggtranstype") ", 'SSPACE = ' || nullif(aggtransspace, 0),"
	 FUNCTION("FINALFUNC", "aggfinalfn") "," FLAG("FINALFUNC_EXTRA", "aggfinalextra") ","
	 MODIFY("FINALFUNC_MODIFY", "aggfinalmodify") "," FUNCTION("COMBINEFUNC", "aggcombinefn") ","
	 FUNCTION("SERIALFUNC", "aggserialfn") "," FUNCTION("DESERIALFUNC", "aggdeserialfn") ","
	 LITERAL("INITCOND", "agginitval") "," FUNCTION("MSFUNC", "aggmtransfn") ","
	 FUNCTION("MINVFUNC", "aggminvtransfn") "," TYPE("MSTYPE", "aggmtranstype") ","
	 "'MSSPACE = ' || nullif(aggmtransspace, 0)," FUNCTION("MFINALFUNC", "aggmfinalfn") ","
	 FLAG("MFINALFUNC_EXTRA", "aggmfinalextra") "," MODIFY("MFINALFUNC_MODIFY", "aggmfinalmodify") ","
	 LITERAL("MINITCOND", "aggminitval") "," OPERATOR("SORTOP", "aggsortop") ","
	 FLAG("PARALLEL = SAFE", "proparallel = 's'") "," FLAG("PARALLEL = RESTRICTED", "proparallel = 'r'") ","
	 FLAG("HYPOTHETICAL", "aggkind = 'h'") "))"
	 " FROM pg_proc JOIN pg_aggregate ON aggfnoid = oid WHERE oid = $1"},

	{OperatorRelationId,
	 "SELECT format('CREATE OPERATOR %s.%s (%s)', oprnamespace::regnamespace, oprname, concat_ws(', ',"
	 FUNCTION("FUNCTION", "oprcode") "," TYPE("LEFTARG", "oprleft") "," TYPE("RIGHTARG", "oprright") ","
	 OPERATOR("COMMUTATOR", "o.oprcom") "," OPERATOR("NEGATOR", "o.oprnegate") ","
	 FLAG("HASHES", "oprcanhash") "," FLAG("MERGES", "oprcanmerge") "))"
	 " FROM pg_operator o WHERE oid = $1",
	 "SELECT format('ALTER OPERATOR %s SET (%s = %s)', $2, option, estimator),"
	 " format('ALTER OPERATOR %s SET (%s = NONE)', $2, option)"
	 " FROM pg_operator, LATERAL (VALUES ('RESTRICT', oprrest), ('JOIN', oprjoin)) v(option, estimator)"
	 " WHERE oid = $1 AND estimator <> 0"},

	{OperatorFamilyRelationId,
	 "SELECT 'CREATE OPERATOR FAMILY ' || $2",
	 FAMILY_MEMBERS("family = $1 OR")},

	/* STORAGE is always given, because there may be nothing else. */
	{OperatorClassRelationId,
	 "SELECT format('CREATE OPERATOR CLASS %s.%I %sFOR TYPE %s USING %I FAMILY %s.%I AS %sSTORAGE %s',"
	 " opcnamespace::regnamespace, opcname," FLAG("DEFAULT ", "opcdefault") ", opcintype::regtype, amname,"
	 " opfnamespace::regnamespace, opfname,"
	 " (SELECT string_agg(item || ', ', '' ORDER BY key COLLATE \"C\") FROM " MEMBERS("pg_opclass", "") "),"
	 " coalesce(nullif(opckeytype, 0), opcintype)::regtype)"
	 " FROM pg_opclass c JOIN pg_am a ON a.oid = opcmethod JOIN pg_opfamily f ON f.oid = opcfamily WHERE c.oid = $1"},

	{CastRelationId,
	 "SELECT format('CREATE CAST %s %s%s', $2, CASE castmethod WHEN 'b' THEN 'WITHOUT FUNCTION'"
	 "  WHEN 'i' THEN 'WITH INOUT' ELSE 'WITH FUNCTION ' || castfunc::regprocedure END,"
	 " CASE castcontext WHEN 'a' THEN ' AS ASSIGNMENT' WHEN 'i' THEN ' AS IMPLICIT' END)"
	 " FROM pg_cast WHERE oid = $1"},

	/* Without VERSION, which each node takes from its library.  The columns differ between versions of PostgreSQL. */
	{CollationRelationId,
	 "SELECT format('CREATE COLLATION %s (%s)', $2, concat_ws(', ',"
	 " 'PROVIDER = ' || CASE collprovider WHEN 'c' THEN 'libc' WHEN 'i' THEN 'icu' ELSE 'builtin' END,"
	 LITERAL("LC_COLLATE", "collcollate") "," LITERAL("LC_CTYPE", "collctype") ","
	 LITERAL("LOCALE", "coalesce(j ->> 'colllocale', j ->> 'colliculocale')") ","
	 LITERAL("RULES", "j ->> 'collicurules'") "," FLAG("DETERMINISTIC = false", "NOT collisdeterministic") "))"
	 " FROM pg_collation c, to_jsonb(c) j WHERE oid = $1"},

	{ConversionRelationId,
	 "SELECT format('CREATE %sCONVERSION %s FOR %L TO %L FROM %s'," FLAG("DEFAULT ", "condefault") ", $2,"
	 " pg_encoding_to_char(conforencoding), pg_encoding_to_char(contoencoding), conproc)"
	 " FROM pg_conversion WHERE oid = $1"},

	{TSParserRelationId,
	 "SELECT format('CREATE TEXT SEARCH PARSER %s (%s)', $2, concat_ws(', ',"
	 FUNCTION("START", "prsstart") "," FUNCTION("GETTOKEN", "prstoken") "," FUNCTION("END", "prsend") ","
	 FUNCTION("HEADLINE", "prsheadline") "," FUNCTION("LEXTYPES", "prslextype") "))"
	 " FROM pg_ts_parser WHERE oid = $1"},

	{TSTemplateRelationId,
	 "SELECT format('CREATE TEXT SEARCH TEMPLATE %s (%s)', $2, concat_ws(', ',"
	 FUNCTION("INIT", "tmplinit") "," FUNCTION("LEXIZE", "tmpllexize") "))"
	 " FROM pg_ts_template WHERE oid = $1"},

	/* Its options are no properties, because they are valid only together. */
	{TSDictionaryRelationId,
	 "SELECT format('CREATE TEXT SEARCH DICTIONARY %s (TEMPLATE = %s%s)', $2,"
	 NAME_OF("pg_ts_template", "dicttemplate") ", ', ' || dictinitoption)"
	 " FROM pg_ts_dict WHERE oid = $1"},

	{TSConfigRelationId,
	 "SELECT format('CREATE TEXT SEARCH CONFIGURATION %s (PARSER = %s)', $2," NAME_OF("pg_ts_parser", "cfgparser") ")"
	 " FROM pg_ts_config WHERE oid = $1",
	 "SELECT format('ALTER TEXT SEARCH CONFIGURATION %s ALTER MAPPING FOR %I WITH %s', $2, alias,"
	 "  string_agg(mapdict::regdictionary::text, ', ' ORDER BY mapseqno)),"
	 " format('ALTER TEXT SEARCH CONFIGURATION %s DROP MAPPING FOR %I', $2, alias)"
	 " FROM pg_ts_config c JOIN pg_ts_config_map ON mapcfg = c.oid JOIN ts_token_type(cfgparser) ON tokid = maptokentype"
	 " WHERE c.oid = $1 GROUP BY tokid, alias ORDER BY tokid"},

	{StatisticExtRelationId,
	 "SELECT pg_get_statisticsobjdef($1)",
	 "SELECT format('ALTER STATISTICS %s SET STATISTICS %s', $2, stxstattarget),"
	 " format('ALTER STATISTICS %s SET STATISTICS -1', $2)"
	 " FROM pg_statistic_ext WHERE oid = $1 AND stxstattarget >= 0"},

	{RewriteRelationId,
	 "SELECT 'CREATE OR REPLACE' || rtrim(substr(pg_get_ruledef($1), length('CREATE') + 1), ';')",
	 "SELECT format('ALTER TABLE %s %s RULE %I', ev_class::regclass," FIRES("ev_enabled") ", rulename),"
	 " format('ALTER TABLE %s ENABLE RULE %I', ev_class::regclass, rulename)"
	 " FROM pg_rewrite WHERE oid = $1 AND ev_enabled <> 'O'"},

	{TriggerRelationId, /* on views and foreign tables only */
	 "SELECT 'CREATE OR REPLACE' || substr(pg_get_triggerdef($1), length('CREATE') + 1)",
	 "SELECT format('ALTER TABLE %s %s TRIGGER %I', tgrelid::regclass," FIRES("tgenabled") ", tgname),"
	 " format('ALTER TABLE %s ENABLE TRIGGER %I', tgrelid::regclass, tgname)"
	 " FROM pg_trigger WHERE oid = $1 AND tgenabled <> 'O'"},

	/* PostgreSQL cannot remove a clause, so the statements that would reset them only tell them apart. */
	{PolicyRelationId,
	 "SELECT format('CREATE POLICY %s AS %s FOR %s', $2, CASE WHEN polpermissive THEN 'PERMISSIVE' ELSE 'RESTRICTIVE' END,"
	 " CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' ELSE 'ALL' END)"
	 " FROM pg_policy WHERE oid = $1",
	 "SELECT format('ALTER POLICY %s %s %s', $2, clause, value), clause FROM pg_policy, LATERAL (VALUES"
	 " ('TO', (SELECT string_agg(coalesce(nullif(r, 0)::regrole::text, 'PUBLIC'), ', ' ORDER BY n)"
	 "  FROM unnest(polroles) WITH ORDINALITY u(r, n))),"
	 " ('USING', '(' || pg_get_expr(polqual, polrelid) || ')'),"
	 " ('WITH CHECK', '(' || pg_get_expr(polwithcheck, polrelid) || ')')) v(clause, value)"
	 " WHERE oid = $1 AND value IS NOT NULL"},

	{EventTriggerRelationId,
	 "SELECT format('CREATE EVENT TRIGGER %s ON %I%s EXECUTE FUNCTION %s()', $2, evtevent,"
	 " (SELECT ' WHEN TAG IN (' || string_agg(quote_literal(tag), ', ') || ')' FROM unnest(evttags) tag),"
	 " evtfoid::regproc)"
	 " FROM pg_event_trigger WHERE oid = $1",
	 "SELECT format('ALTER EVENT TRIGGER %s %s', $2," FIRES("evtenabled") "), format('ALTER EVENT TRIGGER %s ENABLE', $2)"
	 " FROM pg_event_trigger WHERE oid = $1 AND evtenabled <> 'O'"},

	/*
	 * The row exists as long as it differs from the built-in privileges, so it is nothing but these differences.
	 * A grant option is one of its own.
	 */
	{DefaultAclRelationId,
	 NULL,
	 "WITH d AS (SELECT defaclacl AS acl, format('ALTER DEFAULT PRIVILEGES FOR ROLE %s%s', defaclrole::regrole,"
	 "   ' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace) AS head,"
	 "  CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS'"
	 "   WHEN 'T' THEN 'TYPES' WHEN 'n' THEN 'SCHEMAS' WHEN 'L' THEN 'LARGE OBJECTS' END AS objects,"
	 "  CASE defaclnamespace WHEN 0 THEN acldefault(translate(defaclobjtype::text, 'S', 's')::\"char\", defaclrole) END"
	 "   AS built_in"
	 "  FROM pg_default_acl WHERE oid = $1),"
	 " has AS (SELECT a.* FROM d, aclexplode(acl) WITH ORDINALITY a),"
	 " had AS (SELECT a.* FROM d, aclexplode(built_in) WITH ORDINALITY a),"
	 " forms(granted, revoked, option) AS (VALUES ('%s GRANT %s ON %s TO %s', '%s REVOKE %s ON %s FROM %s', false),"
	 "  ('%s GRANT %s ON %s TO %s WITH GRANT OPTION', '%s REVOKE GRANT OPTION FOR %s ON %s FROM %s', true))"
	 "SELECT format(setter, head, privilege_type, objects, role), format(resetter, head, privilege_type, objects, role)"
	 " FROM d, ("
	 "  SELECT 1 AS pass, has.*, option, granted AS setter, revoked AS resetter FROM has, forms WHERE CASE WHEN option"
	 "   THEN is_grantable ELSE (grantee, privilege_type) NOT IN (SELECT grantee, privilege_type FROM had) END"
	 "  UNION ALL SELECT 2, had.*, option, revoked, granted FROM had, forms"
	 "   WHERE NOT option AND (grantee, privilege_type) NOT IN (SELECT grantee, privilege_type FROM has)) x,"
	 " coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') role"
	 " ORDER BY pass, role COLLATE \"C\", privilege_type COLLATE \"C\", option"},

	/* The options come first, because they decide whether a partitioned table can have a filter. */
	{PublicationRelationId,
	 "SELECT format('CREATE PUBLICATION %s%s', $2," FLAG(" FOR ALL TABLES", "puballtables") ") FROM pg_publication WHERE oid = $1",
	 "SELECT format('ALTER PUBLICATION %s %s%s', $2, setter, clauses), 'ALTER PUBLICATION ' || $2 || resetter, setter || clauses FROM ("
	 " SELECT 1, format('SET (publish = %L, publish_via_partition_root = %s%s)', concat_ws(', ',"
	 FLAG("insert", "pubinsert") "," FLAG("update", "pubupdate") "," FLAG("delete", "pubdelete") ","
	 FLAG("truncate", "pubtruncate") "), pubviaroot::text, ', publish_generated_columns = ' ||"
	 "   CASE to_jsonb(p) ->> 'pubgencols' WHEN 's' THEN 'stored' WHEN 'n' THEN 'none' END), '', NULL"
	 "  FROM pg_publication p WHERE oid = $1"
	 " UNION ALL SELECT 2, 'ADD TABLES IN SCHEMA ' || pnnspid::regnamespace, '', ' DROP TABLES IN SCHEMA ' || pnnspid::regnamespace"
	 "  FROM pg_publication_namespace WHERE pnpubid = $1"
	 " UNION ALL SELECT 3, 'ADD TABLE ONLY ' || prrelid::regclass, concat("
	 "   (SELECT ' (' || string_agg(quote_ident(attname), ', ' ORDER BY attnum) || ')' FROM pg_attribute"
	 "    WHERE attrelid = prrelid AND attnum = ANY (prattrs)), ' WHERE (' || pg_get_expr(prqual, prrelid) || ')'),"
	 "   ' DROP TABLE ONLY ' || prrelid::regclass"
	 "  FROM pg_publication_rel WHERE prpubid = $1"
	 ") p(pass, setter, clauses, resetter) ORDER BY pass, setter COLLATE \"C\""},

	{ForeignDataWrapperRelationId,
	 "SELECT concat('CREATE FOREIGN DATA WRAPPER ', $2," OPTIONS("fdwoptions") ") FROM pg_foreign_data_wrapper WHERE oid = $1",
	 "SELECT format('ALTER FOREIGN DATA WRAPPER %s %s %s', $2, clause, function::regproc),"
	 " format('ALTER FOREIGN DATA WRAPPER %s NO %s', $2, clause), clause || function"
	 " FROM pg_foreign_data_wrapper, LATERAL (VALUES ('HANDLER', fdwhandler), ('VALIDATOR', fdwvalidator)) v(clause, function)"
	 " WHERE oid = $1 AND function <> 0",
	 OPTIONS_PROPERTY("fdwoptions", "pg_foreign_data_wrapper WHERE oid = $1")},

	{ForeignServerRelationId,
	 "SELECT concat('CREATE SERVER ', $2, ' TYPE ' || quote_literal(srvtype), ' FOREIGN DATA WRAPPER ',"
	 NAME_OF("pg_foreign_data_wrapper", "srvfdw") "," OPTIONS("srvoptions") ") FROM pg_foreign_server WHERE oid = $1",
	 "SELECT format('ALTER SERVER %s VERSION %L', $2, srvversion), format('ALTER SERVER %s VERSION NULL', $2)"
	 " FROM pg_foreign_server WHERE oid = $1 AND srvversion IS NOT NULL",
	 OPTIONS_PROPERTY("srvoptions", "pg_foreign_server WHERE oid = $1")},

	{UserMappingRelationId,
	 "SELECT concat('CREATE USER MAPPING ', $2," OPTIONS("umoptions") ") FROM pg_user_mapping WHERE oid = $1",
	 NULL,
	 OPTIONS_PROPERTY("umoptions", "pg_user_mapping WHERE oid = $1")},

	/*
	 * Foreign tables only.  A column is known by its number, because one statement can drop it and add another of its name.
	 * Column options that begin with pg_ are left out: the server sets them, and they differ between nodes.
	 */
	{RelationRelationId,
	 "SELECT format('CREATE FOREIGN TABLE %s (%s) SERVER %s%s', $2,"
	 " (SELECT string_agg(" COLUMN(OPTIONS("attfdwoptions")) " || concat(" NOT_NULL_CLAUSE "), ', ' ORDER BY attnum) FROM " COLUMNS "),"
	 NAME_OF("pg_foreign_server", "ftserver") "," OPTIONS("ftoptions") ") FROM pg_foreign_table WHERE ftrelid = $1",
	 "WITH c AS (SELECT a.*, typstorage, pg_get_expr(adbin, adrelid) AS value,"
	 "  ARRAY(SELECT o FROM unnest(attoptions) o WHERE o !~ '^pg_') AS options FROM " COLUMNS "),"
	 " k AS (SELECT oid, conname, pg_get_constraintdef(oid) AS definition, contype = 'n' AND convalidated AS is_of_column"
	 "  FROM pg_constraint WHERE conrelid = $1 AND contype IN ('c', 'n'))"
	 "SELECT setter, resetter, key || setter FROM ("
	 " SELECT attnum, attnum::text, head || setter, head || resetter"
	 "  FROM c, format('ALTER FOREIGN TABLE %s ALTER COLUMN %I ', $2, attname) head, LATERAL (VALUES"
	 "   (CASE attgenerated WHEN '' THEN 'SET DEFAULT ' || value END, 'DROP DEFAULT'),"
	 "   (" FLAG("SET NOT NULL", "attnotnull AND NOT EXISTS (SELECT " NOT_NULL_CONSTRAINT ")") ", 'DROP NOT NULL'),"
	 "   ('SET STATISTICS ' || nullif(attstattarget, -1), 'SET STATISTICS -1'),"
	 "   ('SET STORAGE ' || " STORAGE("nullif(attstorage, typstorage)") ", 'SET STORAGE ' || " STORAGE("typstorage") "),"
	 "   ('SET (' || " EACH_OPTION("%I = %L", "options") " || ')', 'RESET (' || " EACH_OPTION("%I", "options") " || ')')"
	 "  ) v(setter, resetter)"
	 " UNION ALL SELECT 10000 + pass, definition, setter, resetter FROM k, LATERAL (VALUES"
	 "  (1, CASE WHEN NOT is_of_column THEN format('ALTER FOREIGN TABLE %s ADD CONSTRAINT %I %s', $2, conname, definition) END,"
	 "   format('ALTER FOREIGN TABLE %s DROP CONSTRAINT %I', $2, conname)),"
	 "  (2, format('COMMENT ON CONSTRAINT %I ON %s IS ', conname, $2) || quote_literal(obj_description(oid, 'pg_constraint')),"
	 "   format('COMMENT ON CONSTRAINT %I ON %s IS NULL', conname, $2))) v(pass, setter, resetter)"
	 ") p(place, key, setter, resetter) WHERE setter IS NOT NULL ORDER BY place, setter COLLATE \"C\"",
	 OPTIONS_PROPERTY("ftoptions", "pg_foreign_table WHERE ftrelid = $1"),
	 "SELECT setter, resetter, attnum || key, changer FROM " COLUMNS ", format('ALTER FOREIGN TABLE %s ', $2) head,"
	 " format('%sALTER COLUMN %I ', head, attname) alteration, LATERAL (VALUES"
	 "  (1, head || 'ADD COLUMN ' || " COLUMN("NULL") ", format('%sDROP COLUMN %I', head, attname), '',"
	 "   alteration || 'TYPE ' || " COLUMN_TYPE "),"
	 "  (2, alteration || 'OPTIONS (' || " EACH_OPTION("ADD %I %L", "attfdwoptions") " || ')',"
	 "   alteration || 'OPTIONS (' || " EACH_OPTION("DROP %I", "attfdwoptions") " || ')', attfdwoptions::text, NULL),"
	 "  (3, (SELECT format('%sADD CONSTRAINT %I %s', head, conname, pg_get_constraintdef(oid)) " NOT_NULL_CONSTRAINT " AND convalidated),"
	 "   alteration || 'DROP NOT NULL', " NOT_NULL_CLAUSE ", NULL)"
	 " ) v(pass, setter, resetter, key, changer) WHERE setter IS NOT NULL ORDER BY attnum, pass"},
};

static const char *const loose_members = FAMILY_MEMBERS("");
/* clang-format on */

/* ------------------------------------------------------------------
 * Running them
 * ------------------------------------------------------------------
 */

/* A text that the query does not give is empty. */
typedef struct Property
{
	char *set;
	char *reset;
	char *key; /* tells which property it is; without one, 'reset' does */
	char *change;
	char *options_of; /* the kind and name of an object, if this is all its options */
} Property;

static const Kind *
kind_of(const ObjectAddress *object)
{
	if (object->classId == ProcedureRelationId &&
		get_func_prokind(object->objectId) != PROKIND_AGGREGATE)
		return NULL;
	if (object->classId == RelationRelationId && !paxos_object_is_foreign_table(object))
		return NULL;
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].class_id == object->classId)
			return &kinds[i];
	}
	return NULL;
}

bool
paxos_deparse_is_catalog_object(const ObjectAddress *object)
{
	return kind_of(object) != NULL;
}

static List *
run(const char *query, const ObjectAddress *object)
{
	char *name = getObjectIdentity(object, true);
	Oid types[] = {OIDOID, TEXTOID};
	Datum args[] = {ObjectIdGetDatum(object->objectId), (Datum) 0};

	if (name == NULL)
		return NIL;
	if (object->classId == UserMappingRelationId)
		name = paxos_object_name(object);
	args[1] = CStringGetTextDatum(name);
	return paxos_ddl_texts(query, lengthof(args), types, args, NULL);
}

/* NIL if there is no query.  It has two to four columns. */
static List *
properties_of(const char *query, const ObjectAddress *object)
{
	List *properties = NIL;
	List *texts;

	if (query == NULL)
		return NIL;
	texts = run(
		psprintf(
			"SELECT coalesce(text, '') FROM (SELECT unnest(ARRAY[r ->> 'f1', r ->> 'f2', r ->> 'f3', r ->> 'f4'])"
			" FROM (SELECT to_json(ROW(p.*)) FROM (%s) p OFFSET 0) j(r)) t(text)",
			query),
		object);
	for (int i = 0; i < list_length(texts); i += 4)
	{
		Property *property = palloc(sizeof(Property));

		*property = (Property){list_nth(texts, i), list_nth(texts, i + 1), list_nth(texts, i + 2),
							   list_nth(texts, i + 3)};
		properties = lappend(properties, property);
	}
	return properties;
}

List *
paxos_deparse_properties(const ObjectAddress *object)
{
	const Kind *kind = kind_of(object);
	List *options;

	if (kind == NULL)
		return NIL;
	options = properties_of(kind->options, object);
	if (options != NIL)
	{
		Property *all = linitial(options);

		all->key = "options";
		all->options_of = psprintf("%s %s", paxos_object_kind(object), paxos_object_name(object));
	}
	return list_concat(
		list_concat(properties_of(kind->columns, object), properties_of(kind->properties, object)),
		options);
}

List *
paxos_deparse_loose_members(Oid family)
{
	ObjectAddress object = {OperatorFamilyRelationId, family, 0};

	return properties_of(loose_members, &object);
}

static const char *
key_of(const Property *property)
{
	return property->key[0] != '\0' ? property->key : property->reset;
}

static const Property *
same_in(List *properties, const Property *property)
{
	ListCell *lc;

	foreach (lc, properties)
	{
		if (strcmp(key_of(lfirst(lc)), key_of(property)) == 0)
			return lfirst(lc);
	}
	return NULL;
}

static void
append_statement(StringInfo out, const char *sql)
{
	if (sql[0] != '\0')
		appendStringInfo(out, "%s%s", out->len > 0 ? "; " : "", sql);
}

static char *
replace_options(const Property *old, const Property *new)
{
	return psprintf("ALTER %s OPTIONS (%s%s%s)", new->options_of, old->reset,
					old->reset[0] != '\0' && new->set[0] != '\0' ? ", " : "", new->set);
}

/*
 * Properties with a key are reset first, the last one before those that it can depend on.  The others are reset last: default
 * privileges would lose their row, and so their OID, if they had no property in between.
 */
void
paxos_deparse_difference(StringInfo out, List *before, List *after)
{
	ListCell *lc;

	for (int i = list_length(before) - 1; i >= 0; i--)
	{
		const Property *old = list_nth(before, i);

		if (old->key[0] != '\0' && same_in(after, old) == NULL)
			append_statement(out, old->reset);
	}
	foreach (lc, after)
	{
		const Property *new = lfirst(lc);
		const Property *old = same_in(before, new);

		if (old == NULL)
			append_statement(out, new->set);
		else if (strcmp(old->set, new->set) != 0)
			append_statement(out, new->options_of != NULL  ? replace_options(old, new)
								  : new->change[0] != '\0' ? new->change
														   : new->set);
	}
	foreach (lc, before)
	{
		const Property *old = lfirst(lc);

		if (old->key[0] == '\0' && same_in(after, old) == NULL)
			append_statement(out, old->reset);
	}
}

bool
paxos_deparse_catalog_object(StringInfo out, const ObjectAddress *object)
{
	const Kind *kind = kind_of(object);

	if (kind == NULL)
		return false;
	if (kind->create != NULL)
	{
		List *texts = run(kind->create, object);

		if (texts == NIL)
			paxos_object_is_gone();
		append_statement(out, linitial(texts));
	}
	paxos_deparse_difference(out, NIL,
							 object->classId == OperatorFamilyRelationId
								 ? paxos_deparse_loose_members(object->objectId)
								 : properties_of(kind->properties, object));
	return true;
}
