# shellcheck shell=bash
# Sourced by scripts/test, after steps.sh: with RESUME=DIRECTORY, remembers there which tests have passed on which
# files and server, so that a later run repeats only what has failed or changed.
#
# A part depends on all files.  A TAP file does not depend on other TAP files, nor on the manual unless it reads pages.

digest() {				# pathspec...
	git -c safe.directory="$PWD" ls-files -z --cached --others --exclude-standard -- "$@" |
		{ xargs -0 sha256sum 2>/dev/null || true; } | sha256sum
}

# Before anything runs, because files can be edited meanwhile.
begin_resuming() {		# server
	[ -n "${RESUME:-}" ] || return 0
	mkdir -p "$RESUME"
	resumed_all="$1 $(digest .)"
	resumed_shared="$1 $(digest . ':!test/t/*.pl' ':!test/software/*.pl' ':!*.md' ':!test/seconds' ':!test/*.list' ':!bench')"
	resumed_manual=$(digest '*.md')
}

# Prints the name of the file that exists if this step or TAP file has passed.
mark_of() {				# name [TAP file]
	local key=$resumed_all
	if [ $# = 2 ]; then
		key="$resumed_shared $(sha256sum <"$2")"
		! grep -qE 'Manual\b|PaxosPages|\.md\b' "$2" || key+=$resumed_manual
	fi
	key=$(sha256sum <<<"$key")
	echo "$RESUME/$1-${key:0:32}"
}

remember() {			# tests name [TAP file]
	if [ -n "${RESUME:-}" ] && ! has_failed "$2"; then echo "$1" >"$(mark_of "${@:2}")"; fi
}

# Records the earlier result, if there is one.
has_passed_before() {	# name [TAP file]
	local mark
	[ -n "${RESUME:-}" ] || return 1
	mark=$(mark_of "$@")
	[ -s "$mark" ] || return 1
	record "$1" "$(<"$mark")" 0 0 0
	say "  not run again: it has passed with the same files"
}
