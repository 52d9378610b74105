/*
 * object_clauses.c
 *	  How a change of an object that exists on every node is written down, so that it means the same
 *	  at its slot on all of them: from what a trial made of it, with names in full.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "tcop/cmdtag.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/catalog.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/alter_clauses.h"
#include "ddl/origin/object_clauses.h"
#include "sequences/alter.h"
#include "tables/not_null.h"
#include "tables/object.h"
#include "tables/origin_only.h"

/* 0A000 about an object that every node has; the hint may be NULL. */
void
paxos_object_refuse(const ObjectAddress *object, const char *what, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s is not supported for %s, which exists on every node", what,
						   getObjectDescription(object, false)),
					hint != NULL ? errhint("%s", hint) : 0));
}

/* The one that this transaction has added last.  OIDs do not tell, because they wrap around. */
static Oid
newest_constraint(Oid domain)
{
	ObjectAddress address;
	Oid newest = InvalidOid;
	CommandId added_by = FirstCommandId;
	ListCell *lc;

	ObjectAddressSet(address, TypeRelationId, domain);
	foreach (lc, paxos_object_parts(&address))
	{
		ObjectAddress *part = lfirst(lc);
		HeapTuple row = part->classId == ConstraintRelationId
							? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(part->objectId))
							: NULL;

		if (row != NULL &&
			TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			HeapTupleHeaderGetCmin(row->t_data) >= added_by)
		{
			newest = part->objectId;
			added_by = HeapTupleHeaderGetCmin(row->t_data);
		}
	}
	return newest;
}

char *
paxos_domain_validated_by_origin(const AlterDomainStmt *stmt, const ObjectAddress *domain)
{
	char *name = stmt->subtype == 'V' ? stmt->name : NULL;

	if (stmt->subtype == 'C' && castNode(Constraint, stmt->def)->contype == CONSTR_CHECK &&
		!castNode(Constraint, stmt->def)->skip_validation)
		name = get_constraint_name(newest_constraint(domain->objectId));
	return name != NULL && list_member(paxos_domain_origin_only(domain->objectId), makeString(name))
			   ? name
			   : NULL;
}

static void
deparse_domain(StringInfo out, AlterDomainStmt *stmt, const ObjectAddress *object, const char *name)
{
	const char *part = stmt->name != NULL ? quote_identifier(stmt->name) : "";
	const char *cascade = stmt->behavior == DROP_CASCADE ? " CASCADE" : "";

	appendStringInfo(out, "ALTER DOMAIN %s ", name);
	switch (stmt->subtype)
	{
		case 'T':
		{
			HeapTuple tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(object->objectId));
			bool isnull;
			Datum bin;

			if (!HeapTupleIsValid(tuple))
				elog(ERROR, "cache lookup failed for type %u", object->objectId);
			bin = SysCacheGetAttr(TYPEOID, tuple, Anum_pg_type_typdefaultbin, &isnull);
			if (isnull)
				appendStringInfoString(out, "DROP DEFAULT");
			else
				appendStringInfo(
					out, "SET DEFAULT %s",
					deparse_expression(stringToNode(TextDatumGetCString(bin)), NIL, false, false));
			ReleaseSysCache(tuple);
			break;
		}
		case 'N':
			appendStringInfoString(out, "DROP NOT NULL");
			break;
		case 'O':
			appendStringInfoString(out, "SET NOT NULL");
			break;
		case 'C':
		{
			/* A domain that is NOT NULL already keeps its constraint. */
			Oid constraint = castNode(Constraint, stmt->def)->contype == CONSTR_NOTNULL &&
									 paxos_not_nulls(object) != NIL
								 ? ((PaxosNotNull *) linitial(paxos_not_nulls(object)))->oid
								 : newest_constraint(object->objectId);

			if (!OidIsValid(constraint))
				paxos_object_refuse(object, "this form of ADD CONSTRAINT", NULL);
			appendStringInfo(out, "ADD CONSTRAINT %s %s",
							 quote_identifier(get_constraint_name(constraint)),
							 TextDatumGetCString(OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID,
																  ObjectIdGetDatum(constraint))));
			if (paxos_domain_validated_by_origin(stmt, object) != NULL)
				appendStringInfo(out, " NOT VALID; ALTER DOMAIN %s VALIDATE CONSTRAINT %s", name,
								 quote_identifier(get_constraint_name(constraint)));
			break;
		}
		case 'X':
			appendStringInfo(out, "DROP CONSTRAINT %s%s%s", stmt->missing_ok ? "IF EXISTS " : "",
							 part, cascade);
			break;
		case 'V':
			appendStringInfo(out, "VALIDATE CONSTRAINT %s", part);
			break;
		default:
			elog(ERROR, "ALTER DOMAIN of an unknown kind");
	}
}

