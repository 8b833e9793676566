# `make` alone lists the targets.
.DEFAULT_GOAL := help
SHELL := /bin/sh

GO ?= go
# Handed to the program: make demo ARGS=--exit
ARGS ?=
# Handed to go test: make test TESTFLAGS='-race -run Kill'
TESTFLAGS ?=
# Chooses the packages of a test target: make test PACKAGES=./integration
PACKAGES ?= ./...
FUZZTIME ?= 30s

# Each set of build flags compiles every dependency again. All targets share
# this one; the race detector is the only other. No target links debug data.
SHARED_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(filter-out $(SHARED_FLAGS),$(shell $(GO) env GOFLAGS)) $(SHARED_FLAGS)
export CGO_ENABLED ?= 0
# The compiler and the linker collect less garbage, but not the programs that they build.
LESS_GC := -toolexec 'env GOGC=400'

# Each connection to PostgreSQL is a new process, whose heap is cheaper in large steps and huge pages.
LARGE_HEAP := GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=2097152:glibc.malloc.mmap_threshold=33554432:glibc.malloc.trim_threshold=67108864
START_SERVICES := $(LARGE_HEAP) $(GO) run $(LESS_GC) ./internal/dev/devservices/cmd/with-services --
# The JVM's optimising compiler costs more than it saves, except in the shared broker of a long run.
SHORT_JVM := JDK_JAVA_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
WITH_SERVICES := $(SHORT_JVM) $(START_SERVICES)
WITH_LASTING_SERVICES := JDK_JAVA_OPTIONS=-XX:+UseSerialGC $(START_SERVICES) env $(SHORT_JVM)
# Tests create hundreds of topics and databases, which is faster in memory. Benchmarks use the disk.
RAM_DISK := $(shell df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 && $$4 > 8000000 { print "/dev/shm" }')
test test-race test-full test-tools test-slow long-releases controls: export DEDUP_TEST_DATA ?= $(RAM_DISK)
# No test may ask a cloud's metadata service for credentials.
test test-unit test-race test-full test-tools test-slow long-releases controls: export AWS_EC2_METADATA_DISABLED := true
SUITE = env GO='$(GO)' PACKAGES='$(PACKAGES)' .ci/suite
NPM := node_modules/.package-lock.json
PYTHON := .services/python
VENV := .services/schemathesis
SCHEMATHESIS = SCHEMATHESIS='$(abspath $(VENV))/bin/schemathesis' SCHEMATHESIS_ARGS='$(ARGS)'

VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)

.PHONY: help
help: ## list the targets
	@sed -n 's/^\([a-z][a-z-]*\):.*## \(.*\)/\1	\2/p' $(MAKEFILE_LIST) | \
		while IFS="$$(printf '\t')" read -r name text; do printf '  %-18s %s\n' "$$name" "$$text"; done

.PHONY: demo
demo: ## show the filter at work on built-in services; ARGS=./inbox filters your files, ARGS=--exit ends by itself
	@echo 'building bin/dedup (the first time Go fetches and compiles the libraries: about 4 minutes on two cores)'
	@$(MAKE) --no-print-directory build
	bin/dedup demo $(ARGS)

.PHONY: services
services: ## install native Kafka, Redis, PostgreSQL and the test tools, or list what is missing
	@internal/dev/devservices/install.sh

# Tests that stop a server start their own, from Docker or natively.
.PHONY: servers
servers:
	@if [ "$$DEDUP_TEST_SERVICES" = native ] || { [ -z "$$DEDUP_TEST_SERVICES" ] && ! docker version >/dev/null 2>&1; }; then \
		internal/dev/devservices/install.sh --servers; fi

.PHONY: services-if-needed
services-if-needed: $(if $(DEDUP_TEST_KAFKA)$(DEDUP_TEST_REDIS)$(DEDUP_TEST_POSTGRES),,servers)

BINARY := bin/dedup

