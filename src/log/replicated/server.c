/*
 * server.c
 *	  The databases of a replicated server: paxos.server_database, paxos.database_option, paxos.dropped_database and paxos.role_order.
 *
 * They follow from the log, also on a witness, and are part of a snapshot.  Each step is judged at its slot:
 *
 *		BEGIN			adds the row of the root, with number 0
 *		CREATE, CONVERT	adds a row, unless the number is spent, the name is taken, or there is no room
 *		READY, ALTER	changes it.  Only version 1.4 sends ALTER: options now travel like roles (roles/database_options.c)
 *		RENAME			changes the name of one that is ready, unless the name is taken
 *		ABANDON			spends the number, unless the database is ready
 *		DROP			spends the number of one that is ready
 *		PAUSE, ORDER, RELEASE	raise an epoch (roles/order.c)
 *
 * A number is random and never comes back.  So a node that has been away for any time can tell a database that has been dropped
 * from its successor of the same name, and from one that this log has never heard of.
 *
 * State: a copy in shared memory, for the sessions of other databases.  Only committed rows get there.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "storage/shmem.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"

#include "base/own_scan.h"
#include "base/places.h"
#include "base/shmem.h"
#include "replicated/own_table.h"
#include "replicated/server.h"
#include "tables/table.h"

#define DATABASES "server_database"
#define OPTIONS "database_option"
#define DROPPED "dropped_database"
#define ORDER "role_order"
#define TRANCHE "paxos databases"

/* No such command is longer. */
#define MAX_COMMAND_BYTES 16384

enum
{
	COLUMN_NUMBER,
	COLUMN_NAME,
	COLUMN_STATE,
	COLUMN_ORIGIN,
	COLUMN_OPTIONS,
	COLUMN_IS_TEMPLATE,
	COLUMN_CONNECTION_LIMIT,
	COLUMN_AWAITED,
	COLUMNS
};

typedef struct Shared
{
	bool known;
	PaxosListing listing;
	int64 pauses[PAXOS_MAX_ALL_CLUSTERS];
} Shared;

const char *const paxos_listed_states[] = {"creating", "converting", "ready"};
const char *const paxos_server_tables[] = {DATABASES, OPTIONS, DROPPED, ORDER, PAXOS_DECISION_TABLE,
										   NULL};

static Shared *shared = NULL;
static LWLock *lock = NULL;

/* Of the current transaction. */
static bool changed = false;
static PaxosListing to_publish;

bool
paxos_is_server_table(const char *name)
{
	for (int i = 0; paxos_server_tables[i] != NULL; i++)
	{
		if (strcmp(name, paxos_server_tables[i]) == 0)
			return true;
	}
	return false;
}

/* ---- rows ---- */

/* Copies of the row with this first column, or of all if it is negative. */
static List *
rows_of(const char *table, int64 number, Snapshot snapshot, TupleDesc *desc)
{
	Oid relid = paxos_internal_relid(table);
	Oid index = number < 0 ? InvalidOid : paxos_internal_relid(psprintf("%s_pkey", table));
	List *rows = NIL;
	ScanKeyData key;
	Relation rel;
	SysScanDesc scan;
	HeapTuple row;

	if (!OidIsValid(relid))
		return NIL;
	rel = table_open(relid, AccessShareLock);
	ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(number));
	scan = systable_beginscan(rel, index, OidIsValid(index), snapshot, number >= 0, &key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
		rows = lappend(rows, heap_copytuple(row));
	systable_endscan(scan);
	*desc = CreateTupleDescCopy(RelationGetDescr(rel));
	table_close(rel, AccessShareLock);
	return rows;
}

static List *
latest_rows(const char *table, int64 number, TupleDesc *desc)
{
	InvalidateCatalogSnapshot();
	return rows_of(table, number, NULL, desc);
}

/* Replaces the row with this first column; without values, deletes it. */
static void
put_row(const char *table, int64 number, Datum *values)
{
	bool nulls[COLUMNS] = {false};
	Oid index;
	Relation rel = paxos_own_table(table, psprintf("%s_pkey", table), &index);
	TupleDesc desc;
	ListCell *lc;

	foreach (lc, latest_rows(table, number, &desc))
		CatalogTupleDelete(rel, &((HeapTuple) lfirst(lc))->t_self);
	if (values != NULL)
		CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls));
	table_close(rel, NoLock);
	CommandCounterIncrement();
	changed |= strcmp(table, OPTIONS) != 0; /* sessions write those, and they are not in the copy */
}

