#!/bin/sh
# The image's entry point.  It takes the same arguments as that of the official image.
set -eu

case ${1:-} in -*) set -- postgres "$@" ;; esac
[ "${1:-}" = postgres ] || exec docker-entrypoint.sh "$@"
shift
for argument; do
	case $argument in '-?' | --help | --describe-config | -V | --version) exec postgres "$@" ;; esac
done
exec paxosctl run --init-command docker-ensure-initdb.sh -- "$@"
