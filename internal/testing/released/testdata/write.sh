#!/usr/bin/env bash
# usage: write.sh RELEASE PROGRAM [TARGET]
# Builds sfc at the commit RELEASE, lets it run PROGRAM (a folder beside this script) on the target native, and keeps what it has
# written as RELEASE/PROGRAM.zip. The program ledger runs on statefun and beam instead.
# The programs jobs, desks and errands can also run on the TARGET statefun, beam or replicated, which gives RELEASE/PROGRAM-TARGET.zip.
# A sample is written once: when a test fails on it, the fault is in the code.
set -euo pipefail
release=$1 program=$2 here=$(cd "$(dirname "$0")" && pwd) tmp=$(mktemp -d) pid=
target=${3:-native} sample=$program${3:+-$3} flags=() previous=() broker='' archive=
trap '[ -z "$broker" ] || kill -9 "$broker"; [ -z "$pid" ] || kill -9 "$pid"; rm -rf "$tmp"' EXIT
export SFC_MODULE=${CHECKOUT:-$tmp/checkout} SFC_ENDPOINT=http://127.0.0.1:${PORT:-8484}
if [ ! -d "$SFC_MODULE" ]; then
  mkdir "$SFC_MODULE"
  git -C "$here/../../../.." archive "$release" | tar -x -C "$SFC_MODULE"
fi
go build -C "$SFC_MODULE" -o "$tmp/sfc" ./cmd/sfc
PATH=$tmp:$PATH

mkdir "$tmp/samples"
cd "$tmp/samples"
cp -r "$here/$program" "$SFC_MODULE/go.sum" .
[ ! -d "$program/bank" ] || printf 'sfc: v1\noutside: {example.com/samples/%s/bank: {}}\n' "$program" >sfc.yaml
sed 's#^module .*#module example.com/samples#' "$SFC_MODULE/go.mod" >go.mod
go mod edit -require github.com/stateful-entities/sfc@v0.0.0 -replace "github.com/stateful-entities/sfc=$SFC_MODULE"

# play runs the program on the folder data, and sends it the requests of a script.
play() {
  sfc compile --target="${target/replicated/native}" "${previous[@]}" -o bundle "./$program"
  go build -C bundle -o "$tmp/program" .
  : >"$tmp/log" # or the loop below could find the line of an earlier server
  "$tmp/program" "${flags[@]}" --data data --listen "${SFC_ENDPOINT#http://}" >"$tmp/log" &
  pid=$!
  until grep -q '^listening' "$tmp/log"; do kill -0 "$pid"; sleep 0.1; done
  sfc call -f "$program/$1"
  sleep 1 # the processes go on until they wait
}

# crash kills the program, so that the folder has a log to replay.
crash() {
  kill -9 "$pid"
  wait "$pid" || true
  pid=
}

# keep writes the given files to the sample.
keep() {
  mkdir -p "$here/$release"
  rm -f "$here/$release/$sample.zip"
  zip -qrX9 "$here/$release/$sample.zip" "$@"
}

if [ "$program" = ledger ]; then
  sfc compile --emit=ir --format=yaml ./ledger >program.yaml
  cp -r "$here/driver" .
  if [ ! -d "$SFC_MODULE/internal/deploy" ]; then # the release has its client and its broker in one package
    sed -i -e '\#/kafka/broker"#d' -e 's#/internal/deploy/#/internal/#' -e 's#broker\.Start#kafka.StartBroker#' driver/*.go
  fi
  go mod edit -module github.com/stateful-entities/sfc/samples
  sfc compile --target=native --library -o library program.yaml
  for target in statefun beam; do
    mkdir $target
    go run ./driver write $target $target
  done
  keep statefun beam
  exit
fi

if [ "$target" = beam ] || [ "$target" = replicated ]; then
  go build -C "$here/broker" -o "$tmp/broker" .
  "$tmp/broker" "example.com/samples/$program" "$target" >"$tmp/address" &
  broker=$!
  until [ -s "$tmp/address" ]; do kill -0 "$broker"; sleep 0.1; done
  [ "$target" != beam ] || flags=(--kafka "$(cat "$tmp/address")" --partitions 1)
fi

if [ "$program" = errands ] && [ "$target" = native ]; then
  archive=archive flags=(--archive archive)
fi

if [ -f "$program/earlier.txt" ]; then
  # Only the first release accepted a field that is gone without a directive, and a struct type without a name that grows.
  [ "$release" != d2c7477 ] || sed -i -e 's#// in version 1: ##' -e '/since version 2/d' "$program/$program.go"
  rm -f "$program/later.go"
  [ "$program" != desks ] || sed -i 's/"v2 /"v1 /' desks/desks.go
  play earlier.txt
  [ "$program" != errands ] || sfc erase Shop/closed
  [ -z "$archive" ] || sleep 2 # the server uploads once a second
  crash
  cp "$here/$program/"*.go "$program"
  mv bundle earlier
  [ "$program" != desks ] || previous=(--previous earlier)
fi
if [ "$target" = replicated ]; then
  # The folder seeds the log, so the earlier requests are in a snapshot, and the others in the log after it.
  flags=(--replicate --kafka "$(cat "$tmp/address")" --advertise "$SFC_ENDPOINT")
  play write.txt
  date -u -d '1 second' +%Y-%m-%dT%H:%M:%SZ >time
  crash
  kill "$broker"
  wait "$broker"
  broker=
  keep data time topics.json
  exit
fi
if [ "$target" != native ]; then
  # One half of the processes is in a snapshot, and the other in the feed after it.
  split -n l/2 "$program/write.txt" "$program/half"
  play halfaa
  sfc cluster mirror
  sfc call -f "$program/halfab"
  sleep 45 # a leader resigns only when the calls of its predecessor have timed out; otherwise the next one would delay its own
  sfc backup -o backup.tar
  date -u -d '1 second' +%Y-%m-%dT%H:%M:%SZ >time
  kill "$pid"
  wait "$pid"
  [ -z "$broker" ] || { kill "$broker"; wait "$broker"; }
  pid='' broker=''
  keep data backup.tar time ${flags:+topics.json}
  exit
fi
play write.txt
sfc backup -o backup.tar
[ -z "$archive" ] || sleep 2
date -u -d '1 second' +%Y-%m-%dT%H:%M:%SZ >time
crash
sfc compile --target=native --library "${previous[@]}" -o "r$release/$program/library" "./$program"
sfc compile --emit=ir --format=yaml "${previous[@]}" "./$program" >program.yaml
mv "r$release/$program/library" library
keep data backup.tar time library program.yaml $archive
