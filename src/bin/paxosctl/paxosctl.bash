# Completion of paxosctl for bash, and for zsh after "autoload -U bashcompinit; bashcompinit".
# Commands and options come from --help, so they are those of the installed program.
# shellcheck shell=bash

_paxosctl() {
	local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]} words=
	local program=${COMP_WORDS[0]} command=${COMP_WORDS[1]}

	# bash splits "--option=value" into three words.
	[ "$previous" != = ] || previous=${COMP_WORDS[COMP_CWORD - 2]}
	[ "$current" != = ] || current=

	case $COMP_CWORD:$previous:$current in
		1:*) words=$("$program" --help | sed -n '/^Commands:/,/^$/s/^  \([a-z]*\).*/\1/p; /^Commands:/a --help --version') ;;
		*:-D:* | *:--pgdata:* | *:--token-file:* | *:--value-file:*) ;;	# file names, by "-o default"
		*:--cluster:*) words=$(pg_lsclusters --no-header 2>/dev/null | awk '{ print $1 "/" $2 }') ;;
		*:*:-*) words=$("$program" "$command" --help | sed -n '/^Options:/,/^$/s/^ *\(-., \)\{0,1\}\(--[a-z-]*\).*/\2/p') ;;
		2:config:*) words="set reset show" ;;
		3:set:* | 3:reset:* | 3:show:*) words=pg_hba ;;
		*:remove:* | *:replace:* | *:transfer:*)
			# compgen expands its word list, so only plain names are offered.
			words=$("$program" status --json 2>/dev/null | grep -o '"name": "[A-Za-z0-9_.-]*"' | cut -d '"' -f 4)
			;;
	esac
	# shellcheck disable=SC2207		# the words have no spaces, and zsh has no mapfile
	COMPREPLY=($(compgen -W "$words" -- "$current"))
}

complete -o default -F _paxosctl paxosctl
