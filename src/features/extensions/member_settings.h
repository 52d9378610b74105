/*
 * member_settings.h
 *	  What ALTER can set in a member of an extension that is no function (extensions/member_settings.c).
 */
#ifndef PAXOS_EXTENSIONS_MEMBER_SETTINGS_H
#define PAXOS_EXTENSIONS_MEMBER_SETTINGS_H

#include "catalog/objectaddress.h"
#include "lib/stringinfo.h"

/* Does the statement change nothing but the settings of an object?  Then it is named as paxos_object_find() needs it. */
extern bool paxos_changes_settings(Node *stmt, ObjectType *type, Node **name);

/* Appends the statements that give the member its settings, each behind a semicolon.  Call it under paxos_deparse_begin(). */
extern void paxos_describe_settings(StringInfo out, const ObjectAddress *member);

/* 0A000 if the member refers to an object that a snapshot creates after its extension. */
extern void paxos_settings_check_order(Oid extension, const ObjectAddress *member);

/* Before a statement of a state is executed: makes it reset what it does not set. */
extern void paxos_settings_complete(Node *stmt, const ObjectAddress *member);

#endif /* PAXOS_EXTENSIONS_MEMBER_SETTINGS_H */
