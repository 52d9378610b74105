/*
 * restore.c
 *	  What a snapshot says of a replicated extension, beyond its version and schema.
 *
 * It has the extension's numbers and comment, and the state of every member (extensions/member.c).  The receiver has run the script,
 * and applies the states that differ from its own.  It does so twice: at once, because an index can need a function that was made
 * IMMUTABLE, and at the end, for what refers to replicated objects.
 *
 * The script of another major version of PostgreSQL can make other functions.  Their bodies and their number are then left alone.
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "commands/comment.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "base/command_text.h"
#include "base/subtransaction.h"
#include "convert/apply.h"
#include "core/px_table.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "extensions/apply.h"
#include "extensions/member.h"
#include "extensions/record.h"
#include "extensions/replace.h"
#include "extensions/restore.h"
#include "snapshot/serve.h"
#include "tables/object.h"
#include "tables/table.h"

/* Positions in the 'rest' of a part, all of whose texts are SQL. */
#define REST_SOURCE 1
#define REST_COMMENT 2
#define REST_MEMBERS 3

#define SOURCE_PREFIX "SELECT "

/* ---- the source ---- */

static char *
source_text(PaxosExtensionSource source)
{
	return psprintf(SOURCE_PREFIX INT64_FORMAT ", " INT64_FORMAT ", %d, %d, %d", source.id,
					source.altered, source.major_version, source.needs_superuser,
					source.has_tables);
}

static bool
needs_superuser(Oid extension)
{
	return !superuser_arg(
			   paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0})) &&
		   paxos_ddl_texts_of("SELECT '' FROM pg_available_extension_versions JOIN pg_extension"
							  " ON (extname, extversion) = (name, version)"
							  " WHERE oid = $1 AND superuser AND NOT trusted",
							  extension) != NIL;
}

List *
paxos_extension_describe_state(Oid extension)
{
	PaxosExtensionSource source = {paxos_extension_id(extension),
								   .major_version = PG_MAJORVERSION_NUM};
	ObjectAddress object;
	char *comment;
	List *texts;
	int nest_level;
	ListCell *lc;

	if (source.id == 0 || !paxos_object_of_id(source.id, &object, &source.altered))
		return NIL;
	nest_level = paxos_deparse_begin();
	source.needs_superuser = needs_superuser(extension);
	source.has_tables = paxos_extension_has_consensus_tables(extension);
	comment = GetComment(extension, ExtensionRelationId, 0);
	texts = list_make2(source_text(source),
					   psprintf("COMMENT ON EXTENSION %s IS %s", paxos_object_name(&object),
								comment != NULL ? quote_literal_cstr(comment) : "NULL"));
	foreach (lc, paxos_extension_members(extension))
	{
		char *state = paxos_member_state(extension, lfirst(lc), true);

		if (state != NULL)
			texts = lappend(texts, state);
		paxos_serve_heartbeat();
	}
	AtEOXact_GUC(true, nest_level);
	return texts;
}

/* ---- the receiver ---- */

static int64
next_number(char **text)
{
	int64 number = strtoi64(*text, text, 10);

	*text += **text == ',';
	return number;
}

PaxosExtensionSource
paxos_extension_source(const PaxosObjectPart *part)
{
	PaxosExtensionSource source = {0};
	char *text = part->id == 0 && list_length(part->rest) >= REST_MEMBERS
					 ? list_nth(part->rest, REST_SOURCE)
					 : "";

	if (strncmp(text, SOURCE_PREFIX, strlen(SOURCE_PREFIX)) != 0)
		return source;
	text += strlen(SOURCE_PREFIX);
	source.id = next_number(&text);
	source.altered = next_number(&text);
	source.major_version = (int) next_number(&text);
	source.needs_superuser = next_number(&text) != 0;
	source.has_tables = next_number(&text) != 0;
	return source;
}

void
paxos_extensions_number(List *coming, px_slot slot)
{
	ListCell *lc;

	foreach (lc, coming)
	{
		PaxosObjectPart *part = lfirst(lc);
		PaxosExtensionSource source = paxos_extension_source(part);

		if (source.id == 0)
			continue;
		source.id = px_number_at(source.id, slot);
		lfirst(list_nth_cell(part->rest, REST_SOURCE)) = source_text(source);
	}
}

static List *
gone_extensions(const List *coming)
{
	List *gone = paxos_replicated_extensions();
	ListCell *lc;

	foreach (lc, gone != NIL ? coming : NIL)
	{
		ObjectAddress extension;
		int64 altered;

		if (paxos_object_of_id(paxos_extension_source(lfirst(lc)).id, &extension, &altered))
			gone = list_delete_oid(gone, extension.objectId);
	}
	return gone;
}

bool
paxos_extensions_need_room(const List *coming)
{
	bool needs = gone_extensions(coming) != NIL;
	ListCell *lc;

	foreach (lc, paxos_replicated_extensions())
		needs |= paxos_extension_has_consensus_tables(lfirst_oid(lc));
	foreach (lc, coming)
		needs |= paxos_extension_source(lfirst(lc)).has_tables;
	return needs;
}

/* The replicated objects that use one have gone on the source, too, or come anew. */
void
paxos_extensions_drop_gone(const List *coming)
{
	List *gone = gone_extensions(coming);
	ObjectAddresses *targets = new_object_addresses();
	ListCell *lc;

	paxos_object_check_users(paxos_extension_parts(gone));
	foreach (lc, gone)
	{
		(void) paxos_extension_lock(get_extension_name(lfirst_oid(lc)));
		paxos_object_forget(paxos_extension_id(lfirst_oid(lc)));
		add_exact_object_address(&(ObjectAddress){ExtensionRelationId, lfirst_oid(lc), 0}, targets);
	}
	performMultipleDeletions(targets, DROP_CASCADE, PERFORM_DELETION_QUIETLY);
	free_object_addresses(targets);
	CommandCounterIncrement();
	paxos_objects_purge();
}

