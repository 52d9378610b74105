/*
 * digest.c
 *	  What a command did and answered, folded into the running digest: that is how nodes find out
 *	  that one of them did something else.
 *
 * No state.
 */
#include "postgres.h"

#include "apply/digest.h"
#include "base/digest.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"

/* What a set says of tables and rows.  Its parts were folded in at their slots. */
static uint64
fold_set(uint64 digest, const PaxosWriteSet *set)
{
	for (int i = 0; i < set->n_steps; i++)
		digest = set->steps[i].defines ? paxos_digest_text(digest, set->steps[i].ddl.sql)
									   : fold_set(digest, &set->steps[i].rows);
	for (int i = 0; i < set->n_tables; i++)
	{
		digest = paxos_digest_fold(digest, (uint64) set->tables[i].table_id);
		digest = paxos_digest_fold(digest, set->tables[i].hold);
	}
	for (int i = 0; i < set->n_rows; i++)
	{
		const PaxosSetRow *row = &set->rows[i];

		if (row->table != PAXOS_NO_TABLE)
			digest = paxos_digest_fold(digest, (uint64) set->tables[row->table].table_id);
		for (int j = 0; j < row->n_key; j++)
			digest = paxos_digest_text(digest, row->key[j].text);
		for (int j = 0; j < row->n_row; j++)
			digest = paxos_digest_text(digest, row->row[j].isnull ? NULL : row->row[j].text);
	}
	return digest;
}

/*
 * What a command did and answered.  Of a failure at most its SQLSTATE: texts differ
 * between versions.  The row before is folded where it vanishes; elsewhere the
 * row after has every column that was kept.  NULL: a command that cannot be read, which fails.
 */
uint64
paxos_digest_command(uint64 digest, const PaxosCommand *command, const PaxosCommandResult *r)
{
	int kind = command == NULL                        ? 0
			   : command->kind == PAXOS_COMMAND_KEYED ? (int) command->u.keyed.verb
			   : command->kind == PAXOS_COMMAND_DDL   ? 0x10 + (int) command->u.ddl.kind
			   : command->kind == PAXOS_COMMAND_LIST  ? 0x30
			   : command->kind == PAXOS_COMMAND_SET   ? 0x40
			   : command->kind == PAXOS_COMMAND_TXN   ? 0x50
			   : command->kind == PAXOS_COMMAND_PART  ? 0x41
													  : 0x20;

	/* Rows can fail in several indexes, whose order differs between nodes. */
	int sqlstate = command != NULL && command->version >= PAXOS_VERSION_1_2 ? 0 : r->sqlstate;

	digest = paxos_digest_fold(digest, (uint64) kind | (uint64) r->failed << 8 |
										   (uint64) r->applied << 9 | (uint64) r->existed << 10 |
										   (uint64) r->replayed << 11 |
										   (uint64) (uint32) sqlstate << 32);
	digest = paxos_digest_fold(digest, (uint64) r->table_id);
	digest = paxos_digest_fold(digest, r->decided_at);
	if (r->failed || command == NULL)
		return digest;
	if (command->kind == PAXOS_COMMAND_DDL)
		return paxos_digest_text(digest, command->u.ddl.sql);
	for (int i = 0; i < r->n_parts; i++)
	{
		const PaxosResultPart *part = &r->parts[i];

		digest =
			paxos_digest_fold(digest, (uint64) part->applied << 9 | (uint64) part->existed << 10);
		digest = paxos_digest_text(digest, part->current != NULL ? part->current : part->previous);
	}
	if (command->kind == PAXOS_COMMAND_SET || command->kind == PAXOS_COMMAND_PREPARE)
		return fold_set(digest, &command->u.set);
	if (command->kind == PAXOS_COMMAND_PART)
		return fold_set(paxos_digest_fold(digest, command->u.part.number), &command->u.part.body);
	return paxos_digest_text(digest, r->current != NULL ? r->current : r->previous);
}
