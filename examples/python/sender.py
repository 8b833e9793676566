"""Book an invoice and queue it for sending in one transaction."""

import os
import sys
from pathlib import Path

import psycopg


def send(number: str, payload: bytes) -> None:
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        [(created,)] = db.execute(
            "select created from dedup_outbox_put(%s, %s, %s)",
            ("globex", f"invoice/{number}", payload),
        )
        if created:
            db.execute("insert into sent_invoice values (%s)", (number,))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: sender.py NUMBER FILE")
    send(sys.argv[1], Path(sys.argv[2]).read_bytes())
