# Sourced by scripts/test, scripts/versions and .ci/run, after common.sh: runs commands with a time
# limit, and counts the tests that they report.
#
# A step writes its output to $WORK/NAME.log.  Its result is a line of $WORK/results: suite, name,
# passed, failed.  That is a file so that subshells can run steps, too.

declare -A suite_of=()		# by step; one that is missing is a suite of its own
declare -A is_one=()		# by step: it counts as one test
unsteady=()			# steps whose failure did not come again

# The TAP files that need packages which exist only for the system's server.
SYSTEM_ONLY="^# Needs (other extensions|the system's PostgreSQL)"

in_suite() {			# suite step...
	local name
	for name in "${@:2}"; do suite_of[$name]=$1; done
}

counts_as_one() {		# step...
	local name
	for name; do is_one[$name]=yes; done
}

# Counts in a log: TAP lines, pg_regress lines, or lines "N passed, N failed".
count() {				# log
	awk '
		/^[0-9]+ passed, [0-9]+ failed$/ { p += $1; f += $3; next }
		/^not ok/ { nf++; next }
		/^ok( |$)/ { np++; next }
		/^(test|    ) +[^ ]+ +\.\.\. ok/ { np++; next }
		/^(test|    ) +[^ ]+ +\.\.\. (FAILED|failed)/ { nf++; next }
		END { if (p + f == 0) print np + 0, nf + 0; else print p, f }' "$1"
}

record() {				# name passed failed status seconds
	echo "${suite_of[$1]:-$1} $1 $2 $3" >>"$WORK/results"
	printf '%-27s %5d passed %3d failed %5d s\n' "$1" "$2" "$3" "$5"
	if [ "$4" = 124 ]; then say "  ended at its time limit"; fi
}

# Records the tests in the log of a step.
account() {				# name status seconds
	local p f
	read -r p f < <(count "$WORK/$1.log")
	if [ "$2" != 0 ] && [ "$f" = 0 ]; then
		f=1				# died, or timed out: no test said so
	elif [ $((p + f)) = 0 ]; then
		p=1
	fi
	if [ -n "${is_one[$1]:-}" ]; then p=$((f == 0)) f=$((f != 0)); fi
	record "$1" "$p" "$f" "$2" "$3"
}

failures() { [ ! -e "$WORK/results" ] || awk '$4 > 0 { print $2 }' "$WORK/results"; }
has_failed() { failures | grep -xF "$1" >/dev/null; }

# Shows what a test wants to be read even when it passes, and what has failed.
excerpt() {				# name
	local log=$WORK/$1.log
	sed -n 's/^# report: /  /p; s/^ *UNSTEADY/UNSTEADY/p; s/^left out: /  &/p' "$log"
	has_failed "$1" || return 0
	grep -nE '^not ok|^#|FAILED|[Ff]ailed|ERROR|error:|runtime error|AddressSanitizer|Assert' "$log" | head -40 | sed 's/^/  /' || true
	say "  (last lines of $1)"
	tail -15 "$log" | sed 's/^/  /'
}

# Runs a command, and returns its status.  The command's whole process group gets SIGTERM at the
# limit, and when this shell ends for any reason.
limited() {				# seconds command...
	setpriv --pdeathsig TERM timeout --kill-after=20 "$@" </dev/null &
	wait $!				# unlike a foreground command, this does not delay traps
}

step() {				# name seconds command...
	local name=$1 limit=$2 t0=$SECONDS status=0
	shift 2
	limited "$limit" "$@" >"$WORK/$name.log" 2>&1 || status=$?
	account "$name" "$status" $((SECONDS - t0))
	excerpt "$name"
}

# excuse NAME: that step has failed once, and not again.
excuse() {
	sed -i -E "s/^([^ ]+ $1 [0-9]+) [0-9]+\$/\\1 0/" "$WORK/results"
	unsteady+=("$1")
}

# A few lines from the first test that has failed, or from where a TAP file has died.
first_failure() {		# name
	grep -sE -m1 -B3 -A5 '^not ok| at .* line [0-9]+\.$' "$WORK/$1.log" | sed -E "/^ok /d; s/^(.{0,200}).*/failed in $1: \1/" || true
}

# The last lines; false if something failed.
sum() {
	local failed name
	touch "$WORK/results"
	failed=$(failures | paste -sd' ')
	say
	awk '{ p[$1] += $3; f[$1] += $4 } END { for (s in p) printf "suite %-22s%5d passed %3d failed\n", s, p[s], f[s] }' "$WORK/results" | sort
	for name in "${unsteady[@]}" $failed; do first_failure "$name"; done
	if [ ${#unsteady[@]} -gt 0 ]; then say "UNSTEADY, to be fixed first: ${unsteady[*]} (failed once, see above, and then no more)"; fi
	if [ -n "$failed" ]; then say "failed: $failed"; fi
	say "$SECONDS s"
	awk '{ p += $3; f += $4 } END { printf "%d passed, %d failed\n", p, f }' "$WORK/results"
	[ -z "$failed" ]
}
