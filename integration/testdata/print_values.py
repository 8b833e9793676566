"""Print the first LIMIT values that a consumer group gets, and commit them."""

import sys
from contextlib import closing

from confluent_kafka import Consumer, KafkaException


def main(brokers: str, group: str, topic: str, limit: int) -> None:
    settings = {
        "bootstrap.servers": brokers,
        "group.id": group,
        "isolation.level": "read_committed",
        "auto.offset.reset": "earliest",
        # Otherwise close() commits past prefetched records that a transaction marker follows.
        "enable.auto.offset.store": False,
    }
    with closing(Consumer(settings)) as consumer:
        consumer.subscribe([topic])
        while limit > 0:
            if (message := consumer.poll(1.0)) is None:
                continue
            if message.error():
                raise KafkaException(message.error())
            print((message.value() or b"").decode())
            consumer.store_offsets(message)
            limit -= 1


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]))
