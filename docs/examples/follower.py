"""Watches keys of paxos.kv, whose changes must be recorded (docs/changes.md).

SEEN publishes the position of the service in paxos.subscription, where others can check that it has
seen a change. On a node that is cut off this write fails, and the service moves to the next node.
When you retire a service, delete its subscription.
"""
import contextlib
import itertools
import time

import psycopg2

NODES = [f'host={host} dbname=app connect_timeout=3 keepalives_idle=10 keepalives_interval=5 keepalives_count=2'
         for host in ('db1', 'db2', 'db3')]      # the nearest one first

READ = """SELECT paxos_snapshot_position(), coalesce(jsonb_object_agg(key, value), '{}')
          FROM paxos.kv WHERE key ^@ %s"""
FOLLOW = """SELECT position, op, coalesce(new, old)->>'key', new->'value'
            FROM paxos_changes('paxos.kv', %s, prefix => %s, wait => '30s')"""
SEEN = """INSERT INTO paxos.subscription VALUES (%s, %s)
          ON CONFLICT (name) DO UPDATE SET position = excluded.position"""


def follow(service, prefix, use):
    """Calls use(settings) with all keys that begin with the prefix, at first and after each change."""
    position = None
    for node in itertools.cycle(NODES):
        try:
            with contextlib.closing(psycopg2.connect(node)) as connection, connection.cursor() as cursor:
                connection.autocommit = True
                while True:
                    if position is None:
                        cursor.execute(READ, [prefix])
                        position, settings = cursor.fetchone()
                        use(settings)
                    cursor.execute(SEEN, [service, position])
                    cursor.execute(FOLLOW, [position, prefix])
                    changes = cursor.fetchall()
                    for position, op, key, value in changes:
                        if op in 'IU':
                            settings[key] = value
                        elif op == 'D':
                            settings.pop(key, None)
                    if len(changes) > 1:
                        use(settings)
                    if any(op in 'TA' for _, op, _, _ in changes):
                        position = None
        except psycopg2.Error as error:          # go on with the next node
            if error.pgcode == '72000':
                position = None
            time.sleep(0.1)
