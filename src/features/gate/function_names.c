/*
 * function_names.c
 *	  The objects that the names in the body of a function can mean.
 *
 * A body that is a string is parsed again by each process, and has no recorded dependencies.  They are approximated by
 * its words, in a way that depends on the replicated objects alone.  A running body is held to that approximation
 * (gate/function_uses.c).  It decides the result of commands at their slot (gate/apply.c), so a change of it needs a
 * new version of the protocol.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "parser/scansup.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/pattern.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_names.h"
#include "gate/function_objects.h"
#include "gate/mention.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/object.h"

#define OPERATOR_CHARACTERS "+-*/<>=~!@#%^&|`?"

static List *
add_schema(List *objects, const char *name)
{
	Oid schema = get_namespace_oid(name, true);

	return OidIsValid(schema) ? paxos_append_address(objects, NamespaceRelationId, schema)
							  : objects;
}

/* The first key of each cache is the name. */
static List *
add_named_from(List *objects, int cache, Oid class_id, const char *name, Oid first)
{
	CatCList *rows;

	if (!paxos_name_exists(class_id, name))
		return objects;
	rows = SearchSysCacheList1(cache, CStringGetDatum(name));
	for (int i = 0; i < rows->n_members; i++)
	{
		bool isnull;
		Oid id = DatumGetObjectId(SysCacheGetAttr(cache, &rows->members[i]->tuple,
												  get_object_attnum_oid(class_id), &isnull));

		if (id >= first)
			objects = paxos_append_address(objects, class_id, id);
	}
	ReleaseSysCacheList(rows);
	return objects;
}

static List *
add_named(List *objects, int cache, Oid class_id, const char *name)
{
	return add_named_from(objects, cache, class_id, name, FirstNormalObjectId);
}

List *
paxos_namesakes_of(const ObjectAddress *object)
{
	Oid class_id = object->classId;
	int by_oid = get_object_catcache_oid(class_id);
	HeapTuple row = SearchSysCacheCopy1(by_oid, ObjectIdGetDatum(object->objectId));
	const char *name;
	bool isnull;

	if (!HeapTupleIsValid(row))
		return NIL;
	name = NameStr(
		*DatumGetName(SysCacheGetAttr(by_oid, row, get_object_attnum_name(class_id), &isnull)));
	if (class_id == OperatorRelationId)
		return add_named_from(NIL, OPERNAMENSP, class_id, name, InvalidOid);

	/* name(x) can be a call or a cast. */
	if (class_id == ProcedureRelationId || class_id == TypeRelationId)
		return add_named_from(
			add_named_from(NIL, PROCNAMEARGSNSP, ProcedureRelationId, name, InvalidOid),
			TYPENAMENSP, TypeRelationId, name, InvalidOid);
	return add_named(
		NIL, class_id == CollationRelationId ? COLLNAMEENCNSP : get_object_catcache_name(class_id),
		class_id, name);
}

List *
paxos_callables_named(const char *name)
{
	List *objects = add_named(NIL, PROCNAMEARGSNSP, ProcedureRelationId, name);

	objects = add_named(objects, OPERNAMENSP, OperatorRelationId, name);
	return add_named(objects, TYPENAMENSP, TypeRelationId, name);
}

static List *
add_word(List *objects, HTAB *mentions, const char *word, char next)
{
	if (!paxos_mention_is_first(mentions, word, next == '.' || next == '(' ? next : 0))
		return objects;
	if (next == '.')
		return add_schema(objects, word);
	if (next == '(')
		objects = add_named(objects, PROCNAMEARGSNSP, ProcedureRelationId, word);
	objects = add_named(objects, TYPENAMENSP, TypeRelationId, word);
	objects = add_named(objects, COLLNAMEENCNSP, CollationRelationId, word);
	objects = add_named(objects, TSCONFIGNAMENSP, TSConfigRelationId, word);
	return add_named(objects, TSDICTNAMENSP, TSDictionaryRelationId, word);
}

static bool
begins_comment(const char *p)
{
	return strncmp(p, "/*", 2) == 0 || strncmp(p, "--", 2) == 0;
}

/* Anything can follow a comment. */
static List *
add_word_before(List *objects, HTAB *mentions, const char *word, const char *rest)
{
	rest += strspn(rest, " \t\r\n\f\v");
	if (begins_comment(rest))
		return add_word(add_word(objects, mentions, word, '.'), mentions, word, '(');
	return add_word(objects, mentions, word, *rest);
}

