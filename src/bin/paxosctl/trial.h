/*
 * trial.h
 *	  Whether the server could start again.
 */
#ifndef PAXOSCTL_TRIAL_H
#define PAXOSCTL_TRIAL_H

/* These exit if it could not, and need the data directory. */
extern void check_library_loads(void);
extern void check_list_of_libraries(void);
extern void check_settings_are_valid(void);

#endif /* PAXOSCTL_TRIAL_H */
