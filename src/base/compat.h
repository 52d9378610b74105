/*
 * compat.h
 *	  Every difference between PostgreSQL 15, 16, 17 and 18 that the glue
 *	  meets, and nothing else.
 */
#ifndef PAXOS_COMPAT_H
#define PAXOS_COMPAT_H

#include "postgres.h"

#include "catalog/pg_class_d.h"
#include "catalog/pg_collation_d.h"
#include "catalog/pg_database_d.h"
#include "catalog/pg_namespace_d.h"
#include "catalog/pg_proc_d.h"
#include "nodes/nodeFuncs.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#if PG_VERSION_NUM < 150000
#error "paxos_ext needs PostgreSQL 15 or newer"
#endif

/* Version 15 declares these callbacks with empty parentheses, which in C23 means that they have no parameters. */
#if PG_VERSION_NUM < 160000
#define AS_WALKER(w) ((bool (*)(void))(pg_funcptr_t) (w))
#define AS_MUTATOR(m) ((Node * (*) (void) )(pg_funcptr_t) (m))
#define expression_tree_walker(n, w, c) expression_tree_walker(n, AS_WALKER(w), c)
#define expression_tree_mutator(n, m, c) expression_tree_mutator(n, AS_MUTATOR(m), c)
#define query_tree_walker(q, w, c, f) query_tree_walker(q, AS_WALKER(w), c, f)
#define query_tree_mutator(q, m, c, f) query_tree_mutator(q, AS_MUTATOR(m), c, f)
#define range_table_walker(t, w, c, f) range_table_walker(t, AS_WALKER(w), c, f)
#define range_table_entry_walker(e, w, c, f) range_table_entry_walker(e, AS_WALKER(w), c, f)
#define raw_expression_tree_walker(n, w, c) raw_expression_tree_walker(n, AS_WALKER(w), c)
#define planstate_tree_walker(p, w, c) planstate_tree_walker(p, AS_WALKER(w), c)
#endif

#if PG_VERSION_NUM >= 170000
#define PaxosMyProcNumber() ((int) MyProcNumber)
#define PaxosProcNumber(proc) ((int) GetNumberFromPGProc(proc))
#define PAXOS_NO_PROC_NUMBER INVALID_PROC_NUMBER
#else
#define PaxosMyProcNumber() (MyProc->pgprocno)
#define PaxosProcNumber(proc) ((proc)->pgprocno)
#define PAXOS_NO_PROC_NUMBER InvalidBackendId
#endif

/* How many transactions have ended.  It needs access/transam.h, and ProcArrayLock. */
#if PG_VERSION_NUM >= 170000
#define PaxosCompletionCount() (TransamVariables->xactCompletionCount)
#else
#define PaxosCompletionCount() (ShmemVariableCache->xactCompletionCount)
#endif

/* The local number of a process's transaction, and of the one that holds a lock. */
#if PG_VERSION_NUM >= 170000
#define PaxosMyTransaction() (MyProc->vxid.lxid)
#define PaxosTransactionOf(proc) ((proc)->vxid.lxid)
#define PaxosLockTransaction(held) ((held)->vxid.localTransactionId)
#else
#define PaxosMyTransaction() (MyProc->lxid)
#define PaxosTransactionOf(proc) ((proc)->lxid)
#define PaxosLockTransaction(held) ((held)->lxid)
#endif

/* The holder or waiter of a lock that follows 'prev', or the first one if that is NULL; or NULL. */
#if PG_VERSION_NUM >= 160000
#define PaxosNextProcLock(lock, prev) \
	paxos_proc_lock_after(lock, (prev) ? &((PROCLOCK *) (prev))->lockLink : &(lock)->procLocks.head)
