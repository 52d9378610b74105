/*
 * subject.h
 *	  Has a trial changed the object that the command is about (ddl/trial/subject.c)?
 */
#ifndef PAXOS_DDL_TRIAL_SUBJECT_H
#define PAXOS_DDL_TRIAL_SUBJECT_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

#include "base/utility.h"

/* In a trial: executes the statement, and returns what it has changed, for the next two.  It must be a copy, because it loses IF EXISTS. */
extern List *paxos_subject_try(PaxosUtility *u);

/* In the same trial: has it left the object alone, and changed another one of its catalog? */
extern bool paxos_subject_missed(const List *changes, const ObjectAddress *subject);

/* Has it created the object, or replaced it as CREATE OR REPLACE FUNCTION does? */
extern bool paxos_subject_created(const List *changes, const ObjectAddress *subject);

/* 40001 */
extern void paxos_subject_report_missed(const char *name) pg_attribute_noreturn();

extern PaxosAccessHandler paxos_subject_access;

#endif /* PAXOS_DDL_TRIAL_SUBJECT_H */
