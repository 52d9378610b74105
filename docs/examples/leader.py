"""Leader election with a lease and a fencing token (docs/coordination.md).

A candidate occupies one connection of a pool while it waits for the lock.
"""
import contextlib
import threading
import time

import psycopg2

DATABASE = 'host=db1,db2,db3 dbname=app connect_timeout=3'
TTL = 15


@contextlib.contextmanager
def transaction():
    with contextlib.closing(psycopg2.connect(DATABASE)) as connection, connection, connection.cursor() as cursor:
        yield cursor


def ask(sql, *arguments):
    with transaction() as cursor:
        cursor.execute(sql, arguments)
        return cursor.fetchone()[0]


class Session(threading.Thread):
    """A lease, and the thread that renews it."""

    def __init__(self, label):
        super().__init__(daemon=True)
        self.number = ask("SELECT paxos_session_open(%s * interval '1s', %s)", TTL, label)
        self.closed = threading.Event()
        self.keep()
        self.start()

    def keep(self):
        asked = time.monotonic()
        self.certain_until = asked + ask('SELECT paxos_session_keep(%s)', self.number).total_seconds()

    def run(self):
        while not self.closed.wait(TTL / 3):
            try:
                self.keep()
            except psycopg2.Error as error:        # after a failed call, the last guarantee still holds
                if error.pgcode == '55000':        # the lease has ended
                    self.certain_until = 0

    def close(self):
        self.closed.set()
        ask('SELECT paxos_session_close(%s)', self.number)


def lead(label, work):
    """Waits until this program leads, and calls work(cursor) repeatedly while it does."""
    session = Session(label)
    try:
        token = None
        while token is None:
            token = ask("SELECT paxos_lock('leader', session => %s, stay => true)", session.number)
        while time.monotonic() < session.certain_until:
            with contextlib.suppress(psycopg2.errors.SerializationFailure), transaction() as cursor:
                cursor.execute('SET LOCAL paxos.fence = %s', [token])
                work(cursor)
    finally:
        session.close()
