#!/usr/bin/env bash
# Validates the scrub metrics, alert rules and systemd units with promtool, the node exporter and
# systemd-analyze. Debian packages are unpacked rather than installed, so no daemon starts.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
exporter=
trap '[ -z "$exporter" ] || kill "$exporter"; rm -rf "$work"' EXIT

tool() {
  command -v "$1" && return
  if [ ! -x "$work/root/usr/bin/$1" ]; then
    (cd "$work" && apt-get download -qq "$2" 2>/dev/null && dpkg -x "$2"_*.deb root) >&2
  fi
  echo "$work/root/usr/bin/$1"
}
# A fresh machine has no package lists.
apt-cache show prometheus >/dev/null 2>&1 || apt-get update -qq
promtool=$(tool promtool prometheus)
node_exporter=$(tool prometheus-node-exporter prometheus-node-exporter)
malachi() { node bin/malachi.js "$@"; }

echo '--- metrics: promtool, and the node exporter'
mkdir "$work/prom"
cp -r fixtures/golden-cluster "$work/cluster"
# Extract the unit's command for publishing metrics, to run it against a temporary directory.
publish=$(node -p '/^ExecStopPost=\+\/bin\/sh -ec \x27([^\x27]*)/m.exec(fs.readFileSync(process.argv[1], "utf8"))[1]
  .replaceAll("\\\n", "").replaceAll("$$", "$")' deploy/systemd/malachi-scrub@.service)
for node in n1 n2; do
  status=0
  malachi scrub --quiet --node "malachi@$node=$work/cluster/$node" --state "$work/$node.state" \
    --metadata "$work/cluster/metadata.json" --metrics "$work/$node.prom" >/dev/null || status=$?
  [ "$status" = 1 ]
  /bin/sh -ec "${publish//\/var\/lib\/prometheus\/node-exporter/$work/prom}" sh "$work/$node.prom" "$node"
  "$promtool" check metrics <"$work/prom/malachi-scrub-$node.prom"
done
"$node_exporter" --web.listen-address=127.0.0.1:19199 --collector.disable-defaults --collector.textfile \
  --collector.textfile.directory="$work/prom" >"$work/exporter.log" 2>&1 &
exporter=$!
read_exporter() {
  node -e 'fetch("http://127.0.0.1:19199/metrics").then(async (r) => console.log(await r.text()), () => process.exit(1))'
}
for _ in $(seq 50); do read_exporter >"$work/page" 2>/dev/null && break || sleep 0.1; done
grep -q '^node_textfile_scrape_error 0$' "$work/page"
for node in n1 n2; do
  grep '^malachi_' "$work/prom/malachi-scrub-$node.prom" | sed 's/{.*//' | sort -u | while read -r name; do
    grep -q "^$name{.*node=\"malachi@$node\"" "$work/page" || { echo "the exporter lacks $name of $node"; exit 1; }
  done
  grep -q "malachi-scrub-$node.prom" "$work/page"
done

echo '--- alert rules'
"$promtool" check rules deploy/prometheus/malachi-scrub.rules.yml
"$promtool" test rules deploy/prometheus/malachi-scrub.test.yml

echo '--- units'
mkdir "$work/units"
for unit in deploy/systemd/malachi-*; do
  # malachi is not installed here, and any executable satisfies the check.
  sed 's#/usr/bin/malachi #/bin/true #' "$unit" >"$work/units/$(basename "${unit/@/@n1}")"
done
systemd-analyze verify "$work"/units/*
for unit in "$work"/units/*.service; do
  # Fail if the exposure score exceeds 2.0.
  systemd-analyze security --no-pager --offline=true --threshold=20 "$unit" | tail -n 1
done
# The units that the manual enables must start again after a reboot.
mkdir -p "$work/host/etc/systemd/system"
cp deploy/systemd/malachi-* "$work/host/etc/systemd/system"
for unit in malachi-metadata@n1.service malachi-scrub@n1.timer; do
  systemctl --root "$work/host" enable "$unit"
  [ "$(systemctl --root "$work/host" is-enabled "$unit")" = enabled ]
done
