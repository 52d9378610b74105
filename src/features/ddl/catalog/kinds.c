/*
 * kinds.c
 *	  What the cluster does with each kind of statement, subcommand, constraint and relation.
 *
 * Every major version of PostgreSQL adds kinds.  Code that does not know one would execute it on one node, or leave it out
 * of a definition, and report success.  So a kind that is not listed here is rejected.
 *
 * The switches over enums have no default, so that the compiler names a missing value.  For node tags and the letters in
 * the catalogs, test/t/ddl/1550_kinds.pl compares the case labels with the server's headers.
 *
 * Not its business: whether a particular object is replicated (tables/object.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "ddl/catalog/kinds.h"

/* ------------------------------------------------------------------
 * In statements
 * ------------------------------------------------------------------
 */

PaxosTreatment
paxos_statement_treatment(NodeTag tag)
{
	switch (tag)
	{
		/* definitions */
		case T_AlterDatabaseSetStmt:
		case T_AlterDatabaseStmt:
		case T_AlterDefaultPrivilegesStmt:
		case T_AlterDomainStmt:
		case T_AlterEnumStmt:
		case T_AlterEventTrigStmt:
		case T_AlterExtensionContentsStmt:
		case T_AlterExtensionStmt:
		case T_AlterFdwStmt:
		case T_AlterForeignServerStmt:
		case T_AlterFunctionStmt:
		case T_AlterObjectDependsStmt:
		case T_AlterObjectSchemaStmt:
		case T_AlterOpFamilyStmt:
		case T_AlterOperatorStmt:
		case T_AlterOwnerStmt:
		case T_AlterPolicyStmt:
		case T_AlterPublicationStmt:
		case T_AlterRoleSetStmt:
		case T_AlterRoleStmt:
		case T_AlterSeqStmt:
		case T_AlterStatsStmt:
		case T_AlterTSConfigurationStmt:
		case T_AlterTSDictionaryStmt:
		case T_AlterTableStmt:
		case T_AlterTypeStmt:
		case T_AlterUserMappingStmt:
		case T_CommentStmt:
		case T_CompositeTypeStmt:
		case T_CreateCastStmt:
		case T_CreateConversionStmt:
		case T_CreateDomainStmt:
		case T_CreateEnumStmt:
		case T_CreateEventTrigStmt:
		case T_CreateExtensionStmt:
		case T_CreateFdwStmt:
		case T_CreateForeignServerStmt:
		case T_CreateForeignTableStmt:
		case T_CreateFunctionStmt:
		case T_CreateOpClassStmt:
		case T_CreateOpFamilyStmt:
		case T_CreatePolicyStmt:
		case T_CreatePublicationStmt:
		case T_CreateRangeStmt:
		case T_CreateRoleStmt:
		case T_CreateSchemaStmt:
		case T_CreateSeqStmt:
		case T_CreateStatsStmt:
		case T_CreateStmt:
		case T_CreateTableAsStmt:
		case T_CreateTrigStmt:
		case T_CreateUserMappingStmt:
		case T_DefineStmt:
		case T_DropOwnedStmt:
		case T_DropRoleStmt:
		case T_DropStmt:
		case T_DropUserMappingStmt:
		case T_GrantRoleStmt:
		case T_GrantStmt:
		case T_ImportForeignSchemaStmt:
		case T_IndexStmt:
		case T_ReassignOwnedStmt:
		case T_RefreshMatViewStmt:
		case T_RenameStmt:
		case T_RuleStmt:
		case T_ViewStmt:

		/* by their rows, locks, notifications and statistics, or by what they execute */
		case T_CopyStmt:
		case T_TruncateStmt:
		case T_CallStmt:
		case T_DoStmt:
		case T_ExecuteStmt:
		case T_ExplainStmt:
		case T_LockStmt:
		case T_NotifyStmt:
		case T_VacuumStmt:
			return PAXOS_KIND_REPLICATED;

		/* the session, and then the server */
		case T_TransactionStmt:
		case T_ConstraintsSetStmt:
		case T_VariableSetStmt:
		case T_VariableShowStmt:
		case T_LoadStmt:
		case T_ListenStmt:
		case T_UnlistenStmt:
		case T_PrepareStmt:
		case T_DeallocateStmt:
		case T_DiscardStmt:
		case T_DeclareCursorStmt:
		case T_FetchStmt:
		case T_ClosePortalStmt:
		case T_ClusterStmt:
		case T_ReindexStmt:
		case T_CheckPointStmt:
		case T_AlterSystemStmt:
		case T_CreatedbStmt:
		case T_DropdbStmt:
		case T_AlterDatabaseRefreshCollStmt:
		case T_AlterCollationStmt:
		case T_CreateTableSpaceStmt:
		case T_AlterTableSpaceOptionsStmt:
		case T_AlterTableMoveAllStmt:
		case T_DropTableSpaceStmt:
		case T_CreateSubscriptionStmt: /* of a local one; see logical/subscription_ddl.c */
		case T_AlterSubscriptionStmt:
		case T_DropSubscriptionStmt:
			return PAXOS_KIND_LOCAL;

		/* They depend on a library that other nodes may lack. */
		case T_CreateAmStmt:
		case T_CreatePLangStmt:
		case T_CreateTransformStmt:
		case T_SecLabelStmt:
			return PAXOS_KIND_REJECTED;

		/* These are no utility statements. */
		case T_SelectStmt:
		case T_InsertStmt:
		case T_UpdateStmt:
		case T_DeleteStmt:
		case T_MergeStmt:
		case T_SetOperationStmt:
		case T_PLAssignStmt:
		case T_ReturnStmt:
		case T_ReplicaIdentityStmt:
		case T_RawStmt:
		case T_PlannedStmt:
		default:
			return PAXOS_KIND_UNKNOWN;
	}
}

