# Test of the encoding of commands and results: files of src/formats/command compiled
# against the server's headers and linked with a few functions of server.c
# instead of a server.
#
#	make check		run it
#	make check-san	the same under the address and undefined-behaviour sanitizers

CC ?= cc
PG_CONFIG ?= pg_config
SRC = ../../src
TEST_CFLAGS = -std=gnu2x -g -O1 -Wall -Wextra -Wno-unused-parameter -Wno-sign-compare \
	-Wno-missing-field-initializers -Werror -I$(SRC) -I$(SRC)/formats -I$(shell $(PG_CONFIG) --includedir-server)
COMMAND = bytes command compress result
SAN = -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
FILES = t_command.c server.c $(COMMAND:%=$(SRC)/formats/command/%.c)

check: build/t_command
	build/t_command

check-san: build/t_command_san
	ASAN_OPTIONS=detect_leaks=0 build/t_command_san

build/t_command: $(FILES) $(wildcard $(SRC)/*/*.h $(SRC)/formats/*/*.h) Makefile | build
	$(CC) $(TEST_CFLAGS) -o $@ $(FILES) -llz4

build/t_command_san: $(FILES) $(wildcard $(SRC)/*/*.h $(SRC)/formats/*/*.h) Makefile | build
	$(CC) $(TEST_CFLAGS) $(SAN) -o $@ $(FILES) -llz4

build:
	mkdir -p $@

clean:
	rm -rf build

.PHONY: check check-san clean
