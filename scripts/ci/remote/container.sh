#!/bin/sh
# container.sh ROOT VOLUME MOUNT_PATH UID GID WORKDIR COMMAND...: runs a command in new namespaces
# with a read-only root, a noexec /tmp and one volume.
set -eu
root=$1 volume=$2 mount_path=$3 uid=$4 gid=$5 workdir=$6
shift 6
echo "repair-$(basename "$volume")" >/proc/sys/kernel/hostname
mount --bind -o ro "$root" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs -o noexec,nosuid,mode=1777 tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
cp -a /dev/null /dev/urandom "$root/dev"
mount --bind "$volume" "$root$mount_path"
exec unshare --root="$root" --wd="$workdir" --setuid="$uid" --setgid="$gid" "$@"