static inline PROCLOCK *
paxos_proc_lock_after(LOCK *lock, dlist_node *node)
{
	return node->next == &lock->procLocks.head ? NULL
											   : dlist_container(PROCLOCK, lockLink, node->next);
}
#else
#define PaxosNextProcLock(lock, prev)                                                          \
	((PROCLOCK *) SHMQueueNext(&(lock)->procLocks,                                             \
							   (prev) ? &((PROCLOCK *) (prev))->lockLink : &(lock)->procLocks, \
							   offsetof(PROCLOCK, lockLink)))
#endif

/* ALTER TABLE ... ALTER CONSTRAINT. */
#if PG_VERSION_NUM >= 180000
typedef struct ATAlterConstraint PaxosAlterConstraint;
#define PaxosAltersDeferrability(c) \
	((c)->alterDeferrability && !(c)->alterEnforceability && !(c)->alterInheritability)
#else
typedef struct Constraint PaxosAlterConstraint;
#define PaxosAltersDeferrability(c) true
#endif

/* Of a PLpgSQL_function: the xmin of the catalog row from which it was compiled. */
#if PG_VERSION_NUM >= 180000
#define PaxosCompiledXmin(function) ((function)->cfunc.fn_xmin)
#else
#define PaxosCompiledXmin(function) ((function)->fn_xmin)
#endif

/* The process with this number: its latch. */
#if PG_VERSION_NUM >= 170000
#define PaxosProcLatch(number) (&GetPGProcByNumber(number)->procLatch)
#else
#define PaxosProcLatch(number) (&ProcGlobal->allProcs[number].procLatch)
#endif

/* A range from its bounds, which are checked and made canonical. */
#if PG_VERSION_NUM >= 160000
#define PaxosMakeRange(type, lower, upper, empty) make_range(type, lower, upper, empty, NULL)
#else
#define PaxosMakeRange(type, lower, upper, empty) make_range(type, lower, upper, empty)
#endif

/* Memory for what the check hook of a setting hands on. */
#if PG_VERSION_NUM >= 160000
#define PaxosGucAlloc(size) guc_malloc(LOG, (size))
#define PaxosGucFree(p) guc_free(p)
#else
#define PaxosGucAlloc(size) malloc(size)
#define PaxosGucFree(p) free(p)
#endif

/* What a record of a sequence in the WAL says of its file. */
#if PG_VERSION_NUM >= 160000
#define PaxosSetSequenceRecord(record, rel) ((record)->locator = (rel)->rd_locator)
#else
#define PaxosSetSequenceRecord(record, rel) ((record)->node = (rel)->rd_node)
#endif

/* For a COPY FROM that is started outside of DoCopy(): its privileges, and the entries of defexprs. */
#if PG_VERSION_NUM >= 160000
#define PaxosPermissionOf(item) ((item)->p_perminfo)
#define PaxosCheckPermissions(pstate) \
	ExecCheckPermissions((pstate)->p_rtable, (pstate)->p_rteperminfos, true)
#define PaxosCopyDefaults(state) RelationGetNumberOfAttributes((state)->rel)
#define PaxosCopyHasDefault(state, i)                                   \
	(!TupleDescAttr(RelationGetDescr((state)->rel), i)->attisdropped && \
	 (state)->defexprs[i] != NULL)
#else
#define PaxosPermissionOf(item) ((item)->p_rte)
#define PaxosCheckPermissions(pstate) ExecCheckRTPerms((pstate)->p_rtable, true)
#define PaxosCopyDefaults(state) ((state)->num_defaults)
#define PaxosCopyHasDefault(state, i) true
#endif

/* Whether the executor would find that the user has the privileges that a plan needs. */
#if PG_VERSION_NUM >= 160000
#define PaxosPlanIsPermitted(stmt) ExecCheckPermissions((stmt)->rtable, (stmt)->permInfos, false)
#else
#define PaxosPlanIsPermitted(stmt) ExecCheckRTPerms((stmt)->rtable, false)
#endif

