/*
 * rename.h
 *	  RENAME of consensus tables, their indexes and parts, SET SCHEMA and COMMENT, where they
 *	  are issued.
 */
#ifndef PAXOS_DDL_ORIGIN_RENAME_H
#define PAXOS_DDL_ORIGIN_RENAME_H

#include "nodes/parsenodes.h"
#include "nodes/primnodes.h"

#include "base/utility.h"

/*
 * RENAME of a table, an index of it or one of its parts; SET SCHEMA; COMMENT.  False, as
 * paxos_alter_send().
 */
extern bool paxos_rename_part(PaxosUtility *u, RenameStmt *stmt, Oid table, Oid relid);
extern bool paxos_rename_schema(PaxosUtility *u, AlterObjectSchemaStmt *stmt, Oid table);
extern bool paxos_rename_comment(PaxosUtility *u, CommentStmt *stmt, Oid table, Oid relid);

/* The relation that COMMENT is about, or one of whose parts; NULL: it is about none. */
extern RangeVar *paxos_rename_commented(CommentStmt *stmt);

#endif /* PAXOS_DDL_ORIGIN_RENAME_H */
