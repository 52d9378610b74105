/*
 * table.c
 *	  Definitions written down: what a consensus table may consist of, and the
 *	  statement that makes one like it.
 *
 * Owns: the words in which a definition goes to other nodes, in the log
 * (ddl/origin/table.c, ddl/origin/alter_clauses.c) or in a snapshot (snapshot/send.c), and the
 * rules on what it may contain.
 *
 * The text the user typed may mean another thing elsewhere (a literal read under
 * another DateStyle, a backslash, a name found by another search_path, a constraint
 * named by what else stands in the schema): so all is written from the catalogs, in
 * the words of one fixed set of settings and with every name qualified.
 *
 * What a definition may contain is what gives the same on every node: types,
 * functions, operators and collations that are built in.  Defaults are free, because they are evaluated once, where a row
 * is inserted (keyed/columns.c); so are some constraints and generated columns (tables/origin_only.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/toast_compression.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "mb/pg_wchar.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_target.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/compat.h"
#include "base/flag.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/kinds.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/not_null.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_query.h"
#include "ddl/deparse/table_rules.h"
#include "replicated/one_node.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "tables/cascade.h"
#include "tables/constraint.h"
#include "tables/extension_member.h"
#include "tables/matview.h"
#include "tables/not_null.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * What it may consist of
 * ------------------------------------------------------------------
 */

static void
check_indexes(Relation rel)
{
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	foreach (lc, indexes)
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);

		if (!index->rd_index->indisvalid)
			paxos_ddl_not_supported("an index that is not valid", "Drop it, or REINDEX it.");
		if (OidIsValid(index->rd_rel->reltablespace))
			paxos_ddl_not_supported("a tablespace", "Tablespaces are local to a node.");
		for (int i = 0; i < index->rd_index->indnkeyatts; i++)
			paxos_ddl_check_collation(RelationGetRelationName(index), index->rd_indcollation[i]);
		index_close(index, AccessShareLock);
	}
	list_free(indexes);
}

void
paxos_ddl_check_parts(Oid relid)
{
	Relation rel = table_open(relid, NoLock);

	check_indexes(rel);
	if (paxos_catalog_names(StatisticExtRelationId, StatisticExtRelidIndexId,
							Anum_pg_statistic_ext_stxrelid, relid))
		paxos_ddl_not_supported("extended statistics", "Use DROP STATISTICS first.");
	table_close(rel, NoLock);
}

/* ------------------------------------------------------------------
 * Where a statement is issued
 * ------------------------------------------------------------------
 */

/* The name that a column of an index gets: that of the function, if it is a call of one. */
static char *
index_column_name(const IndexElem *e, List *taken)
{
	char *name = e->name != NULL ? e->name : FigureIndexColname(e->expr);
	char *result;
	ListCell *lc;

	if (name == NULL)
		name = pstrdup("expr");
	result = name;

	for (int i = 1;; i++)
	{
		bool again = false;
		char number[12];
		int len;

		foreach (lc, taken)
			again |= strcmp(lfirst(lc), result) == 0;
		if (!again)
			return result;
		snprintf(number, sizeof(number), "%d", i);
		len = pg_mbcliplen(name, (int) strlen(name), NAMEDATALEN - 1 - (int) strlen(number));
		result = psprintf("%.*s%s", len, name, number);
	}
}

char *
paxos_ddl_index_columns(List *elements)
{
	StringInfoData columns;
	List *names = NIL;
	ListCell *lc;

	initStringInfo(&columns);
	foreach (lc, elements)
	{
		char *name = index_column_name(lfirst_node(IndexElem, lc), names);

		names = lappend(names, name);
		if (columns.len < NAMEDATALEN)
			appendStringInfo(&columns, "%s%s", columns.len > 0 ? "_" : "", name);
	}
	return columns.data;
}

PG_FUNCTION_INFO_V1(paxos_table_statement);

/* ------------------------------------------------------------------
 * What a definition may contain
 * ------------------------------------------------------------------
 */

/*
 * Types whose text does not mean the same everywhere: object ids differ between
 * nodes, and roles may.  The values of a regconfig column are checked one by one (values/value_check.c), which is not
 * done within other types.
 */
void
paxos_ddl_check_type(const char *column, Oid type)
{
	const char *why = type == REGCONFIGOID ? NULL : paxos_object_type_trouble(type);

	if (why != NULL && OidIsValid(paxos_row_type_source(type)))
		why = paxos_row_type_trouble(paxos_row_type_source(type));
	if (why != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("column \"%s\" of type %s is not supported for a consensus table",
							   column, format_type_be(type)),
						errdetail("The type cannot be used because %s.", why)));
}

/* ------------------------------------------------------------------
 * Writing a table down
 * ------------------------------------------------------------------
 */

