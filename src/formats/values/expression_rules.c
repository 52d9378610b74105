/*
 * expression_rules.c
 *	  Which types, collations and functions may stand in an expression that travels: every node must
 *	  come to the same value, bit by bit.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "parser/parse_coerce.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/built_in.h"
#include "base/compat.h"
#include "values/expression_rules.h"

bool
paxos_expr_is_object_name(Oid type)
{
	switch (type)
	{
		case REGCLASSOID:
		case REGCOLLATIONOID:
		case REGCONFIGOID:
		case REGDICTIONARYOID:
		case REGNAMESPACEOID:
		case REGOPEROID:
		case REGOPERATOROID:
		case REGPROCOID:
		case REGPROCEDUREOID:
		case REGROLEOID:
		case REGTYPEOID:
			return true;
		default:
			return false;
	}
}

const char *
paxos_expr_type_trouble(Oid type)
{
	Oid element = get_element_type(type);
	Oid base = OidIsValid(element) ? element : type;
	char kind;

	if (base >= FirstNormalObjectId)
		return "it is not built in";
	if (paxos_expr_is_object_name(base) || base == ACLITEMOID)
		return "its values refer to objects that differ between nodes";
	if (base == MONEYOID)
		return "its text depends on lc_monetary";
	kind = get_typtype(base);
	if (kind != TYPTYPE_BASE && kind != TYPTYPE_RANGE && kind != TYPTYPE_MULTIRANGE)
		return "it is neither a base type nor a range";

	/* initdb gives other numbers above this in each release */
	return base >= FirstGenbkiObjectId ? "it is not built in" : NULL;
}

bool
paxos_expr_portable_type(Oid type)
{
	return paxos_expr_type_trouble(type) == NULL;
}

bool
paxos_expr_portable_collation(Oid collation)
{
	return !OidIsValid(collation) || collation == DEFAULT_COLLATION_OID ||
		   collation == C_COLLATION_OID || collation == POSIX_COLLATION_OID;
}

bool
paxos_is_system_collation(Oid collation)
{
	HeapTuple tuple;
	bool is_system;

	if (paxos_expr_portable_collation(collation))
		return false;
	tuple = SearchSysCache1(COLLOID, ObjectIdGetDatum(collation));
	if (!HeapTupleIsValid(tuple))
		return false;
	is_system = ((Form_pg_collation) GETSTRUCT(tuple))->collnamespace == PG_CATALOG_NAMESPACE;
	ReleaseSysCache(tuple);
	return is_system;
}

/*
 * A built-in, immutable, compiled-in function; *proc is a copy of what it is.
 * The long-winded are named one by one: what repeat(), replace() or a regular
 * expression with back references takes is up to its arguments.
 *
 * By this, and no more, commands are read: what is in the log, or comes from a member of an
 * older version, means the same to all.  What is written must give the same besides
 * (values/portable.c).
 */
bool
paxos_expr_readable_function(Oid function, FormData_pg_proc *proc)
{
	HeapTuple tuple;
	bool good;

	if (!OidIsValid(function) || function >= FirstGenbkiObjectId)
		return false;
	switch (function)
	{
		case F_REPEAT:
		case F_REPLACE:
		case F_ARRAY_REPLACE:
		case F_LPAD_TEXT_INT4:
		case F_LPAD_TEXT_INT4_TEXT:
		case F_RPAD_TEXT_INT4:
		case F_RPAD_TEXT_INT4_TEXT:
		case F_FACTORIAL:
		case F_ARRAY_FILL_ANYELEMENT__INT4:
		case F_ARRAY_FILL_ANYELEMENT__INT4__INT4:
		case F_NAMEREGEXEQ:
		case F_NAMEREGEXNE:
		case F_TEXTREGEXEQ:
		case F_TEXTREGEXNE:
		case F_BPCHARREGEXEQ:
		case F_BPCHARREGEXNE:
		case F_NAMEICREGEXEQ:
		case F_NAMEICREGEXNE:
		case F_TEXTICREGEXEQ:
		case F_TEXTICREGEXNE:
		case F_BPCHARICREGEXEQ:
		case F_BPCHARICREGEXNE:
			return false;
		default:
			break;
	}
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		return false;
	*proc = *(Form_pg_proc) GETSTRUCT(tuple);
	paxos_make_original(
		proc); /* the executor calls the compiled-in function, whatever has replaced it */
	good = proc->prokind == PROKIND_FUNCTION && !proc->proretset &&
		   proc->provolatile == PROVOLATILE_IMMUTABLE && proc->prolang == INTERNALlanguageId &&
		   !OidIsValid(proc->provariadic) && proc->pronargs <= FUNC_MAX_ARGS &&
		   strncmp(NameStr(proc->proname), "regexp_", 7) != 0;
	ReleaseSysCache(tuple);
	return good;
}

/* The same bits: to a type with the same input. */
bool
paxos_expr_same_bits(Oid from, Oid to)
{
	return from == to || IsBinaryCoercible(from, to);
}

/* Text of the one type is input of the other, and neither looks at a setting. */
bool
paxos_expr_via_text(Oid from, Oid to)
{
	Oid out, in, param;
	bool varlena;

	if (!paxos_expr_portable_type(from) || !paxos_expr_portable_type(to))
		return false;
	getTypeOutputInfo(from, &out, &varlena);
	getTypeInputInfo(to, &in, &param);
	return func_volatile(out) == PROVOLATILE_IMMUTABLE &&
		   func_volatile(in) == PROVOLATILE_IMMUTABLE;
}
