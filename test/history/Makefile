# The checkers of histories, of linearizability and of isolation: plain C23, no
# PostgreSQL.
#
#	make			build ./build/hist and ./build/cycle, which check a history file
#	make check		test the checkers
#	make check-san	the same under the address and undefined-behaviour sanitizers

CC ?= cc
HISTORY_CFLAGS = -std=c2x -D_POSIX_C_SOURCE=200809L -Wall -Wextra -Werror -Wshadow -Wmissing-prototypes -g -O2
SAN = -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer

LIB = history.c hist_units.c hist_slots.c hist_search.c hist_report.c hist_file.c
TEST = t_history.c t_brute.c t_cases.c
HDR = history.h hist_int.h

# More of the generated histories: make check ROUNDS=100000 SEED=7
ROUNDS ?= 3000
SAN_ROUNDS ?= 500
SEED ?= 1

all: build/hist build/cycle

build/hist: $(LIB) hist_main.c $(HDR) Makefile | build
	$(CC) $(HISTORY_CFLAGS) -o $@ $(LIB) hist_main.c

build/t_history: $(LIB) $(TEST) $(HDR) t_history.h Makefile | build
	$(CC) $(HISTORY_CFLAGS) -o $@ $(LIB) $(TEST)

build/t_history-san: $(LIB) $(TEST) $(HDR) t_history.h Makefile | build
	$(CC) $(HISTORY_CFLAGS) $(SAN) -o $@ $(LIB) $(TEST)

build/cycle: cycle.c cycle_main.c cycle.h Makefile | build
	$(CC) $(HISTORY_CFLAGS) -o $@ cycle.c cycle_main.c

build/t_cycle: cycle.c t_cycle.c cycle.h Makefile | build
	$(CC) $(HISTORY_CFLAGS) -o $@ cycle.c t_cycle.c

build/t_cycle-san: cycle.c t_cycle.c cycle.h Makefile | build
	$(CC) $(HISTORY_CFLAGS) $(SAN) -o $@ cycle.c t_cycle.c

check: build/t_history build/hist build/t_cycle build/cycle
	build/t_history $(ROUNDS) $(SEED)
	build/t_cycle $$(($(ROUNDS) / 10)) $(SEED)

check-san: build/t_history-san build/t_cycle-san
	build/t_history-san $(SAN_ROUNDS) $(SEED)
	build/t_cycle-san $$(($(SAN_ROUNDS) / 10)) $(SEED)

build:
	mkdir -p $@

clean:
	rm -rf build

.PHONY: all check check-san clean