void
paxos_deparse_reloptions(StringInfo out, const char *prefix, Oid relid, bool *any)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	bool isnull;
	Datum options;
	List *list = NIL;
	ListCell *lc;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", relid);
	options = SysCacheGetAttr(RELOID, tuple, Anum_pg_class_reloptions, &isnull);
	if (!isnull)
		list = untransformRelOptions(options);
	foreach (lc, list)
	{
		DefElem *e = lfirst_node(DefElem, lc);

		appendStringInfo(out, "%s%s%s", *any ? ", " : " WITH (", prefix,
						 quote_identifier(e->defname));
		if (e->arg != NULL)
			appendStringInfo(out, " = %s", quote_literal_cstr(defGetString(e)));
		*any = true;
	}
	ReleaseSysCache(tuple);
}

static bool
can_spread(Form_pg_sequence s)
{
	return ((s->seqincrement == 1 || s->seqincrement == PAXOS_SEQUENCE_STEP) && !s->seqcycle &&
			paxos_sequence_leaves_room(s->seqstart, s->seqmax)) ||
		   paxos_ordered_or_to_be(s->seqrelid);
}

/*
 * The sequence of a serial or identity column.  Its step is ours, so it may not
 * have one of its own (a dump has ours); and where it ends it must not begin again.
 */
static Form_pg_sequence
check_sequence(Oid sequence, const char *column, bool spread)
{
	HeapTuple tuple = SearchSysCacheCopy1(SEQRELID, ObjectIdGetDatum(sequence));
	Form_pg_sequence s;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for sequence %u", sequence);
	s = (Form_pg_sequence) GETSTRUCT(tuple);
	if (!spread && !can_spread(s))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("sequence options of column \"%s\" are not supported for a consensus table",
					column),
			 errdetail("The sequence of each node advances in steps of %d; INCREMENT, CYCLE and a "
					   "small MAXVALUE are not supported.",
					   PAXOS_SEQUENCE_STEP),
			 errhint("With paxos.sequences = 'ordered' all options are supported.")));
	return s;
}

/*
 * Could this sequence become a serial column's?  Nothing but the default 'used_by' may depend on it: what does is this
 * node's alone, and would decide here what DROP TABLE does everywhere.  And where it is taken
 * it must be possible to spread it.
 */
bool
paxos_ddl_may_take_sequence(Oid relid, Oid role, Oid used_by)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	Relation depend;
	ScanKeyData key[2];
	SysScanDesc scan;
	Form_pg_class c;
	Oid table;
	int32 column;
	bool fits;

	if (!HeapTupleIsValid(tuple))
		return false;
	c = (Form_pg_class) GETSTRUCT(tuple);
	fits = c->relkind == RELKIND_SEQUENCE && c->relowner == role &&
		   c->relpersistence == RELPERSISTENCE_PERMANENT;
	ReleaseSysCache(tuple);
	if (!fits || sequenceIsOwned(relid, DEPENDENCY_AUTO, &table, &column) ||
		sequenceIsOwned(relid, DEPENDENCY_INTERNAL, &table, &column))
		return false;

	tuple = SearchSysCache1(SEQRELID, ObjectIdGetDatum(relid));
	fits = HeapTupleIsValid(tuple) && can_spread((Form_pg_sequence) GETSTRUCT(tuple));
	if (HeapTupleIsValid(tuple))
		ReleaseSysCache(tuple);

	depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyInit(&key[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(RelationRelationId));
	ScanKeyInit(&key[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(depend, DependReferenceIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);

		fits &= d->classid == AttrDefaultRelationId && d->objid == used_by;
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return fits;
}

Node *
paxos_ddl_default(Relation rel, AttrNumber attnum)
{
	TupleConstr *constr = RelationGetDescr(rel)->constr;

	for (int i = 0; constr != NULL && i < constr->num_defval; i++)
	{
		if (constr->defval[i].adnum == attnum)
			return stringToNode(constr->defval[i].adbin);
	}
	return NULL;
}

/* A context takes time quadratic in the number of columns, and defaults need none. */
static char *
deparse_for(Relation rel, Node *expr)
{
	List *context = contain_var_clause(expr)
						? deparse_context_for(RelationGetRelationName(rel), RelationGetRelid(rel))
						: NIL;

	return deparse_expression(expr, context, false, false);
}

char *
paxos_deparse_expression(Relation rel, Node *expr)
{
	char *text = deparse_for(rel, expr);

	paxos_reparse_check_fields(expr);

	return text;
}

static bool
names_relation(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Const) && ((Const *) node)->consttype == REGCLASSOID &&
		!((Const *) node)->constisnull &&
		DatumGetObjectId(((Const *) node)->constvalue) == *(Oid *) context)
		return true;
	return expression_tree_walker(node, names_relation, context);
}

