#!/usr/bin/env bash
# check-executable.sh TARBALL: tests the executable in a chroot with the C and C++ libraries but no
# Node.
set -euo pipefail
cd "$(dirname "$0")/../.."
tarball=$1
# Node parses extra certificates at every start, and these tests download nothing.
unset NODE_EXTRA_CA_CERTS

host=$(mktemp -d)
trap 'umount "$host/proc" 2>/dev/null || true; rm -rf "$host"' EXIT
mkdir -p "$host"/{tmp,proc,dev}
tar -xzf "$tarball" -C "$host" --strip-components=1
test -s "$host/share/malachi/schemas/snapshot.schema.json"
(cd "$host/share/man/man1" && mandoc -T lint ./*.1)

for library in $(ldd "$host/bin/malachi" | grep -o '/[^ ]*'); do
  cp --parents -L "$library" "$host"
done
# Provide /dev/null and the test inputs.
cp -a /dev/null "$host/dev"
cp -r fixtures README.md "$host"
# /proc is used to detect open files. The executable also works without it.
mount -t proc proc "$host/proc" 2>/dev/null || true

# This wrapper runs the executable in the chroot, preserving the working directory if it is inside.
# It sets invalid Node settings, which the executable must ignore.
cat >"$host/inside" <<END
#!/bin/bash
case "\$PWD" in "$host"*) place="\${PWD#"$host"}" ;; esac
exec env -i PATH=/bin 'NODE_OPTIONS=--require /none.js --bogus' $(command -v unshare) --root="$host" --wd="\${place:-/}" /bin/malachi "\$@"
END
chmod +x "$host/inside"
inside() { "$host/inside" "$@"; }

inside check fixtures/cases
inside --version --verbose | grep -q 'single executable'

# An unfinished run must not pass. This case waits on a pipe, and expects the exit code of its timeout.
mkdir "$host/unfinished"
mkfifo "$host/unfinished/pipe"
echo '{"args": ["plan-overrun", "/fixtures/incident", "--metadata", "pipe"], "exit": 143}' >"$host/unfinished/case.json"
if inside check unfinished --timeout 1s 9<>"$host/unfinished/pipe" >"$host/tmp/answer" 2>&1; then
  echo 'malachi check: an unfinished run passed' >&2
  exit 1
fi
grep -q 'timed out' "$host/tmp/answer"

# Output and exit codes must match the regular build.
for words in 'help' 'help settle' 'inspect --json fixtures/golden -j 2' 'explain rot' 'completion bash' \
  'inspect nowhere' 'nonsense'; do
  expected=$({ node bin/malachi.js $words 2>&1; echo "exit $?"; } || true)
  answer=$({ inside $words 2>&1; echo "exit $?"; } || true)
  [ "$answer" = "$expected" ] || { echo "malachi $words: answers differ" >&2; exit 1; }
done

# Check that the report's script and styles are embedded. The fixture has findings (exit code 1).
inside report --quiet --node n1=fixtures/golden-cluster/n1 --out tmp/report.html >/dev/null || [ $? = 1 ]
grep -q '</html>' "$host/tmp/report.html"

# Check that libzstd is embedded. Exporting part of a batch compresses it again.
words='salvage fixtures/golden-batch/one-zstd-batch --from-offset 1 --quiet --out'
node bin/malachi.js $words "$host/tmp/expected.log" >/dev/null
inside $words tmp/answer.log >/dev/null
cmp "$host/tmp/expected.log" "$host/tmp/answer.log"

# Run the examples in the documentation.
MALACHI_PROGRAM="$host/inside" MALACHI_ROOT="$host" npx vitest run test/readme.test.ts

# Generate enough data to start worker threads.
mkdir "$host/many"
node bin/malachi.js fixture scripts/package/many.json --out "$host/many/a" >/dev/null
for copy in b c; do cp -r "$host/many/a" "$host/many/$copy"; done
words='inspect many/a many/b many/c --json --prealloc-bytes 33554432'
(cd "$host" && node "$OLDPWD/bin/malachi.js" $words -j 1) >"$host/tmp/expected"
inside $words -j 3 >"$host/tmp/answer"
cmp "$host/tmp/expected" "$host/tmp/answer"