static bool
read_database(int64 number, Datum *values)
{
	TupleDesc desc;
	List *rows = latest_rows(DATABASES, number, &desc);
	bool nulls[COLUMNS];

	if (rows != NIL)
		heap_deform_tuple(linitial(rows), desc, values, nulls);
	return rows != NIL;
}

static PaxosListedState
state_of(const Datum *values)
{
	PaxosListedState state = PAXOS_LISTED_CREATING;

	while (state < PAXOS_LISTED_READY &&
		   strcmp(TextDatumGetCString(values[COLUMN_STATE]), paxos_listed_states[state]) != 0)
		state++;
	return state;
}

PaxosEpochs
paxos_epochs_read(Snapshot snapshot)
{
	TupleDesc desc;
	List *rows =
		snapshot != NULL ? rows_of(ORDER, -1, snapshot, &desc) : latest_rows(ORDER, -1, &desc);
	Datum values[3] = {0};
	bool nulls[3];

	if (rows == NIL)
		return (PaxosEpochs){0};
	heap_deform_tuple(linitial(rows), desc, values, nulls);
	return (PaxosEpochs){DatumGetInt64(values[1]), DatumGetInt64(values[2])};
}

void
paxos_listing_read(PaxosListing *listing)
{
	TupleDesc desc;
	ListCell *lc;

	*listing = (PaxosListing){.epochs = paxos_epochs_read(NULL)};
	foreach (lc, latest_rows(DATABASES, -1, &desc))
	{
		Datum values[COLUMNS];
		bool nulls[COLUMNS];

		heap_deform_tuple(lfirst(lc), desc, values, nulls);
		if (DatumGetInt64(values[COLUMN_NUMBER]) == 0)
			listing->whole = true;
		else if (listing->n < PAXOS_MAX_PLACES)
			listing->rows[listing->n++] = (PaxosListed){
				DatumGetInt64(values[COLUMN_NUMBER]), *DatumGetName(values[COLUMN_NAME]),
				state_of(values), (px_node) DatumGetInt32(values[COLUMN_ORIGIN]),
				(uint64) DatumGetInt64(values[COLUMN_AWAITED])};
	}
}

const PaxosListed *
paxos_listed(const PaxosListing *listing, int64 number, const char *name)
{
	for (int i = 0; i < listing->n; i++)
	{
		if (listing->rows[i].number == number ||
			(name != NULL && strcmp(NameStr(listing->rows[i].name), name) == 0))
			return &listing->rows[i];
	}
	return NULL;
}

char *
paxos_listed_options(int64 number)
{
	Datum values[COLUMNS];

	return read_database(number, values) ? TextDatumGetCString(values[COLUMN_OPTIONS]) : NULL;
}

PaxosFate
paxos_fate_of(int64 number)
{
	TupleDesc desc;
	List *rows = latest_rows(DROPPED, number, &desc);
	bool isnull;

	if (rows == NIL)
		return PAXOS_NOT_GONE;
	return DatumGetBool(heap_getattr(linitial(rows), 2, desc, &isnull)) ? PAXOS_DROPPED
																		: PAXOS_ABANDONED;
}

/* ---- options ---- */

bool
paxos_listed_database_options(int64 number, PaxosDatabaseOptions *options)
{
	TupleDesc desc;
	List *rows = latest_rows(OPTIONS, number, &desc);
	Datum values[COLUMNS];
	bool nulls[COLUMNS];

	if (rows != NIL)
	{
		heap_deform_tuple(linitial(rows), desc, values, nulls);
		*options = (PaxosDatabaseOptions){DatumGetBool(values[1]), DatumGetInt32(values[2]),
										  DatumGetBool(values[3])};
		return true;
	}
	if (number == 0 || !read_database(number, values))
		return false;
	*options = (PaxosDatabaseOptions){DatumGetBool(values[COLUMN_IS_TEMPLATE]),
									  DatumGetInt32(values[COLUMN_CONNECTION_LIMIT]), true};
	return true;
}

