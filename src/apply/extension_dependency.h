/*
 * extension_dependency.h
 *	  Local dependencies on extensions, of objects that have become replicated (apply/extension_dependency.c).
 */
#ifndef PAXOS_APPLY_EXTENSION_DEPENDENCY_H
#define PAXOS_APPLY_EXTENSION_DEPENDENCY_H

/* Removes them.  Called after DDL, and before and after a snapshot is loaded. */
extern void paxos_extension_dependencies_remove(void);

#endif /* PAXOS_APPLY_EXTENSION_DEPENDENCY_H */
