#!/usr/bin/env bash
# check-executable.sh TARBALL: unpacks it into an empty root that has the C and C++ libraries and no Node, and works there.
set -euo pipefail
cd "$(dirname "$0")/../.."
tarball=$1

host=$(mktemp -d)
trap 'umount "$host/proc" 2>/dev/null || true; rm -rf "$host"' EXIT
mkdir -p "$host"/{tmp,proc,dev}
tar -xzf "$tarball" -C "$host" --strip-components=1
(cd "$host/share/man/man1" && mandoc -T lint ./*.1)

for library in $(ldd "$host/bin/malachi" | grep -o '/[^ ]*'); do
  cp --parents -L "$library" "$host"
done
# What every host has.
cp -a /dev/null "$host/dev"
cp -r fixtures README.md "$host"
# What is open on a host is told by /proc; where it cannot be mounted, the executable works without.
mount -t proc proc "$host/proc" 2>/dev/null || true

# Runs it in there, at the same place as this shell if that is inside, with the settings of a broken host for a Node
# that is not there.
cat >"$host/inside" <<END
#!/bin/bash
case "\$PWD" in "$host"*) place="\${PWD#"$host"}" ;; esac
exec env -i PATH=/bin 'NODE_OPTIONS=--require /none.js --bogus' $(command -v unshare) --root="$host" --wd="\${place:-/}" /bin/malachi "\$@"
END
chmod +x "$host/inside"
inside() { "$host/inside" "$@"; }

inside check fixtures/cases
inside --version --verbose | grep -q 'single executable'

# The same bytes and the same exit code as the toolkit's files give.
for words in 'help' 'help settle' 'inspect --json fixtures/golden -j 2' 'explain rot' 'completion bash' \
  'inspect nowhere' 'nonsense'; do
  expected=$({ node bin/malachi.js $words 2>&1; echo "exit $?"; } || true)
  answer=$({ inside $words 2>&1; echo "exit $?"; } || true)
  [ "$answer" = "$expected" ] || { echo "malachi $words: answers differ" >&2; exit 1; }
done

# The page's script and styles are inside too. There are findings: exit code 1.
inside report --quiet --node n1=fixtures/golden-cluster/n1 --out tmp/report.html >/dev/null || [ $? = 1 ]
grep -q '</html>' "$host/tmp/report.html"

# What the documents show, incidents and all.
MALACHI_PROGRAM="$host/inside" MALACHI_ROOT="$host" TMPDIR="$host/tmp" npx vitest run test/readme.test.ts

# Enough bytes for worker threads.
mkdir "$host/many"
node bin/malachi.js fixture scripts/package/many.json --out "$host/many/a" >/dev/null
for copy in b c; do cp -r "$host/many/a" "$host/many/$copy"; done
words='inspect many/a many/b many/c --json --prealloc-bytes 33554432'
(cd "$host" && node "$OLDPWD/bin/malachi.js" $words -j 1) >"$host/tmp/expected"
inside $words -j 3 >"$host/tmp/answer"
cmp "$host/tmp/expected" "$host/tmp/answer"