/* A wait event set that lives until it is freed. */
#if PG_VERSION_NUM >= 170000
#define PaxosCreateWaitEventSet(n_events) CreateWaitEventSet(NULL, (n_events))
#else
#define PaxosCreateWaitEventSet(n_events) CreateWaitEventSet(TopMemoryContext, (n_events))
#endif

/*
 * A wait event with a name of our own where the server has such (17 and later);
 * 'cache' is a static uint32 of the caller, 0 at first.
 */
static inline uint32
paxos_wait_event(uint32 *cache, const char *name)
{
	if (*cache == 0)
	{
#if PG_VERSION_NUM >= 170000
		*cache = WaitEventExtensionNew(name);
#else
		*cache = PG_WAIT_EXTENSION;
#endif
	}
	return *cache;
}

/* Settings a worker must not inherit (init.c) that came or changed name. */
#if PG_VERSION_NUM >= 170000
#define PAXOS_SETTINGS_OF_VERSION {"transaction_timeout", "0", true},
#else
#define PAXOS_SETTINGS_OF_VERSION
#endif
#if PG_VERSION_NUM >= 160000
#define PAXOS_FORCE_PARALLEL "debug_parallel_query"
#else
#define PAXOS_FORCE_PARALLEL "force_parallel_mode"
#endif

/*
 * Index scans and index maintenance.  (Users include access/genam.h,
 * access/tableam.h and executor/executor.h.)
 */
#if PG_VERSION_NUM >= 180000
#define PaxosIndexBeginScan(heap, index, snapshot, nkeys) \
	index_beginscan((heap), (index), (snapshot), NULL, (nkeys), 0)
#else
#define PaxosIndexBeginScan(heap, index, snapshot, nkeys) \
	index_beginscan((heap), (index), (snapshot), (nkeys), 0)
#endif

#if PG_VERSION_NUM >= 160000
#define PaxosUpdateIndexes TU_UpdateIndexes
#define PaxosAllIndexes TU_All
#define PaxosAnyIndexes(which) ((which) != TU_None)
#define PaxosInsertIndexTuples(result, row, estate, update, no_wait, which)          \
	ExecInsertIndexTuples((result), (row), (estate), (update), (no_wait), NULL, NIL, \
						  (which) == TU_Summarizing)
#else
#define PaxosUpdateIndexes bool
#define PaxosAllIndexes true
#define PaxosAnyIndexes(which) (which)
#define PaxosInsertIndexTuples(result, row, estate, update, no_wait, which) \
	ExecInsertIndexTuples((result), (row), (estate), (update), (no_wait), NULL, NIL)
#endif

/* CREATE INDEX without ProcessUtility(), on a table that is locked and has no partitions. */
#if PG_VERSION_NUM >= 160000
#define PaxosDefineIndex(table, stmt) \
	DefineIndex(table, stmt, InvalidOid, InvalidOid, InvalidOid, -1, false, true, true, false, true)
#else
#define PaxosDefineIndex(table, stmt) \
	DefineIndex(table, stmt, InvalidOid, InvalidOid, InvalidOid, false, true, true, false, true)
#endif

/* Is this role, or one it is a member of, the owner? */
#if PG_VERSION_NUM >= 160000
#define PaxosOwnsRelation(oid, role) object_ownercheck(RelationRelationId, (oid), (role))
#define PaxosOwnsSchema(oid, role) object_ownercheck(NamespaceRelationId, (oid), (role))
#define PaxosOwnsDatabase(oid, role) object_ownercheck(DatabaseRelationId, (oid), (role))
#define PaxosSchemaAclCheck(oid, role, mode) \
	object_aclcheck(NamespaceRelationId, (oid), (role), (mode))
#define PaxosDatabaseAclCheck(oid, role, mode) \
	object_aclcheck(DatabaseRelationId, (oid), (role), (mode))
#define PaxosFunctionAclCheck(oid, role) \
	object_aclcheck(ProcedureRelationId, (oid), (role), ACL_EXECUTE)