/* DROP leaves the row of its database to this, because it must not wait for a session that is writing one. */
void
paxos_listed_alter(int64 number, PaxosDatabaseOptions options)
{
	TupleDesc desc;
	ListCell *lc;

	put_row(OPTIONS, number,
			(Datum[]){Int64GetDatum(number), BoolGetDatum(options.is_template),
					  Int32GetDatum(options.connection_limit),
					  BoolGetDatum(options.allows_connections)});
	foreach (lc, latest_rows(OPTIONS, -1, &desc))
	{
		bool isnull;
		int64 other = DatumGetInt64(heap_getattr(lfirst(lc), 1, desc, &isnull));

		if (paxos_fate_of(other) != PAXOS_NOT_GONE)
			put_row(OPTIONS, other, NULL);
	}
}

/* ---- at the slot ---- */

static bool
add(const PaxosServerOp *op, const char *state, px_node origin)
{
	PaxosListing listing;
	Datum values[COLUMNS] = {
		Int64GetDatum(op->number),           DirectFunctionCall1(namein, CStringGetDatum(op->name)),
		CStringGetTextDatum(state),          Int32GetDatum(origin),
		CStringGetTextDatum(op->options),    BoolGetDatum(op->is_template),
		Int32GetDatum(op->connection_limit), Int64GetDatum(0)};

	paxos_listing_read(&listing);
	if (op->step == PAXOS_SERVER_BEGIN ? listing.whole || op->number != 0
									   : !listing.whole || listing.n >= op->room ||
											 paxos_fate_of(op->number) != PAXOS_NOT_GONE ||
											 paxos_listed(&listing, op->number, op->name) != NULL)
		return false;
	put_row(DATABASES, op->number, values);
	return true;
}

static bool
spend(int64 number, bool by_user)
{
	Datum values[COLUMNS];
	bool ready = read_database(number, values) && state_of(values) == PAXOS_LISTED_READY;

	if (ready != by_user || paxos_fate_of(number) != PAXOS_NOT_GONE)
		return false;
	put_row(DATABASES, number, NULL);
	put_row(DROPPED, number, (Datum[]){Int64GetDatum(number), BoolGetDatum(by_user)});
	return true;
}

static bool
set_column(int64 number, int column, Datum value)
{
	Datum values[COLUMNS];

	if (!read_database(number, values))
		return false;
	values[column] = value;
	put_row(DATABASES, number, values);
	return true;
}

static bool
rename_database(const PaxosServerOp *op)
{
	PaxosListing listing;
	const PaxosListed *row;

	paxos_listing_read(&listing);
	row = paxos_listed(&listing, op->number, NULL);
	return row != NULL && row->state == PAXOS_LISTED_READY &&
		   paxos_listed(&listing, 0, op->name) == NULL &&
		   set_column(op->number, COLUMN_NAME,
					  DirectFunctionCall1(namein, CStringGetDatum(op->name)));
}

static bool
raise_epoch(const PaxosServerOp *op)
{
	PaxosEpochs epochs = paxos_epochs_read(NULL);

	if (op->number <= epochs.released || op->number < epochs.announced)
		return false;
	for (int i = 0; i < op->n_awaited; i++)
		(void) set_column(Max((int64) op->awaited[2 * i], 1), COLUMN_AWAITED,
						  Int64GetDatum((int64) op->awaited[2 * i + 1]));
	if (op->step == PAXOS_SERVER_RELEASE)
		epochs.released = op->number;
	else
		epochs.announced = op->number;
	put_row(ORDER, 0,
			(Datum[]){Int64GetDatum(0), Int64GetDatum(epochs.announced),
					  Int64GetDatum(epochs.released)});
	return true;
}

