#!/bin/sh
# Builds one release archive per platform, and SHA256SUMS, in bin/dist.
set -eu
cd "$(dirname "$0")/.."
[ $# -ge 2 ] || { echo "usage: $0 VERSION OS/ARCH..." >&2; exit 2; }
version=$1
shift

# bin/dist is replaced only after every platform has been built.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
mkdir "$work/dist"

# Files outside docs that the manual links to, without the examples' build output.
tar -cf "$work/linked.tar" examples/README.md examples/*.edi examples/*.sql examples/go/*/*.go \
	examples/java/*.java examples/java/pom.xml examples/python/*.py examples/python/requirements.txt \
	examples/node/*.js examples/node/package.json examples/node/tsconfig.json \
	clients/typescript/README.md inbox/migrations inbox/example_test.go outbox/example_test.go \
	client/README.md inbox/README.md outbox/README.md ledger/README.md migrations/README.md processor/README.md \
	internal/core/msgkey/README.md internal/feature/archive/README.md internal/keys/diff/README.md internal/feature/avro/README.md \
	internal/feature/actions/README.md internal/feature/api/console/README.md internal/core/installation/README.md internal/feature/intake/README.md \
	internal/feature/api/README.md internal/keys/container/README.md internal/keys/doctype/README.md bench/README.md examples/camel/Route.java \
	Dockerfile docker-compose.yml migrations/current integration/testdata/generated_client.py

for platform; do
	os=${platform%/*} arch=${platform#*/}
	name=dedup_$(printf %s "$version" | tr / -)_${os}_$arch
	echo "building $name"
	CGO_ENABLED=${CGO_ENABLED:-0} GOOS=$os GOARCH=$arch "${GO:-go}" build -buildvcs=false -trimpath \
		-ldflags "-s -w -X main.version=$version" -o "$work/$name/dedup" ./cmd/dedup
	cp -R LICENSE ./*.md docs deploy "$work/$name"
	find "$work/$name" -name '*.go' -delete
	rm -r "$work/$name/deploy/kubernetes/testdata"
	tar -xf "$work/linked.tar" -C "$work/$name"
	COPYFILE_DISABLE=1 tar -czf "$work/dist/$name.tar.gz" --exclude dist.sh -C "$work" "$name"
done

sha256() { if command -v sha256sum >/dev/null; then sha256sum "$@"; else shasum -a 256 "$@"; fi; }
(cd "$work/dist" && sha256 dedup_*.tar.gz >SHA256SUMS)

rm -rf bin/dist
mkdir -p bin
mv "$work/dist" bin/dist
ls bin/dist/*
