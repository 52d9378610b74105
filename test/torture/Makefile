# The clients of torture runs.
#
#	make		build workload, transactions, locks, advisory, orders and definitions in ./build

CC ?= cc
PG_CONFIG ?= pg_config

all: build/workload build/transactions build/locks build/advisory build/orders build/definitions

build/%: %.c talk.c talk.h Makefile
	mkdir -p build
	$(CC) -std=gnu2x -O2 -Wall -Wextra -Werror -I$(shell $(PG_CONFIG) --includedir) -o $@ $< talk.c -L$(shell $(PG_CONFIG) --libdir) -lpq -lpthread

clean:
	rm -rf build

.PHONY: all clean