bool
paxos_server_apply(const PaxosServerOp *op, px_node origin)
{
	switch (op->step)
	{
		case PAXOS_SERVER_BEGIN:
			return add(op, "root", origin);
		case PAXOS_SERVER_CREATE:
			return add(op, paxos_listed_states[PAXOS_LISTED_CREATING], origin);
		case PAXOS_SERVER_CONVERT:
			return add(op, paxos_listed_states[PAXOS_LISTED_CONVERTING], origin);
		case PAXOS_SERVER_READY:
			return set_column(op->number, COLUMN_STATE,
							  CStringGetTextDatum(paxos_listed_states[PAXOS_LISTED_READY]));
		case PAXOS_SERVER_ALTER:
			return set_column(op->number, COLUMN_IS_TEMPLATE, BoolGetDatum(op->is_template)) &&
				   set_column(op->number, COLUMN_CONNECTION_LIMIT,
							  Int32GetDatum(op->connection_limit));
		case PAXOS_SERVER_RENAME:
			return rename_database(op);
		case PAXOS_SERVER_ABANDON:
		case PAXOS_SERVER_DROP:
			return spend(op->number, op->step == PAXOS_SERVER_DROP);
		case PAXOS_SERVER_PAUSE:
		case PAXOS_SERVER_ORDER:
		case PAXOS_SERVER_RELEASE:
			break;
	}
	return raise_epoch(op);
}

void
paxos_server_apply_on_witness(const char *bytes, Size len, px_node origin)
{
	PaxosCommand command;

	if (len >= 2 && len <= MAX_COMMAND_BYTES && !paxos_command_says_keyed(bytes, len) &&
		paxos_command_decode(bytes, len, &command) && command.kind == PAXOS_COMMAND_SERVER)
		(void) paxos_server_apply(&command.u.server, origin);
}

void
paxos_server_clear(void)
{
	for (int i = 0; paxos_server_tables[i] != NULL; i++)
		paxos_own_table_clear(paxos_server_tables[i]);
	changed = true;
}

/* ---- the copy ---- */

void
paxos_listing_shmem_request(void)
{
	RequestAddinShmemSpace(sizeof(Shared));
	RequestNamedLWLockTranche(TRANCHE, 1);
}

void
paxos_listing_shmem_init(void)
{
	bool found;

	shared = ShmemInitStruct("paxos databases", sizeof(Shared), &found);
	lock = &GetNamedLWLockTranche(TRANCHE)->lock;
	if (!found)
		memset(shared, 0, sizeof(Shared));
}

bool
paxos_listing_copy(PaxosListing *listing)
{
	bool known;

	LWLockAcquire(lock, LW_SHARED);
	known = shared->known;
	*listing = shared->listing;
	LWLockRelease(lock);
	return known;
}

bool
paxos_server_is_whole(void)
{
	return shared != NULL && *(volatile bool *) &shared->listing.whole;
}

bool
paxos_place_is_misnamed(int cluster)
{
	PaxosDatabasePlace place;
	const PaxosListed *row;
	bool differs;

	if (!paxos_place_get(cluster, &place))
		return false;
	LWLockAcquire(lock, LW_SHARED);
	row = paxos_listed(&shared->listing, place.number, NULL);
	differs = row != NULL && strcmp(NameStr(row->name), NameStr(place.name)) != 0;
	LWLockRelease(lock);
	return differs;
}

int64
paxos_ddl_pause_of(int cluster)
{
	int64 pause_at;

	LWLockAcquire(lock, LW_SHARED);
	pause_at = shared->pauses[cluster];
	LWLockRelease(lock);
	return pause_at;
}

void
paxos_listing_changed(void)
{
	changed = true;
}

void
paxos_replicated_server_before_commit(void)
{
	if (changed)
		paxos_listing_read(&to_publish);
}

static void
publish(bool unless_known)
{
	LWLockAcquire(lock, LW_EXCLUSIVE);
	if (paxos_cluster != PAXOS_ROOT)
		shared->pauses[paxos_cluster] = to_publish.epochs.announced;
	else if (!unless_known || !shared->known)
		shared->listing = to_publish;
	shared->known |= paxos_cluster == PAXOS_ROOT;
	LWLockRelease(lock);
}

void
paxos_replicated_server_at_outcome(bool committed)
{
	if (changed && committed)
	{
		publish(false);
		paxos_wake_launcher();
	}
	changed = false;
}

void
paxos_listing_publish_first(void)
{
	paxos_listing_read(&to_publish);
	publish(true);
}