typedef struct Restoring
{
	Oid extension;
	bool same_version;
	const char *state;
} Restoring;

static void
apply_state(void *arg)
{
	const Restoring *r = arg;

	paxos_member_apply(r->state, r->same_version);
}

static bool
has_state(const Restoring *r, const ObjectAddress *member)
{
	int nest_level = paxos_deparse_begin();
	char *state = paxos_member_state(r->extension, member, true);

	AtEOXact_GUC(true, nest_level);
	return state != NULL && strcmp(state, r->state) == 0 &&
		   getExtensionOfObject(member->classId, member->objectId) == r->extension;
}

static void
ignore_unless_transient(ErrorData *error)
{
	if (error != NULL && paxos_error_is_transient(error))
		ReThrowError(error);
}

/* A user can have added it before the database was replicated.  Of such members, only a function comes with its definition. */
static bool
create_missing(const Restoring *r)
{
	List *statements = paxos_parse_command_text(r->state);
	Node *definition = list_length(statements) > 1 ? lsecond_node(RawStmt, statements)->stmt : NULL;

	if (!r->same_version)
		return false;
	if (definition != NULL && IsA(definition, CreateFunctionStmt))
	{
		paxos_ddl_only_create(definition);
		paxos_ddl_run_statement(definition, r->state);
		paxos_ddl_run_statement(linitial_node(RawStmt, statements)->stmt, r->state); /* ADD */
		return true;
	}
	ereport(WARNING, (errmsg("paxos learner: a member of extension \"%s\" is missing on this node",
							 get_extension_name(r->extension)),
					  errdetail("Its script has not created it: %s", r->state)));
	return false;
}

/* Returns the members of the source that this node has. */
static ObjectAddresses *
restore_members(const PaxosObjectPart *part, Oid extension, bool is_last)
{
	Restoring r = {extension, paxos_extension_source(part).major_version == PG_MAJORVERSION_NUM};
	ObjectAddresses *found = new_object_addresses();
	int nest_level = NewGUCNestLevel();
	ListCell *lc;

	(void) set_config_option("check_function_bodies", "off", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	for_each_from(lc, part->rest, REST_MEMBERS)
	{
		ObjectAddress member;

		CHECK_FOR_INTERRUPTS();
		r.state = lfirst(lc);
		if (!paxos_member_find(r.state, &member))
		{
			if (is_last && create_missing(&r))
				apply_state(&r);
			continue;
		}
		add_exact_object_address(&member, found);
		if (has_state(&r, &member))
			continue;
		if (is_last)
			apply_state(&r);
		else if (getExtensionOfObject(member.classId, member.objectId) == extension)
			ignore_unless_transient(paxos_catch_error(apply_state, &r));
	}
	AtEOXact_GUC(true, nest_level);
	return found;
}

static void
drop_unused(void *object)
{
	performDeletion(object, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	CommandCounterIncrement();
}

/* The source has taken them out.  If it still has them, they come as replicated objects.  What a user of this node has added stays. */
static void
remove_other_members(const PaxosObjectPart *part, Oid extension, const ObjectAddresses *found,
					 bool was_local)
{
	List *members = paxos_extension_members(extension);
	List *tables = paxos_extension_tables(extension);

	for (int i = list_length(members) - 1; i >= 0; i--)
	{
		ObjectAddress *member = list_nth(members, i);
		bool is_table =
			member->classId == RelationRelationId && list_member_oid(tables, member->objectId);
		char *statement;

		if (object_address_present(member, found) ||
			(!is_table && paxos_extension_source(part).major_version != PG_MAJORVERSION_NUM))
			continue;
		statement = paxos_member_statement(extension, member, false);
		if (statement == NULL)
			continue;
		paxos_member_apply(statement, false);
		if (!was_local && is_table)
			paxos_ddl_drop_relation(member->objectId);
		else if (!was_local)
			ignore_unless_transient(paxos_catch_error(drop_unused, member));
	}
}

static Oid
extension_of(const PaxosObjectPart *part)
{
	return get_extension_oid(
		((CreateExtensionStmt *) paxos_ddl_parse_one(part->definition, T_CreateExtensionStmt))
			->extname,
		false);
}

void
paxos_extension_restore(const PaxosObjectPart *part, bool was_local)
{
	PaxosExtensionSource source = paxos_extension_source(part);
	ObjectAddress extension = {ExtensionRelationId, InvalidOid, 0};
	const char *comment;
	ListCell *lc;

	if (source.id == 0)
		return;
	extension.objectId = extension_of(part);
	if (paxos_extension_id(extension.objectId) == 0)
		paxos_object_record(source.id, &extension, source.altered);
	else
		paxos_object_changed(source.id, source.altered);
	if (was_local)
		paxos_extension_was_local(extension.objectId);

	/* The script's tables are replaced, but its sequences can stay. */
	foreach (lc, paxos_extension_members(extension.objectId))
	{
		if (paxos_object_is_sequence(lfirst(lc)))
			paxos_make_logged(((ObjectAddress *) lfirst(lc))->objectId);
	}
	comment = list_nth(part->rest, REST_COMMENT);
	paxos_ddl_run_statement(paxos_ddl_parse_one(comment, T_CommentStmt), comment);
	remove_other_members(part, extension.objectId, restore_members(part, extension.objectId, false),
						 was_local);
}

void
paxos_extensions_end_load(const List *coming)
{
	ListCell *lc;

	foreach (lc, coming)
	{
		if (paxos_extension_source(lfirst(lc)).id != 0)
			(void) restore_members(lfirst(lc), extension_of(lfirst(lc)), true);
	}
}
