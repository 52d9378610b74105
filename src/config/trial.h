/*
 * trial.h
 *	  Whether the server would start with a value (config/trial.c).
 */
#ifndef PAXOS_CONFIG_TRIAL_H
#define PAXOS_CONFIG_TRIAL_H

/*
 * The value that the setting 'asked' would have after ALTER SYSTEM and a restart.  A 'value' of NULL is a reset.
 * Raises an error if PostgreSQL objects.  For shared_memory_size, it also loads its libraries and compares its settings.
 */
extern char *paxos_setting_try(const char *name, const char *value, const char *asked);

#endif /* PAXOS_CONFIG_TRIAL_H */