bool
paxos_part_names_relation(const ObjectAddress *part, Oid relid)
{
	return names_relation((Node *) paxos_stored_trees(part), &relid);
}

bool
paxos_is_serial_like(const FormData_pg_attribute *att)
{
	return att->attnotnull &&
		   (att->atttypid == INT2OID || att->atttypid == INT4OID || att->atttypid == INT8OID) &&
		   !paxos_not_null_is_invalid(att);
}

Oid
paxos_default_sequence(Relation rel, AttrNumber attnum)
{
	const FuncExpr *call = (FuncExpr *) strip_implicit_coercions(paxos_ddl_default(rel, attnum));
	const Const *name;

	if (call == NULL || !IsA(call, FuncExpr) || call->funcid != F_NEXTVAL)
		return InvalidOid;
	name = linitial(call->args);
	return IsA(name, Const) && !name->constisnull ? DatumGetObjectId(name->constvalue) : InvalidOid;
}

Oid
paxos_late_sequence(Relation rel, AttrNumber attnum)
{
	Oid sequence = paxos_default_sequence(rel, attnum);
	Oid table;
	int32 column;

	if (get_rel_relkind(sequence) != RELKIND_SEQUENCE ||
		!OidIsValid(paxos_consensus_owner(sequence)) ||
		(sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column) &&
		 table == RelationGetRelid(rel) && column == attnum &&
		 paxos_is_serial_like(TupleDescAttr(RelationGetDescr(rel), attnum - 1))))
		return InvalidOid;
	return sequence;
}

char *
paxos_late_default(Relation rel, AttrNumber attnum)
{
	ObjectAddress part = {AttrDefaultRelationId, InvalidOid, 0};
	ListCell *lc;

	if (!TupleDescAttr(RelationGetDescr(rel), attnum - 1)->atthasdef)
		return NULL;
	part.objectId = GetAttrDefaultOid(RelationGetRelid(rel), attnum);
	foreach (lc, paxos_dependencies_of(&part))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refclassid == ProcedureRelationId &&
			paxos_object_late(&(ObjectAddress){d->refclassid, d->refobjid, 0}))
		{
			int nest_level = paxos_deparse_begin();
			char *text = deparse_for(rel, paxos_ddl_default(rel, attnum));

			AtEOXact_GUC(true, nest_level);
			return text;
		}
	}
	return NULL;
}

List *
paxos_deparse_late_defaults(Relation rel)
{
	List *statements = NIL;

	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		Oid sequence = paxos_late_sequence(rel, attnum);
		char *expression = paxos_late_default(rel, attnum);
		char *head;
		char *body;

		if (!OidIsValid(sequence) && expression == NULL)
			continue;
		head = psprintf("ALTER TABLE ONLY %s ALTER COLUMN %s SET DEFAULT %s",
						paxos_qualified_name(RelationGetRelid(rel)),
						quote_identifier(get_attname(RelationGetRelid(rel), attnum, false)),
						expression != NULL ? expression : "nextval(");
		if (expression != NULL)
		{
			statements = lappend(statements, head);
			continue;
		}

		/*
		 * pg_get_serial_sequence() would return either sequence of a column that has two.  Users run this, too, so every
		 * call and operator matches one of pg_catalog exactly.
		 */
		body = psprintf(
			"BEGIN EXECUTE %s || (SELECT quote_literal(s.oid::regclass::text) FROM pg_depend d"
			" JOIN pg_class s ON s.oid = d.objid AND s.relkind = 'S'"
			" JOIN pg_attribute a ON a.attrelid = d.refobjid AND a.attnum = d.refobjsubid"
			" WHERE d.classid = s.tableoid AND d.refclassid = s.tableoid"
			" AND d.refobjid = %s::regclass::oid AND a.attname = %s AND d.deptype = '%c'"
			" ORDER BY s.oid LIMIT 1) || '::regclass)'; END",
			quote_literal_cstr(head),
			quote_literal_cstr(paxos_qualified_name(paxos_consensus_owner(sequence))),
			quote_literal_cstr(paxos_ddl_column_of_sequence(sequence)),
			paxos_is_identity_sequence(sequence) ? DEPENDENCY_INTERNAL : DEPENDENCY_AUTO);
		statements = lappend(statements, psprintf("DO %s", quote_literal_cstr(body)));
	}
	return statements;
}

/*
 * The sequence that "serial" made for a column, if its default still draws from it; one
 * that is left over, its default gone, says nothing of the column.  A column that draws from
 * it and otherwise is not what "serial" makes could not be written down: a member that
 * comes later would have another table.
 */
