/*
 * reassign.c
 *	  REASSIGN OWNED for an extension, where it is issued.
 *
 * PostgreSQL has no statement that changes only the owner of an extension, so that is a command of its own (extensions/owner.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "command/ddl_option.h"
#include "ddl/origin/object.h"
#include "ddl/origin/referred.h"
#include "ddl/origin/retry.h"
#include "extensions/owner.h"
#include "extensions/reassign.h"
#include "extensions/record.h"
#include "session/wait.h"
#include "tables/object.h"

static bool
attempt_reassign(PaxosUtility *u, void *arg)
{
	const ReassignOwnedStmt *stmt = castNode(ReassignOwnedStmt, u->pstmt->utilityStmt);
	Oid extension = *(Oid *) arg;
	PaxosDdlOp op = {.kind = PAXOS_DDL_EXTENSION, .schema = get_extension_name(extension)};
	px_slot defined = paxos_queue_defined();
	Oid former;

	paxos_ddl_begin_statement(u, "REASSIGN OWNED");
	if (op.schema == NULL)
		paxos_object_is_gone();
	former = paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0});
	if (!has_privs_of_role(GetUserId(), former))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_EXTENSION, op.schema);
	paxos_extension_need(&op, extension);
	op.owner = get_rolespec_name(stmt->newrole);
	op.sql =
		psprintf("REASSIGN OWNED BY %s TO %s", quote_identifier(GetUserNameFromId(former, false)),
				 quote_identifier(op.owner));
	if (!superuser())
		op.flags = PAXOS_DDL_AS_OWNER;
	paxos_ddl_add_option(&op, PAXOS_OPTION_EXTENSION_DIGEST,
						 paxos_extension_digest_here(op.schema));
	if (!paxos_object_send(u, &op))
		return false;
	paxos_define_depends_on_all(defined);
	return true;
}

void
paxos_extension_send_owner(const PaxosUtility *u, Oid extension)
{
	PaxosUtility step = *u;

	step.context = PROCESS_UTILITY_QUERY;
	step.qc = NULL;
	paxos_ddl_until_done(&step, attempt_reassign, &extension);
}
