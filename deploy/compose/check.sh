#!/bin/bash
# Runs docker-compose.yml with the sample, restarts it and checks that nothing is
# emitted twice. Then takes a tenant live with the folder profile, and adds a topic with
# an ID, by the commands of deploy/README.md. Needs Docker Compose and bin/dedup (or
# DEDUP_TARGET=minimal). Uses its own project, volumes and ports, and removes them.
set -euo pipefail
cd "$(dirname "$0")/../.."

within=180 # seconds for each wait
project=dedup-ledger-check-$$

# Stay below the ephemeral port range.
free_port() {
	local port
	for _ in $(seq 200); do
		port=$((RANDOM % 17000 + 15000))
		if ! (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
			echo "$port"
			return
		fi
	done
	echo "no free port found" >&2
	return 1
}
export DEDUP_TARGET=${DEDUP_TARGET:-binary}
KAFKA_PORT=$(free_port) REDIS_PORT=$(free_port) POSTGRES_PORT=$(free_port) HTTP_PORT=$(free_port)
FOLDER_PORT=$(free_port)
FOLDER=$(mktemp -d)
export KAFKA_PORT REDIS_PORT POSTGRES_PORT HTTP_PORT FOLDER_PORT FOLDER

compose() { docker compose -p "$project" --profile sample "$@"; }

finish() {
	local code=$?
	trap - EXIT INT TERM
	if [ "$code" != 0 ]; then
		compose ps || true
		compose --profile folder logs --no-color --tail 40 || true
	fi
	compose --profile folder down -v --remove-orphans >/dev/null 2>&1 || true
	rm -rf "$FOLDER"
	exit "$code"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# Counts the verdict headers that a consumer printed.
printed() { compose logs --no-color "$1" 2>/dev/null | grep -E " dedup-status: ($2)\$" || true; }
count() { printed "$1" "$2" | wc -l; }

await() { # WHAT COMMAND...: retry until it succeeds
	local what=$1 end=$((SECONDS + within))
	shift
	until "$@"; do
		if [ "$SECONDS" -ge "$end" ]; then
			echo "compose-check: timed out after ${within} s waiting for $what"
			return 1
		fi
		sleep 0.5
	done
}
holds() { [ "$(count "$1" "$2")" -ge "$3" ]; }
healthy() { [ "$(docker inspect -f '{{.State.Health.Status}}' "$(compose ps -q dedup)")" = healthy ]; }
# End offsets of the outputs, per partition.
ends() {
	compose exec -T kafka /opt/kafka/bin/kafka-get-offsets.sh --bootstrap-server kafka:9092 --topic-partitions clean.as2,duplicates,dead-letter
}
expect() { # WHAT WANT GOT
	echo "   $1: $3"
	if [ "$2" != "$3" ]; then
		echo "compose-check: $1: expected $2"
		return 1
	fi
}

counts() { # SCOPE_PATTERN: the ledger's verdicts
	compose exec -T postgres psql -U postgres -d dedup -Atc "select string_agg(status || ' ' || n, ' ' order by status)
		from (select status::text, sum(count) n from dedup_hour where scope like '$1' group by 1) s"
}

# Read first, so that the check ends at once if the commands have left that page.
documented() { grep -o "$1" deploy/README.md || { echo "compose-check: deploy/README.md lacks $1" >&2 && return 1; }; }
go_live=$(documented '^docker compose .* folder.*')
add_topic=$(documented 'docker compose run [^`]* topics ensure raw-ingest.orders')

docker compose version
echo "1. up with the sample"
compose up -d
size=$(docker image inspect -f '{{.Size}}' dedup-ledger:local)
echo "   image: $((size / 1000)) kB"
await "4 records in clean" holds clean NEW 4
await "3 records in duplicates" holds duplicates 'SEEN|DRIFT' 3
compose logs --no-color clean duplicates
expect "invoices with their own keys" 3 "$(compose logs --no-color clean | grep -c ' dedup-key: document:')"
if [ -x bin/dedup ]; then
	echo "   a client on this machine, at 127.0.0.1:$KAFKA_PORT, sees:"
	DEDUP_KAFKA_BROKERS=127.0.0.1:$KAFKA_PORT DEDUP_TOPICS_CREATE_REPLICATION=1 DEDUP_TOPICS_CREATE_PARTITIONS=4 \
		env -u DEDUP_TARGET bin/dedup topics ensure raw-ingest.as2 --dry-run
fi
before=$(ends)

echo "2. down, and up again without the sample"
compose down
docker compose -p "$project" up -d
await "the filter to be ready" healthy
expect "ends of the outputs, clean before and after" "$before" "$(ends)"

echo "3. the sample once more: all are repeats"
compose up -d
await "10 records in duplicates" holds duplicates 'SEEN|DRIFT' 10
await "4 records in clean" holds clean NEW 4
expect "clean" 4 "$(count clean NEW)"
expect "duplicates, SEEN" 8 "$(count duplicates SEEN)"
expect "duplicates, DRIFT" 2 "$(count duplicates DRIFT)"
echo "   ledger counts: $(counts %)"

echo "4. the tenant gamma goes live with the folder profile"
started() { docker inspect -f '{{.State.StartedAt}}' "$(compose ps -q dedup)"; }
invoice() { sed "s/INV-41/INV-$1/" examples/inbox/1-invoice.edi >"$FOLDER/$2/$1.edi"; } # NUMBER SUBFOLDER
all_sent() { [ "$(find "$FOLDER/done" -path '*/sent/*.edi' | wc -l)" -eq 3 ]; }
mkdir -p "$FOLDER"/{archive,rest/archive,in}
invoice 51 archive
invoice 52 rest/archive
for number in 51 52 53; do
	invoice "$number" in
done
before=$(started)
FOLDER_USER=$(id -u) FOLDER_SCOPE=gamma:sftp COMPOSE_PROJECT_NAME=$project \
	bash -exc "$go_live" </dev/null
await "the two imported invoices in duplicates" holds duplicates SEEN 10
await "the new invoice in clean" holds clean NEW 5
await "the files in done/sent" all_sent
expect "clean" 5 "$(count clean NEW)"
expect "INV-53 in clean" 1 "$(compose logs --no-color clean | grep -c ' dedup-key: .*/INV-53/')"
expect "the filter's start, before and after" "$before" "$(started)"

echo "5. a topic with its ID is added while the filter runs"
TOPIC_IDS=raw-ingest.orders=/id COMPOSE_PROJECT_NAME=$project bash -exc "$add_topic" </dev/null
printf 'delta:orders\t%s\n' '{"id":"a"}' '{"id":"a"}' '{"total":1}' |
	compose exec -T kafka /opt/kafka/bin/kafka-console-producer.sh --bootstrap-server kafka:9092 \
		--topic raw-ingest.orders --reader-property parse.key=true
judged() { [ "$(counts delta:orders)" = "INVALID 1 NEW 1 SEEN 1" ]; }
await "an order, its resend and a dead letter without the ID" judged
expect "the filter's start, before and after" "$before" "$(started)"
echo "compose-check: passed in $SECONDS s"
