/*
 * t_failure.c
 *	  Deciding that a command which no member can apply has failed (protocol.md § 6.3).
 */
#include "px_failure.h"
#include "unit.h"

#define SLOT 5
#define ERROR 7

static const px_config three = {.n_members = 3, .members = {{1, true}, {2, true}, {3, true}}};

/* Node 1 fails; nodes 2 and 3 report. */
static px_failure self;
static px_report reports[2];
static uint32_t error;
static px_node who;

static void
scene(bool promised, px_stance second, px_stance third)
{
	px_stance stances[2] = {second, third};

	self = (px_failure){.self = 1, .error = ERROR, .promised = promised};
	for (int i = 0; i < 2; i++)
		reports[i] = (px_report){.node = (px_node) (i + 2),
								 .elector = true,
								 .answered = stances[i] != PX_STANCE_UNKNOWN,
								 .stance = stances[i],
								 .error = ERROR};
}

static px_failure_step
next(void)
{
	return px_failure_next(&self, reports, 2, &error);
}

static px_order_result
order(void)
{
	return px_failure_order(&self, reports, 2, &three, &error, &who);
}

static void
test_stance(void)
{
	px_failure_status s = {.durable = SLOT - 1, .applied = SLOT - 1};

	is(px_failure_stance(&s, SLOT), PX_STANCE_PENDING, "a node has not tried");
	s.failing = true;
	is(px_failure_stance(&s, SLOT), PX_STANCE_FAILING, "a failure is no promise");
	s.promised_earlier = true;
	is(px_failure_stance(&s, SLOT), PX_STANCE_EARLIER, "nor is a promise for another command");
	s.record = PX_RECORD_PROMISED;
	is(px_failure_stance(&s, SLOT), PX_STANCE_PROMISED, "a record is");

	s = (px_failure_status){.durable = SLOT - 1, .applied = SLOT};
	is(px_failure_stance(&s, SLOT), PX_STANCE_UNFLUSHED, "a crash could undo a commit");
	s.durable = SLOT;
	is(px_failure_stance(&s, SLOT), PX_STANCE_APPLIED, "until it is flushed");
	s.truncated = SLOT;
	is(px_failure_stance(&s, SLOT), PX_STANCE_PASSED, "a truncated slot says nothing");
	s.record = PX_RECORD_FAILED;
	is(px_failure_stance(&s, SLOT), PX_STANCE_FAILED, "its record does");
	s.record = PX_RECORD_SETTLED;
	is(px_failure_stance(&s, SLOT), PX_STANCE_ORDERED, "so does an order");
	s.record = PX_RECORD_OVERRULED;
	is(px_failure_stance(&s, SLOT), PX_STANCE_OVERRULED, "which wrong tables do not confirm");
	s.witness = true;
	is(px_failure_stance(&s, SLOT), PX_STANCE_WITNESS, "a witness has applied nothing");
}

static void
test_records(void)
{
	ok(!px_record_expired(PX_RECORD_FAILED, SLOT, SLOT - 1), "a record stays with its slot");
	ok(px_record_expired(PX_RECORD_FAILED, SLOT, SLOT), "and goes with it");
	ok(!px_record_expired(PX_RECORD_SETTLED, SLOT, SLOT), "an order stays for good");
	is(px_failure_lost_up_to(SLOT - 1, SLOT + 9, false), SLOT + 9,
	   "a crash may lose the whole log");
	is(px_failure_lost_up_to(SLOT - 1, SLOT + 9, true), SLOT - 1, "but nothing after a promise");
	is(px_failure_told(PX_RECORD_PROMISED, SLOT, SLOT - 1), PX_RECORD_ORDERED,
	   "an order is followed");
	is(px_failure_told(PX_RECORD_NONE, SLOT, SLOT), PX_RECORD_OVERRULED, "or comes too late");
	is(px_failure_told(PX_RECORD_PROMISED, SLOT, SLOT), PX_RECORD_OVERRULED,
	   "after a snapshot, too");
	is(px_failure_told(PX_RECORD_FAILED, SLOT, SLOT), PX_RECORD_ORDERED,
	   "unless the command failed");
	is(px_failure_told(PX_RECORD_SETTLED, SLOT, SLOT), PX_RECORD_SETTLED, "twice is as once");
}

