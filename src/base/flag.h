/*
 * flag.h
 *	  Sets a flag or a counter for the duration of a statement, and restores it after an error, too.
 */
#ifndef PAXOS_BASE_FLAG_H
#define PAXOS_BASE_FLAG_H

#define PAXOS_WITH_FLAG(flag, value, statement) \
	do                                          \
	{                                           \
		bool flag_before = (flag);              \
                                                \
		(flag) = (value);                       \
		PG_TRY();                               \
		{                                       \
			statement;                          \
		}                                       \
		PG_FINALLY();                           \
		{                                       \
			(flag) = flag_before;               \
		}                                       \
		PG_END_TRY();                           \
	} while (0)

/* After an error, 'on_error' runs at the outer depth.  It may change the error, or raise another. */
#define PAXOS_NESTED(depth, statement, on_error) \
	do                                           \
	{                                            \
		(depth)++;                               \
		PG_TRY();                                \
		{                                        \
			statement;                           \
		}                                        \
		PG_CATCH();                              \
		{                                        \
			(depth)--;                           \
			on_error;                            \
			PG_RE_THROW();                       \
		}                                        \
		PG_END_TRY();                            \
		(depth)--;                               \
	} while (0)

#endif /* PAXOS_BASE_FLAG_H */
