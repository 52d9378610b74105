# Unit and transcript tests of the protocol core: plain C23, no PostgreSQL.
#
#	make			build the test programs
#	make check		run them
#	make check-san	the same under the address and undefined-behaviour sanitizers
#	make update		write the transcripts as they are now, to be read as a diff

CC ?= cc
CORE = ../../src/core
UNIT_CFLAGS = -std=c2x -D_POSIX_C_SOURCE=200809L -Wall -Wextra -Werror -Wshadow -Wmissing-prototypes -g -O1 -I. -I$(CORE)
SAN = -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer

TESTS = t_quorum t_value t_acceptor t_recovery t_stream t_gather t_rotation t_election t_origin t_memory t_window t_history t_table t_part t_keeper t_read \
	t_read_lease t_journal t_ahead t_early t_lock_keep t_lock_table t_deadlock t_failure t_sequence t_limits t_config t_cluster t_transcript
CORE_SRC = $(wildcard $(CORE)/px_*.c)
HDR = unit.h cluster.h solo.h px_invariants.h ../lib/any_message.h $(wildcard $(CORE)/*.h)
COMMON = unit cluster solo px_invariants

PLAIN_OBJ = $(patsubst $(CORE)/%.c,build/%.o,$(CORE_SRC)) $(COMMON:%=build/%.o)
SAN_OBJ = $(PLAIN_OBJ:build/%=build-san/%)

all: $(TESTS:%=build/%)

check: all
	@failed=0; for t in $(TESTS); do echo "# $$t"; build/$$t || failed=1; done; exit $$failed

check-san: $(TESTS:%=build-san/%)
	@failed=0; for t in $(TESTS); do echo "# $$t"; build-san/$$t || failed=1; done; exit $$failed

update: build/t_transcript
	build/t_transcript --update

build/%.o: $(CORE)/%.c $(HDR) Makefile | build
	$(CC) $(UNIT_CFLAGS) -c -o $@ $<

build/%.o: %.c $(HDR) Makefile | build
	$(CC) $(UNIT_CFLAGS) -c -o $@ $<

build/t_%: build/t_%.o $(PLAIN_OBJ)
	$(CC) $(UNIT_CFLAGS) -o $@ $^

build-san/%.o: $(CORE)/%.c $(HDR) Makefile | build-san
	$(CC) $(UNIT_CFLAGS) $(SAN) -c -o $@ $<

build-san/%.o: %.c $(HDR) Makefile | build-san
	$(CC) $(UNIT_CFLAGS) $(SAN) -c -o $@ $<

build-san/t_%: build-san/t_%.o $(SAN_OBJ)
	$(CC) $(UNIT_CFLAGS) $(SAN) -o $@ $^

build build-san:
	mkdir -p $@

clean:
	rm -rf build build-san

.PHONY: all check check-san update clean
.SECONDARY:
