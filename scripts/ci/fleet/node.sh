#!/usr/bin/env bash
# node.sh start|stop|running HOST_DIR: a mock Malachi node. It keeps a log file open while running.
# At startup it discards torn tails, except in copies with an interrupted operation. Starts and
# stops go to a log shared by all hosts.
set -euo pipefail
host=$2
running() { [ -e "$host/pid" ] && kill -0 "$(cat "$host/pid")" 2>/dev/null; }
log() { echo "$(basename "$host") $1" >>"$host/../nodes.log"; }
case $1 in
  running) running ;;
  stop)
    if running; then
      kill "$(cat "$host/pid")"
      rm "$host/pid"
      log stop
      if [ -e "$host/when-stopped" ]; then
        sh "$host/when-stopped"
        rm "$host/when-stopped"
      fi
    fi
    ;;
  start)
    running && exit
    "$host/../malachi" recover "$host/data" --apply --yes --discard-recoverable --no-quarantine >/dev/null 2>&1 || [ $? != 3 ]
    file=$(find "$host/data" -name '*.log' | head -n 1)
    setsid sleep 3600 3<"$file" >/dev/null 2>&1 </dev/null &
    echo $! >"$host/pid"
    log start
    ;;
esac
