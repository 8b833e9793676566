#!/bin/sh
# Makes the chart and deploy/kubernetes use a published image. The release workflow runs it
# before it packages them, because only there is the repository's name known.
set -eu
[ $# = 2 ] || { echo "usage: $0 IMAGE VERSION" >&2; exit 2; }
chart=$(cd "$(dirname "$0")" && pwd)
for field in version appVersion; do
	grep -qxF "$field: $2" "$chart/Chart.yaml" || { echo "$field in Chart.yaml is not $2" >&2; exit 1; }
done
values=$(sed "s|^  repository: .*|  repository: $1|" "$chart/values.yaml")
printf '%s\n' "$values" >"$chart/values.yaml"
"$chart/manifests.sh"