Oid
paxos_serial_sequence(Relation rel, AttrNumber attnum)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(RelationGetRelid(rel)))
	{
		Oid sequence = lfirst_oid(lc);
		Oid table;
		int32 column;

		if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column) || column != attnum ||
			!names_relation(paxos_ddl_default(rel, attnum), &sequence))
			continue;
		if (!paxos_is_serial_like(att))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("column \"%s\" draws its default from a sequence, and can only "
								   "be a not-null integer",
								   NameStr(att->attname)),
							errhint("Use DROP DEFAULT first.")));
		return sequence;
	}
	return InvalidOid;
}

void
paxos_check_serial_columns(Relation rel)
{
	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		Oid sequence = paxos_serial_sequence(rel, attnum);

		if (OidIsValid(sequence) && paxos_default_sequence(rel, attnum) != sequence)
			paxos_ddl_not_supported("a serial column with another default than nextval()",
									"Use DROP DEFAULT first.");
	}
}

/*
 * A partition has the defaults of its parent, the same sequence among them.  It has other
 * names on other nodes: the partition gets such a default when it is in its place.
 */
Oid
paxos_ddl_sequence_above(Relation rel, AttrNumber attnum)
{
	Oid sequence;
	ListCell *lc;

	if (!rel->rd_rel->relispartition)
		return InvalidOid;
	sequence = paxos_default_sequence(rel, attnum);
	foreach (lc, get_partition_ancestors(RelationGetRelid(rel)))
	{
		if (list_member_oid(paxos_sequence_parts(lfirst_oid(lc)), sequence))
			return sequence;
	}
	return InvalidOid;
}

/* A sequence of this node alone that an expression names as text: nothing depends on it. */
static bool
find_named_as_text(Node *node, Oid *sequence)
{
	if (node == NULL)
		return false;
	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid == F_REGCLASS &&
		IsA(linitial(((FuncExpr *) node)->args), Const))
	{
		Const *name = linitial(((FuncExpr *) node)->args);
		RangeVar *rv = name->constisnull ? NULL
										 : makeRangeVarFromNameList(textToQualifiedNameList(
											   DatumGetTextPP(name->constvalue)));
		Oid relid = InvalidOid;

		/* by whatever search_path it will be looked up */
		if (rv != NULL && rv->schemaname == NULL)
			rv->schemaname = "public";
		if (rv != NULL)
			relid = RangeVarGetRelid(rv, NoLock, true);
		if (OidIsValid(relid) && get_rel_relkind(relid) == RELKIND_SEQUENCE &&
			!OidIsValid(paxos_consensus_owner(relid)) &&
			paxos_object_id(RelationRelationId, relid) == 0)
		{
			*sequence = relid;
			return true;
		}
	}
	return expression_tree_walker(node, find_named_as_text, sequence);
}

void
paxos_ddl_warn_of_default(const char *column, Node *expr)
{
	Oid sequence;

	if (!find_named_as_text(expr, &sequence))
		return;
	if (paxos_expects_all_nodes())
		paxos_refuse_one_node(
			psprintf("drawing from sequence \"%s\"", get_rel_name(sequence)),
			psprintf("The default of column \"%s\" names it, but it is not replicated.", column));
	ereport(WARNING,
			(errmsg("the default of column \"%s\" draws from sequence \"%s\", which is local to "
					"this node",
					column, get_rel_name(sequence)),
			 errhint("Create the sequence with paxos.ddl = 'all', so that it is replicated.")));
}

/* InvalidOid also for a partition that has the identity of its parent. */
static Oid
identity_sequence(Relation rel, AttrNumber attnum)
{
	ListCell *lc;

	if (TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attidentity == '\0')
		return InvalidOid;
	foreach (lc, paxos_sequence_parts(RelationGetRelid(rel)))
	{
		Oid table;
		int32 column;

		if (sequenceIsOwned(lfirst_oid(lc), DEPENDENCY_INTERNAL, &table, &column) &&
			column == attnum)
			return lfirst_oid(lc);
	}
	return InvalidOid;
}

void
paxos_deparse_identity(StringInfo out, Relation rel, AttrNumber attnum, bool spread,
					   const char *sequence_name)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	Oid sequence = identity_sequence(rel, attnum);
	Form_pg_sequence s = check_sequence(sequence, NameStr(att->attname), spread);
	int64 most = att->atttypid == INT2OID ? PG_INT16_MAX : PG_INT32_MAX;

	appendStringInfo(out, " GENERATED %s AS IDENTITY (",
					 att->attidentity == ATTRIBUTE_IDENTITY_ALWAYS ? "ALWAYS" : "BY DEFAULT");
	if (sequence_name != NULL)
		appendStringInfo(out, "SEQUENCE NAME %s ", sequence_name);
	/* ALTER SEQUENCE can give it a wider type than the column.  Its bounds are then left to the statements that follow. */
	if (get_typlen(s->seqtypid) <= att->attlen || (s->seqmin >= -most - 1 && s->seqmax <= most))
		appendStringInfo(
			out, "START WITH " INT64_FORMAT " MINVALUE " INT64_FORMAT " MAXVALUE " INT64_FORMAT " ",
			s->seqstart, s->seqmin, s->seqmax);
	appendStringInfo(out, "CACHE " INT64_FORMAT, s->seqcache);
	if (s->seqincrement != 1 &&
		(s->seqincrement != PAXOS_SEQUENCE_STEP || paxos_ordered_or_to_be(sequence)))
		appendStringInfo(out, " INCREMENT BY " INT64_FORMAT, s->seqincrement);
	appendStringInfoString(out, s->seqcycle ? " CYCLE)" : ")");
}