PaxosTreatment
paxos_subcommand_treatment(AlterTableType type)
{
	switch (type)
	{
		case AT_AddColumn:
		case AT_ColumnDefault:
		case AT_DropNotNull:
		case AT_SetNotNull:
		case AT_DropExpression:
		case AT_SetStatistics:
		case AT_SetOptions:
		case AT_ResetOptions:
		case AT_SetStorage:
		case AT_SetCompression:
		case AT_DropColumn:
		case AT_AddConstraint:
		case AT_AlterConstraint:
		case AT_ValidateConstraint:
		case AT_DropConstraint:
		case AT_AlterColumnType:
		case AT_AlterColumnGenericOptions:
		case AT_ChangeOwner:
		case AT_ClusterOn:
		case AT_DropCluster:
		case AT_DropOids:
		case AT_SetAccessMethod:
		case AT_SetRelOptions:
		case AT_ResetRelOptions:
		case AT_EnableTrig:
		case AT_EnableAlwaysTrig:
		case AT_EnableReplicaTrig:
		case AT_DisableTrig:
		case AT_EnableTrigAll:
		case AT_DisableTrigAll:
		case AT_EnableTrigUser:
		case AT_DisableTrigUser:
		case AT_EnableRule:
		case AT_EnableAlwaysRule:
		case AT_EnableReplicaRule:
		case AT_DisableRule:
		case AT_AddInherit:
		case AT_DropInherit:
		case AT_AddOf:
		case AT_DropOf:
		case AT_ReplicaIdentity:
		case AT_EnableRowSecurity:
		case AT_DisableRowSecurity:
		case AT_ForceRowSecurity:
		case AT_NoForceRowSecurity:
		case AT_GenericOptions:
		case AT_AttachPartition:
		case AT_DetachPartition:
		case AT_AddIdentity:
		case AT_SetIdentity:
		case AT_DropIdentity:
#ifdef PAXOS_HAS_SET_EXPRESSION
		case AT_SetExpression:
#endif
			return PAXOS_KIND_REPLICATED;

		/* A consensus table is always logged, and in the default tablespace. */
		case AT_SetLogged:
		case AT_SetUnLogged:
		case AT_SetTableSpace:
			return PAXOS_KIND_LOCAL;

		/* No partition of a consensus table is ever pending detach.  The others are not in the grammar. */
		case AT_DetachPartitionFinalize:
		case AT_AddColumnToView:
		case AT_CookedColumnDefault:
		case AT_AddIndex:
		case AT_AddIndexConstraint:
		case AT_ReAddIndex:
		case AT_ReAddConstraint:
		case AT_ReAddDomainConstraint:
		case AT_ReAddComment:
		case AT_ReAddStatistics:
		case AT_ReplaceRelOptions:
#ifdef PAXOS_HAS_CHECK_NOT_NULL
		case AT_CheckNotNull:
#endif
#ifdef PAXOS_HAS_RECURSING_SUBCOMMANDS
		case AT_AddColumnRecurse:
		case AT_DropColumnRecurse:
		case AT_AddConstraintRecurse:
		case AT_ValidateConstraintRecurse:
		case AT_DropConstraintRecurse:
#endif
			return PAXOS_KIND_REJECTED;
	}
	return PAXOS_KIND_UNKNOWN;
}

