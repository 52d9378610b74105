/*
 * install.h
 *	  Keeping objects of other roles out of the extension: while its scripts run, and afterwards.
 */
#ifndef PAXOS_GUARD_INSTALL_H
#define PAXOS_GUARD_INSTALL_H

/* Before CREATE EXTENSION paxos_ext: checks a role paxos_peer that exists already. */
extern void paxos_install_check_role(void);

/* Before each utility statement of one of our scripts: sets the default access method for the rest of it. */
extern void paxos_install_secure_script(void);

/* An object has just been created or altered: raises 42501 if an ordinary role has put it into schema paxos. */
extern void paxos_install_check_schema(Oid class_id, Oid object_id);

/* A name is looked up in this schema: raises 55000 if another node would take it for the extension's. */
extern void paxos_install_check_search(Oid schema);

#endif /* PAXOS_GUARD_INSTALL_H */