#else
#define PaxosOwnsRelation(oid, role) pg_class_ownercheck((oid), (role))
#define PaxosOwnsSchema(oid, role) pg_namespace_ownercheck((oid), (role))
#define PaxosOwnsDatabase(oid, role) pg_database_ownercheck((oid), (role))
#define PaxosSchemaAclCheck(oid, role, mode) pg_namespace_aclcheck((oid), (role), (mode))
#define PaxosDatabaseAclCheck(oid, role, mode) pg_database_aclcheck((oid), (role), (mode))
#define PaxosFunctionAclCheck(oid, role) pg_proc_aclcheck((oid), (role), ACL_EXECUTE)
#endif

/* (Users include utils/regproc.h.) */
#if PG_VERSION_NUM >= 160000
#define PaxosQualifiedNameList(name) stringToQualifiedNameList((name), NULL)
#else
#define PaxosQualifiedNameList(name) stringToQualifiedNameList(name)
#endif

/* What 17 has no use for any more. */
#if PG_VERSION_NUM >= 170000
#define ERRCODE_SNAPSHOT_TOO_OLD MAKE_SQLSTATE('7', '2', '0', '0', '0')
#endif

/* (Users include access/htup_details.h.) */
#if PG_VERSION_NUM >= 180000
#define PaxosFormMinimalTuple(desc, values, nulls) \
	heap_form_minimal_tuple((desc), (values), (nulls), 0)
#else
#define PaxosFormMinimalTuple(desc, values, nulls) \
	heap_form_minimal_tuple((desc), (values), (nulls))
#endif

/* 42501 unless the current user may become this role. */
#if PG_VERSION_NUM >= 160000
#define PaxosCheckCanBecome(role) check_can_set_role(GetUserId(), (role))
#define PaxosCanBecome(member, role) member_can_set_role((member), (role))
#else
#define PaxosCheckCanBecome(role) check_is_member_of_role(GetUserId(), (role))
#define PaxosCanBecome(member, role) is_member_of_role((member), (role))
#endif

/*
 * Connections that the server keeps for some roles: for superusers, and since
 * 16 for members of a role.  (Users include postmaster/postmaster.h and
 * catalog/pg_authid.h.)
 */
#if PG_VERSION_NUM >= 160000
#define PaxosSuperuserReserved SuperuserReservedConnections
#define PaxosRoleReserved ReservedConnections
#define PAXOS_ROLE_OF_RESERVED ROLE_PG_USE_RESERVED_CONNECTIONS
#else
#define PaxosSuperuserReserved ReservedBackends
#define PaxosRoleReserved 0
#define PAXOS_ROLE_OF_RESERVED InvalidOid
#endif

/* The next value of a sort, copied into the current memory context. */
#if PG_VERSION_NUM >= 160000
#define PaxosSortCopyNext(sort, value, isnull) \
	tuplesort_getdatum(sort, true, true, value, isnull, NULL)
#else
#define PaxosSortCopyNext(sort, value, isnull) tuplesort_getdatum(sort, true, value, isnull, NULL)
#endif

/* The role whose privileges apply to a range table entry, or InvalidOid for the current user. */
#if PG_VERSION_NUM >= 160000
#define PaxosCheckAsUser(query, rte)                                                         \
	((rte)->perminfoindex == 0                                                               \
		 ? InvalidOid                                                                        \
		 : list_nth_node(RTEPermissionInfo, (query)->rteperminfos, (rte)->perminfoindex - 1) \
			   ->checkAsUser)
#else
#define PaxosCheckAsUser(query, rte) ((rte)->checkAsUser)
#endif

/* ExecutorCheckPerms_hook: from 16 on, required permissions are in a list of their own. */
#if PG_VERSION_NUM >= 160000
#define PaxosPermission RTEPermissionInfo
#define PAXOS_PERMISSIONS_ARGUMENTS List *range_table, List *permissions, bool report
#define PAXOS_PERMISSIONS_PASSED range_table, permissions, report
#define PAXOS_PERMISSIONS_RANGE_TABLE range_table
#else
#define PaxosPermission RangeTblEntry
#define PAXOS_PERMISSIONS_ARGUMENTS List *permissions, bool report
#define PAXOS_PERMISSIONS_PASSED permissions, report
#define PAXOS_PERMISSIONS_RANGE_TABLE permissions
#endif

