/*
 * address_list.h
 *	  Lists of ObjectAddress * (base/address_list.c).
 */
#ifndef PAXOS_BASE_ADDRESS_LIST_H
#define PAXOS_BASE_ADDRESS_LIST_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

extern List *paxos_append_address(List *objects, Oid class_id, Oid object_id);

/* With copies of the addresses, in which a column counts as its table. */
extern List *paxos_copy_addresses(const List *objects);

/* A column counts as its table. */
extern bool paxos_has_address(const List *objects, Oid class_id, Oid object_id);

#endif /* PAXOS_BASE_ADDRESS_LIST_H */
