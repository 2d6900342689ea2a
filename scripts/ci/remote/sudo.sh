#!/bin/sh
# A stand-in for `sudo -n COMMAND...` on a test host. Only the login `reader` becomes root.
set -eu
[ "$1" = -n ]
shift
[ "$(id -un)" = reader ] || exec "$@"
exec /tmp/setpriv --reuid 0 --regid 0 --clear-groups "$@"