/* From 18 on, a query refers to its grouping expressions through a range table entry. */
#if PG_VERSION_NUM >= 180000
#define PaxosFlattenGroups(query, node) \
	((query)->hasGroupRTE ? flatten_group_exprs(NULL, (query), (node)) : (node))
#define PaxosGroupExpressions(rte) ((rte)->groupexprs)
#else
#define PaxosFlattenGroups(query, node) (node)
#define PaxosGroupExpressions(rte) NIL
#endif

/* No CONNECTION LIMIT counts such a process. */
#if PG_VERSION_NUM >= 180000
#define PaxosCountAsWorker(proc) ((proc)->isRegularBackend = false)
#else
#define PaxosCountAsWorker(proc) ((proc)->isBackgroundWorker = true)
#endif

/* Are at least n connections still free? */
static inline bool
paxos_have_free_procs(int n)
{
#if PG_VERSION_NUM >= 160000
	int n_free;

	return HaveNFreeProcs(n, &n_free);
#else
	return HaveNFreeProcs(n);
#endif
}

/* The arguments of ExecutorRun() and its hook, also from a PaxosExecutorCall;
 * EXPLAIN's parts; what RETURNING can say of the row before. */
#if PG_VERSION_NUM >= 180000
#define PAXOS_RUN_ARGUMENTS QueryDesc *query, ScanDirection direction, uint64 count
#define PAXOS_RUN_PASSED query, direction, count
#define PaxosRunWith(run, e) run((e)->query, (e)->direction, (e)->count)
#define PaxosRunAll(run, query) run((query), ForwardScanDirection, 0)
#define PAXOS_EXPLAIN_HEADER "commands/explain_format.h"
#define PaxosVarIsOfRow(var) ((var)->varreturningtype == VAR_RETURNING_DEFAULT)
#else
#define PAXOS_RUN_ARGUMENTS QueryDesc *query, ScanDirection direction, uint64 count, bool once
#define PAXOS_RUN_PASSED query, direction, count, once
#define PaxosRunWith(run, e) run((e)->query, (e)->direction, (e)->count, (e)->once)
#define PaxosRunAll(run, query) run((query), ForwardScanDirection, 0, true)
#define PAXOS_EXPLAIN_HEADER "commands/explain.h"
#define PaxosVarIsOfRow(var) true
#endif

/* How many rows a statement has processed, for who is told and for statistics. */
#if PG_VERSION_NUM >= 160000
#define PaxosSetProcessed(estate, n) ((estate)->es_processed = (estate)->es_total_processed = (n))
#else
#define PaxosSetProcessed(estate, n) ((estate)->es_processed = (n))
#endif

/* Of a ModifyTableState: the columns that an UPDATE sets, for each of its result relations. */
#if PG_VERSION_NUM >= 180000
#define PaxosUpdatedColumns(state) ((state)->mt_updateColnosLists)
#else
#define PaxosUpdatedColumns(state) (((ModifyTable *) (state)->ps.plan)->updateColnosLists)
#endif

/* Columns that the planner, not the table, computes. */
#if PG_VERSION_NUM >= 180000
#define PaxosHasVirtualColumns(desc) \
	((desc)->constr != NULL && (desc)->constr->has_generated_virtual)
#else
#define PaxosHasVirtualColumns(desc) false
#endif

/* CHECK (...) NOT ENFORCED, or such a foreign key? */
#if PG_VERSION_NUM >= 180000
#define PaxosEnforced(con) ((con)->conenforced)
#else
#define PaxosEnforced(con) true
#endif

