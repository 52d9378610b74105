/*
 * dependency.h
 *	  Local dependencies on extensions, of objects that have become replicated (extensions/dependency.c).
 */
#ifndef PAXOS_EXTENSIONS_DEPENDENCY_H
#define PAXOS_EXTENSIONS_DEPENDENCY_H

/* Removes them.  Called after DDL, and before and after a snapshot is loaded. */
extern void paxos_extension_dependencies_remove(void);

#endif /* PAXOS_EXTENSIONS_DEPENDENCY_H */
