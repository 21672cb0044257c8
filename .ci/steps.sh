# How .ci/run and .ci/nightly choose their steps, run them and report on them.
#
# A script lists its steps in the array "steps", and the step NAME is its function check_NAME. A step begins by asking for what it
# uses: "prepare jar" runs the function prepare_jar, unless that has already run. So each step also works alone.
# The shell ignores "set -e" in all of these functions, so they have to join their commands with &&.

# The results are lines in files, because steps that run side by side are in different processes.
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT
touch "$results"/{passed,failed,skipped,omitted}

record() { echo "$2" >>"$results/$1"; }

is_recorded() { grep -qE "^$2(:|$)" "$results/$1"; }

has_any() { [ -s "$results/$1" ]; }

# Reads the arguments of the script, which are either --list or the names of steps. Without any, all steps are selected.
select_steps() {
  local name
  if [ "${1:-}" = --list ]; then
    printf '%s\n' "${steps[@]}"
    exit
  fi
  for name; do
    if [[ " ${steps[*]} " != *" $name "* ]]; then
      echo "There is no step $name. The steps are: ${steps[*]}" >&2
      exit 2
    fi
  done
  selected=${*:-${steps[*]}}
}

is_selected() { [[ " $selected " == *" $1 "* ]]; }

# Runs a command and records its result: step NAME COMMAND... A command that sets skip_reason and fails counts as skipped.
step() {
  local name=$1 began=$SECONDS skip_reason=
  shift
  echo "==> $name"
  if "$@"; then
    record passed "$name"
    echo "==> $name: done after $((SECONDS - began)) s"
  elif [ -n "$skip_reason" ]; then
    record skipped "$name: $skip_reason"
    echo "==> $name: skipped, $skip_reason"
  else
    record failed "$name"
    echo "==> $name: FAILED after $((SECONDS - began)) s"
  fi
}

# Runs those of these steps that are selected, one after the other.
run_steps() {
  local name
  for name; do
    if is_selected "$name"; then step "$name" "check_$name"; fi
  done
}

# Skips the current step unless the command succeeds: needs WHAT COMMAND...
needs() {
  local what=$1
  shift
  "$@" >/dev/null 2>&1 || { skip_reason="it needs $what" && return 1; }
}

# Runs those of these preparations that have not run yet, and skips the current step unless all have passed.
prepare() {
  local what
  for what; do
    is_recorded passed "$what" || is_recorded failed "$what" || is_recorded skipped "$what" || step "$what" "prepare_$what"
    needs "the preparation \"$what\"" is_recorded passed "$what" || return
  done
}

# Runs two commands at once, and prints the output of the second after that of the first. What both use must already be prepared.
# This is a pipeline because a background job would ignore Ctrl+C, and so would all programs that it starts.
side_by_side() {
  $2 >"$logs/beside.log" 2>&1 | { $1 </dev/null; } || record failed "$1, or $2"
  cat "$logs/beside.log"
}

print_verdict() {
  sed 's/^/LEFT OUT of /' "$results/omitted"
  sed 's/^/SKIPPED /' "$results/skipped"
  if has_any failed; then
    echo "FAILED after $SECONDS s: $(paste -sd ' ' "$results/failed")"
  elif has_any skipped; then
    echo "INCOMPLETE after $SECONDS s, skipped: $(cut -d : -f 1 "$results/skipped" | paste -sd ' ' -)"
  else
    echo "PASSED after $SECONDS s"
  fi
}
