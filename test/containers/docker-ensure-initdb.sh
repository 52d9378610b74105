#!/bin/bash
# Stands in for the official image's script of this name: it initializes $PGDATA as that image's documentation says,
# unless that has been done.  The arguments are for the server.
set -euo pipefail

for name in POSTGRES_USER POSTGRES_PASSWORD POSTGRES_DB; do
	file=${name}_FILE
	[ -z "${!file:-}" ] || export "$name=$(cat "${!file}")"
	unset "$file"
done
export POSTGRES_USER=${POSTGRES_USER:-postgres}
export POSTGRES_DB=${POSTGRES_DB:-$POSTGRES_USER}

mkdir -p "$PGDATA"
chmod 00700 "$PGDATA"
if [ "$(id -u)" = 0 ]; then
	chown postgres "$PGDATA"
	exec setpriv --reuid=postgres --regid=postgres --clear-groups "$0" "$@"
fi
[ ! -s "$PGDATA/PG_VERSION" ] || exit 0

read -ra initdb_options <<<"${POSTGRES_INITDB_ARGS:-}"
bin=/usr/lib/postgresql/$PG_MAJOR/bin
"$bin/initdb" --username="$POSTGRES_USER" --pwfile=<(echo "$POSTGRES_PASSWORD") "${initdb_options[@]}"
echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"

PGUSER=$POSTGRES_USER "$bin/pg_ctl" start -o "${*@Q} -c listen_addresses="
sql() { "$bin/psql" -X -v ON_ERROR_STOP=1 -U "$POSTGRES_USER" "$@"; }
[ "$POSTGRES_DB" = postgres ] || sql -d postgres -c "CREATE DATABASE \"$POSTGRES_DB\""
for script in /docker-entrypoint-initdb.d/*; do
	case $script in
		*.sql) sql -d "$POSTGRES_DB" -f "$script" ;;
		*.sh) bash "$script" ;;
	esac
done
"$bin/pg_ctl" stop