void
paxos_deparse_column(StringInfo out, Relation rel, AttrNumber attnum, bool spread,
					 const char *instead)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	const char *name = NameStr(att->attname);
	bool late = spread && (OidIsValid(paxos_late_sequence(rel, attnum)) ||
						   paxos_late_default(rel, attnum) != NULL);
	Oid serial = late ? InvalidOid : paxos_serial_sequence(rel, attnum);

	paxos_ddl_check_type(name, att->atttypid);
	paxos_ddl_check_collation(name, att->attcollation);

	if (OidIsValid(serial))
	{
		(void) check_sequence(serial, name, spread);
		appendStringInfo(out, "%s %s", quote_identifier(name),
						 att->atttypid == INT8OID   ? "bigserial"
						 : att->atttypid == INT2OID ? "smallserial"
													: "serial");
		paxos_deparse_not_null(out, rel, attnum, true);
		return;
	}

	appendStringInfoString(out, paxos_deparse_name_and_type(att));
	if (att->attcompression == TOAST_PGLZ_COMPRESSION)
		appendStringInfoString(out, " COMPRESSION pglz");
	else if (att->attcompression == TOAST_LZ4_COMPRESSION)
		appendStringInfoString(out, " COMPRESSION lz4");
	if (OidIsValid(att->attcollation) && att->attcollation != get_typcollation(att->atttypid))
		appendStringInfo(out, " COLLATE %s", generate_collation_name(att->attcollation));

	if (OidIsValid(identity_sequence(rel, attnum)))
		paxos_deparse_identity(out, rel, attnum, spread, NULL);
	else if (instead != NULL)
		appendStringInfo(out, " DEFAULT %s", instead);
	else if (att->atthasdef && !late && !OidIsValid(paxos_ddl_sequence_above(rel, attnum)))
	{
		char *text = deparse_for(rel, paxos_ddl_default(rel, attnum));

		if (att->attgenerated)
			appendStringInfo(out, " GENERATED ALWAYS AS (%s) %s", text,
							 att->attgenerated == ATTRIBUTE_GENERATED_STORED ? "STORED"
																			 : "VIRTUAL");
		else
			appendStringInfo(out, " DEFAULT %s", text);
		if (!spread)
			paxos_ddl_warn_of_default(name, paxos_ddl_default(rel, attnum));
	}
	paxos_deparse_not_null(out, rel, attnum, false);
}

/* CREATE TABLE makes them in this order, whatever was said. */
static int
constraint_rank(char type)
{
	return type == CONSTRAINT_CHECK ? 0 : type == CONSTRAINT_PRIMARY ? 1 : 2;
}

static int
compare_constraints(const ListCell *a, const ListCell *b)
{
	const PaxosConstraint *x = lfirst(a);
	const PaxosConstraint *y = lfirst(b);
	int order = constraint_rank(x->type) - constraint_rank(y->type);

	if (order != 0)
		return order;
	return x->oid < y->oid ? -1 : x->oid > y->oid;
}

/* What a constraint's definition says of its index. */
static const char *
index_definition(const PaxosConstraint *c)
{
	return c->definition + strlen(c->type == CONSTRAINT_PRIMARY  ? "PRIMARY KEY"
								  : c->type == CONSTRAINT_UNIQUE ? "UNIQUE"
																 : "");
}

/* A constraint whose index equals an earlier one is made after CREATE TABLE (paxos_rest_query). */
static List *
repeated_last(List *constraints)
{
	List *first = NIL;
	List *repeated = NIL;
	ListCell *lc;
	ListCell *le;

	foreach (lc, constraints)
	{
		PaxosConstraint *c = lfirst(lc);
		bool repeats = false;

		foreach (le, first)
			repeats |= c->type != CONSTRAINT_CHECK &&
					   strcmp(index_definition(c), index_definition(lfirst(le))) == 0;
		if (repeats)
			repeated = lappend(repeated, c);
		else
			first = lappend(first, c);
	}
	return list_concat(first, repeated);
}