static void
deparse_attributes(StringInfo out, AlterTableStmt *stmt, const ObjectAddress *object,
				   const char *name)
{
	TupleDesc desc = lookup_rowtype_tupdesc(object->objectId, -1);
	ListCell *lc;

	appendStringInfo(out, "ALTER TYPE %s ", name);
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		const char *cascade = cmd->behavior == DROP_CASCADE ? " CASCADE" : "";
		const char *attribute = cmd->name;
		Form_pg_attribute att = NULL;

		if (cmd->subtype == AT_AddColumn)
			attribute = castNode(ColumnDef, cmd->def)->colname;
		else if (cmd->subtype != AT_DropColumn && cmd->subtype != AT_AlterColumnType)
			paxos_object_refuse(object, "this form of ALTER TYPE", NULL);
		appendStringInfoString(out, foreach_current_index(lc) > 0 ? ", " : "");
		if (cmd->subtype == AT_DropColumn)
		{
			appendStringInfo(out, "DROP ATTRIBUTE %s%s%s", cmd->missing_ok ? "IF EXISTS " : "",
							 quote_identifier(attribute), cascade);
			continue;
		}
		for (int i = 0; i < desc->natts; i++)
		{
			if (!TupleDescAttr(desc, i)->attisdropped &&
				strcmp(NameStr(TupleDescAttr(desc, i)->attname), attribute) == 0)
				att = TupleDescAttr(desc, i);
		}
		if (att == NULL)
			paxos_object_refuse(object, "to add and drop an attribute at once",
								"Use two statements.");
		if (cmd->subtype == AT_AddColumn)
			appendStringInfo(out, "ADD ATTRIBUTE %s", paxos_deparse_name_and_type(att));
		else
			appendStringInfo(out, "ALTER ATTRIBUTE %s TYPE %s", quote_identifier(attribute),
							 format_type_with_typemod(att->atttypid, att->atttypmod));
		if (OidIsValid(att->attcollation) && att->attcollation != get_typcollation(att->atttypid))
			appendStringInfo(out, " COLLATE %s", generate_collation_name(att->attcollation));
		appendStringInfoString(out, cascade);
	}
	ReleaseTupleDesc(desc);
}

static void
deparse_view(StringInfo out, AlterTableStmt *stmt, const ObjectAddress *object, const char *name)
{
	const char *kind = paxos_object_kind(object);
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		char *text;

		if (paxos_object_is_sequence(object) && cmd->subtype != AT_ChangeOwner)
			paxos_object_refuse(object, "this form of ALTER SEQUENCE", NULL);
		appendStringInfo(out, "%sALTER %s %s ", foreach_current_index(lc) > 0 ? "; " : "", kind,
						 name);
		switch (cmd->subtype)
		{
			case AT_ColumnDefault:
				text = paxos_view_default(object, cmd->name);
				if (text != NULL)
					appendStringInfo(out, "ALTER COLUMN %s SET DEFAULT %s",
									 quote_identifier(cmd->name), text);
				else
					appendStringInfo(out, "ALTER COLUMN %s DROP DEFAULT",
									 quote_identifier(cmd->name));
				break;
			case AT_SetRelOptions:
			case AT_ResetRelOptions:
				appendStringInfoString(out, cmd->subtype == AT_SetRelOptions ? "SET " : "RESET ");
				paxos_deparse_options(out, castNode(List, cmd->def),
									  cmd->subtype == AT_SetRelOptions);
				break;
			case AT_ChangeOwner:
				appendStringInfo(out, "OWNER TO %s",
								 quote_identifier(GetUserNameFromId(
									 get_rolespec_oid(cmd->newowner, false), false)));
				break;
			default:
				paxos_object_refuse(object, "this form of ALTER VIEW", NULL);
		}
	}
}

