/*
 * t_journal.c
 *	  Which entries the journal takes, and which of its records count after a crash (architecture.md, "The journal").
 */
#include "px_journal.h"
#include "px_value.h"
#include "unit.h"

#define TABLE_END 9
#define BEGAN_US 1000
#define VALUE_BYTES PX_VALUE_HEADER_BYTES

static const px_journal_limits roomy = {
	.entries = 8, .bytes = 8 * VALUE_BYTES, .record_bytes = 3 * VALUE_BYTES, .old_us = 200};

static px_bytes
value_of(px_value_kind kind)
{
	static uint8_t buffers[2][2 * VALUE_BYTES];
	px_value_writer w;

	px_value_begin(&w, buffers[kind == PX_VALUE_CONFIG], sizeof(buffers[0]), kind, 0);
	return px_value_end(&w);
}

static px_entry *
noops(px_slot first)
{
	static px_entry entries[PX_MAX_WINDOW];

	for (int i = 0; i < PX_MAX_WINDOW; i++)
		entries[i] = (px_entry){.slot = first + i, .ballot = 1, .value = value_of(PX_VALUE_NOOP)};
	return entries;
}

static bool
takes(const px_journal *j, const px_journal_limits *limits, px_slot first, uint16_t n, px_usec now)
{
	return px_journal_takes(j, limits, &(px_acceptor_todo){.store = n}, noops(first), TABLE_END,
							now);
}

static void
test_first_record(void)
{
	const px_journal none = {0};
	px_acceptor_todo todo = {.store = 2, .persist_state = true};
	px_entry *entries;

	ok(takes(&none, &roomy, TABLE_END + 1, 3, BEGAN_US), "it takes the slots behind the table");
	ok(takes(&none, &roomy, TABLE_END + 5, 1, BEGAN_US), "or behind a gap");
	ok(!takes(&none, &roomy, TABLE_END, 2, BEGAN_US), "none that the table has had");
	ok(!takes(&none, &roomy, TABLE_END + 1, 4, BEGAN_US), "no large Accept");
	ok(!takes(&none, &roomy, TABLE_END + 1, 0, BEGAN_US), "no empty one");
	entries = noops(TABLE_END + 1);
	ok(!px_journal_takes(&none, &roomy, &todo, entries, TABLE_END, BEGAN_US),
	   "none that changes the acceptor's row");
	todo.persist_state = false;
	entries[1].value = value_of(PX_VALUE_CONFIG);
	ok(!px_journal_takes(&none, &roomy, &todo, entries, TABLE_END, BEGAN_US), "no configuration");
	ok(!px_journal_moves_with_cut(&none, TABLE_END), "a cut does not concern an empty journal");
}

static void
test_run(void)
{
	px_journal j = {0};
	px_journal_limits few = roomy;
	px_journal_limits small = roomy;

	px_journal_add(&j, noops(10), 3, BEGAN_US);
	px_journal_add(&j, noops(13), 2, BEGAN_US + 100);
	ok(takes(&j, &roomy, 15, 3, BEGAN_US + 199),
	   "a run goes on with the next slot, up to its limits");
	ok(!takes(&j, &roomy, 14, 1, BEGAN_US + 100), "it replaces none");
	ok(!takes(&j, &roomy, 16, 1, BEGAN_US + 100), "and has no gap");
	ok(!takes(&j, &roomy, 15, 1, BEGAN_US + 200), "its age is that of its first entry");
	few.entries--;
	ok(!takes(&j, &few, 15, 3, BEGAN_US + 100), "it has room for so many entries");
	small.bytes--;
	ok(!takes(&j, &small, 15, 3, BEGAN_US + 100), "and so many bytes");
	ok(!px_journal_moves_with_cut(&j, 9), "a cut below it leaves it alone");
	ok(px_journal_moves_with_cut(&j, 10), "one that reaches it takes it to the table");
}

static void
test_recovery(void)
{
	const px_bytes values[] = {value_of(PX_VALUE_NOOP), value_of(PX_VALUE_NOOP)};

	/* The younger run has overwritten the beginning of the older one. */
	const px_journal_record file[] = {
		{.base = 20, .first = 20, .ballot = 7, .n = 2, .values = values},
		{.base = 20, .first = 22, .ballot = 7, .n = 1, .values = values},
		{.base = 20, .first = 23, .ballot = 8, .n = 2, .values = values},
		{.base = 10, .first = 17, .ballot = 6, .n = 2, .values = values}};
	const px_journal_record damaged[] = {file[2], file[3], file[0]};
	px_entry e[PX_JOURNAL_ENTRIES];

	is(px_journal_recover(file, 4, 18, 18, e), 5, "the youngest run counts");
	ok(e[0].slot == 20 && e[0].ballot == 7 && e[4].slot == 24 && e[4].ballot == 8 &&
		   e[4].value.len == VALUE_BYTES,
	   "with its slots, ballots and values");
	is(px_journal_recover(file, 4, 20, 18, e), 0, "unless the table has come as far as its base");
	is(px_journal_recover(NULL, 0, 18, 18, e), 0, "no file, no entries");

	is(px_journal_recover(damaged, 3, 19, 18, e), 5, "a record before a good one is damaged");
	ok(e[2].slot == 22 && e[2].value.len == 0 && e[3].value.len == VALUE_BYTES,
	   "its entry is there, without a value");
	is(px_journal_recover(file, 2, 19, 23, e), 4,
	   "so is one behind the last record that was applied");
	ok(e[3].slot == 23 && e[3].value.len == 0, "for it was in the log");
	is(px_journal_recover(NULL, 0, 18, 20, e), 2, "also where there is no file");
	ok(e[0].slot == 19 && e[1].slot == 20 && e[1].value.len == 0, "they follow the table");
	is(px_journal_recover(NULL, 0, 18, 100000, e), PX_JOURNAL_ENTRIES, "as many as it can hold");
}

void
run_tests(void)
{
	test_first_record();
	test_run();
	test_recovery();
}