/* pg_get_constraintdef() leaves them out for keys.  They stand before DEFERRABLE. */
static void
add_storage_parameters(PaxosConstraint *c)
{
	const char *timing;
	StringInfoData out;
	bool any = false;

	if (c->type != CONSTRAINT_PRIMARY && c->type != CONSTRAINT_UNIQUE)
		return;
	timing = strrchr(c->definition, ')') + 1;
	initStringInfo(&out);
	appendBinaryStringInfo(&out, c->definition, (int) (timing - c->definition));
	paxos_deparse_reloptions(&out, "", get_constraint_index(c->oid), &any);
	appendStringInfo(&out, "%s%s", any ? ")" : "", timing);
	c->definition = out.data;
}

List *
paxos_ddl_constraints(Oid relid)
{
	static const char types[] = {CONSTRAINT_PRIMARY, CONSTRAINT_UNIQUE, CONSTRAINT_CHECK,
								 CONSTRAINT_EXCLUSION, '\0'};
	List *list = NIL;
	ListCell *lc;

	paxos_require_known_relation(relid);
	foreach (lc, paxos_constraints_of(relid, types))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
		PaxosConstraint *c;

		c = palloc(sizeof(PaxosConstraint));
		c->oid = con->oid;
		c->name = pstrdup(NameStr(con->conname));
		c->type = con->contype;
		c->validated = con->convalidated;
		c->definition = TextDatumGetCString(
			OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID, ObjectIdGetDatum(con->oid)));
		list = lappend(list, c);
	}
	list_sort(list, compare_constraints);
	list = repeated_last(list);
	foreach (lc, list)
		add_storage_parameters(lfirst(lc));
	return list;
}

bool
paxos_ddl_has_index(const Constraint *c)
{
	return c->contype == CONSTR_PRIMARY || c->contype == CONSTR_UNIQUE ||
		   c->contype == CONSTR_EXCLUSION;
}

/* FOR VALUES ..., or DEFAULT. */
char *
paxos_deparse_bound(Oid relid)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	bool isnull;
	Datum bound;
	char *result;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", relid);
	bound = SysCacheGetAttr(RELOID, tuple, Anum_pg_class_relpartbound, &isnull);
	if (isnull)
		elog(ERROR, "relation %u is no partition", relid);
	result = TextDatumGetCString(DirectFunctionCall2(pg_get_expr, bound, ObjectIdGetDatum(relid)));
	ReleaseSysCache(tuple);
	return result;
}

/* The hash of an enum is that of an OID, and other types can contain one.  An extension's own functions are trusted. */
static bool
hashes_alike(Oid type)
{
	type = getBaseType(type);
	return type < FirstUnpinnedObjectId ||
		   (get_typtype(type) == TYPTYPE_BASE && !type_is_array(type) &&
			paxos_extension_trusted(TypeRelationId, type));
}

static void
check_partition_key(Relation rel)
{
	PartitionKey key = RelationGetPartitionKey(rel);

	for (int i = 0; i < key->partnatts; i++)
	{
		paxos_ddl_check_collation(RelationGetRelationName(rel), key->partcollation[i]);

		/* Even the OIDs of built-in configurations differ between major versions. */
		if (key->parttypid[i] == REGCONFIGOID)
			paxos_ddl_not_supported("a partition key of type regconfig", NULL);
		if (key->strategy == PARTITION_STRATEGY_HASH && !hashes_alike(key->parttypid[i]))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("a consensus table cannot be partitioned by hash of type %s",
								   format_type_be(key->parttypid[i])),
							errdetail("Nodes may compute different hash values."),
							errhint("Use a built-in type, or a base type of an extension.")));
	}
}

char *
paxos_deparse_table(Oid relid, const char *schema, bool if_not_exists, bool spread, bool holes)
{
	StringInfoData out;
	Relation rel = table_open(relid, NoLock);
	TupleDesc desc = RelationGetDescr(rel);
	ListCell *lc;
	bool partitioned = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	bool any = false;
	int columns = 0;

	paxos_reparse_check_fields_of_table(relid);
	if (schema == NULL)
		schema = paxos_schema_name(RelationGetNamespace(rel));
	initStringInfo(&out);
	appendStringInfo(&out, "CREATE TABLE %s%s (", if_not_exists ? "IF NOT EXISTS " : "",
					 quote_qualified_identifier(schema, RelationGetRelationName(rel)));
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (att->attisdropped && !holes)
			continue;
		appendStringInfoString(&out, columns++ > 0 ? ", " : "");

		/* What holds its place, and is dropped again (paxos_ddl_create_in()). */
		if (att->attisdropped)
			appendStringInfo(&out, "%s integer", quote_identifier(NameStr(att->attname)));
		else
			paxos_deparse_column(&out, rel, att->attnum, spread, NULL);
	}

	/* Constraints with their names, which another node might choose otherwise,
	 * and in the order made: that is the order in which they are checked.  One that is
	 * not valid comes behind the rows, which may not satisfy it. */
	foreach (lc, paxos_ddl_constraints(relid))
	{
		PaxosConstraint *c = lfirst(lc);

		if (c->validated && !(partitioned && spread && c->type != CONSTRAINT_CHECK))
			appendStringInfo(&out, "%sCONSTRAINT %s %s", columns++ > 0 ? ", " : "",
							 quote_identifier(c->name), c->definition);
	}

	if (partitioned)
	{
		check_partition_key(rel);
		appendStringInfo(
			&out, ") PARTITION BY %s",
			TextDatumGetCString(DirectFunctionCall1(pg_get_partkeydef, ObjectIdGetDatum(relid))));
	}
	else
		appendStringInfoString(&out, ") USING paxos");
	paxos_deparse_reloptions(&out, "", relid, &any);
	if (OidIsValid(rel->rd_rel->reltoastrelid))
		paxos_deparse_reloptions(&out, "toast.", rel->rd_rel->reltoastrelid, &any);
	if (any)
		appendStringInfoChar(&out, ')');
	table_close(rel, NoLock);
	return out.data;
}

char *
paxos_ddl_next_value(Oid relid, AttrNumber attnum, Oid sequence)
{
	return paxos_query_table(
		relid, psprintf("SELECT CASE WHEN x < %s THEN x + 1 END FROM"
						" (SELECT greatest(max(%s)::bigint, pg_sequence_last_value(%u)) AS x"
						"  FROM ONLY %s) m",
						"9223372036854775807", quote_identifier(get_attname(relid, attnum, false)),
						sequence, paxos_qualified_name(relid)));
}

/*
 * paxos.table_rest() lacks the type of a typed table, and three more things.  Of constraints that need equal indexes, CREATE TABLE makes
 * only one: the primary key, or else the first.  And the definition of an index leaves out its
 * statistics targets, and whether it is marked for CLUSTER.
 *
 * It also returns policies that are replicated objects, and come with those.
 */
const char *const paxos_rest_query =
	"WITH t AS (SELECT oid FROM pg_class WHERE oid = $1 AND relkind IN ('r', 'm')),"
	" k AS (SELECT c.oid, c.conname, c.contype, c.conindid, pg_get_constraintdef(c.oid) AS def"
	"  FROM t JOIN pg_constraint c ON c.conrelid = t.oid AND c.contype IN ('p', 'u', 'x')),"
	" repeated AS (SELECT * FROM k WHERE EXISTS (SELECT FROM k e"
	"  WHERE (e.contype = 'p' OR e.oid < k.oid)"
	"  AND regexp_replace(e.def, '^PRIMARY KEY', 'UNIQUE') = k.def)),"
	/* not the pending ones (tables/pending_index.c) */
	" shared AS (SELECT i.* FROM t JOIN pg_index i ON i.indrelid = t.oid AND i.indisvalid"
	"  WHERE NOT EXISTS (SELECT FROM pg_depend d WHERE (d.classid, d.objid, d.refclassid, d.refobjid) ="
	"   ('pg_class'::regclass, i.indexrelid, 'pg_proc'::regclass, to_regproc('paxos.build_index')) AND d.deptype = 'a'))"
	"SELECT statement FROM ("
	" SELECT 1 AS pass, oid::bigint AS n,"
	"  format('ALTER TABLE %s ADD CONSTRAINT %I %s', $1::regclass, conname, def) AS statement"
	"  FROM repeated"
	" UNION ALL SELECT 2, r.n, r.statement"
	"  FROM paxos.table_rest($1) WITH ORDINALITY r(statement, n)"
	"  WHERE NOT EXISTS (SELECT FROM pg_policy p JOIN paxos.object o"
	"   ON (o.classid, o.objid) = (p.tableoid, p.oid) WHERE p.polrelid = $1"
	"   AND (starts_with(r.statement, format('CREATE POLICY %I ON ', p.polname))"
	"    OR starts_with(r.statement, format('COMMENT ON POLICY %I ON ', p.polname))))"
	" UNION ALL SELECT 3, k.oid::bigint, format('ALTER INDEX %s SET (%s)', i.oid::regclass,"
	"  (SELECT string_agg(format('%I = %L', option_name, option_value), ', ')"
	"   FROM pg_options_to_table(i.reloptions)))"
	"  FROM repeated k JOIN pg_class i ON i.oid = k.conindid"
	"  WHERE k.contype <> 'x' AND i.reloptions IS NOT NULL"
	" UNION ALL SELECT 4, i.indexrelid::bigint, format('ALTER INDEX %s ALTER COLUMN %s"
	" SET STATISTICS %s', i.indexrelid::regclass, a.attnum, a.attstattarget)"
	"  FROM shared i JOIN pg_attribute a ON a.attrelid = i.indexrelid WHERE a.attstattarget >= 0"
	" UNION ALL SELECT 5, 0, format('ALTER TABLE %s OF %s', $1::regclass, reloftype::regtype)"
	"  FROM pg_class WHERE oid = $1 AND reloftype <> 0"
	" UNION ALL SELECT 6, 0, format('ALTER TABLE %s CLUSTER ON %I', $1::regclass, c.relname)"
	"  FROM shared i JOIN pg_class c ON c.oid = i.indexrelid WHERE i.indisclustered"
	") x ORDER BY pass, n, statement";

