# paxos_ext: consensus-backed tables.  The two commands are scripts/demo and
# scripts/test, which need nothing installed; `make demo` and `make test` are the same.
#
# Two halves.  The targets of the first half are scripts: they must work before
# anything is installed, so they are reached without PGXS (which would end
# make at once where pg_config is missing) and call make again for the second
# half.  The second half is an ordinary PGXS build: all, install, clean.

SCRIPT_TARGETS = test fuzz mutants soak torture compat demo demo-stop bench lint format format-check deps stage dist deb

.DEFAULT_GOAL := all

.PHONY: $(SCRIPT_TARGETS)

ifneq ($(filter $(SCRIPT_TARGETS),$(MAKECMDGOALS)),)

deps:
	scripts/install-deps test
test:
	scripts/test
fuzz:
	$(MAKE) -s -C test/fuzz fuzz
mutants:
	test/mutants/run
torture:
	TIME="$(TIME)" SEED="$(SEED)" NODES="$(NODES)" KINDS="$(KINDS)" scripts/torture
compat:
	test/compat/run $(COMPAT)
demo:
	scripts/demo start
demo-stop:
	scripts/demo stop
bench:
	bench/run
lint:
	scripts/lint
	scripts/layers
	scripts/linters
	scripts/check-calls
	scripts/check-errors
	scripts/check-links
format:
	scripts/format
soak:
	$(MAKE) -C test/sim soak $(if $(SEEDS),SEEDS=$(SEEDS))
format-check:
	scripts/format --check
stage:
	scripts/stage
dist:
	scripts/dist
deb:
	scripts/package

else

EXTENSION = paxos_ext
MODULE_big = paxos_ext

# The extension's script is that of 1.0, which is released and never changes, and one
# update for each version since.  CREATE EXTENSION runs them one after the other, so
# that a new extension is the same as an updated one.
EXTENSION_SCRIPTS = paxos_ext--1.0.sql paxos_ext--1.0--1.1.sql paxos_ext--1.1--1.2.sql paxos_ext--1.2--1.3.sql \
	paxos_ext--1.3--1.4.sql paxos_ext--1.4--1.5.sql

# make PRETEND_NEXT=1 (or 2): the same code as a version that is yet to come, with
# the scripts that update to it, for tests of upgrades (scripts/stage makes it in a
# tree of its own).
ifdef PRETEND_NEXT
EXTENSION_SCRIPTS += $(foreach n,$(shell seq 6 $$(expr 5 + $(PRETEND_NEXT))),paxos_ext--1.$(shell expr $(n) - 1)--1.$(n).sql)
src/base/version.o src/base/version.bc: override CPPFLAGS += -DPAXOS_PRETEND_NEXT=$(PRETEND_NEXT)
src/base/version.o src/base/version.bc: FORCE
endif

