# Sourced by scripts/test and .ci/run, after common.sh: steps, each a command with a limit,
# and the count of the tests that it says have passed and failed.
#
# Some steps may run beside others: they only compute, and servers mostly wait.  They go
# into a queue and run one after the other (some build in the same directory), with less
# priority than everything else.

passed=0 failed=0 failures=()
declare -A failed_in=()		# by step: how many tests
declare -A suite_of=()		# by step; one that is missing is a suite of its own
declare -A is_one=()		# by step: it counts as one test
declare -A suite_passed=() suite_failed=()
unsteady=()			# steps whose failure did not come again
declare -A running=()		# by process: name, limit, start, and whether it runs beside others
beside=()			# what is yet to run so: name, limit and command, quoted

in_suite() {			# suite step...
	local name
	for name in "${@:2}"; do suite_of[$name]=$1; done
}

counts_as_one() {		# step...
	local name
	for name; do is_one[$name]=yes; done
}

add_to_suite() {		# step passed failed
	local suite=${suite_of[$1]:-$1}
	suite_passed[$suite]=$((${suite_passed[$suite]:-0} + $2))
	suite_failed[$suite]=$((${suite_failed[$suite]:-0} + $3))
	passed=$((passed + $2)) failed=$((failed + $3))
}

# Counts in a log: TAP lines, pg_regress lines, or lines "N passed, N failed".
count() {				# log
	awk '
		/^[0-9]+ passed, [0-9]+ failed$/ { p += $1; f += $3; next }
		/^not ok/ { nf++; next }
		/^ok( |$)/ { np++; next }
		/^(test|    ) +[^ ]+ +\.\.\. ok/ { np++; next }
		/^(test|    ) +[^ ]+ +\.\.\. (FAILED|failed)/ { nf++; next }
		/^1\.\.[0-9]+/ { sub(/^1\.\./, ""); plan += $1 }
		END {
			if (p + f == 0) { p = np; f = nf; if (plan > np + nf) f += plan - np - nf }
			print p + 0, f + 0
		}' "$1"
}

# start NAME SECONDS command...: run it in the background.
start() {
	local name=$1 limit=$2
	shift 2
	# A process group of its own, so that an interrupt ends all of it.
	setsid timeout --kill-after=20 "$limit" "$@" >"$WORK/$name.log" 2>&1 </dev/null &
	running[$!]="$name $limit $SECONDS -"
}

# aside NAME SECONDS command...: run it beside others, when its turn comes.
aside() {
	beside+=("$(printf '%q ' "$@")")
	go_on
}
# aside_first: the same, before all that wait.
aside_first() {
	beside=("$(printf '%q ' "$@")" "${beside[@]}")
	go_on
}

# Starts the next of them, unless one is running.
go_on() {
	local words
	if [ ${#beside[@]} = 0 ] || [ "$(running_now beside)" != 0 ]; then return; fi
	eval "words=(${beside[0]})"
	beside=("${beside[@]:1}")
	setsid timeout --kill-after=20 "${words[1]}" nice -n 10 "${words[@]:2}" >"$WORK/${words[0]}.log" 2>&1 </dev/null &
	running[$!]="${words[0]} ${words[1]} $SECONDS beside"
}

running_now() {			# "-", or "beside": how many
	local r n=0
	for r in "${running[@]}"; do [ "${r##* }" != "$1" ] || n=$((n + 1)); done
	echo "$n"
}

# What a step came to; $p and $f are its tests.
account() {				# name limit status seconds
	local log=$WORK/$1.log
	read -r p f < <(count "$log")
	if [ "$3" != 0 ] && [ "$f" = 0 ]; then
		f=1				# died, or timed out: no test said so
	elif [ $((p + f)) = 0 ]; then
		p=1
	fi
	if [ -n "${is_one[$1]:-}" ]; then p=$((f == 0)) f=$((f != 0)); fi
	add_to_suite "$1" "$p" "$f"
	printf '%-28s%5d passed %3d failed %5d s\n' "$1" "$p" "$f" "$4"
	if [ "$f" != 0 ]; then
		failures+=("$1")
		failed_in[$1]=$f
	fi
	if [ "$3" = 124 ]; then say "  ended after $2 s"; fi
}

# Wait for a step; count its tests, show what failed.
finish() {
	local pid name limit t0 log p f status=0
	wait -n -p pid "${!running[@]}" || status=$?
	read -r name limit t0 _ <<<"${running[$pid]}"
	unset "running[$pid]"
	log=$WORK/$name.log
	account "$name" "$limit" "$status" $((SECONDS - t0))
	# What a test wants to be read even when it passes.
	sed -n 's/^# report: /  /p' "$log"
	if [ "$f" != 0 ]; then
		grep -nE '^not ok|^#|FAILED|[Ff]ailed|ERROR|error:|runtime error|AddressSanitizer|Assert' "$log" | head -40 | sed 's/^/  /' || true
		say "  (last lines)"
		tail -15 "$log" | sed 's/^/  /'
	fi
	go_on
}

# room N: wait until fewer than N steps are running, not counting those beside them.
room() {
	while [ "$(running_now -)" -ge "$1" ]; do finish; done
}

# step NAME SECONDS command...: the same in the foreground.
step() {
	room 1
	start "$@"
	room 1
}

# Wait for all steps.
all_done() {
	while [ ${#running[@]} -gt 0 ]; do finish; done
}

# await NAME: wait for that step, running or yet to run; false if it has failed.
await() {
	local r waiting=yes
	while [ -n "$waiting" ]; do
		waiting=
		for r in "${running[@]}" "${beside[@]}"; do [ "${r%% *}" != "$1" ] || waiting=yes; done
		[ -z "$waiting" ] || finish
	done
	[[ " ${failures[*]} " != *" $1 "* ]]
}

end_running() {
	local pid
	for pid in "${!running[@]}"; do kill -TERM -- "-$pid" 2>/dev/null || true; done
}

# excuse NAME: that step has failed once, and not again.
excuse() {
	local f left=()
	for f in "${failures[@]}"; do [ "$f" = "$1" ] || left+=("$f"); done
	failures=("${left[@]}")
	add_to_suite "$1" 0 $((-${failed_in[$1]}))
	unsteady+=("$1")
}

# The last lines; false if something failed.
sum() {
	local suite
	say
	for suite in "${!suite_passed[@]}"; do
		printf 'suite %-22s%5d passed %3d failed\n' "$suite" "${suite_passed[$suite]}" "${suite_failed[$suite]}"
	done | sort
	if [ ${#unsteady[@]} -gt 0 ]; then say "UNSTEADY, to be mended first: ${unsteady[*]} (failed once, see above, and then no more)"; fi
	if [ ${#failures[@]} -gt 0 ]; then say "failed: ${failures[*]}"; fi
	say "$SECONDS s"
	say "$passed passed, $failed failed"
	[ "$failed" = 0 ]
}
