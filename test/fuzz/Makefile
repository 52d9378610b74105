# Fuzzing of whatever decodes bytes that another node or a log made: libFuzzer,
# with the address and undefined-behaviour sanitizers.  Needs clang.
#
#	make check			replay the kept corpus, then a few seconds of each target
#	make fuzz TIME=60	so many seconds of each target, beginning with the corpus
#	make fuzz TARGETS=acceptor TIME=1800
#	make minimise		keep of corpus and findings what covers something, and no more
#	make add TARGETS=acceptor INPUTS=failed/crash-...	put inputs into the corpus
#
# The corpus of a target is corpus/TARGET.tar, which is unpacked into build/corpus/TARGET.
# New inputs gather in found/TARGET; an input that fails is kept in failed/.

CLANG ?= clang
PG_CONFIG ?= pg_config
SRC = ../../src
CORE = $(SRC)/core
SAN = -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
FUZZ_CFLAGS = -std=gnu2x -g -O1 -Wall -Wextra -Werror -I. -I$(SRC) $(addprefix -I$(SRC)/,workers log formats) -I$(CORE) $(SAN)
PG_CFLAGS = -Wno-unused-parameter -Wno-sign-compare -Wno-missing-field-initializers \
	-Wno-ignored-attributes -isystem $(shell $(PG_CONFIG) --includedir-server) \
	-isystem $(shell $(PG_CONFIG) --includedir)

TARGETS = value origins window command answer expr acceptor proposer
TIME = 60
CHECK_TIME = 3
RUN = ASAN_OPTIONS=detect_leaks=0 UBSAN_OPTIONS=print_stacktrace=1
# Each run is short; what takes a second is a finding.
OPTIONS = -max_len=4096 -timeout=5 -rss_limit_mb=1500 -use_value_profile=1 \
	-print_final_stats=1 -artifact_prefix=failed/

