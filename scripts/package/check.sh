#!/usr/bin/env bash
# Builds and checks the packages for this architecture and for npm. Requires a build and root.
# It lints and installs the packages, runs the executable in an empty root file system, and runs the npm
# package on the oldest supported Node and on the packed one.
#
# To try the arm64 executable under emulation, install Debian's qemu-user-static, libatomic1-arm64-cross and
# libstdc++6-arm64-cross:
#   qemu-aarch64-static -L /usr/aarch64-linux-gnu malachi-VERSION-linux-arm64/bin/malachi inspect fixtures/golden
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
# The stripped Node binary alone compresses to 41 MB.
[ "$(stat -c %s "$tarball")" -lt 43000000 ] || { echo "$tarball: expected less than 43 MB" >&2; exit 1; }
bash scripts/package/check-deb.sh "$MALACHI_OUT"/*.deb &
deb=$!
bash scripts/package/check-executable.sh "$tarball"
wait "$deb"
wait "$npm"
