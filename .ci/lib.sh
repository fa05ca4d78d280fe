# shellcheck shell=bash disable=SC2154 # the scripts set `stages`
# What .ci/run and .ci/soak share: stages with their times, and the installation of tools.
# A script sets the array `stages`, defines stage_NAME for each, and calls choose_stages and run_stages.

# Compilers and linkers take half of the time. With more memory, they and the tests spend less of it on garbage collection.
export GOGC="${GOGC:-700}" GOMEMLIMIT="${GOMEMLIMIT:-4GiB}"
unset SFC_SLOW SFC_ALL SFC_WITH SFC_UPDATE # each stage sets its own; with SFC_UPDATE, wrong results would pass

work=$(mktemp -d)
chmod 711 "$work" # PostgreSQL runs as another user
export TMPDIR=$work # a program that a test kills leaves its files behind
named=() skipped=() chosen=() summary=() current=

die() {
  echo "$0: $*" >&2
  exit 2
}

# usage prints the comment at the top of the script.
usage() {
  sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
}

among() {
  local name=$1
  shift
  [[ $name != *" "* && " $* " == *" $name "* ]]
}

check_seed() {
  [[ $1 =~ ^[1-9][0-9]{0,17}$ ]] || die "the seed is \"$1\": want a positive number of at most 18 digits"
}