static PaxosTreatment
constraint_clause_treatment(ConstrType type)
{
	switch (type)
	{
		case CONSTR_NULL:
		case CONSTR_NOTNULL:
		case CONSTR_DEFAULT:
		case CONSTR_IDENTITY:
		case CONSTR_GENERATED:
		case CONSTR_CHECK:
		case CONSTR_PRIMARY:
		case CONSTR_UNIQUE:
		case CONSTR_EXCLUSION:
		case CONSTR_FOREIGN:
		case CONSTR_ATTR_DEFERRABLE:
		case CONSTR_ATTR_NOT_DEFERRABLE:
		case CONSTR_ATTR_DEFERRED:
		case CONSTR_ATTR_IMMEDIATE:
#ifdef PAXOS_HAS_NOT_ENFORCED
		case CONSTR_ATTR_ENFORCED:
		case CONSTR_ATTR_NOT_ENFORCED:
#endif
			return PAXOS_KIND_REPLICATED;
	}
	return PAXOS_KIND_UNKNOWN;
}

static PaxosTreatment
object_treatment(ObjectType type)
{
	switch (type)
	{
		case OBJECT_AGGREGATE:
		case OBJECT_AMOP:
		case OBJECT_AMPROC:
		case OBJECT_ATTRIBUTE:
		case OBJECT_CAST:
		case OBJECT_COLUMN:
		case OBJECT_COLLATION:
		case OBJECT_CONVERSION:
		case OBJECT_DATABASE:
		case OBJECT_DEFAULT:
		case OBJECT_DEFACL:
		case OBJECT_DOMAIN:
		case OBJECT_DOMCONSTRAINT:
		case OBJECT_EVENT_TRIGGER:
		case OBJECT_EXTENSION:
		case OBJECT_FDW:
		case OBJECT_FOREIGN_SERVER:
		case OBJECT_FOREIGN_TABLE:
		case OBJECT_FUNCTION:
		case OBJECT_INDEX:
		case OBJECT_LARGEOBJECT:
		case OBJECT_MATVIEW:
		case OBJECT_OPCLASS:
		case OBJECT_OPERATOR:
		case OBJECT_OPFAMILY:
		case OBJECT_PARAMETER_ACL:
		case OBJECT_POLICY:
		case OBJECT_PROCEDURE:
		case OBJECT_PUBLICATION:
		case OBJECT_PUBLICATION_NAMESPACE:
		case OBJECT_PUBLICATION_REL:
		case OBJECT_ROLE:
		case OBJECT_ROUTINE:
		case OBJECT_RULE:
		case OBJECT_SCHEMA:
		case OBJECT_SEQUENCE:
		case OBJECT_STATISTIC_EXT:
		case OBJECT_TABCONSTRAINT:
		case OBJECT_TABLE:
		case OBJECT_TRIGGER:
		case OBJECT_TSCONFIGURATION:
		case OBJECT_TSDICTIONARY:
		case OBJECT_TSPARSER:
		case OBJECT_TSTEMPLATE:
		case OBJECT_TYPE:
		case OBJECT_USER_MAPPING:
		case OBJECT_VIEW:
			return PAXOS_KIND_REPLICATED;
		case OBJECT_SUBSCRIPTION:
		case OBJECT_TABLESPACE:
			return PAXOS_KIND_LOCAL;
		case OBJECT_ACCESS_METHOD:
		case OBJECT_LANGUAGE:
		case OBJECT_TRANSFORM:
			return PAXOS_KIND_REJECTED;
	}
	return PAXOS_KIND_UNKNOWN;
}

