/*
 * trial.h
 *	  Whether the server would start with a value (config/trial.c).
 */
#ifndef PAXOS_CONFIG_TRIAL_H
#define PAXOS_CONFIG_TRIAL_H

/* The value of setting 'asked' after ALTER SYSTEM and a restart, or an error.  A null value is RESET.  For a superuser. */
extern char *paxos_try_setting(const char *name, const char *value, const char *asked);

#endif /* PAXOS_CONFIG_TRIAL_H */
