#!/bin/sh
# Renders the chart with plain.yaml into FOLDER, by default deploy/kubernetes.
set -eu
chart=$(cd "$(dirname "$0")" && pwd)
folder=${1:-$chart/../kubernetes}
PATH=$PATH:${DEDUP_SERVICES:-$chart/../../.services}/helm/bin

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
helm template dedup "$chart" --kube-version 1.34.0 --values "$chart/plain.yaml" --output-dir "$work" >/dev/null

mkdir -p "$folder"
rm -f "$folder"/*.yaml
for file in "$work"/dedup-ledger/templates/*.yaml; do
	{
		echo '# Generated from deploy/helm by `make chart`.'
		sed -e 1d -e '/^# Source: /d' -e '/^$/d' "$file"
	} >"$folder/${file##*/}"
done