static void
reject_unknown(const char *what, const char *kind)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("paxos_ext does not know how to replicate %s", what),
			 errdetail("The unknown kind is %s.", kind),
			 errhint("Install a version of paxos_ext that supports this version of PostgreSQL.")));
}

static void
require_known(PaxosTreatment treatment, Node *stmt, const char *part, int number)
{
	if (treatment == PAXOS_KIND_UNKNOWN)
		reject_unknown(psprintf("this form of %s", CreateCommandName(stmt)),
					   psprintf("%s %d", part, number));
}

/* Of a constraint, or of a column.  Any other element has none. */
static void
require_known_constraints(Node *stmt, const Node *element)
{
	ListCell *lc;

	if (element != NULL && IsA(element, Constraint))
	{
		ConstrType type = ((const Constraint *) element)->contype;

		require_known(constraint_clause_treatment(type), stmt, "constraint type", (int) type);
	}
	else if (element != NULL && IsA(element, ColumnDef))
	{
		foreach (lc, ((const ColumnDef *) element)->constraints)
			require_known_constraints(stmt, lfirst(lc));
	}
}

static List *
elements_of(const Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_CreateStmt:
		case T_CreateForeignTableStmt: /* which begins with a CreateStmt */
			return ((const CreateStmt *) stmt)->tableElts;
		case T_CreateDomainStmt:
			return ((const CreateDomainStmt *) stmt)->constraints;
		case T_AlterDomainStmt:
			return list_make1(((const AlterDomainStmt *) stmt)->def);
		default:
			return NIL;
	}
}

/* NULL if the statement is about one type of object only. */
static const ObjectType *
object_type_of(const Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_AlterObjectSchemaStmt:
			return &((const AlterObjectSchemaStmt *) stmt)->objectType;
		case T_AlterOwnerStmt:
			return &((const AlterOwnerStmt *) stmt)->objectType;
		case T_AlterTableStmt:
			return &((const AlterTableStmt *) stmt)->objtype;
		case T_CommentStmt:
			return &((const CommentStmt *) stmt)->objtype;
		case T_DefineStmt:
			return &((const DefineStmt *) stmt)->kind;
		case T_DropStmt:
			return &((const DropStmt *) stmt)->removeType;
		case T_GrantStmt:
			return &((const GrantStmt *) stmt)->objtype;
		case T_RenameStmt:
			return &((const RenameStmt *) stmt)->renameType;
		default:
			return NULL;
	}
}

void
paxos_require_known_statement(Node *stmt)
{
	const ObjectType *type = object_type_of(stmt);
	ListCell *lc;

	require_known(paxos_statement_treatment(nodeTag(stmt)), stmt, "node type", (int) nodeTag(stmt));
	if (type != NULL)
		require_known(object_treatment(*type), stmt, "object type", (int) *type);
	foreach (lc, elements_of(stmt))
		require_known_constraints(stmt, lfirst(lc));
	foreach (lc, IsA(stmt, AlterTableStmt) ? ((AlterTableStmt *) stmt)->cmds : NIL)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		require_known(paxos_subcommand_treatment(cmd->subtype), stmt, "subcommand",
					  (int) cmd->subtype);
		require_known_constraints(stmt, cmd->def);
	}
}

