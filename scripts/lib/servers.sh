# shellcheck shell=bash
# Sourced after common.sh: finds other versions of PostgreSQL than the system's, and gets them from conda-forge.
#
# They stay in SERVERS, so that later runs neither fetch them nor, with ccache, compile for them again.  The user that
# servers run as cannot read root's home.

if [ "$(id -u)" = 0 ]; then
	SERVERS=${SERVERS:-/var/cache/paxos_ext}
else
	SERVERS=${SERVERS:-${XDG_CACHE_HOME:-$HOME/.cache}/paxos_ext}
fi

# from_conda_forge NAME PACKAGE...: installs them in SERVERS/NAME.  False where that cannot be, and says why.
from_conda_forge() (
	local conda action=create prefix=$SERVERS/$1
	umask 022
	mkdir -p "$SERVERS" && exec 9>"$prefix.lock" && flock 9 || return 1
	[ "$(cat "$prefix/complete" 2>/dev/null)" != "${*:2}" ] || return 0
	for conda in micromamba mamba conda ''; do ! command -v "$conda" >/dev/null || break; done
	if [ -e "$prefix/complete" ]; then action=install; else rm -rf "$prefix"; fi
	if [ -z "$conda" ]; then
		say "left out: ${*:2} is not installed, and there is no micromamba, mamba or conda to get it with."
	elif ! timeout 600 "$conda" "$action" -y -q -p "$prefix" --override-channels -c conda-forge "${@:2}" >"$prefix.log" 2>&1; then
		say "left out: $conda could not get ${*:2} from conda-forge:"
		tail -5 "$prefix.log"
	else
		say "${*:2}" >"$prefix/complete"
	fi
	[ "$(cat "$prefix/complete" 2>/dev/null)" = "${*:2}" ]
)

is_server() {			# pg_config
	command -v "$1" >/dev/null && [ -x "$("$1" --bindir)/postgres" ] && [ -e "$("$1" --includedir-server)/postgres.h" ]
}

# Sets CC and PATH: the compiler that the server was built with, because headers and options are for that
# one.  Those of conda-forge are for the oldest C library that it has.
find_compiler() {
	CC=$("$PG_CONFIG" --cc)
	CC=${CC%% *}
	! command -v "$CC" >/dev/null || return 0
	from_conda_forge compiler c-compiler "sysroot_linux-$(uname -m | sed 's/x86_64/64/')=2.17" || return 1
	PATH=$PATH:$SERVERS/compiler/bin

	# Debian's links are only for its own compilers.
	if [[ :$PATH: == *:/usr/lib/ccache:* && -x /usr/bin/ccache ]]; then
		mkdir -p "$SERVERS/ccache" && ln -sf /usr/bin/ccache "$SERVERS/ccache/$CC"
		PATH=$SERVERS/ccache:$PATH
	fi
}

# Sets PG_CONFIG, CC and PATH.  A major version is the Debian package where that is installed.  False if it cannot be had.
find_server() {			# major version, or the path of a pg_config
	if [[ $1 == */* ]]; then
		PG_CONFIG=$1
		is_server "$1" || die "$1 belongs to no PostgreSQL with its server and headers"
	elif is_server "/usr/lib/postgresql/$1/bin/pg_config"; then
		PG_CONFIG=/usr/lib/postgresql/$1/bin/pg_config
	else
		[[ $1 == [1-9][0-9] ]] || die "$1 is neither a major version of PostgreSQL nor the path of a pg_config"
		from_conda_forge "$1" "postgresql=$1" lz4-c libmicrohttpd || return 1
		PG_CONFIG=$SERVERS/$1/bin/pg_config
	fi
	find_compiler
}