/* random() without arguments: it got namesakes. */
#if PG_VERSION_NUM >= 170000
#define PAXOS_F_RANDOM F_RANDOM_
#else
#define PAXOS_F_RANDOM F_RANDOM
#endif

#if PG_VERSION_NUM >= 170000
#define PaxosLockHeldByMe(tag, mode) LockHeldByMe((tag), (mode), false)
#else
#define PaxosLockHeldByMe(tag, mode) LockHeldByMe((tag), (mode))
#endif

#if PG_VERSION_NUM >= 180000
#define PaxosLockAcquireLocal(tag, mode, local) \
	LockAcquireExtended((tag), (mode), false, false, true, (local), false)
#define PaxosLockIfRoom(tag, mode) \
	LockAcquireExtended((tag), (mode), true, true, false, NULL, false)
#else
#define PaxosLockAcquireLocal(tag, mode, local) \
	LockAcquireExtended((tag), (mode), false, false, true, (local))
#define PaxosLockIfRoom(tag, mode) LockAcquireExtended((tag), (mode), true, true, false, NULL)
#endif

/* All settings, and their number in *n; needs utils/guc_tables.h. */
#if PG_VERSION_NUM >= 160000
#define PaxosAllSettings(n) get_guc_variables(n)
#else
#define PaxosAllSettings(n) (*(n) = GetNumConfigOptions(), get_guc_variables())
#endif

/*
 * The index of the table's primary key, neither deferrable nor WITHOUT OVERLAPS; or InvalidOid.  rel->rd_pkindex is right only until the next
 * lock is taken or cache is asked: the relation may be read anew there, as after an ANALYZE, and has forgotten it.
 */
#if PG_VERSION_NUM >= 180000
#include "base/primary_key.h"
#define PaxosPrimaryKeyIndex(rel) paxos_unless_exclusion(RelationGetPrimaryKeyIndex((rel), false))
#else
#define PaxosPrimaryKeyIndex(rel) RelationGetPrimaryKeyIndex(rel)
#endif

/*
 * A new empty, logged file for a relation, and its indexes anew.  (Users include
 * catalog/index.h.)
 */
#if PG_VERSION_NUM >= 160000
#define PaxosNewFile(rel) RelationSetNewRelfilenumber((rel), RELPERSISTENCE_PERMANENT)
#define PaxosNewFileSubid(rel) ((rel)->rd_newRelfilelocatorSubid)
#else
#define PaxosNewFile(rel) RelationSetNewRelfilenode((rel), RELPERSISTENCE_PERMANENT)
#define PaxosNewFileSubid(rel) ((rel)->rd_newRelfilenodeSubid)
#endif
#if PG_VERSION_NUM >= 170000
#define PaxosReindexRelation(relid, flags) \
	((void) reindex_relation(NULL, (relid), (flags), &(ReindexParams){0}))
#define PaxosReindexIndex(index) \
	reindex_index(NULL, (index), false, RELPERSISTENCE_PERMANENT, &(ReindexParams){0})
#else
#define PaxosReindexRelation(relid, flags) \
	((void) reindex_relation((relid), (flags), &(ReindexParams){0}))
#define PaxosReindexIndex(index) \
	reindex_index((index), false, RELPERSISTENCE_PERMANENT, &(ReindexParams){0})
#endif

/* Who may refresh a materialized view.  (Needs commands/tablecmds.h.) */
#if PG_VERSION_NUM >= 170000
#define PaxosCallbackMayRefresh RangeVarCallbackMaintainsTable
#else
#define PaxosCallbackMayRefresh RangeVarCallbackOwnsTable
#endif

/* An expression over a table's row, with virtual generated columns replaced (rewrite/rewriteHandler.h). */
#if PG_VERSION_NUM >= 180000
#define PaxosExpandGenerated(expr, rel) expand_generated_columns_in_expr((expr), (rel), 1)
#else
#define PaxosExpandGenerated(expr, rel) (expr)
#endif