static void
test_promise(void)
{
	scene(false, PX_STANCE_PENDING, PX_STANCE_UNKNOWN);
	is(next(), PX_FAILURE_PROMISE, "a node that fails promises");
	self.of_machine = true;
	is(next(), PX_FAILURE_RETRY, "not for an error of the machine");
	scene(false, PX_STANCE_PROMISED, PX_STANCE_PROMISED);
	self.may_have_applied = true;
	is(next(), PX_FAILURE_RETRY, "nor if it may have applied the command before a crash");
	scene(false, PX_STANCE_UNFLUSHED, PX_STANCE_PROMISED);
	is(next(), PX_FAILURE_RETRY, "nor if another has just applied it");
	scene(false, PX_STANCE_UNKNOWN, PX_STANCE_PROMISED);
	self.applied_elsewhere = true;
	is(next(), PX_FAILURE_RETRY, "or was seen to");
	scene(false, PX_STANCE_PASSED, PX_STANCE_PROMISED);
	is(next(), PX_FAILURE_BEHIND, "it is left behind by one that is past the slot");
}

static void
test_decision(void)
{
	scene(true, PX_STANCE_PROMISED, PX_STANCE_PROMISED);
	ok(next() == PX_FAILURE_FAIL && error == ERROR, "all promises fail the command");
	reports[1].error++;
	ok(next() == PX_FAILURE_FAIL && error == PX_ERROR_MIXED, "different errors make one result");
	scene(true, PX_STANCE_PROMISED, PX_STANCE_FAILING);
	is(next(), PX_FAILURE_WAIT, "a member that keeps trying may succeed");
	scene(true, PX_STANCE_PROMISED, PX_STANCE_UNKNOWN);
	is(next(), PX_FAILURE_WAIT, "one that is away may have");
	reports[1].elector = false;
	is(next(), PX_FAILURE_FAIL, "one that joined later has no say");
	scene(true, PX_STANCE_PROMISED, PX_STANCE_WITNESS);
	is(next(), PX_FAILURE_FAIL, "nor has a witness");
	self.set_origin = 3;
	is(next(), PX_FAILURE_WAIT, "unless it was the origin of the write set");

	scene(true, PX_STANCE_EARLIER, PX_STANCE_EARLIER);
	reports[0].earlier = 1;
	ok(next() == PX_FAILURE_JOIN && px_failure_earliest(reports, 2) == &reports[1],
	   "of different commands the first is failed");
	scene(true, PX_STANCE_EARLIER, PX_STANCE_PENDING);
	is(next(), PX_FAILURE_WAIT, "only when nobody can apply the slot");

	scene(true, PX_STANCE_APPLIED, PX_STANCE_PASSED);
	is(next(), PX_FAILURE_RELEASE, "a durable success releases a promise");
	scene(true, PX_STANCE_UNFLUSHED, PX_STANCE_PROMISED);
	is(next(), PX_FAILURE_WAIT, "one that a crash could undo does not");
	scene(true, PX_STANCE_PASSED, PX_STANCE_PROMISED);
	is(next(), PX_FAILURE_SNAPSHOT, "nor an outcome that is forgotten");
	scene(true, PX_STANCE_APPLIED, PX_STANCE_ORDERED);
	is(next(), PX_FAILURE_FOLLOW, "an order outranks a success");
	scene(false, PX_STANCE_UNKNOWN, PX_STANCE_FAILED);
	reports[1].error++;
	ok(next() == PX_FAILURE_FAIL && error == ERROR + 1, "a decision is taken over with its result");
}

static void
test_order(void)
{
	scene(false, PX_STANCE_FAILING, PX_STANCE_UNKNOWN);
	ok(order() == PX_ORDER_TAKEN && error == ERROR, "an order needs no promises");
	self.set_origin = 1;
	is(order(), PX_ORDER_WRITE_SET, "but for that of the origin of a write set");
	self.promised = true;
	is(order(), PX_ORDER_TAKEN, "which may be this node");
	self.set_origin = 3;
	ok(order() == PX_ORDER_WRITE_SET && who == 3, "or be away");

	scene(true, PX_STANCE_UNKNOWN, PX_STANCE_WITNESS);
	is(order(), PX_ORDER_TAKEN, "a witness makes a majority");
	reports[1].answered = false;
	is(order(), PX_ORDER_NO_MAJORITY, "if it answers");

	scene(true, PX_STANCE_PROMISED, PX_STANCE_UNFLUSHED);
	ok(order() == PX_ORDER_APPLIED && who == 3, "no order against a member that has applied it");
	reports[1].overruled = true;
	is(order(), PX_ORDER_TAKEN, "unless its tables count for nothing");
	scene(true, PX_STANCE_PENDING, PX_STANCE_PROMISED);
	ok(order() == PX_ORDER_PENDING && who == 2, "nor before a member that answers has tried");
}

void
run_tests(void)
{
	test_stance();
	test_records();
	test_promise();
	test_decision();
	test_order();
}
