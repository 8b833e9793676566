#!/bin/bash
# Sends sample.tsv as a gateway would. Each line holds headers, record key and value,
# separated by tabs.
set -euo pipefail

# A hub that does not split has no intake topic.
topics=$(/opt/kafka/bin/kafka-topics.sh --bootstrap-server kafka:9092 --list)
topic=$(grep -Fx intake.raw-ingest.as2 <<<"$topics" || echo raw-ingest.as2)

/opt/kafka/bin/kafka-console-producer.sh --bootstrap-server kafka:9092 --topic "$topic" \
	--request-required-acks all \
	--reader-property parse.headers=true --reader-property parse.key=true \
	--reader-property $'headers.delimiter=\t' --reader-property $'key.separator=\t' </sample/sample.tsv
echo "sent $(wc -l </sample/sample.tsv) messages to $topic"
