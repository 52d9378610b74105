/*
 * member.h
 *	  The state of a member of a replicated extension, as text (extensions/member.c).
 */
#ifndef PAXOS_EXTENSIONS_MEMBER_H
#define PAXOS_EXTENSIONS_MEMBER_H

#include "catalog/objectaddress.h"

/* Its kind and name, as ALTER EXTENSION, ALTER and COMMENT have them.  NULL for a kind that has no such text. */
extern char *paxos_kind_and_name(const ObjectAddress *object);

/* ALTER EXTENSION ... ADD or DROP for the object.  NULL for a kind that has no such text. */
extern char *paxos_member_statement(Oid extension, const ObjectAddress *object, bool adds);

/* The statements that describe a member, or NULL likewise.  Call it under paxos_deparse_begin(). */
extern char *paxos_member_state(Oid extension, const ObjectAddress *member, bool with_settings);

/* The object that such a text is about.  False if this node lacks it. */
extern bool paxos_member_find(const char *state, ObjectAddress *object);

/* Gives the members the states in this text.  Without 'definitions', functions and aggregates keep their bodies. */
extern void paxos_member_apply(const char *states, bool definitions);

/* It is no member any more, and stays. */
extern void paxos_member_detach(const ObjectAddress *member);

#endif /* PAXOS_EXTENSIONS_MEMBER_H */
