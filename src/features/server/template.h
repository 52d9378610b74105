/*
 * template.h
 *	  A replicated database as the template of CREATE DATABASE (server/template.c).
 */
#ifndef PAXOS_SERVER_TEMPLATE_H
#define PAXOS_SERVER_TEMPLATE_H

#include "core/px_base.h"

/*
 * Brings the template up to what was acknowledged when the statement began, and holds its workers off.  Returns its cluster,
 * which the caller must let go.  Returns -1 if it is not replicated, or if PostgreSQL is going to refuse the statement.
 */
extern int paxos_template_hold(const char *name, px_usec began);

#endif /* PAXOS_SERVER_TEMPLATE_H */