/* The collation "POSIX": 18 has it still, but not the name. */
#ifndef POSIX_COLLATION_OID
#define POSIX_COLLATION_OID 951
#endif

/* PostgreSQL 18 has another spelling, which goes elsewhere. */
#ifndef pg_attribute_noreturn
#define pg_attribute_noreturn() __attribute__((noreturn))
#endif

/* Has something of the client been received that nobody has read yet?  (Users include libpq/libpq.h.) */
#if PG_VERSION_NUM >= 170000
#define PaxosInputIsThere() (pq_buffer_remaining_data() > 0)
#else
#define PaxosInputIsThere() pq_buffer_has_data()
#endif

/* For the stand-in of a server in test/command. */
#if PG_VERSION_NUM >= 160000
#define PaxosStringInfoBytes const void
#define PAXOS_ASSERT_ARGUMENTS const char *condition, const char *file, int line
#else
#define PaxosStringInfoBytes const char
#define PAXOS_ASSERT_ARGUMENTS const char *condition, const char *type, const char *file, int line
#endif

/* Of a ConstrCheck. */
#if PG_VERSION_NUM >= 180000
#define PaxosCheckIsEnforced(check) ((check)->ccenforced)
#else
#define PaxosCheckIsEnforced(check) true
#endif

/* Login triggers: of a row of pg_database, and of this connection. */
#if PG_VERSION_NUM >= 170000
#define PaxosHasLoginTriggers(database) ((database)->dathasloginevt)
#define PaxosLoginTriggersFire() (MyDatabaseHasLoginEventTriggers && event_triggers)
#define PaxosSkipLoginTriggers() (MyDatabaseHasLoginEventTriggers = false)
#else
#define PaxosHasLoginTriggers(database) false
#define PaxosLoginTriggersFire() false
#define PaxosSkipLoginTriggers() ((void) 0)
#endif

/* The functions with which pg_restore restores statistics. */
#if PG_VERSION_NUM >= 180000
#define PAXOS_RESTORES_STATISTICS true
#define PaxosSetsStatistics(function)                                                           \
	((function) == F_PG_RESTORE_RELATION_STATS || (function) == F_PG_RESTORE_ATTRIBUTE_STATS || \
	 (function) == F_PG_CLEAR_RELATION_STATS || (function) == F_PG_CLEAR_ATTRIBUTE_STATS)
#else
#define PAXOS_RESTORES_STATISTICS false
#define PaxosSetsStatistics(function) false
#endif

/* A logical message, and the state of a subscribed table. */
#if PG_VERSION_NUM >= 170000
#define PaxosLogMessage(prefix, content, len, transactional) \
	LogLogicalMessage(prefix, content, len, transactional, false)
#define PaxosSubscribeTable(subscription, relid, state, lsn) \
	AddSubscriptionRelState(subscription, relid, state, lsn, true)
#else
#define PaxosLogMessage LogLogicalMessage
#define PaxosSubscribeTable AddSubscriptionRelState
#endif
#if PG_VERSION_NUM >= 180000
#define PaxosSetSubscribedState(subscription, relid, state, lsn) \
	UpdateSubscriptionRelState(subscription, relid, state, lsn, false)
#else
#define PaxosSetSubscribedState UpdateSubscriptionRelState
#endif

/* The workers of a subscription, under LogicalRepWorkerLock; and a connection to the publisher of a Subscription. */
#if PG_VERSION_NUM >= 180000
#define PaxosSubscriptionWorkers(subscription) logicalrep_workers_find(subscription, true, false)
#else
#define PaxosSubscriptionWorkers(subscription) logicalrep_workers_find(subscription, true)
#endif
#if PG_VERSION_NUM >= 170000
#define PaxosConnectToPublisher(s, error)                                                    \
	walrcv_connect((s)->conninfo, true, true, (s)->passwordrequired && !(s)->ownersuperuser, \
				   (s)->name, error)