static void
deparse_foreign_table(StringInfo out, const ObjectAddress *table, const PaxosObjectBefore *before)
{
	paxos_deparse_difference(out, before->properties, paxos_deparse_properties(table));
	if (paxos_object_owner(table) != before->owner)
		appendStringInfo(out, "%sALTER FOREIGN TABLE %s OWNER TO %s", out->len > 0 ? "; " : "",
						 before->name,
						 quote_identifier(GetUserNameFromId(paxos_object_owner(table), false)));
}

static void
deparse_enum(StringInfo out, AlterEnumStmt *stmt, const char *name)
{
	appendStringInfo(out, "ALTER TYPE %s ", name);
	if (stmt->oldVal != NULL)
	{
		appendStringInfo(out, "RENAME VALUE %s TO %s", quote_literal_cstr(stmt->oldVal),
						 quote_literal_cstr(stmt->newVal));
		return;
	}
	appendStringInfo(out, "ADD VALUE %s%s", stmt->skipIfNewValExists ? "IF NOT EXISTS " : "",
					 quote_literal_cstr(stmt->newVal));
	if (stmt->newValNeighbor != NULL)
		appendStringInfo(out, " %s %s", stmt->newValIsAfter ? "AFTER" : "BEFORE",
						 quote_literal_cstr(stmt->newValNeighbor));
}

static void
deparse_rename(StringInfo out, RenameStmt *stmt, const char *kind, const char *name)
{
	if (stmt->renameType == OBJECT_DOMCONSTRAINT)
		appendStringInfo(out, "ALTER DOMAIN %s RENAME CONSTRAINT %s TO %s", name,
						 quote_identifier(stmt->subname), quote_identifier(stmt->newname));
	else if (stmt->renameType == OBJECT_TABCONSTRAINT)
		appendStringInfo(out, "ALTER TABLE %s RENAME CONSTRAINT %s TO %s", name,
						 quote_identifier(stmt->subname), quote_identifier(stmt->newname));
	else if (stmt->renameType == OBJECT_COLUMN && strcmp(kind, "TYPE") != 0)
		appendStringInfo(out, "ALTER %s %s RENAME COLUMN %s TO %s", kind, name,
						 quote_identifier(stmt->subname), quote_identifier(stmt->newname));
	else if (PaxosRenamesColumn(stmt))
		appendStringInfo(out, "ALTER TYPE %s RENAME ATTRIBUTE %s TO %s%s", name,
						 quote_identifier(stmt->subname), quote_identifier(stmt->newname),
						 stmt->behavior == DROP_CASCADE ? " CASCADE" : "");
	else
		appendStringInfo(out, "ALTER %s %s RENAME TO %s", kind, name,
						 quote_identifier(stmt->newname));
}

static void
deparse_comment(StringInfo out, CommentStmt *stmt, const char *kind, const char *name)
{
	appendStringInfoString(out, "COMMENT ON ");
	if (stmt->objtype == OBJECT_DOMCONSTRAINT)
		appendStringInfo(out, "CONSTRAINT %s ON DOMAIN %s",
						 quote_identifier(strVal(lsecond(castNode(List, stmt->object)))), name);
	else if (stmt->objtype == OBJECT_TABCONSTRAINT)
		appendStringInfo(out, "CONSTRAINT %s ON %s",
						 quote_identifier(strVal(llast(castNode(List, stmt->object)))), name);
	else if (stmt->objtype == OBJECT_COLUMN)
		appendStringInfo(out, "COLUMN %s.%s", name,
						 quote_identifier(strVal(llast(castNode(List, stmt->object)))));
	else
		appendStringInfo(out, "%s %s", kind, name);
	appendStringInfo(out, " IS %s", stmt->comment ? quote_literal_cstr(stmt->comment) : "NULL");
}

