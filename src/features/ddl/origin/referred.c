/*
 * referred.c
 *	  Before a transaction with definitions is proposed: is all that they refer to still as it was when
 *	  they were made?
 *
 * Some changes of other nodes end nobody who merely refers to an object (GRANT, REVOKE, CREATE INDEX).
 * A definition that was made before them would be carried out on a newer state elsewhere.
 *
 * State: whether the transaction depends on all definitions.
 */
#include "postgres.h"

#include "storage/proc.h"
#include "utils/inval.h"

#include "base/compat.h"
#include "base/error.h"
#include "command/command.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/referred.h"
#include "gate/index_code.h"
#include "privileges/step_role.h"
#include "replicated/turn.h"
#include "session/wait.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/capture.h"

/* The last DDL that this node had applied when that transaction came to depend on all definitions. */
static px_slot all_as_of = 0;
static LocalTransactionId all_in = InvalidLocalTransactionId;

/* DDL is announced before it commits. */
px_slot
paxos_define_last_visible(void)
{
	px_slot defined = paxos_queue_defined();
	px_slot applied = paxos_turn_base();

	AcceptInvalidationMessages();
	return Min(defined, applied);
}

void
paxos_define_depends_on_all(px_slot defined)
{
	if (all_in != PaxosMyTransaction())
		all_as_of = defined;
	all_in = PaxosMyTransaction();
}

/* What a definition refers to, and the number of the change by which it was found. */
typedef struct Referred
{
	bool table;
	int64 id;
	int64 altered;
} Referred;

static int
compare(const void *a, const void *b)
{
	const Referred *x = a;
	const Referred *y = b;

	if (x->table != y->table)
		return x->table ? 1 : -1;
	if (x->id != y->id)
		return x->id < y->id ? -1 : 1;
	return x->altered < y->altered ? -1 : x->altered > y->altered;
}

/* What the transaction itself has changed, or dropped, nobody else could. */
static bool
has_changed(const Referred *r)
{
	ObjectAddress object;
	int64 altered = r->altered;

	if (r->table)
	{
		if (OidIsValid(paxos_table_relid(r->id)))
			altered = paxos_table_altered(r->id);
	}
	else
		(void) paxos_object_of_id(r->id, &object, &altered);
	return altered != r->altered && !paxos_number_is_open(altered);
}

static void
refer(Referred *all, int *n, bool table, int64 id, int64 altered)
{
	if (!paxos_number_is_open(id) && !paxos_number_is_open(altered))
		all[(*n)++] = (Referred){table, id, altered};
}

static void
refer_to_all(Referred *all, int *n, const PaxosDdlOp *op)
{
	for (int i = 0; op->altered != NULL && i < op->n_tables; i++)
		refer(all, n, true, op->table_ids[i], op->altered[i]);
	for (int i = 0; i < op->n_objects; i++)
		refer(all, n, false, op->object_ids[i], op->objects_altered[i]);
}

/* A table that uses a type within another one has taken no lock on it.  Other nodes would find the step outdated. */
static bool
has_new_table(const PaxosDdlOp *op)
{
	ObjectAddress type;
	int64 altered;
	ListCell *lc;

	if (op->kind != PAXOS_DDL_ALTER_OBJECT || (op->flags & PAXOS_DDL_VALUES) == 0 ||
		!paxos_object_of_id(op->object_ids[0], &type, &altered))
		return false;
	foreach (lc, paxos_object_tables(&type))
	{
		int64 id = *(int64 *) lfirst(lc);
		bool is_known = paxos_number_is_open(id) || paxos_number_is_open(paxos_table_altered(id));

		for (int i = 0; i < op->n_tables; i++)
			is_known = is_known || op->table_ids[i] == id;
		if (!is_known)
			return true;
	}
	return false;
}

static void
report_conflict(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not serialize access due to a concurrent change on another "
					"node"),
			 errdetail("It has changed an object that the DDL of this transaction refers to."),
			 errhint("The transaction might succeed if retried.")));
}

void
paxos_define_check_types(const PaxosCapture *set)
{
	int64 defined = PaxosTableId(paxos_queue_defined(), 0);

	for (int i = 0; i < set->n_steps; i++)
	{
		const PaxosCaptureStep *s = &set->steps[i];

		if ((s->name_parts == NULL || defined >= s->name_parts->unseen) &&
			has_new_table(&s->step.ddl))
			report_conflict();
	}
}

static void
check_steps(const PaxosCapture *set)
{
	Referred *all;
	int room = 0;
	int n = 0;
	bool changed = all_in == PaxosMyTransaction() && paxos_queue_defined() != all_as_of;

	for (int i = 0; i < set->n_steps; i++)
	{
		const PaxosCaptureStep *s = &set->steps[i];

		room += s->step.ddl.n_tables + s->step.ddl.n_objects;
		if (s->name_parts != NULL)
			room += s->name_parts->n_tables + s->name_parts->n_objects;
	}
	all = palloc(sizeof(Referred) * Max(room, 1));
	for (int i = 0; i < set->n_steps; i++)
	{
		refer_to_all(all, &n, &set->steps[i].step.ddl);
		if (set->steps[i].name_parts != NULL)
			refer_to_all(all, &n, set->steps[i].name_parts);
	}
	qsort(all, n, sizeof(Referred), compare);
	for (int i = 0; i < n && !changed; i++)
	{
		if (i > 0 && all[i].table == all[i - 1].table && all[i].id == all[i - 1].id)
			changed = all[i].altered != all[i - 1].altered;
		else
			changed = has_changed(&all[i]);
	}
	pfree(all);
	for (int i = 0; i < set->n_steps && !changed; i++)
	{
		const PaxosCaptureStep *s = &set->steps[i];

		changed = paxos_step_role_has_lost(s->role) ||
				  (s->name_parts != NULL && paxos_step_last_change(s) >= s->name_parts->unseen);
	}
	if (changed || !paxos_loadable_still() || paxos_code_changed_concurrently())
		report_conflict();
	paxos_define_check_types(set);
}

void
paxos_define_check(void)
{
	const PaxosCapture *set = paxos_capture_current();

	if (set->n_steps > 0)
		check_steps(set);
}

int64
paxos_step_last_change(const PaxosCaptureStep *step)
{
	int64 of_text = paxos_resolution_last_change(&step->step.ddl);
	int64 of_rebuilt =
		step->rebuilt_calls != NULL ? paxos_overloads_last_change(step->rebuilt_calls) : 0;

	return Max(of_text, of_rebuilt);
}
