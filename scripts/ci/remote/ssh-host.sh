#!/bin/sh
# ssh-host.sh DIR VOLUME NODE SHARED: turns new mount and PID namespaces into a host that has
# malachi installed and sees only its own volume and /var/lib/shared, then runs an sshd there as each login.
set -eu
mount --bind "$3" "$1/bin/node"
mount --bind "$2" "$1/lib/malachi"
mount --bind "$4" "$1/lib/shared"
# Use relative paths from here on, because the mounts may hide the parents of DIR.
cd "$1"
for pair in bin:/usr/local/bin opt:/opt lib:/var/lib home:/home passwd:/etc/passwd; do
  mount --no-canonicalize --rbind "${pair%:*}" "${pair#*:}"
done
mount -t tmpfs tmpfs /tmp
cd /
reader=$(id -u reader)
# For sudo.sh. The file exists only in this mount namespace, and only `reader` can run it.
install -m 4750 -g "$reader" "$(command -v setpriv)" /tmp/setpriv
setpriv --reuid "$reader" --regid "$reader" --clear-groups /usr/sbin/sshd -D -e -f /home/reader/sshd.conf &
exec setpriv --reuid 1000 --regid 1000 --clear-groups /usr/sbin/sshd -D -e -f /home/ubuntu/sshd.conf
