#!/bin/sh
# ssh-host.sh DIR VOLUME NODE: turns new mount and PID namespaces into a host that has
# malachi installed and sees only its own volume, then runs sshd there as uid 1000.
set -eu
mount --bind "$3" "$1/bin/node"
mount --bind "$2" "$1/lib/malachi"
# Use relative paths from here on, because the mounts may hide the parents of DIR.
cd "$1"
for pair in bin:/usr/local/bin opt:/opt lib:/var/lib home:/home passwd:/etc/passwd; do
  mount --no-canonicalize --rbind "${pair%:*}" "${pair#*:}"
done
mount -t tmpfs tmpfs /tmp
cd /
exec setpriv --reuid 1000 --regid 1000 --clear-groups /usr/sbin/sshd -D -e -f /home/ubuntu/sshd.conf
