/*
 * stage.h
 *	  How far "run" has come with a volume.
 */
#ifndef PAXOSCTL_STAGE_H
#define PAXOSCTL_STAGE_H

/* The peers and the probes read the stage's name from this setting.  It is empty or missing for STAGE_OPEN. */
#define STAGE_SETTING "paxosctl.stage"

typedef enum Stage
{
	STAGE_NEW,      /* in no cluster, and has only what the initialization has made */
	STAGE_EXISTING, /* in no cluster, and may have a user's data */
	STAGE_FORMING,  /* forms the cluster, and replicates its databases */
	STAGE_JOINING,  /* waits for the data, and until a majority of the peers votes */
	STAGE_OPEN      /* clients may write */
} Stage;

extern const char *stage_name(Stage stage);

/* These work in the data directory.  A running server must be reloaded afterwards. */
extern Stage read_stage(void);
extern void write_stage(Stage stage);

#endif /* PAXOSCTL_STAGE_H */