.PHONY: build
build: ## build the static program bin/dedup; TAGS=nodemo leaves out the demo
	CGO_ENABLED=0 $(GO) build $(LESS_GC) -buildvcs=false -tags '$(TAGS)' -ldflags '-s -w -X main.version=$(VERSION)' -o '$(BINARY)' ./cmd/dedup

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
.PHONY: dist
dist: ## build release archives and checksums for PLATFORMS in bin/dist
	@GO='$(GO)' deploy/dist.sh '$(VERSION)' $(PLATFORMS)

# Each generated file has a test that compares it with its source, and rewrites it with a flag.
# The order matters: later files are made from earlier ones.
CHECK := $(GO) test $(LESS_GC) -vet=off -count=1
.PHONY: generate
generate: ## rewrite the references, the OpenAPI document, the functions' checksum and migrations/schema.sql; starts a PostgreSQL
	@$(CHECK) ./integration/schema -rewrite
	@$(CHECK) ./internal/feature/api ./internal/program/cli -run '^Test(OpenAPIFile|Reference)$$' -update
	@$(CHECK) ./internal/dev/repocheck -run 'Page$$|HelmSchema|FormatVersions|Checksum' -rewrite

# These tests of repocheck list or build the whole module several times, or test the hook. CI runs them.
SLOW_CHECKS := TestTheHookChecksWhatIsCommitted|TestCIRunsNoTestTwice|TestLongReleasesRunsWhatCILeavesOut|TestMakeTestHasATestOfEachInvariant|TestNodemoLeavesOutTheFakeServices
.PHONY: check
check: check-statements ## check generated files, released migrations, links, layers, mutants and SQL callers; needs Git history, but no servers
	@$(CHECK) -tags tools ./internal/dev/repocheck ./integration/mutation -skip '^($(SLOW_CHECKS))$$'
	@$(CHECK) ./internal/feature/api ./internal/program/cli -run '^Test(OpenAPIFile|Reference)$$'

.PHONY: check-statements
check-statements:
	@$(GO) run ./internal/dev/cmd/statements

.PHONY: hooks
hooks: ## let Git run make check before each commit
	git config core.hooksPath .githooks

.PHONY: chart
chart: ## generate the Helm chart's schema, and deploy/kubernetes from the chart; needs helm
	$(GO) test -vet=off ./internal/dev/repocheck -run HelmSchema -rewrite
	deploy/helm/manifests.sh

.PHONY: test-unit
test-unit: ## run the tests that need no services
	@$(SUITE) unit $(TESTFLAGS)

.PHONY: test
test: servers ## run the unit tests, the verdict cases, the crash suite and each invariant on real Kafka, Redis and PostgreSQL
	@echo 'building and running the tests (the first time about 8 minutes on two cores, after make demo or make build)'
	@$(WITH_SERVICES) $(SUITE) quick $(TESTFLAGS)

.PHONY: test-race
test-race: servers ## run processor, ledger and the crash suite with the race detector; needs a C compiler
	@$(WITH_SERVICES) $(SUITE) race $(TESTFLAGS)

.PHONY: test-tools
test-tools: services example-dependencies $(NPM) ## run the tests that need Chromium, promtool, Node, PgBouncer, Python or native servers
	@$(WITH_SERVICES) $(SUITE) tools $(TESTFLAGS)

.PHONY: test-full
test-full: services example-dependencies $(NPM) ## run test-tools and all else that make test leaves out, except test-long
	@$(WITH_LASTING_SERVICES) $(SUITE) full $(TESTFLAGS)

.PHONY: dump
dump: services ## let RELEASE, such as 0.11.0, write its dump in integration/testdata/releases
	@test -n '$(RELEASE)' || { echo 'name the release: make dump RELEASE=0.11.0' >&2; exit 2; }
	@DEDUP_TEST_SERVICES=native $(WITH_SERVICES) $(CHECK) -v -tags tools,releases ./integration \
		-run '^TestANewDumpOpens$$/^$(RELEASE)$$' -store-dumps

.PHONY: test-slow
test-slow: ## run the tests with the build tag long
	@internal/dev/devservices/install.sh --long
	@$(MAKE) --no-print-directory example-dependencies
	examples/node/build-kafka.sh
	integration/testdata/consumers/install.sh
	@$(WITH_SERVICES) $(SUITE) long -p 1 $(TESTFLAGS)

# make test-matrix ARGS=3.9.1 runs one row.
.PHONY: test-matrix
test-matrix: export DEDUP_TEST_DATA ?= $(RAM_DISK)
test-matrix: ## run kill -9 tests on each supported version of Kafka, PostgreSQL, Redis and Valkey
	@GO='$(GO)' TESTFLAGS='$(TESTFLAGS)' internal/dev/devservices/matrix.sh $(ARGS)

# Keep each part under 20 minutes on two cores. It can be run alone: make long-packages
LONG_PARTS := long-integration long-packages long-releases long-race-integration long-race-packages long-controls-program long-controls-packages long-fuzz-keys long-fuzz-rest long-schemathesis long-docker
all_but = $(filter-out dedupledger/$(1),$(shell $(GO) list ./...))
NATIVE := DEDUP_TEST_SERVICES=native $(MAKE) --no-print-directory

.PHONY: test-long $(LONG_PARTS)
test-long: ## run all parts named long-…, even after one fails, and print their times
	@failed=; for part in $(LONG_PARTS); do began=$$(date +%s); \
		if $(MAKE) --no-print-directory $$part; then result=passed; else result=FAILED failed="$$failed $$part"; fi; \
		echo "== $$part $$result in $$(($$(date +%s) - began)) s"; \
	done; [ -z "$$failed" ] || { echo "failed:$$failed" >&2; exit 1; }
long-integration: ## test-slow in ./integration
	@$(NATIVE) test-slow PACKAGES=./integration
long-packages: ## test-slow in all other packages
	@$(NATIVE) test-slow PACKAGES='$(call all_but,integration)'
long-releases: services ## the tests that build and run the releases; CI has only their dumps
	@DEDUP_TEST_SERVICES=native $(WITH_SERVICES) $(SUITE) releases $(TESTFLAGS)
long-race-integration: ## the race detector on the unmarked tests of ./integration/...
	@$(NATIVE) test TESTFLAGS='-race -count=1 $(TESTFLAGS)' PACKAGES=./integration/...
long-race-packages: ## the race detector on the unmarked tests of all other packages
	@$(NATIVE) test TESTFLAGS='-race -count=1 $(TESTFLAGS)' PACKAGES='$(call all_but,integration dedupledger/integration/%)'
long-controls-program: ## the mutants that tests of the built program catch
	@$(NATIVE) controls ARGS='-kind program'
long-controls-packages: ## all other mutants
	@$(NATIVE) controls ARGS='-kind package'
long-fuzz-keys: ## the fuzz tests of key extraction
	@$(NATIVE) fuzz PACKAGES=./internal/core/msgkey
long-fuzz-rest: ## all other fuzz tests
	@$(NATIVE) fuzz PACKAGES='$(call all_but,internal/core/msgkey)'
long-schemathesis: ## generated API requests, with fuzzing
	@$(NATIVE) schemathesis
long-docker: ## docker-slice and compose-check
	@docker version >/dev/null 2>&1 || { echo 'this part needs a Docker engine; as root on Debian, .ci/run long-docker starts one' >&2; exit 1; }
	@$(MAKE) --no-print-directory -j1 docker-slice compose-check

# Only the linters and the browser tests need npm packages.
$(NPM): package-lock.json
	npm ci --no-audit --no-fund

.PHONY: lint-js
lint-js: $(NPM) ## check JavaScript and TypeScript with tsc and eslint
	npm run --silent lint

$(PYTHON)/installed: .ci/requirements.txt examples/python/requirements.txt
	python3 -m venv --clear $(PYTHON)
	$(PYTHON)/bin/pip install --quiet --disable-pip-version-check --no-compile -r $<
	touch $@

examples/%/target: examples/%/pom.xml
	rm -rf $@
	mvn -q -B -f $< dependency:copy-dependencies

.PHONY: example-dependencies
example-dependencies: $(NPM) $(PYTHON)/installed examples/java/target examples/camel/target
	npm run --silent build

# The schemathesis hooks are older than these checks.
.PHONY: lint-python
lint-python: $(PYTHON)/installed ## check Python with ruff and mypy
	$(PYTHON)/bin/ruff check --no-cache --extend-exclude schemathesis_hooks.py .
	$(PYTHON)/bin/mypy --strict --cache-dir $(PYTHON)/cache examples/python

.PHONY: lint lint-go
lint: lint-go lint-js lint-python ## check format and lint rules
lint-go: check-statements ## check Go with gofmt and golangci-lint
	@unformatted=$$(git ls-files -co --exclude-standard '*.go' | xargs gofmt -l); if [ -n "$$unformatted" ]; then \
		echo "not formatted, run gofmt -w:"; echo "$$unformatted"; exit 1; fi
	@GO='$(GO)' .ci/golangci-lint run ./...

.PHONY: vulncheck
vulncheck: ## look for known vulnerabilities in the Go code that is called; needs the internet
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

.PHONY: bench
bench: services-if-needed ## measure the filter, then the API; with ARGS the filter alone
	$(GO) run ./bench $(ARGS)
	$(if $(ARGS),,$(GO) run ./bench/service)

.PHONY: bench-compare
bench-compare: export DEDUP_TEST_SERVICES ?= native
bench-compare: services-if-needed ## compare the CPU per message of the working tree with BASE, a commit or release
	$(GO) run ./bench compare -base '$(BASE)' $(ARGS)

bin/peers/bento: bench/peers/go.sum bench/peers/bento/main.go
	$(GO) build -C bench/peers -buildvcs=false -ldflags '-s -w' -o '$(abspath $@)' ./bento

