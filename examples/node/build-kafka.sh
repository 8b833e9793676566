#!/bin/sh
# Compiles @confluentinc/kafka-javascript from the sources in its npm package, for the tests and
# the example. The package's own install step downloads a binary, and this repository runs no
# install steps. The result is not optimized and has no TLS, which keeps the build short.
# It needs a C++ compiler, make, Python, and the headers of zlib and Node.
set -eu
cd "$(dirname "$0")"
client=$(dirname "$(node -p 'require.resolve("@confluentinc/kafka-javascript/package.json")')")
node -e 'require(process.argv[1])' "$client" 2>/dev/null && exit

echo "Compiling @confluentinc/kafka-javascript. The log is $client/build.log."
prefix=$client/librdkafka-build
export JOBS="${JOBS:-$(getconf _NPROCESSORS_ONLN)}"
trap '[ $? = 0 ] || tail -n 30 "$client/build.log" >&3' EXIT
exec 3>&2 >"$client/build.log" 2>&1

cd "$client/deps/librdkafka"
[ -f Makefile.config ] || ./configure --prefix="$prefix" --no-download --disable-optimization --disable-debug-symbols \
	--enable-zlib --disable-ssl --disable-gssapi --disable-curl --disable-zstd --disable-lz4-ext
make -j"$JOBS" libs
make install-subdirs

cd "$client"
BUILD_LIBRDKAFKA=0 CXXFLAGS="-O0 -I$prefix/include/librdkafka" LDFLAGS="-L$prefix/lib -Wl,-rpath,$prefix/lib" \
	npm exec --offline --call 'node-gyp configure build --nodedir="$(node -p "path.resolve(process.execPath, \"../..\")")"'
node -e 'require(process.argv[1])' "$client"
