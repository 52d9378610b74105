# Sourced by the scripts: where things are, who we are, and how to become
# somebody PostgreSQL accepts (it refuses to run as root).
#
# Servers of the tests, the demo and the benchmark never run from the system's
# PostgreSQL.  They run from a *stage*: a private tree with copies of the
# server's programs and links to everything else, plus this extension.  A
# PostgreSQL program finds its libraries and share files relative to where it
# itself is, so a stage needs no privileges and leaves the system untouched.

set -euo pipefail

TOP=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
PG_CONFIG=${PG_CONFIG:-pg_config}
JOBS=${JOBS:-$(nproc)}

say() { printf '%s\n' "$*"; }
die() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# The user that servers run as: ourselves, or somebody else if we are root.
server_user() {
	if [ "$(id -u)" != 0 ]; then
		id -un
	elif id postgres >/dev/null 2>&1; then
		echo postgres
	else
		echo nobody
	fi
}

# as_server_user command...: run it as that user.  The array does the same where a function cannot be called.
AS_SERVER_USER=()
[ "$(id -u)" != 0 ] || AS_SERVER_USER=(setpriv --reuid="$(server_user)" --regid="$(id -g "$(server_user)")" --init-groups --)
as_server_user() { "${AS_SERVER_USER[@]}" "$@"; }

# A fresh directory that the server user owns and everybody may enter.
make_work_dir() {		# name
	local d
	d=$(mktemp -d "${TMPDIR:-/tmp}/$1.XXXXXX")
	chmod 755 "$d"
	[ "$(id -u)" != 0 ] || chown "$(server_user):" "$d"
	echo "$d"
}

# Build the extension in the tree, unless it is up to date.  Without the bitcode for
# PostgreSQL's JIT compiler, which takes as long again and which no stage has.  Concurrent callers take turns.
build_extension() {
	flock "$TOP/Makefile" make -s -C "$TOP" -j"$JOBS" PG_CONFIG="$PG_CONFIG" with_llvm=no all
}

# build_test_programs DIR: the helpers of the tests that are written in C.
build_test_programs() {
	build_one() {		# program source flags...
		local to=$1 from=$2
		shift 2
		"${CC:-cc}" -std=gnu2x -O2 -Wall -Wextra -Werror -I"$("$PG_CONFIG" --includedir)" -o "$to" "$TOP/test/$from" "$@" \
			-Wl,-rpath,"$("$PG_CONFIG" --libdir)"
	}
	mkdir -p "$1"
	build_one "$1/load" lib/load.c -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/workload" torture/workload.c "$TOP/test/torture/talk.c" -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/transactions" torture/transactions.c "$TOP/test/torture/talk.c" -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/locks" torture/locks.c "$TOP/test/torture/talk.c" -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/advisory" torture/advisory.c "$TOP/test/torture/talk.c" -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/orders" torture/orders.c "$TOP/test/torture/talk.c" -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/definitions" torture/definitions.c "$TOP/test/torture/talk.c" -L"$("$PG_CONFIG" --libdir)" -lpq -lpthread
	build_one "$1/slow_disk.so" torture/slow_disk.c -shared -fPIC -ldl
	build_one "$1/wall_clock.so" torture/wall_clock.c -shared -fPIC -ldl
	build_one "$1/cold_disk.so" lib/cold_disk.c -shared -fPIC -ldl
	build_one "$1/fork_server.so" lib/fork_server.c -shared -fPIC
	build_one "$1/quick_exit.so" lib/quick_exit.c -shared -fPIC
	build_one "$1/delay" torture/delay.c
	build_one "$1/onlooker.so" lib/onlooker.c -shared -fPIC -Wno-unused-parameter -I"$("$PG_CONFIG" --includedir-server)"
	build_one "$1/failing.so" lib/failing.c -shared -fPIC -Wno-unused-parameter -I"$("$PG_CONFIG" --includedir-server)"
	build_one "$1/pause.so" lib/pause.c -shared -fPIC -Wno-unused-parameter -I"$("$PG_CONFIG" --includedir-server)"
	make -s -C "$TOP/test/history"
	cp "$TOP/test/history/build/hist" "$TOP/test/history/build/cycle" "$1/"
}

# stage_bindir STAGE: where its programs are.
stage_bindir() { echo "$1$("$PG_CONFIG" --bindir)"; }

# The suite of Debian that has the source of a major version of PostgreSQL.
suite_of_postgresql() {		# major
	case $1 in
		15) echo bookworm ;;
		17) echo trixie ;;
		18) echo sid ;;
		*) die "Debian has no source package of PostgreSQL $1 (there are 15, 17 and 18)" ;;
	esac
}
# Downloads a source package.  Lists of apt are in the directory, too: the system's sources stay as they are.
fetch_source() {			# suite package directory
	local apt=(-o "Dir::Etc::sourcelist=$3/list" -o "Dir::Etc::sourceparts=$3/parts" -o "Dir::State::lists=$3/lists")
	mkdir -p "$3/lists/partial" "$3/parts"
	echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian $1 main" >"$3/list"
	apt-get -q "${apt[@]}" update || return
	(cd "$3" && apt-get -q "${apt[@]}" source --download-only "$2")
}
# The source of PostgreSQL, unpacked into DIRECTORY/tree.
fetch_postgresql() {			# major directory
	local suite
	suite=$(suite_of_postgresql "$1") || return
	fetch_source "$suite" "postgresql-$1" "$2" || return
	mkdir -p "$2/tree"
	tar -xf "$2"/postgresql-"$1"_*.orig.tar.* -C "$2/tree" --strip-components=1
}