bin/peers/streams/SameJob.class: $(wildcard bench/peers/streams/*.java) bench/peers/streams/pom.xml
	rm -rf $(@D)
	mvn -q -B -f bench/peers/streams/pom.xml dependency:copy-dependencies -DoutputDirectory='$(abspath $(@D))'
	javac --release 25 -cp '$(@D)/*' -d $(@D) $(filter %.java,$^)

# The benchmark reports a peer that did not build, and measures the others.
.PHONY: bench-peers
bench-peers: services-if-needed ## compare the filter with Bento and Kafka Streams
	-@$(MAKE) --no-print-directory -k bin/peers/bento bin/peers/streams/SameJob.class
	$(GO) run ./bench peers $(ARGS)

# make bench-service ARGS='-for 60s'
.PHONY: bench-service
bench-service: services-if-needed ## measure dedup serve against bare round trips behind the same HTTP stack
	$(GO) run ./bench/service $(ARGS)

# make bench-commands ARGS='-only search -v'
.PHONY: bench-commands
bench-commands: export DEDUP_TEST_SERVICES ?= native
bench-commands: services-if-needed ## time every command, route and console page on a hub and on one of ten times its size
	$(GO) run ./bench/commands $(ARGS)

# No service is needed, but a machine that does nothing else.
BENCHSTAT := golang.org/x/perf/cmd/benchstat@v0.0.0-20260929162123-406019bb8b68
COUNT ?= 6
.PHONY: bench-keys
bench-keys: ## measure keys and hashes per core, and the look-up of a rule, COUNT (6) times
	@out=$$(mktemp); trap 'rm -f "$$out"' EXIT; \
	$(GO) test -run '^$$' -bench . -benchmem -count $(COUNT) ./internal/core/msgkey ./internal/keys/rules | tee "$$out" >&2; \
	! grep -q '^FAIL' "$$out" && $(GO) run $(BENCHSTAT) -filter '.unit:(B/s OR sec/op OR allocs/op)' "$$out"

# A test of each kind, where services stop, start, are killed, frozen and put
# back, with all of them in containers.
DOCKER_SLICE := TestFirstCopyResendChangedResend|TestKillAndRestart|TestRedisGoesAndComes|TestPostgresDownAndBack|$\
TestPostgresPutBackUnderARunningFilter|TestBrokerRestarts|TestCommitAnsweredWithAnError

.PHONY: docker-slice
docker-slice: ## run a slice of the tests with services in containers
	$(GO) test -tags docker -count=1 ./internal/dev/devservices/docker
	DEDUP_TEST_SERVICES=docker $(WITH_SERVICES) \
		$(GO) test -count=1 -timeout 15m -run '^($(DOCKER_SLICE))$$' ./integration

# Takes a Docker engine with Compose; a project, volumes and ports of its own.
.PHONY: compose-check
compose-check: ## run docker-compose.yml with its sample, down and up again
	@$(MAKE) --no-print-directory build TAGS=nodemo
	deploy/compose/check.sh

# A campaign of faults: three brokers, a standby, Sentinel, proxies between. Takes
# what make test needs.
SEED ?=
MINUTES ?= 30
.PHONY: chaos
chaos: services-if-needed ## inject faults into real services for MINUTES (30) from SEED, and check every record
	@$(GO) run ./integration/chaos -minutes $(MINUTES) $(if $(SEED),-seed $(SEED)) $(ARGS)

# make sequences RELEASE=0.2.0 SEED=160 COUNT=1; RUN='backup; restore' runs a printed sequence.
.PHONY: sequences
sequences: COUNT = 200
sequences: PARALLEL ?= 8
sequences: export DEDUP_TEST_DATA ?= $(RAM_DISK)
sequences: servers ## check COUNT (200) sequences of operations from SEED against a model of the rules
	@$(WITH_SERVICES) $(GO) run ./integration/chaos/sequences -count $(COUNT) -parallel $(PARALLEL) \
		$(if $(SEED),-seed $(SEED)) $(if $(RELEASE),-release $(RELEASE)) $(if $(RUN),-run '$(RUN)') $(ARGS)

# Real Redis and PostgreSQL, a stand-in for Kafka: CRASH_VISITS and CRASH_SEED
# are read by the test.
VISITS ?= 10000
.PHONY: crash
crash: services-if-needed ## break the filter at every step, VISITS times, from SEED
	@GOGC=400 CRASH_VISITS=$(VISITS) CRASH_SEED=$(or $(SEED),$(shell date +%s)) $(WITH_SERVICES) \
		$(GO) test -tags faultpoints -count=1 -v -timeout 30m -run '^TestCrashAtEveryStep$$' ./integration/crash

# Mutation tests: make controls ARGS='-run tombstone'
.PHONY: controls
controls: services ## apply each mutant and require that its test fails
	@$(WITH_SERVICES) $(GO) run ./integration/mutation $(ARGS)

# Takes Python 3.15 or later with venv. make schemathesis ARGS='--seed 8 --max-examples 500'
$(VENV)/installed: integration/testdata/schemathesis.txt
	python3 -m venv --clear $(VENV)
	$(VENV)/bin/pip install --quiet --disable-pip-version-check -r $<
	touch $@

.PHONY: schemathesis
schemathesis: services-if-needed $(VENV)/installed ## check dedup serve against its OpenAPI document with generated requests
	$(SCHEMATHESIS) $(WITH_SERVICES) $(GO) test -tags schemathesis -count=1 -v -timeout 30m -run '^TestSchemathesis$$' ./integration

.PHONY: fuzz
fuzz: ## run each fuzz test of PACKAGES for FUZZTIME (30s)
	@$(GO) list -f '{{range .TestGoFiles}}{{$$.Dir}}/{{println .}}{{end}}{{range .XTestGoFiles}}{{$$.Dir}}/{{println .}}{{end}}' $(PACKAGES) | while read -r file; do \
		[ -n "$$file" ] || continue; \
		for name in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' "$$file"); do \
			echo "$$(dirname "$$file") $$name, $(FUZZTIME)"; \
			$(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 0 "$$(dirname "$$file")" </dev/null || exit 1; \
		done; \
	done