# An include names a folder without its group, as in "session/wait.h" (src/README.md).
GROUPS = entry workers features commit log formats
SOURCE_DIRS = $(addprefix $(srcdir)/src/,base/ core/ $(GROUPS:%=%/*/) features/ddl/*/)

# srcdir is where this file is, also when make is called from another directory (PGXS
# sets it below).
OBJS = $(filter-out src/core/px_crc32c.o,$(patsubst $(srcdir)/%.c,%.o,$(sort $(wildcard $(srcdir)/src/*.c $(addsuffix *.c,$(SOURCE_DIRS))))))
DATA_built = $(EXTENSION_SCRIPTS)
PGFILEDESC = "paxos_ext - consensus-backed tables"

# The manual, for whoever looks after a server at night.  All of it, for its pages refer to one
# another.  Paths are from here, as PGXS wants them.
here := $(dir $(lastword $(MAKEFILE_LIST)))
DOCS := $(patsubst $(here)%,%,$(sort $(wildcard $(here)docs/*.md $(here)docs/*.svg)))

# The programs to which it links.
EXAMPLES := $(sort $(wildcard $(here)docs/examples/*.*))

# What Prometheus and Grafana are given, beside it.
MONITORING := $(sort $(wildcard $(here)monitoring/*))

# The program paxosctl, which is a client: none of its files is part of the extension.
PAXOSCTL_DIR = src/bin/paxosctl
PAXOSCTL = $(PAXOSCTL_DIR)/paxosctl
PAXOSCTL_OBJS = $(patsubst $(here)%.c,%.o,$(sort $(wildcard $(here)$(PAXOSCTL_DIR)/*.c $(here)$(PAXOSCTL_DIR)/*/*.c)))
EXTRA_CLEAN += $(PAXOSCTL) $(PAXOSCTL_OBJS)

# What a failed make installcheck leaves.
EXTRA_CLEAN += regression.diffs

# srcdir can be "./", and ccache misreads a path that begins with ".//".
PG_CPPFLAGS = -I$(srcdir:%/=%)/src $(GROUPS:%=-I$(srcdir:%/=%)/src/%) -I$(libpq_srcdir) -I$(shell $(PG_CONFIG) --includedir)
# C23, by the name that the compilers of Debian 12 know too.  These flags also reach Clang, which makes the bitcode.
PG_CPPFLAGS += -std=gnu2x
PG_CFLAGS = -Wall -Wextra -Wno-unused-parameter -Wno-sign-compare -Wno-missing-field-initializers -Wno-clobbered
# Warnings are errors only on request (.ci/run does): a newer compiler must not fail a user's build.
PG_CFLAGS += $(if $(WERROR),-Werror)
SHLIB_LINK = $(libpq) -lpq -llz4

PG_CONFIG ?= pg_config
PGXS := $(shell $(PG_CONFIG) --pgxs 2>/dev/null)
ifeq ($(wildcard $(PGXS)),)
$(error PostgreSQL's server headers are missing; run scripts/install-deps build (as root, or with sudo))
endif
include $(PGXS)
SHLIB_LINK += $(filter -lssl -lcrypto,$(LIBS))

# Every statement passes many small functions of the library.  Since version 16, PGXS has them called directly by itself.
ifeq ($(PORTNAME)-$(MAJORVERSION),linux-15)
$(OBJS): override CFLAGS += -fno-semantic-interposition
SHLIB_LINK += -Wl,-Bsymbolic-functions
endif

# A directory of their own: names such as "errors.md" are anybody's.
docmoduledir := paxos_ext

# In another directory only the sources are searched for: what was built beside them
# belongs there, and make would take it for ours.
srcdir := $(srcdir)
override VPATH :=
vpath %.c $(srcdir)
vpath %.control $(srcdir)
$(shell mkdir -p $(sort $(dir $(OBJS) $(PAXOSCTL_OBJS))))

installcheck:
	PG_CONFIG='$(PG_CONFIG)' DESTDIR='$(DESTDIR)' $(srcdir)/scripts/installcheck

install: install-monitoring
install-monitoring:
	$(MKDIR_P) '$(DESTDIR)$(docdir)/$(docmoduledir)/monitoring'
	$(INSTALL_DATA) $(MONITORING) '$(DESTDIR)$(docdir)/$(docmoduledir)/monitoring/'
.PHONY: install-monitoring

# The manual's table of contents, beside the pages to which it links.
install: install-readme
install-readme:
	$(MKDIR_P) '$(DESTDIR)$(docdir)/$(docmoduledir)'
	sed 's|](docs/|](|g' $(srcdir)/README.md >'$(DESTDIR)$(docdir)/$(docmoduledir)/README.md'
	chmod 644 '$(DESTDIR)$(docdir)/$(docmoduledir)/README.md'
.PHONY: install-readme

install: install-examples
install-examples:
	$(MKDIR_P) '$(DESTDIR)$(docdir)/$(docmoduledir)/examples'
	$(INSTALL_DATA) $(EXAMPLES) '$(DESTDIR)$(docdir)/$(docmoduledir)/examples/'
.PHONY: install-examples

all: $(PAXOSCTL)
$(PAXOSCTL): $(PAXOSCTL_OBJS)
	$(CC) $(CFLAGS) $^ $(LDFLAGS) $(LDFLAGS_EX) $(libpq) -lssl -lcrypto -lmicrohttpd -o $@
$(PAXOSCTL_OBJS): $(wildcard $(srcdir)/$(PAXOSCTL_DIR)/*.h $(srcdir)/$(PAXOSCTL_DIR)/*/*.h) $(srcdir)/paxos_ext.control src/built_for
$(PAXOSCTL_OBJS): override CPPFLAGS += -iquote $(srcdir:%/=%)/$(PAXOSCTL_DIR) -DPAXOS_EXT_VERSION='"$(default_version)"'
default_version := $(shell sed -n "s/^default_version = '\(.*\)'/\1/p" $(srcdir)/paxos_ext.control)

# Each version of PostgreSQL has its own copy.  Debian's package links one into /usr/bin.
install: install-paxosctl
install-paxosctl: $(PAXOSCTL)
	$(MKDIR_P) '$(DESTDIR)$(bindir)' '$(DESTDIR)$(mandir)/man1' '$(DESTDIR)$(datadir)/paxos_ext'
	$(INSTALL_PROGRAM) $(PAXOSCTL) '$(DESTDIR)$(bindir)/'
	$(INSTALL_DATA) $(srcdir)/$(PAXOSCTL).1 '$(DESTDIR)$(mandir)/man1/'
	$(INSTALL_DATA) $(srcdir)/$(PAXOSCTL).bash '$(DESTDIR)$(datadir)/paxos_ext/'
uninstall: uninstall-paxosctl
uninstall-paxosctl:
	rm -f '$(DESTDIR)$(bindir)/paxosctl' '$(DESTDIR)$(mandir)/man1/paxosctl.1' '$(DESTDIR)$(datadir)/paxos_ext/paxosctl.bash'
	-rmdir '$(DESTDIR)$(datadir)/paxos_ext'
.PHONY: install-paxosctl uninstall-paxosctl

# PGXS looks for them under the paths that they have in the tree.
uninstall: uninstall-docs
uninstall-docs:
	rm -f $(addprefix '$(DESTDIR)$(docdir)/$(docmoduledir)'/, README.md $(notdir $(DOCS)))
	rm -f $(addprefix '$(DESTDIR)$(docdir)/$(docmoduledir)'/monitoring/, $(notdir $(MONITORING)))
	rm -f $(addprefix '$(DESTDIR)$(docdir)/$(docmoduledir)'/examples/, $(notdir $(EXAMPLES)))
	-rmdir '$(DESTDIR)$(docdir)/$(docmoduledir)/monitoring' '$(DESTDIR)$(docdir)/$(docmoduledir)/examples'
	-rmdir '$(DESTDIR)$(docdir)/$(docmoduledir)'
.PHONY: uninstall-docs

# An extension of nothing would be built without an error.
ifeq ($(strip $(OBJS)),)
$(error no C files in $(srcdir)/src)
endif

$(OBJS): $(wildcard $(addsuffix *.h,$(SOURCE_DIRS))) src/built_for

# Objects are made for one server and its options: with another PG_CONFIG or COPT they are
# made anew.  Objects that were copied into a new tree come without that record, and are kept.
built_for = { $(PG_CONFIG) --version --configure --includedir-server; echo '$(COPT)'; }
ifeq ($(wildcard $(firstword $(OBJS)) src/built_for),$(firstword $(OBJS)))
$(shell $(built_for) >src/built_for && touch -r $(srcdir)/Makefile src/built_for)
endif
src/built_for: FORCE
	@$(built_for) >$@.new
	@if cmp -s $@.new $@; then rm $@.new; else mv $@.new $@; fi

# A script is its parts, in the order of their names: src/sql has those of 1.0,
# src/sql/VERSION those of the update to VERSION.  Put together every time and
# replaced when it differs: a part that went away, or came with an old date, is no
# reason make would see.  Each begins by taking the target schema, where other roles
# can create objects, out of the search path.
paxos_ext--1.0.sql: FORCE
	$(call join_parts,CREATE EXTENSION paxos_ext,src/sql)
paxos_ext--1.0--1.1.sql: FORCE
	$(call join_parts,ALTER EXTENSION paxos_ext UPDATE,src/sql/1.1)
paxos_ext--1.1--1.2.sql: FORCE
	$(call join_parts,ALTER EXTENSION paxos_ext UPDATE,src/sql/1.2)
paxos_ext--1.2--1.3.sql: FORCE
	$(call join_parts,ALTER EXTENSION paxos_ext UPDATE,src/sql/1.3)
paxos_ext--1.3--1.4.sql: FORCE
	$(call join_parts,ALTER EXTENSION paxos_ext UPDATE,src/sql/1.4)
paxos_ext--1.4--1.5.sql: FORCE
	$(call join_parts,ALTER EXTENSION paxos_ext UPDATE,src/sql/1.5)
define join_parts
	@test -n "$(wildcard $(srcdir)/$(2)/*.sql)" || { echo "no parts in $(srcdir)/$(2)" >&2; exit 1; }
	@{ printf '%s\n' '\echo Use "$(1)" to load this file. \quit' 'SET LOCAL search_path = pg_catalog, pg_temp;'; \
		cat $(sort $(wildcard $(srcdir)/$(2)/*.sql)); } > $@.new
	@if cmp -s $@.new $@; then rm $@.new; else mv $@.new $@; fi
endef
.PHONY: FORCE

# A view is a thing an update script may well bring.
paxos_ext--1.%.sql: FORCE
	@printf '%s\n' '\echo Use "ALTER EXTENSION paxos_ext UPDATE" to load this file. \quit' \
		"CREATE VIEW paxos.pretended_$(lastword $(subst ., ,$*)) AS SELECT '$*'::text AS update;" >$@

endif
