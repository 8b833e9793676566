#!/bin/sh
# Writes the next migration from files in current/ and prints its path.
# See current/README.md.
set -eu
dir=$(dirname "$0")

fail() { echo "$1" >&2; exit 2; }

case ${1-} in
'' | *[!a-z0-9_]*) fail "usage: $0 NAME [FUNCTION...]   (NAME: a-z, 0-9 and _)" ;;
esac
name=$1
shift
for fn; do
	[ -f "$dir/current/$fn.sql" ] || fail "$dir/current/$fn.sql does not exist"
done

for last in "$dir"/sql/*.sql; do :; done
out=$dir/sql/$(basename "$last" | awk -F_ '{ printf "%05d", $1 + 1 }')_$name.sql
{
	echo '-- +goose Up'
	for fn; do
		file=$dir/current/$fn.sql
		echo
		grep -q '^-- plan: ' "$file" || echo '-- plan: nothing'
		echo '-- +goose StatementBegin'
		awk '{ sub(/\r$/, ""); print }' "$file"
		echo '-- +goose StatementEnd'
	done
} >"$out"
echo "$out"