#elif PG_VERSION_NUM >= 160000
#define PaxosConnectToPublisher(s, error)                                                    \
	walrcv_connect((s)->conninfo, true, (s)->passwordrequired && !superuser_arg((s)->owner), \
				   (s)->name, error)
#else
#define PaxosConnectToPublisher(s, error) walrcv_connect((s)->conninfo, true, (s)->name, error)
#endif

/* Marks a replication slot as one that has lost its WAL, before its restart_lsn is cleared. */
#if PG_VERSION_NUM >= 160000
#define PaxosSlotMarkLost(slot) ((slot)->data.invalidated = RS_INVAL_WAL_REMOVED)
#define PaxosSlotIsLost(slot) ((slot)->data.invalidated != RS_INVAL_NONE)
#define PaxosIsParallelSubscriber() IsLogicalParallelApplyWorker()
#else
#define PaxosSlotMarkLost(slot) ((slot)->data.invalidated_at = Max((slot)->data.restart_lsn, 1))
#define PaxosSlotIsLost(slot) ((slot)->data.invalidated_at != InvalidXLogRecPtr)
#define PaxosIsParallelSubscriber() false
#endif

/* Values of AlterTableType and ConstrType that not all versions have. */
#if PG_VERSION_NUM < 160000
#define PAXOS_HAS_RECURSING_SUBCOMMANDS
#endif
#if PG_VERSION_NUM < 180000
#define PAXOS_HAS_CHECK_NOT_NULL
#endif
#if PG_VERSION_NUM >= 170000
#define PAXOS_HAS_SET_EXPRESSION
#define PaxosSetsExpression(cmd) ((cmd)->subtype == AT_SetExpression)
#else
#define PaxosSetsExpression(cmd) ((void) (cmd), false)
#endif
#if PG_VERSION_NUM >= 180000
#define PAXOS_HAS_NOT_ENFORCED
#endif

/* Can the AlterTableCmd give a column other values, and create its indexes and constraints again? */
#define PaxosRebuildsColumn(cmd) ((cmd)->subtype == AT_AlterColumnType || PaxosSetsExpression(cmd))

/* Of an AlterTableCmd: is it ALTER CONSTRAINT ... [NOT] ENFORCED, and is it the form without NOT? */
#if PG_VERSION_NUM >= 180000
#define PaxosAltersEnforcement(cmd)          \
	((cmd)->subtype == AT_AlterConstraint && \
	 ((ATAlterConstraint *) (cmd)->def)->alterEnforceability)
#define PaxosEnforces(cmd) \
	(PaxosAltersEnforcement(cmd) && ((ATAlterConstraint *) (cmd)->def)->is_enforced)
#define PaxosNamesDeferrability(change) ((change)->alterDeferrability)
#else
#define PaxosAltersEnforcement(cmd) false
#define PaxosEnforces(cmd) false
#define PaxosNamesDeferrability(change) true
#endif

/* Of a Constraint.  The second gives it the [NOT] ENFORCED that follows it in a column's definition. */
#if PG_VERSION_NUM >= 180000
#define PaxosClauseIsEnforced(c) ((c)->is_enforced)
#define PaxosTakeEnforcement(c, attribute) \
	((c)->is_enforced &= (attribute)->contype != CONSTR_ATTR_NOT_ENFORCED)
#else
#define PaxosClauseIsEnforced(c) true
#define PaxosTakeEnforcement(c, attribute) ((void) 0)
#endif

/* Reading the summary of a BRIN range. */
#if PG_VERSION_NUM >= 170000
#define PaxosBrinOpenMap brinRevmapInitialize
#define PaxosBrinGetTuple brinGetTupleForHeapBlock
#else
#define PaxosBrinOpenMap(...) brinRevmapInitialize(__VA_ARGS__, NULL)
#define PaxosBrinGetTuple(...) brinGetTupleForHeapBlock(__VA_ARGS__, NULL)
#endif

#endif /* PAXOS_COMPAT_H */
