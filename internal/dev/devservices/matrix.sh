#!/bin/sh
# Runs the kill -9 and zombie tests on each supported server version.
#
#   matrix.sh [KAFKA-VERSION...]     only the rows with these Kafka versions
#
# Kafka comes from Maven, the others from conda-forge, all into .services.
set -eu
cd "$(dirname "$0")/../../.."
self=internal/dev/devservices/matrix.sh
services=${DEDUP_SERVICES:-$PWD/.services}
go=${GO:-go}
tests='TestKillAndRestart|TestKilledTenTimes|TestDoctorOnAHealthySetUp|TestDelayedCommit|TestDeploySQLWithoutASuperuser'
zombies='TestZombieBehindItsPoll|TestFrozenFilter|TestTwoProcessesWithOneSlot|TestInABatch'

# Runs inside with-services, which names the servers that it started.
if [ "${1:-}" = --started ]; then # KAFKA POSTGRESQL CACHE
	for wanted in "kafka $2 native" "postgres $3." "redis ${4#redis-}."; do
		case $DEDUP_TEST_SERVICES_LINE in
		*"$wanted"*) ;;
		*) echo "matrix: wanted \"$wanted\", but got $DEDUP_TEST_SERVICES_LINE" >&2 && exit 1 ;;
		esac
	done
	case $2 in 3.*) tests="$tests|$zombies" ;; esac
	# shellcheck disable=SC2086 # a list of flags
	exec "$go" test -vet=off -tags long,tools -count=1 -parallel 12 -timeout 20m -run "^($tests)\$" ${TESTFLAGS:-} ./integration
fi

# Installs a conda-forge package and puts it first on PATH.
use() { # PACKAGE MAJOR PROGRAM
	bin=$services/$1-$2/bin
	if [ ! -x "$bin/$3" ]; then
		conda=$(command -v micromamba || command -v conda) || { echo 'matrix: install micromamba or conda' >&2 && return 1; }
		"$conda" create -q -y -p "${bin%/bin}" --override-channels -c conda-forge "$1=$2" || return
	fi
	[ "$3" != valkey-server ] || ln -sf valkey-server "$bin/redis-server"
	PATH=$bin:$PATH
}

run() ( # KAFKA POSTGRESQL CACHE
	unset DEDUP_TEST_KAFKA DEDUP_TEST_KAFKA_RESTRICTED DEDUP_TEST_REDIS DEDUP_TEST_POSTGRES
	export DEDUP_TEST_SERVICES=native DEDUP_TEST_KAFKA_VERSION="$1" JDK_JAVA_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
	use postgresql "$2" postgres && use "${3%-*}-server" "${3#*-}" "${3%-*}-server" &&
		internal/dev/devservices/install.sh --servers &&
		"$go" run ./internal/dev/devservices/cmd/with-services -- "$self" --started "$@"
)

only=$* summary='' code=0
row() {
	case " ${only:-$1} " in *" $1 "*) ;; *) return 0 ;; esac
	result='ok  '
	run "$@" || result=FAIL code=1
	summary="$summary$result Kafka $1, PostgreSQL $2, $3\n"
}

row 3.6.2 15 redis-7
row 3.9.1 18 valkey-9
row 4.3.1 18 redis-7

[ -n "$summary" ] || { echo "matrix: no row has Kafka $only" >&2 && exit 2; }
printf '%b' "$summary"
exit "$code"
