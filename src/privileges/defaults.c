/*
 * defaults.c
 *	  The privileges of a view, sequence, function, type or schema that has just been created.
 *
 * The learner creates such objects as the bootstrap superuser, and then changes their owner.
 * PostgreSQL has by then applied the default privileges of that superuser, which would open a user's
 * view to roles that the user never named, and has ignored those of the owner.  Both are corrected
 * here.
 *
 * No state.
 */
#include "postgres.h"

#include "privileges/defaults.h"
#include "tables/acl.h"
#include "tables/object.h"

void
paxos_default_privileges_of_owner(const ObjectAddress *object)
{
	if (get_object_attnum_acl(object->classId) != InvalidAttrNumber)
		paxos_acl_replace(object,
						  get_user_default_acl(paxos_acl_type(object), paxos_object_owner(object),
											   get_object_namespace(object)));
}
