#!/bin/sh
# Installs native Kafka, Redis and PostgreSQL, and the tools of `make test-tools`.
#
#   install.sh [--servers | --long] [FOLDER]
#
# --servers leaves the tools out, and --long adds those of `make test-slow`.
# FOLDER receives Kafka's jars; the default is
# .services/kafka in the repository. DEDUP_TEST_KAFKA_VERSION selects another
# release of Kafka, whose default folder is .services/kafka-VERSION.
#
# Root on Debian gets the missing packages installed. Anyone else gets one list
# of them with the install command, and exit 1. The jars need no root.
set -eu

tools=yes long=
if [ "${1:-}" = --servers ]; then
	tools=
	shift
elif [ "${1:-}" = --long ]; then
	long=yes
	shift
fi
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
folder=${1:-${DEDUP_SERVICES:-$root/.services}/kafka${DEDUP_TEST_KAFKA_VERSION:+-$DEDUP_TEST_KAFKA_VERSION}}
kafka=4.3.1
kafka=${DEDUP_TEST_KAFKA_VERSION:-$kafka}

# PostgreSQL's server binaries are in a versioned folder, not on PATH.
have_postgres() {
	for p in /usr/lib/postgresql/*/bin/initdb; do
		[ -x "$p" ] && return 0
	done
	command -v initdb >/dev/null 2>&1
}

have() { command -v "$1" >/dev/null 2>&1; }

# Debian has Chromium's headless shell, which takes less CPU than the whole browser.
browser=chromium
if grep -qs '^ID=debian$' /etc/os-release; then browser=chromium-headless-shell; fi
have_browser() {
	[ -n "${DEDUP_TEST_CHROMIUM:-}" ] || have chromium-headless-shell || have chromium || have chromium-browser || have google-chrome
}

check_node() {
	[ -n "$tools" ] && have node || return 0
	version=$(node --version)
	major=${version%%.*}
	if [ "${major#v}" -lt 26 ]; then
		echo "The tests need Node 26 or later, but PATH has $version. Upgrade it, or pass --servers to leave the tools out." >&2
		exit 1
	fi
}
check_node

missing= formulae=
need() { missing="$missing $1" formulae="$formulae $2"; } # DEBIAN HOMEBREW

have_postgres || need postgresql postgresql
have redis-server || need redis-server redis
have java || need default-jre-headless openjdk
have_jars() { [ -f "$folder/$1/$2-${3:-$kafka}.jar" ]; } # SUBFOLDER ARTIFACT [VERSION]
{ have_jars libs kafka_2.13 && { [ -z "$tools" ] || have_jars mirror connect-mirror; }; } ||
	have mvn || need maven maven
if [ -n "$tools" ]; then
	have pgbouncer || [ -x /usr/sbin/pgbouncer ] || need pgbouncer pgbouncer
	have node || need nodejs node
	have npm || need npm node
	have_browser || need "$browser" chromium
	have javac || need default-jdk-headless openjdk
	case $missing in *maven*) ;; *) have mvn || need maven maven ;; esac
	have promtool || need prometheus prometheus
	python3 -c 'import ensurepip' 2>/dev/null || need python3-venv python
	have gcc || have cc || need 'gcc libc6-dev' gcc # for the race detector
	have c++ || need g++ gcc # for examples/node/build-kafka.sh, like zlib
	[ -f /usr/include/zlib.h ] || ! have apt-get || need zlib1g-dev zlib
	have make || need make make
	have git || need git git
fi

if [ -n "$long" ]; then # for the guides
	have kcat || need kcat kcat
	have lftp || need lftp lftp
	have getmail || need getmail6 getmail6
	[ -x /usr/lib/dovecot/imap ] || ! have apt-get || need dovecot-imapd dovecot
	[ -x /usr/lib/openssh/sftp-server ] || ! have apt-get || need openssh-sftp-server openssh
fi

if [ -n "$missing" ]; then
	if [ "$(id -u)" != 0 ] || ! have apt-get; then
		echo "The tests need programs that are not installed. Install them with one of:"
		echo "  sudo apt-get install --no-install-recommends$missing"
		echo "  brew install$formulae"
		[ -n "$tools" ] || echo "Or start Docker: the servers then run in containers."
		exit 1
	fi >&2
	echo "install.sh: installing$missing"
	# The packages' own servers are not wanted: tests start their own on free
	# ports. policy-rc.d keeps apt from starting them; one that is there stays.
	policy=
	if [ ! -e /usr/sbin/policy-rc.d ]; then
		policy=/usr/sbin/policy-rc.d
		printf '#!/bin/sh\nexit 101\n' >"$policy"
		chmod 755 "$policy"
		trap 'rm -f "$policy"' EXIT
	fi
	export DEBIAN_FRONTEND=noninteractive
	apt-get update -qq
	# A run that was interrupted leaves packages half installed, and apt then refuses all
	# work. dpkg configures those that it can, and apt unpacks the others again.
	if [ -n "$(dpkg --audit; ls /var/lib/dpkg/updates)" ]; then
		dpkg --configure --pending || true
		apt-get install -qq -y --no-install-recommends --fix-broken --no-remove
	fi
	# shellcheck disable=SC2086 # a list of package names
	apt-get install -qq -y --no-install-recommends $missing
	if [ -n "$policy" ]; then
		rm -f "$policy"
		trap - EXIT
	fi
	check_node # the distribution's may be too old
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The subfolder gets its name when it is complete: an interrupted run leaves none.
fetch_jars() { # SUBFOLDER ARTIFACT [GROUP VERSION]
	! have_jars "$1" "$2" "${4:-}" || return 0
	# slf4j-simple writes the broker's warnings to its log file; with slf4j-nop a
	# broker that cannot start would say nothing.
	cat >"$work/pom.xml" <<POM
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dedupledger</groupId>
  <artifactId>services</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>${3:-org.apache.kafka}</groupId><artifactId>$2</artifactId><version>${4:-$kafka}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
	echo "install.sh: fetching $2 ${4:-$kafka} by Maven"
	mkdir -p "$folder"
	mvn -q -B -f "$work/pom.xml" dependency:copy-dependencies -DoutputDirectory="$work/$1"
	rm -rf "${folder:?}/$1.new" "${folder:?}/$1"
	cp -R "$work/$1" "$folder/$1.new"
	mv "$folder/$1.new" "$folder/$1"
	echo "install.sh: $(find "$folder/$1" -name '*.jar' | wc -l | tr -d ' ') jars in $folder/$1"
}

services=${DEDUP_SERVICES:-$root/.services}
from_conda() { # SUBFOLDER PROGRAM PACKAGE
	have "$2" || install_from_conda "$services/$1" "$2" "$3"
}

install_from_conda() { # FOLDER PROGRAM PACKAGE
	[ ! -x "$1/bin/$2" ] || return 0
	conda=$(command -v micromamba || command -v conda) || {
		echo "The tests need $3 in $1: install micromamba or conda." >&2
		exit 1
	}
	"$conda" create -q -y -p "$1" --override-channels -c conda-forge "$3"
}

# The build step lets each test start it unchanged, and faster.
fetch_keycloak() {
	[ ! -d "$services/keycloak" ] || return 0
	echo "install.sh: fetching Keycloak by Maven"
	(cd "$work" && mvn -q -B dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:26.5.0:tar.gz -DoutputDirectory=.)
	rm -rf "${services:?}/keycloak.new"
	mkdir -p "$services/keycloak.new"
	tar -xzf "$work"/keycloak-*.tar.gz -C "$services/keycloak.new" --strip-components=1
	JAVA_OPTS=-XX:TieredStopAtLevel=1 "$services/keycloak.new/bin/kc.sh" build --db=dev-file
	mv "$services/keycloak.new" "$services/keycloak"
}

if [ -n "$long" ]; then
	fetch_keycloak
	from_conda kubernetes kube-apiserver kubernetes-server=1.34
	from_conda etcd etcd etcd
fi

# Debian does not package Helm, MinIO, DuckDB or the newest PostgreSQL.
if [ -n "$tools" ]; then
	# Under root the server runs as another user, who may not be allowed into the checkout.
	if [ "$(id -u)" = 0 ]; then readable=/opt/dedup-ledger; else readable=$services; fi
	install_from_conda "$readable/postgresql-18" postgres postgresql=18
	from_conda helm helm kubernetes-helm=4.2
	from_conda minio minio minio-server=2025.01.20.14.49.07
	if [ ! -d "$services/duckdb/duckdb" ]; then
		python3 -m venv "$services/pip"
		"$services/pip/bin/pip" install -q --target "$services/duckdb" duckdb==2.0.1
	fi
fi

fetch_jars libs kafka_2.13
[ -z "$tools" ] || fetch_jars mirror connect-mirror
[ -z "$long" ] || fetch_jars tools kafka-tools
[ -z "$long" ] || fetch_jars openas2 openas2-server net.sf.openas2 2.10.1