static int
word_length(const char *p)
{
	int n = 0;

	while (IS_HIGHBIT_SET(p[n]) || isalnum((unsigned char) p[n]) || p[n] == '_')
		n++;
	return n;
}

/* The identifier whose opening quote is at 'p', or NULL.  '*length' is set to that of the text, with both quotes. */
static char *
quoted_word(const char *p, int *length)
{
	char word[NAMEDATALEN];
	int n = 0;
	int at = 1;

	for (; p[at] != '"' || p[at + 1] == '"'; at += p[at] == '"' ? 2 : 1)
	{
		if (p[at] == '\0' || n == NAMEDATALEN - 1)
			return NULL;
		word[n++] = p[at];
	}
	*length = at + 1;
	return pnstrdup(word, n);
}

/* As in PostgreSQL's lexer, an operator ends at a comment, and one of SQL does not include a sign that follows it. */
static int
operator_length(const char *p)
{
	int n = (int) strspn(p, OPERATOR_CHARACTERS);
	bool is_of_sql;

	for (int i = 1; i < n && n < NAMEDATALEN; i++)
	{
		if (begins_comment(p + i))
			n = i;
	}
	is_of_sql = (int) strspn(p, "+-*/<>=") >= n;
	while (is_of_sql && n > 1 && n < NAMEDATALEN && (p[n - 1] == '+' || p[n - 1] == '-'))
		n--;
	return n;
}

static List *
add_operator(List *objects, HTAB *mentions, const char *name)
{
	return paxos_mention_is_first(mentions, name, 0)
			   ? add_named(objects, OPERNAMENSP, OperatorRelationId, name)
			   : objects;
}

static List *
add_implied_operators(List *objects, HTAB *mentions, const char *word)
{
	static const char *const implied[][2] = {
		{"like", "~~"},   {"like", "!~~"},   {"ilike", "~~*"}, {"ilike", "!~~*"},
		{"similar", "~"}, {"similar", "!~"}, {"between", "<"}, {"between", "<="},
		{"between", ">"}, {"between", ">="}, {"in", "<>"},     {"!=", "<>"}};

	for (int i = 0; i < lengthof(implied); i++)
	{
		if (strcmp(word, implied[i][0]) == 0)
			objects = add_operator(objects, mentions, implied[i][1]);
	}
	return objects;
}

/* Literals and comments count, too: a literal can name a dictionary. */
static List *
read_text(const char *text, bool is_sql, HTAB *mentions)
{
	List *objects = add_operator(NIL, mentions, "="); /* of CASE, IN and NULLIF */
	bool follows_dot = false;
	bool follows_value = false; /* as in (x).f */

	for (const char *p = text; *p != '\0';)
	{
		int n = word_length(p);

		if (n > 0 && n < NAMEDATALEN)
		{
			char *word = p[n] == '"' ? pnstrdup(p, n) : downcase_identifier(p, n, false, false);

			objects = add_word_before(objects, mentions, word, p + n + (p[n] == '"' ? 1 : 0));
			objects = add_implied_operators(objects, mentions, word);

			/* x.f can mean f(x). */
			if (follows_dot && (is_sql || follows_value))
				objects = add_word(objects, mentions, word, '(');
		}
		else if (*p == '"')
		{
			/* It can also be a closing quote, or part of a literal, so the words after it are read, too. */
			int length;
			const char *word = quoted_word(p, &length);

			if (word != NULL)
				objects = add_word_before(objects, mentions, word, p + length);
		}
		else if (strncmp(p, ":=", 2) == 0)
			n = 2;
		else if (n == 0 && (n = operator_length(p)) > 0 && n < NAMEDATALEN)
		{
			char *name = pnstrdup(p, n);
			const char *comment_end = strstr(name, "*/");

			objects = add_implied_operators(add_operator(objects, mentions, name), mentions, name);
			if (comment_end != NULL)
				n = (int) (comment_end + 2 - name);
		}
		follows_dot = *p == '.' || (follows_dot && strchr("\" \t\r\n", *p) != NULL);
		follows_value = *p == ')' || (follows_value && strchr(".\" \t\r\n", *p) != NULL);
		p += Max(n, 1);
	}
	return objects;
}

