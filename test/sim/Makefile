# The simulator: plain C23, no PostgreSQL.
#
#	make			build ./sim
#	make check		the standard set of seeds, with coverage
#	make soak SEEDS=A..B	other seeds
#	make check-san	a smaller set under the address and undefined-behaviour sanitizers

CC ?= cc
CORE = ../../src/core
HISTORY = ../history
SIM_CFLAGS = -std=c2x -D_POSIX_C_SOURCE=200809L -Wall -Wextra -Werror -O2 -g -I$(CORE) -I$(HISTORY)
SAN = -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer

SRC = $(wildcard sim_*.c) $(wildcard $(CORE)/px_*.c) ../unit/px_invariants.c \
	$(HISTORY)/cycle.c $(filter-out %/hist_main.c,$(wildcard $(HISTORY)/hist*.c))
HDR = sim.h sim_set.h ../unit/px_invariants.h ../lib/any_message.h $(wildcard $(CORE)/*.h $(HISTORY)/*.h)

# The standard set: what two idle cores do in about a minute.
SEEDS ?= 1..12000
SAN_SEEDS ?= 1..400
JOBS ?= 2

all: sim sessions failures sequences locks availability workers missed_ddl prepared

sim: $(SRC) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(SRC)

sim-san: $(SRC) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(SRC)

# Sessions with a time to live, in a world of their own.
sessions: sessions.c $(CORE)/px_keeper.c $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ sessions.c $(CORE)/px_keeper.c

sessions-san: sessions.c $(CORE)/px_keeper.c $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ sessions.c $(CORE)/px_keeper.c

# Commands that cannot be applied, in another.
FAILURES = failures.c $(CORE)/px_failure.c $(CORE)/px_quorum.c

failures: $(FAILURES) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(FAILURES)

failures-san: $(FAILURES) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(FAILURES)

# Cluster-wide row locks, in a third.
LOCKS = locks.c $(wildcard $(CORE)/px_lock_*.c) $(CORE)/px_fitness.c $(CORE)/px_quorum.c $(CORE)/px_table.c $(CORE)/px_window.c

locks: $(LOCKS) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(LOCKS)

locks-san: $(LOCKS) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(LOCKS)

# Ordered sequences, in another.
SEQUENCES = sequences.c $(wildcard $(CORE)/px_sequence*.c)

sequences: $(SEQUENCES) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(SEQUENCES)

sequences-san: $(SEQUENCES) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(SEQUENCES)

# Both, beside a faulty node.
AVAILABILITY = availability.c $(filter $(CORE)/%,$(LOCKS) $(SEQUENCES))

availability: $(AVAILABILITY) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(AVAILABILITY)

availability-san: $(AVAILABILITY) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(AVAILABILITY)

# In release 1.2, a node that joins or cannot log in stops all commits.  The simulator must find that.
check-1.2:
	old=$$(mktemp -d) && trap 'rm -rf "$$old"' EXIT && ../../scripts/released 1.2 "$$old" && core=$$old/src/core && \
	$(CC) -std=c2x -I"$$core" -o "$$old/sim" availability.c "$$core"/px_lock_*.c "$$core"/px_sequence*.c "$$core"/px_table.c "$$core"/px_window.c && \
	! "$$old/sim" 1 48 >"$$old/found" && \
	grep -q 'cannot log in: commits pause' "$$old/found" && grep -q 'joins: commits pause' "$$old/found"

# Parallel apply workers, in another.
WORKERS = workers.c $(CORE)/px_job.c

workers: $(WORKERS) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(WORKERS)

workers-san: $(WORKERS) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(WORKERS)

# The freshness of definitions, in another.
MISSED_DDL = missed_ddl.c $(CORE)/px_table.c $(CORE)/px_window.c

missed_ddl: $(MISSED_DDL) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(MISSED_DDL)

missed_ddl-san: $(MISSED_DDL) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(MISSED_DDL)

# Prepared write sets, in another.
PREPARED = prepared.c $(CORE)/px_pins.c $(CORE)/px_table.c $(CORE)/px_window.c

prepared: $(PREPARED) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) -o $@ $(PREPARED)

prepared-san: $(PREPARED) $(HDR) Makefile
	$(CC) $(SIM_CFLAGS) $(SAN) -o $@ $(PREPARED)

check: sim sessions failures sequences locks availability workers missed_ddl prepared check-1.2
	./sim --file seeds.txt --seeds $(SEEDS) --jobs $(JOBS) --coverage
	./sessions 1 300
	./failures 1 10000
	./sequences 1 3000
	./locks 1 3000
	./availability 1 1200
	./workers 1 10000
	./missed_ddl 1 10000
	./missed_ddl --unrecorded 1 20 | grep -q 'with an outdated plan'
	./prepared 1 5000
	./prepared --unpinned 1 | grep -q 'can no longer be applied'

# New seeds, as many processes as there are processors.
soak: sim
	./sim --file seeds.txt --seeds $(SEEDS) --jobs $$(getconf _NPROCESSORS_ONLN) --progress

check-san: sim-san sessions-san failures-san sequences-san locks-san availability-san workers-san missed_ddl-san prepared-san
	./sim-san --file seeds.txt --seeds $(SAN_SEEDS) --jobs $(JOBS)
	./sessions-san 1 10
	./failures-san 1 1000
	./sequences-san 1 200
	./locks-san 1 200
	./availability-san 1 48
	./workers-san 1 1000
	./missed_ddl-san 1 1000
	./prepared-san 1 300

clean:
	rm -f sim sim-san sessions sessions-san failures failures-san sequences sequences-san locks locks-san workers workers-san \
		availability availability-san missed_ddl missed_ddl-san prepared prepared-san

.PHONY: all check check-1.2 soak check-san clean