clock() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# choose_stages sets `chosen` to the stages in `named`, or all, without those in `skipped`.
choose_stages() {
  local stage
  for stage in ${named[@]+"${named[@]}"} ${skipped[@]+"${skipped[@]}"}; do
    among "$stage" "${stages[@]}" || die "there is no stage \"$stage\": want one of ${stages[*]}"
  done
  for stage in "${stages[@]}"; do
    if among "$stage" ${skipped[@]+"${skipped[@]}"}; then
      summary+=("$(printf '%-8s %6s  skipped by --skip' "$stage" '')")
    elif [ ${#named[@]} = 0 ] || among "$stage" "${named[@]}"; then
      chosen+=("$stage")
    fi
  done
  [ ${#chosen[@]} != 0 ] || die 'all stages are skipped'
}

# run_stages runs the chosen stages, and stops at the first that fails. A stage may set `outcome`.
run_stages() {
  for current in "${chosen[@]}"; do
    echo "=== $current"
    began=$SECONDS outcome=passed
    [ -n "${list:-}" ] || trim_cache
    "stage_$current"
    end_stage
  done
}

# trim_cache deletes the least recently used entries of Go's build cache beyond SFC_CACHE_MB. Go itself keeps each entry for five days,
# and every commit and seed adds gigabytes of test programs.
trim_cache() {
  local cache most=${SFC_CACHE_MB:-20000}
  [[ $most =~ ^[0-9]+$ ]] || die "SFC_CACHE_MB is \"$most\": want a number of megabytes"
  [ $SECONDS -ge "${next_trim:-0}" ] || return 0 # it takes seconds
  next_trim=$((SECONDS + 300)) cache=$(go env GOCACHE)
  [ -d "$cache" ] || return 0
  # An entry is a file, or a folder with an executable. Another go command may delete one meanwhile.
  { find "$cache" -mindepth 2 -maxdepth 2 -name '*-[ad]' -exec du -sk --apparent-size --time --time-style=+%s {} + || true; } | sort -k 2,2nr |
    awk -F '\t' -v most="$most" '(kept += $1) > most * 1024 { print $3 }' | tr '\n' '\0' | xargs -0 rm -rf
}

end_stage() {
  summary+=("$(printf '%-8s %6s  %s' "$current" "$(clock $((SECONDS - began)))" "$outcome")")
  echo "--- $current, $(clock $((SECONDS - began))): $outcome"
  current=
}

finish() {
  local status=$?
  if [ -n "$current" ]; then
    [ "$outcome" = INTERRUPTED ] || outcome=FAILED
    end_stage
    [ $status != 0 ] || status=1
  fi
  rm -rf "$work"
  if [ -n "${began:-}" ]; then
    printf '%s\n' '' "${summary[@]}" "$(printf '%-8s %6s' total "$(clock $SECONDS)")"
  fi
  exit $status
}
trap finish EXIT

# Debian keeps the servers of PostgreSQL out of PATH.
installed() {
  command -v "$1" >/dev/null || compgen -G "/usr/lib/postgresql/*/bin/$1" >/dev/null
}

# apt_install PACKAGE tries to install a Debian package.
apt_install() {
  local sudo=
  if command -v apt-get >/dev/null; then
    echo "installing $1"
    [ "$(id -u)" = 0 ] || sudo='sudo -n'
    { $sudo apt-get update && $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$1"; } >"$work/apt.log" 2>&1 ||
      tail "$work/apt.log" >&2
  fi
}

# need COMMAND PACKAGE installs the Debian package if the command is missing. It fails the stage if that does not help.
need() {
  installed "$1" && return
  apt_install "$2"
  installed "$1" || die "the stage $current needs $1: install it, or pass --skip $current"
}

# need_python puts a python3 with httpx, mypy and ruff into PATH.
need_python() {
  local bin
  python3 -c 'import ensurepip' 2>/dev/null || apt_install python3-venv
  bin=$(scripts/python-tools) || die "the stage $current needs Python 3.15 or later with venv: install it, or pass --skip $current"
  [ "$(command -v python3)" = "$bin/python3" ] || PATH=$bin:$PATH
}

need_test_tools() {
  need npm npm
  need curl curl
  need gcc gcc # for the race detector
  need pgrep procps
  need openssl openssl
  PATH=$PATH:/usr/sbin # where Debian installs nginx
  need nginx nginx-light
  local delve=v1.28.0 bin
  bin=${XDG_CACHE_HOME:-$HOME/.cache}/sfc/tools/dlv-$delve
  PATH=$bin:$PATH
  installed dlv || GOBIN=$bin go install -ldflags=-w "github.com/go-delve/delve/cmd/dlv@$delve"
}

# need_go_tests provides the tests of Go's compiler, which TestCorpus runs. A toolchain that the go
# command has downloaded lacks them. They then come from conda-forge, whose Go may be older.
need_go_tests() {
  local version
  [ -z "${SFC_GO_TESTS:-}" ] || return 0
  [ ! -d "$(go env GOROOT)/test" ] || return 0
  installed micromamba || die "the stage $current needs the folder test of a Go distribution: name it in SFC_GO_TESTS, or pass --skip $current"
  echo "installing the tests of Go's compiler"
  version=$(go env GOVERSION | grep -oE '^go[0-9.]+')
  micromamba create --yes --quiet --no-deps --prefix "$work/go" --override-channels --channel conda-forge "go<=${version#go}"
  export SFC_GO_TESTS=$work/go/go/test
}

need_engines() {
  need java default-jre-headless
  need mvn maven
  scripts/real-engines fetch
}

# need_compose installs Docker Compose from conda-forge if it is missing, because Debian 12 has only version 1. It needs no Docker engine.
need_compose() {
  if docker compose version >/dev/null 2>&1 || docker-compose version --short 2>/dev/null | grep -qv '^1\.'; then
    return
  fi
  installed micromamba || die "the stage $current needs Docker Compose 2 or later: install it, or pass --skip $current"
  echo 'installing docker-compose'
  micromamba create --yes --quiet --prefix "$work/compose" --channel conda-forge docker-compose
  PATH=$work/compose/bin:$PATH
}

need_minio() {
  installed minio && return
  installed micromamba || die "the stage $current needs the server of MinIO: install it, or pass --skip $current"
  echo 'installing minio-server'
  micromamba create --yes --quiet --prefix "$work/minio" --override-channels --channel conda-forge minio-server
  PATH=$PATH:$work/minio/bin
}

# need_promtool unpacks promtool if it is missing. Debian 12 has it in the package of the server, which an installation would start.
need_promtool() {
  installed promtool || apt_install promtool 2>/dev/null
  installed promtool && return
  (cd "$work" && apt-get download -qq prometheus && dpkg-deb --extract prometheus_*.deb prometheus) || true
  PATH=$PATH:$work/prometheus/usr/bin
  installed promtool || die "the stage $current needs promtool: install it, or pass --skip $current"
}

# shellcheck disable=SC2034 # the scripts use it
race_flags=(-race "-gcflags=all=-dwarf=false" -vet=off)

# race_packages prints the packages for the race detector. It would only slow down the packages that
# start no goroutines, and those whose tests mostly run other processes, as do most that link with
# Beam. In the tests of examples, processes are goroutines of plain Go: nothing orders them there
# but the clock of testing/synctest, as docs/guides/testing.md says.
race_packages() {
  local sequential='frontend(/[a-z]+)?|ir|codegen|txn|upgrade|chain|history|external|page|records|rollback|wire|gotest|driver|near|textfile|choice|option|module|dump|track|bench/plan.*|examples/.*|scripts/.*'
  local spawning='sfc|released|clustertest|conformance/example|backends/(local|native|statefun)|beam(/handwritten|/transform|/internal/process)?'
  go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./... |
    grep -vE "/($sequential|$spawning)\$" | sed 's#^github.com/stateful-entities/sfc#.#'
}

# only_tests PATTERN ARGUMENT… runs the tests that match. Unlike go test, it fails if a package has none, or one is skipped.
only_tests() {
  local log
  log=$(mktemp)
  if ! go test -vet=off -v -run "$@" >"$log" 2>&1 || grep -qE '^ *--- SKIP|no tests to run' "$log"; then
    cat "$log"
    return 1
  fi
  grep -E '^(ok|--- PASS)' "$log"
}