List *
paxos_function_names(Oid function)
{
	HeapTuple row = paxos_function_row(function);
	HTAB *mentions;
	List *objects;
	List *schemas = NIL;
	ListCell *lc;

	if (paxos_function_is_compiled(function) ||
		paxos_function_text(row, Anum_pg_proc_prosqlbody) != NULL)
		return NIL;
	mentions = paxos_mentions_create();
	objects = read_text(paxos_function_text(row, Anum_pg_proc_prosrc),
						((Form_pg_proc) GETSTRUCT(row))->prolang == SQLlanguageId, mentions);
	hash_destroy(mentions);
	foreach (lc, paxos_function_path(row))
		objects = add_schema(objects, lfirst(lc));
	foreach (lc, objects)
	{
		if (((ObjectAddress *) lfirst(lc))->classId == NamespaceRelationId)
			schemas = lappend_oid(schemas, ((ObjectAddress *) lfirst(lc))->objectId);
	}
	foreach (lc, objects)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId != NamespaceRelationId &&
			!list_member_oid(schemas, paxos_object_schema(object)))
			objects = foreach_delete_current (objects, lc);
	}
	return objects;
}

/* In any spelling, as a qualifier, in a call, or as the label of EXIT.  A long identifier is truncated. */
static bool
may_use_name(char *body, const char *name)
{
	size_t length = strlen(name);
	bool any_counts = length >= NAMEDATALEN - MAX_MULTIBYTE_CHAR_LEN ||
					  paxos_matches(body, "\\m(exit|continue)\\M(?!\\s*(;|when\\s))");

	for (const char *p = body; *p != '\0'; p += Max(word_length(p), 1))
	{
		const char *rest;

		if (pg_strncasecmp(p, name, length) != 0 ||
			(word_length(p + length) > 0 && length < NAMEDATALEN - MAX_MULTIBYTE_CHAR_LEN))
			continue;
		rest = p + length + strspn(p + length, "\" \t\r\n\f\v");
		if (any_counts || *rest == '.' || *rest == '(' || begins_comment(rest))
			return true;
	}
	return paxos_matches(body, "u&\"|\"\"");
}

/* Its name qualifies its parameters, and its schema can be in its search path. */
char *
paxos_function_scope(Oid function)
{
	char *body = paxos_function_text(paxos_function_row(function), Anum_pg_proc_prosrc);
	const char *name = get_func_name(function);
	List *names = paxos_function_names(function);
	const char *label = "";
	const char *path = "";
	ListCell *lc;

	/* It can also call itself as x.f. */
	if (paxos_has_address(names, ProcedureRelationId, function) ||
		(!paxos_function_is_compiled(function) && may_use_name(body, name)))
		label = quote_identifier(name);
	foreach (lc, names)
	{
		if (((ObjectAddress *) lfirst(lc))->classId != NamespaceRelationId)
			path = paxos_function_search_path(function);
	}
	return psprintf("%s; %s", label, path);
}

/*
 * Most bodies name the operator "=", and few of them mean that of an extension.  An operator on one of the extension's
 * types does not count, because whoever uses it gets that type from elsewhere.
 */
Oid
paxos_function_extension_of(const ObjectAddress *named)
{
	Oid left = InvalidOid;
	Oid right = InvalidOid;

	if (named->classId == OperatorRelationId)
		op_input_types(named->objectId, &left, &right);
	if (left >= FirstNormalObjectId || right >= FirstNormalObjectId ||
		!paxos_extension_trusted(named->classId, named->objectId))
		return InvalidOid;
	return paxos_extension_of(named->classId, named->objectId);
}

static bool
takes_one_of(const ObjectAddress *operator, const List * objects)
{
	Oid left;
	Oid right;

	op_input_types(operator->objectId, &left, &right);
	return (left >= FirstNormalObjectId && paxos_has_address(objects, TypeRelationId, left)) ||
		   (right >= FirstNormalObjectId && paxos_has_address(objects, TypeRelationId, right));
}