/* An option without a value is removed. */
static void
deparse_dictionary(StringInfo out, AlterTSDictionaryStmt *stmt, const char *name)
{
	ListCell *lc;

	appendStringInfo(out, "ALTER TEXT SEARCH DICTIONARY %s (", name);
	foreach (lc, stmt->options)
	{
		DefElem *option = lfirst_node(DefElem, lc);

		appendStringInfo(out, "%s%s", foreach_current_index(lc) > 0 ? ", " : "",
						 option->arg == NULL
							 ? quote_identifier(option->defname)
							 : text_to_cstring(serialize_deflist(list_make1(option))));
	}
	appendStringInfoChar(out, ')');
}

/* PostgreSQL 17 has more options, which cannot be reset, and so are no properties. */
static void
check_operator_options(AlterOperatorStmt *stmt, const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, stmt->options)
	{
		const char *option = lfirst_node(DefElem, lc)->defname;

		if (strcmp(option, "restrict") != 0 && strcmp(option, "join") != 0)
			paxos_object_refuse(object, "this form of ALTER OPERATOR",
								"Drop the operator, and create it again.");
	}
}

void
paxos_deparse_object_change(StringInfo out, Node *stmt, const ObjectAddress *object,
							const PaxosObjectBefore *before)
{
	const char *kind = before->kind;
	const char *name = before->name;

	switch (nodeTag(stmt))
	{
		case T_RenameStmt:
			deparse_rename(out, (RenameStmt *) stmt, kind, name);
			break;
		case T_AlterOwnerStmt:
			appendStringInfo(
				out, "ALTER %s %s OWNER TO %s", kind, name,
				quote_identifier(GetUserNameFromId(
					get_rolespec_oid(((AlterOwnerStmt *) stmt)->newowner, false), false)));
			break;
		case T_AlterObjectSchemaStmt:
			appendStringInfo(out, "ALTER %s %s SET SCHEMA %s", kind, name,
							 quote_identifier(((AlterObjectSchemaStmt *) stmt)->newschema));
			break;
		case T_AlterEnumStmt:
			deparse_enum(out, (AlterEnumStmt *) stmt, name);
			break;
		case T_AlterDomainStmt:
			deparse_domain(out, (AlterDomainStmt *) stmt, object, name);
			break;
		case T_AlterTableStmt:
			if (paxos_object_is_foreign_table(object))
				deparse_foreign_table(out, object, before);
			else if (object->classId == RelationRelationId)
				deparse_view(out, (AlterTableStmt *) stmt, object, name);
			else if (object->classId == TypeRelationId)
				deparse_attributes(out, (AlterTableStmt *) stmt, object, name);
			else
				paxos_deparse_difference(out, before->properties, paxos_deparse_properties(object));
			break;
		case T_AlterTSDictionaryStmt:
			deparse_dictionary(out, (AlterTSDictionaryStmt *) stmt, name);
			break;
		case T_AlterOperatorStmt:
			check_operator_options((AlterOperatorStmt *) stmt, object);
			/* FALLTHROUGH */
		case T_AlterOpFamilyStmt:
		case T_AlterTSConfigurationStmt:
		case T_AlterStatsStmt:
		case T_AlterPolicyStmt:
		case T_AlterEventTrigStmt:
		case T_AlterDefaultPrivilegesStmt:
		case T_AlterPublicationStmt:
		case T_AlterFdwStmt:
		case T_AlterForeignServerStmt:
		case T_AlterUserMappingStmt:
			paxos_deparse_difference(out, before->properties, paxos_deparse_properties(object));
			break;
		case T_CreateFunctionStmt: /* OR REPLACE, as the next three */
		case T_DefineStmt:
		case T_RuleStmt:
		case T_CreateTrigStmt:
		case T_AlterFunctionStmt:
			appendStringInfoString(out, paxos_object_definition(object));
			break;
		case T_CommentStmt:
			deparse_comment(out, (CommentStmt *) stmt, kind, name);
			break;
		case T_AlterSeqStmt:
			paxos_deparse_sequence_change(out, (AlterSeqStmt *) stmt, object);
			break;
		default:
			paxos_object_refuse(object, GetCommandTagName(CreateCommandTag(stmt)), NULL);
	}
}
