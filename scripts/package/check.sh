#!/usr/bin/env bash
# Builds and checks the packages for this architecture and for npm. Requires a build and root.
set -euo pipefail
cd "$(dirname "$0")/../.."
MALACHI_OUT=$(mktemp -d)
export MALACHI_OUT
trap 'rm -rf "$MALACHI_OUT"' EXIT

node scripts/package/check-npm.mjs &
npm=$!
node scripts/package/package.mjs --quick "$(dpkg --print-architecture)"
"$MALACHI_OUT/malachi" --version
TERM=dumb FORCE_COLOR=-1 "$MALACHI_OUT/malachi" --version >/dev/null
tarball=$(echo "$MALACHI_OUT"/*.tar.gz)
# Checking the tarball is enough: the Debian package is smaller unless built with --quick.
[ "$(stat -c %s "$tarball")" -lt 40000000 ] || { echo "$tarball: expected less than 40 MB" >&2; exit 1; }
bash scripts/package/check-deb.sh "$MALACHI_OUT"/*.deb &
deb=$!
bash scripts/package/check-executable.sh "$tarball"
wait "$deb"
wait "$npm"
