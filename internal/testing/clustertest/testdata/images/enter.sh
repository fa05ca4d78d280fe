#!/bin/bash
# enter.sh ROOT HOST USER [SOURCE TARGET ro|rw]… -- COMMAND… runs a command in the folder ROOT. It needs namespaces of its own.
set -euo pipefail
[ $$ = 1 ]
root=$1 user=$3
hostname "$2"
shift 3
umask 022
while [ "$1" != -- ]; do
  if [ -d "$1" ]; then
    mkdir -p "$root$2"
  elif [ ! -e "$root$2" ]; then
    install -D /dev/null "$root$2"
  fi
  mount --bind -o "$3" "$1" "$root$2"
  shift 3
done
chmod 755 "$root"
install -d -m 1777 "$root/tmp" "$root/proc"
mount -t proc proc "$root/proc"
# This shell stays the first process, whose end kills all others.
chroot --userspec="$user" --groups= "$root" "${@:2}" &
wait $!
