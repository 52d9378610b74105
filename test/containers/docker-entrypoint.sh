#!/bin/bash
# Stands in for the official image's entry point.
set -euo pipefail

[ "$1" != postgres ] || /usr/local/bin/docker-ensure-initdb.sh "${@:2}"
[ "$1" != postgres ] || [ "$(id -u)" != 0 ] || exec setpriv --reuid=postgres --regid=postgres --clear-groups "$@"
exec "$@"