CORE_SRC = $(wildcard $(CORE)/px_*.c)
HDR = $(wildcard *.h $(SRC)/*/*.h $(SRC)/*/*/*.h)

all: $(TARGETS:%=build/fuzz_%)

# Compiled once for all targets.
CORE_OBJ = $(patsubst $(CORE)/%.c,build/%.o,$(CORE_SRC)) build/px_invariants.o build/fuzz.o build/fuzz_memory.o

build/fuzz_%: build/fuzz_%.o $(CORE_OBJ)
	$(CLANG) $(FUZZ_CFLAGS) $(LINK) -o $@ $^ -llz4

build/%.o: $(CORE)/%.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) -c -o $@ $<

build/%.o: %.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) -c -o $@ $<

build/px_invariants.o: ../unit/px_invariants.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) -c -o $@ $<

# What is written for a server.
build/command_server.o: ../command/server.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) $(PG_CFLAGS) -Dmalloc=fuzz_malloc -Drealloc=fuzz_realloc -Dfree=fuzz_free -c -o $@ $<

COMMAND = build/bytes.o build/command.o build/compress.o build/result.o
$(COMMAND): build/%.o: $(SRC)/formats/command/%.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) $(PG_CFLAGS) -c -o $@ $<

EXPRESSION = build/expression_rules.o build/expression_read.o build/expression_write.o
$(EXPRESSION): build/%.o: $(SRC)/formats/values/%.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) $(PG_CFLAGS) -fno-pie -c -o $@ $<

build/fuzz_command.o build/fuzz_answer.o build/fuzz_expr.o: build/%.o: %.c $(SRC)/workers/proposer/message.c $(HDR) Makefile | build
	$(CLANG) $(FUZZ_CFLAGS) $(PG_CFLAGS) -c -o $@ $<

build/fuzz_command: build/command_server.o $(COMMAND)

# Of the server and libpq only what reading a result needs is there.
build/fuzz_answer: LINK = -no-pie -Wl,--unresolved-symbols=ignore-all
build/fuzz_answer.o: FUZZ_CFLAGS += -fno-pie

# Writing an expression needs more of the server; only reading is tried.
build/fuzz_expr: build/command_server.o $(EXPRESSION)
build/fuzz_expr: LINK = -no-pie -Wl,--unresolved-symbols=ignore-all
build/fuzz_expr.o: FUZZ_CFLAGS += -fno-pie

# Equal inputs give equal archives, whoever packs them and whenever.
unpack = rm -rf build/corpus/$(1) && mkdir -p build/corpus/$(1) && \
	{ [ ! -e corpus/$(1).tar ] || tar -xf corpus/$(1).tar -C build/corpus/$(1); }
pack = tar -cf build/$(1).tar -C $(2) --format=ustar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner \
	--mode=a=rX,u+w,a-s . && mv build/$(1).tar corpus/$(1).tar && \
	echo "$(1): $$(ls $(2) | wc -l) inputs, $$(cat $(2)/* | wc -c) bytes"

# Two tests a target: the corpus, and a little fuzzing, the same each time.
check: all
	@mkdir -p failed; passed=0; failed=0; \
	for t in $(TARGETS); do \
		found=$$(mktemp -d); \
		$(call unpack,$$t) || exit 1; \
		n=$$(ls build/corpus/$$t | wc -l); \
		if [ $$n -gt 0 ] && $(RUN) build/fuzz_$$t $(OPTIONS) build/corpus/$$t/* >$$found.log 2>&1; then \
			echo "ok - $$t: $$n kept inputs"; passed=$$((passed + 1)); \
		else \
			echo "not ok - $$t: kept inputs"; tail -40 $$found.log; failed=$$((failed + 1)); \
		fi; \
		if $(RUN) build/fuzz_$$t $(OPTIONS) -seed=1 -max_total_time=$(CHECK_TIME) $$found build/corpus/$$t >$$found.log 2>&1; then \
			echo "ok - $$t: $$(sed -n 's/^stat::number_of_executed_units: *//p' $$found.log) runs"; passed=$$((passed + 1)); \
		else \
			echo "not ok - $$t: fuzzing"; tail -40 $$found.log; failed=$$((failed + 1)); \
		fi; \
		rm -rf $$found $$found.log; \
	done; \
	echo "$$passed passed, $$failed failed"; [ $$failed = 0 ]

fuzz: all
	@mkdir -p failed; for t in $(TARGETS); do \
		mkdir -p found/$$t; $(call unpack,$$t) || exit 1; \
		echo "# $$t, $(TIME) s"; \
		$(RUN) build/fuzz_$$t $(OPTIONS) -max_total_time=$(TIME) found/$$t build/corpus/$$t >found/$$t.log 2>&1 || \
			{ tail -60 found/$$t.log; exit 1; }; \
		sed -n '/DONE\|stat::number_of_executed_units\|stat::average/p' found/$$t.log; \
	done

minimise: all
	@for t in $(TARGETS); do \
		mkdir -p found/$$t build/kept/$$t; rm -f build/kept/$$t/*; $(call unpack,$$t) || exit 1; \
		$(RUN) build/fuzz_$$t -set_cover_merge=1 -max_len=4096 build/kept/$$t build/corpus/$$t found/$$t >/dev/null 2>&1 || exit 1; \
		$(call pack,$$t,build/kept/$$t) || exit 1; \
	done

add:
	$(if $(and $(INPUTS),$(filter 1,$(words $(TARGETS)))),,$(error usage: make add TARGETS=target INPUTS="file..."))
	@$(call unpack,$(TARGETS)) && cp $(INPUTS) build/corpus/$(TARGETS)/ && $(call pack,$(TARGETS),build/corpus/$(TARGETS))

build:
	mkdir -p $@

clean:
	rm -rf build found failed

# objects are kept for the next time
.SECONDARY:
.PHONY: all check fuzz minimise add clean