List *
paxos_deparse_rest(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *statements = paxos_deparse_late_not_nulls(rel);

	table_close(rel, NoLock);
	return list_concat(statements, paxos_ddl_texts_of(paxos_rest_query, relid));
}

void
paxos_deparse_storage(StringInfo out, const char *table, const FormData_pg_attribute *att)
{
	if (!att->attisdropped && att->attstorage != get_typstorage(att->atttypid))
		appendStringInfo(out, "; ALTER TABLE %s ALTER COLUMN %s SET STORAGE %s", table,
						 quote_identifier(NameStr(att->attname)),
						 att->attstorage == TYPSTORAGE_PLAIN      ? "PLAIN"
						 : att->attstorage == TYPSTORAGE_EXTERNAL ? "EXTERNAL"
						 : att->attstorage == TYPSTORAGE_MAIN     ? "MAIN"
																  : "EXTENDED");
}

/* The names that a table takes in its schema; not of sequences, which give way. */
List *
paxos_ddl_names_taken(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *names = list_make1(pstrdup(RelationGetRelationName(rel)));
	ListCell *lc;

	foreach (lc, list_concat(RelationGetIndexList(rel), paxos_sequence_objects(relid)))
		names = lappend(names, paxos_relation_name(lfirst_oid(lc)));
	table_close(rel, NoLock);
	return names;
}

/* ------------------------------------------------------------------
 * For others
 * ------------------------------------------------------------------
 */

char *
paxos_deparse_consensus_table(Oid relid, bool holes)
{
	int nest_level = paxos_deparse_begin();
	char *sql = paxos_deparse_table(relid, NULL, false, true, holes);

	AtEOXact_GUC(true, nest_level);
	return sql;
}

/* paxos.table_statement(regclass): the same, for whoever writes a backup's script. */
Datum
paxos_table_statement(PG_FUNCTION_ARGS)
{
	Oid relid = PG_GETARG_OID(0);
	char *volatile sql = NULL;
	Relation rel;
	ListCell *lc;

	LockRelationOid(relid, AccessShareLock);
	if (!paxos_is_consensus_table(relid) || paxos_table_id(relid) == 0)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("%s is not a consensus table",
							   get_rel_name(relid) != NULL
								   ? psprintf("\"%s\"", get_rel_name(relid))
								   : psprintf("the relation with OID %u", relid))));
	if (paxos_is_matview(relid))
		sql = paxos_object_definition(&(ObjectAddress){RelationRelationId, relid, 0});
	else
		PAXOS_WITH_FLAG(paxos_omits_default_names, true,
						sql = paxos_deparse_consensus_table(relid, false));
	rel = table_open(relid, NoLock);
	foreach (lc, list_concat(paxos_deparse_late_defaults(rel), paxos_deparse_late_not_nulls(rel)))
		sql = psprintf("%s;\n%s", sql, (char *) lfirst(lc));
	table_close(rel, NoLock);
	PG_RETURN_TEXT_P(cstring_to_text(sql));
}

/* ------------------------------------------------------------------
 * A column becomes serial, in the three statements that pg_dump makes of it
 * ------------------------------------------------------------------
 *
 * CREATE SEQUENCE is this node's alone.  ALTER SEQUENCE ... OWNED BY makes the column what
 * "serial" is: at the slot every node gives it a sequence of its own, and the default.
 * (Both at once, because what a newcomer is told of such a column is "serial".)  So the
 * SET DEFAULT that follows finds nothing to change.
 */

/* The sequence in nextval('...') or nextval('...'::regclass), as it was parsed. */
Oid
paxos_ddl_sequence_drawn_from(Node *raw)
{
	FuncCall *f = (FuncCall *) raw;
	Node *arg;

	if (raw == NULL || !IsA(raw, FuncCall) || list_length(f->args) != 1 ||
		strcmp(strVal(llast(f->funcname)), "nextval") != 0)
		return InvalidOid;
	arg = linitial(f->args);
	if (IsA(arg, TypeCast))
		arg = ((TypeCast *) arg)->arg;
	if (!IsA(arg, A_Const) || ((A_Const *) arg)->isnull || !IsA(&((A_Const *) arg)->val, String))
		return InvalidOid;
	return RangeVarGetRelid(makeRangeVarFromNameList(textToQualifiedNameList(
								cstring_to_text(strVal(&((A_Const *) arg)->val)))),
							NoLock, true);
}