List *
paxos_function_schemas(Oid function)
{
	List *used = paxos_append_address(NIL, ProcedureRelationId, function);
	List *operators = NIL; /* on the types of extensions */
	List *schemas = NIL;
	ListCell *lc;

	foreach (lc, paxos_function_names(function))
	{
		ObjectAddress *o = lfirst(lc);
		const ObjectAddress *needed = paxos_object_needed_for(o);

		if (o->classId == NamespaceRelationId)
			continue;
		if ((needed != NULL && paxos_object_id(needed->classId, needed->objectId) != 0) ||
			OidIsValid(paxos_function_extension_of(o)))
		{
			used = lappend(used, o);
			schemas = list_append_unique_oid(schemas, paxos_object_schema(o));
		}
		else if (o->classId == OperatorRelationId &&
				 paxos_extension_trusted(o->classId, o->objectId))
			operators = lappend(operators, o);
	}

	/* Without the = of citext, for example, PostgreSQL would silently take that of text. */
	used = operators != NIL ? paxos_objects_involved(used) : NIL;
	foreach (lc, operators)
	{
		if (paxos_function_is_polymorphic(function) || takes_one_of(lfirst(lc), used))
			schemas = list_append_unique_oid(schemas, paxos_object_schema(lfirst(lc)));
	}
	return schemas;
}

bool
paxos_function_may_use(const ObjectAddress *object, bool may_be_users)
{
	int64 id;

	return object->objectId < FirstNormalObjectId || superuser_arg(paxos_object_owner(object)) ||
		   (may_be_users && paxos_object_place(object, &id) != PAXOS_PLACE_LOCAL);
}

/* Has another of the listed objects its class and name, and does that one match? */
static bool
has_namesake(const List *names, const ObjectAddress *object,
			 bool (*matches)(Oid class_id, Oid object_id))
{
	ListCell *lc;

	foreach (lc, paxos_namesakes_of(object))
	{
		const ObjectAddress *other = lfirst(lc);

		if (other->classId == object->classId && other->objectId != object->objectId &&
			paxos_has_address(names, other->classId, other->objectId) &&
			matches(other->classId, other->objectId))
			return true;
	}
	return false;
}

static bool
may_be_meant(Oid class_id, Oid object_id)
{
	return paxos_function_may_use(&(ObjectAddress){class_id, object_id, 0}, true);
}

/* Each node names its array types itself. */
static bool
has_name_on_all_nodes(Oid class_id, Oid type)
{
	return !type_is_array(type) && paxos_is_on_all_nodes(class_id, type);
}

bool
paxos_type_has_namesake(const List *names, const ObjectAddress *type)
{
	return has_namesake(names, type, has_name_on_all_nodes);
}

typedef bool (*VisibilityTest)(Oid object_id);

/* For the objects that are found by their name and the search path alone, else NULL. */
static VisibilityTest
visibility_test(Oid class_id)
{
	switch (class_id)
	{
		case TypeRelationId:
			return TypeIsVisible;
		case CollationRelationId:
			return CollationIsVisible;
		case TSConfigRelationId:
			return TSConfigIsVisible;
		case TSDictionaryRelationId:
			return TSDictionaryIsVisible;
		default:
			return NULL;
	}
}

bool
paxos_hides_namesakes(const ObjectAddress *object)
{
	VisibilityTest is_visible = visibility_test(object->classId);

	return is_visible != NULL && is_visible(object->objectId);
}

/* Only a string can name a text search object.  A local one counts anyway, because it could make nodes differ. */
static bool
may_be_named(Oid function, const ObjectAddress *object)
{
	List *name = NIL;

	if (object->classId == TypeRelationId || object->classId == CollationRelationId ||
		!paxos_is_on_all_nodes(object->classId, object->objectId))
		return true;
	(void) getObjectIdentityParts(object, &name, &(List *){NIL}, false);
	return strstr(paxos_function_text(paxos_function_row(function), Anum_pg_proc_prosrc),
				  psprintf("'%s'", (char *) llast(name))) != NULL;
}

List *
paxos_function_hiding_objects(Oid function)
{
	bool installed = paxos_function_is_installed(function);
	List *names = paxos_function_is_trusted(function) ? paxos_function_names(function) : NIL;
	List *hiding = NIL;
	ListCell *lc;

	foreach (lc, names)
	{
		const ObjectAddress *o = lfirst(lc);

		if (visibility_test(o->classId) != NULL && !paxos_function_may_use(o, false) &&
			has_namesake(names, o, installed ? paxos_extension_trusted : may_be_meant) &&
			may_be_named(function, o))
			hiding = paxos_append_address(hiding, o->classId, o->objectId);
	}
	return hiding;
}
