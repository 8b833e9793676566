"""Lists the files of one day (UTC) of which a part has no outcome. Exits with 1 if there is any."""

import argparse
import sys
import time
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, field
from datetime import date

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, ConfigResource  # type: ignore[attr-defined]

DAY_MS = 86_400_000
TIMEOUT = 60  # seconds


@dataclass
class File:
    name: str
    parts: int = 0  # unknown until one has an outcome
    decided: set[int] = field(default_factory=set)

    def add(self, part: str) -> None:
        number, parts = map(int, part.split(" of "))
        if parts > self.parts:  # a redrive may split a file that was refused whole
            self.parts, self.decided = parts, set()
        if parts == self.parts:
            self.decided.add(number)

    def missing(self) -> str:
        if not self.parts:
            return "the whole file"
        return ", ".join(f"part {n} of {self.parts}" for n in range(1, self.parts + 1) if n not in self.decided)


def header(record: Message, name: str) -> str:
    value = dict(record.headers() or []).get(name)
    return value.decode(errors="replace") if isinstance(value, bytes) else ""


def read(config: dict[str, str], topic: str, since: int) -> Iterator[Message]:
    """Yields the committed records from a timestamp to the end of the topic."""
    print(f"reading {topic}", file=sys.stderr)
    settings = {
        "group.id": "completeness", **config, "isolation.level": "read_committed",
        "enable.auto.commit": False, "enable.partition.eof": True, "auto.offset.reset": "error",
    }
    with closing(Consumer(settings)) as consumer:
        unread = set(consumer.list_topics(topic, TIMEOUT).topics[topic].partitions)
        consumer.assign(consumer.offsets_for_times([TopicPartition(topic, p, since) for p in unread], TIMEOUT))
        while unread:
            record = consumer.poll(TIMEOUT)
            if record is None:
                sys.exit(f"{topic}: Kafka does not answer")
            elif (error := record.error()) is None:
                yield record
            elif error.code() == KafkaError._PARTITION_EOF:
                unread.discard(record.partition())
            else:
                sys.exit(f"{topic}: {error.str()}")


def require_retained(config: dict[str, str], topics: list[str], since: int) -> None:
    admin = AdminClient({**config})
    for topic, answer in admin.describe_configs([ConfigResource("topic", t) for t in topics]).items():
        try:
            retention = int(answer.result()["retention.ms"].value)
        except KafkaException as error:
            sys.exit(f"{topic.name}: {error.args[0].str()}")
        if 0 <= retention < time.time() * 1000 - since:
            sys.exit(f"{topic.name} keeps records for {retention / DAY_MS:g} days, so that day cannot be proven")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("day", type=date.fromisoformat)
    parser.add_argument("intake", help="the intake topic")
    parser.add_argument("outputs", nargs="+", help="its clean, duplicates and dead-letter topics")
    parser.add_argument("-X", action="append", required=True, metavar="NAME=VALUE", help="a setting of librdkafka")
    args = parser.parse_args()
    config = dict(setting.split("=", 1) for setting in args.X)
    since = (args.day - date(1970, 1, 1)).days * DAY_MS
    if since > time.time() * 1000:
        sys.exit(f"{args.day} has not begun")
    require_retained(config, [args.intake, *args.outputs], since)

    files: dict[str, File] = {}
    for record in read(config, args.intake, since):
        if since <= record.timestamp()[1] < since + DAY_MS:
            files[f"{args.intake}/{record.partition()}/{record.offset()}"] = File(header(record, "dedup-file-name"))

    for topic in args.outputs:
        for record in read(config, topic, since):
            file = files.get(header(record, "split-origin"))
            if file and not header(record, "split-parent"):  # that parent has its own dead letter
                file.add(header(record, "split-part") or "1 of 1")

    incomplete = {address: file for address, file in files.items() if file.missing()}
    for address, file in incomplete.items():
        print(f"{address} {file.name!r}: no outcome for {file.missing()}")
    print(f"files received: {len(files)}, incomplete: {len(incomplete)}")
    return 1 if incomplete else 0


if __name__ == "__main__":
    sys.exit(main())
