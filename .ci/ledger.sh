# shellcheck shell=bash disable=SC2154 # .ci/soak sets `commit` and `seed`, and .ci/lib.sh `work`
# This file finds the owners of the soak's jobs, and keeps the ledger: the last result of each job.
#
# A job is due unless its last result is "passed", and its owners still have the same fingerprint.
# The fingerprint is a hash of the names and contents of the owners' files in the working tree,
# committed or not. So a commit or a rebase that leaves those files alone makes no job due.
#
# The ledger has one file for each job, which is renamed into place as soon as the job has ended. A
# soak that is killed therefore loses only its running job. A file has one line with tabs:
#
#   passed  4be1c0…  2027-01-05  971087c093b2  81234  95  tests:conformance/TestCorpus
#   result  owners   date        commit        seed   s   job

ledger=reports/ledger
repository=.git
rule_jobs=() rule_owners=() # the lines of .ci/owners: a pattern for jobs, and what owns these jobs

# open_ledger reads .ci/owners, and takes the snapshot of the working tree that the run is about.
open_ledger() {
  local line owners=
  command -v git >/dev/null || die 'the command git is missing: install Git'
  if [ ! -e .git ]; then # an empty repository serves to apply .gitignore
    git init --quiet "$work/git"
    repository=$work/git/.git
  fi
  while IFS= read -r line; do
    case $line in
    '' | '#'* | '  #'*) ;;
    '  '*) rule_jobs+=("${line#  }") rule_owners+=("$owners") ;;
    *) owners=$line ;;
    esac
  done <.ci/owners
  take_snapshot start
}

# in_tree ARGUMENT… runs git on the working tree.
in_tree() {
  git --git-dir="$repository" --work-tree=. "$@"
}

# commit_of REV prints the commit that the argument of --changed names.
commit_of() {
  in_tree rev-parse --quiet --verify --end-of-options "$1^{commit}" ||
    die "--changed is \"$1\": want a commit, such as main or HEAD~3"
}

# in_snapshot NAME ARGUMENT… runs git on a snapshot. In its paths, * does not match a slash.
in_snapshot() {
  GIT_INDEX_FILE=$work/$1.index GIT_GLOB_PATHSPECS=1 in_tree "${@:2}"
}

# take_snapshot NAME lists the working tree in an index of its own, with the untracked files but
# without the ignored ones. It writes nothing to the repository.
take_snapshot() {
  in_tree ls-files -z --cached --others --exclude-standard >"$work/files"
  rm -f "$work/$1.index"
  in_snapshot "$1" update-index -z --add --remove --replace --info-only --stdin <"$work/files"
}

# owners_of JOB PACKAGE prints the owners of a job: the files and the testdata of the package that
# has its tests, if any, and what .ci/owners adds.
owners_of() {
  local i owners=() folder=${2#./}
  folder=${folder:+$folder/}
  [ -z "$2" ] || owners=("$folder*" "${folder}testdata")
  for i in "${!rule_jobs[@]}"; do
    # shellcheck disable=SC2053 # the right side is a pattern
    if [[ $1 == ${rule_jobs[i]} ]]; then owners+=("${rule_owners[i]}"); fi
  done
  [ ${#owners[@]} != 0 ] || die "the job $1 has no owners: add it to .ci/owners"
  echo "${owners[*]}"
}

# fingerprint SNAPSHOT OWNERS prints the hash of the owners' files.
fingerprint() {
  local paths
  read -ra paths <<<"$2"
  in_snapshot "$1" ls-files --stage -- "${paths[@]}" | git hash-object --stdin
}

# differs_from COMMIT OWNERS reports whether a file of the owners was added, changed or removed.
differs_from() {
  local paths
  read -ra paths <<<"$2"
  ! in_snapshot start diff-index --cached --quiet "$1" -- "${paths[@]}"
}

# edited_meanwhile OWNERS reports whether the owners have changed since the run began. A job may
# then have tested a mixture of both versions, so its pass counts for neither.
edited_meanwhile() {
  take_snapshot now
  [ "$(fingerprint now "$1")" != "$(fingerprint start "$1")" ]
}

# file_name JOB prints the name of a job's log and of its entry in the ledger.
file_name() {
  echo "${1//[:\/]/-}"
}

# passed_with JOB OWNERS reports whether the job has passed with the owners as they are now.
passed_with() {
  local entry result hash
  entry=$ledger/$(file_name "$1").tsv
  [ -f "$entry" ] || return 1
  read -r result hash _ <"$entry" || return 1
  [ "$result" = passed ] && [ "$hash" = "$(fingerprint start "$2")" ]
}

# date_of JOB prints the day of the job's last result.
date_of() {
  cut -f 3 "$ledger/$(file_name "$1").tsv"
}

# record JOB OWNERS RESULT SECONDS replaces the job's entry in the ledger.
record() {
  local entry
  entry=$ledger/$(file_name "$1").tsv
  mkdir -p "$ledger"
  printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "$3" "$(fingerprint start "$2")" "$(date -u +%F)" "$commit" "$seed" "$4" "$1" >"$ledger/.$$"
  mv "$ledger/.$$" "$entry"
}
