#!/usr/bin/env bash
# check-deb.sh DEB: runs lintian, then installs, upgrades and purges the package in a temporary
# root.
set -euo pipefail
deb=$1
host=$(mktemp -d)
trap 'rm -rf "$host"' EXIT

# Skip the spelling check, which spends half the run time on Node's own strings.
lintian --fail-on error,warning -X binaries/spelling "$deb" 2>&1 | { grep -v 'root privileges' || true; }

mkdir -p "$host"/root/var/lib/dpkg/{info,updates,triggers} "$host"/root/tmp
touch "$host"/root/var/lib/dpkg/{status,available}
everything() { (cd "$host/root" && find . -path ./var/lib/dpkg -prune -o -print | sort); }
package() { dpkg --root="$host/root" --log=/dev/null --force-depends,script-chrootless "$@" >/dev/null 2>&1; }

everything >"$host/before"
package --install "$deb"
env -i "$host/root/usr/bin/malachi" --version >/dev/null
everything >"$host/installed"

dpkg-deb --raw-extract "$deb" "$host/next"
sed -i 's/^Version: .*/&+next/' "$host/next/DEBIAN/control"
dpkg-deb --root-owner-group -Znone --build "$host/next" "$host/next.deb" >/dev/null
package --install "$host/next.deb"
dpkg-query --admindir="$host/root/var/lib/dpkg" -W -f '${Version} ${Status}' malachi | grep -q '+next install ok installed'
everything | diff "$host/installed" -

package --purge malachi
everything | diff "$host/before" -
# Check that the package's dependencies can be satisfied on this machine.
apt-get install --simulate -qq "$(realpath "$deb")" >/dev/null