/* ------------------------------------------------------------------
 * In the catalogs
 * ------------------------------------------------------------------
 */

static PaxosTreatment
relation_treatment(char relkind)
{
	switch (relkind)
	{
		case RELKIND_RELATION:
		case RELKIND_INDEX:
		case RELKIND_SEQUENCE:
		case RELKIND_VIEW:
		case RELKIND_MATVIEW:
		case RELKIND_COMPOSITE_TYPE:
		case RELKIND_FOREIGN_TABLE:
		case RELKIND_PARTITIONED_TABLE:
		case RELKIND_PARTITIONED_INDEX:
			return PAXOS_KIND_REPLICATED;
		case RELKIND_TOASTVALUE:
			return PAXOS_KIND_LOCAL;
		default:
			return PAXOS_KIND_UNKNOWN;
	}
}

static PaxosTreatment
constraint_treatment(char contype)
{
	switch (contype)
	{
		case CONSTRAINT_CHECK:
		case CONSTRAINT_FOREIGN:
		case CONSTRAINT_PRIMARY:
		case CONSTRAINT_UNIQUE:
		case CONSTRAINT_TRIGGER:
		case CONSTRAINT_EXCLUSION:
#ifdef CONSTRAINT_NOTNULL
		case CONSTRAINT_NOTNULL:
#endif
			return PAXOS_KIND_REPLICATED;
		default:
			return PAXOS_KIND_UNKNOWN;
	}
}

static PaxosTreatment
column_treatment(char generated)
{
	switch (generated)
	{
		case '\0':
		case ATTRIBUTE_GENERATED_STORED:
#ifdef ATTRIBUTE_GENERATED_VIRTUAL
		case ATTRIBUTE_GENERATED_VIRTUAL:
#endif
			return PAXOS_KIND_REPLICATED;
		default:
			return PAXOS_KIND_UNKNOWN;
	}
}

static void
require_known_letter(PaxosTreatment (*treatment)(char), char letter, const char *part,
					 const char *name)
{
	if (treatment(letter) == PAXOS_KIND_UNKNOWN)
		reject_unknown(psprintf("%s \"%s\"", part, name), psprintf("\"%c\"", letter));
}

static void
require_known_rows(const List *constraints)
{
	ListCell *lc;

	foreach (lc, constraints)
	{
		const FormData_pg_constraint *con = lfirst_form(lc);

		require_known_letter(constraint_treatment, con->contype, "constraint",
							 NameStr(con->conname));
	}
}

void
paxos_require_known_relation(Oid relid)
{
	HeapTuple row = paxos_object_row(RelationRelationId, relid);
	const FormData_pg_class *form;
	ListCell *lc;

	if (row == NULL) /* the caller reports that */
		return;
	form = (Form_pg_class) GETSTRUCT(row);
	require_known_letter(relation_treatment, form->relkind, "relation", NameStr(form->relname));
	foreach (lc, paxos_scan_oid(AttributeRelationId, AttributeRelidNumIndexId,
								Anum_pg_attribute_attrelid, relid))
	{
		const FormData_pg_attribute *att = lfirst_form(lc);

		require_known_letter(column_treatment, att->attgenerated, "column", NameStr(att->attname));
	}
	require_known_rows(paxos_scan_oid(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
									  Anum_pg_constraint_conrelid, relid));
}

void
paxos_require_known_domain(Oid type)
{
	require_known_rows(paxos_scan_oid(ConstraintRelationId, ConstraintTypidIndexId,
									  Anum_pg_constraint_contypid, type));
}
