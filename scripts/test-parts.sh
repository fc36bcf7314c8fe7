# shellcheck shell=bash disable=SC2154
# Sourced by run-tests after common.sh. It runs the parts of a test run within `deadline` minutes (empty: no limit), and
# adds up their results. The parts may keep files in `work`.

passed=0
failed=0
skipped=0
flaky=0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

seconds_left() { echo $((started_at + deadline * 60 - $(date +%s))); }

is_past_deadline() { [ -n "$deadline" ] && [ "$(seconds_left)" -le 0 ]; }

# Prints a duration for `timeout`, which takes 0 as no limit.
time_limit() {
  if [ -z "$deadline" ]; then echo 0; elif is_past_deadline; then echo 0.01; else seconds_left; fi
}

# In the foreground, the command still gets Ctrl-C. After the deadline it has two minutes to clean up.
limiter=(timeout --foreground --kill-after=2m)

# limited COMMAND...: runs the command until the deadline at most.
limited() { "${limiter[@]}" "$(time_limit)" "$@"; }

# limited_as_root WHY COMMAND...
limited_as_root() { as_root "$1" "${limiter[@]}" "$(time_limit)" "${@:2}"; }

# check COMMAND...: runs the command, and counts it as one test.
check() {
  limited "$@"
  count_result $?
}

# count_result EXIT_CODE: counts one test.
count_result() {
  if [ "$1" = 0 ]; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    return 1
  fi
}

# counted COMMAND...: runs a command that ends with `N passed, N failed`, and perhaps `N skipped` and `N flaky`.
counted() {
  local code=0 totals word
  # After Ctrl-C, tee has to stay for the output of the cleanup.
  "$@" 2>&1 | tee --ignore-interrupts "$work/output" || code=1
  totals=$(grep -E '[0-9]+ passed, [0-9]+ failed' "$work/output" | tail -n 1)
  [ -n "$totals" ] || return 1
  for word in passed failed skipped flaky; do
    [[ ! $totals =~ ([0-9]+)\ $word ]] || printf -v "$word" %d $((${!word} + BASH_REMATCH[1]))
  done
  grep -E '^(FLAKY|SKIPPED) ' "$work/output" >>"$work/remarks"
  sed -En 's/^  (PASS|FLAKY|FAIL)  (\S+) \(([0-9.]+) s on .*/\3 \2/p' "$work/output" >>"$work/slow.seconds"
  return "$code"
}

# run_parts FUNCTION...: calls the functions until one fails, and prints the totals. Returns 1 if anything failed.
run_parts() {
  local part began failed_before code
  clock $(($(date +%s) - started_at)) "system packages" >"$work/parts"
  while [ $# -gt 0 ]; do
    part=$1
    shift
    say "${part//_/ }"
    began=$(date +%s) failed_before=$failed code=0
    "$part" || code=1
    clock $(($(date +%s) - began)) "${part//_/ }" >>"$work/parts"
    [ "$code" != 0 ] || continue
    # A part can fail without a count of its own, for example by a crash.
    [ "$failed" -gt "$failed_before" ] || failed=$((failed + 1))
    if is_past_deadline; then
      echo "The deadline of $deadline min has passed during: ${part//_/ }" >>"$work/remarks"
    else
      echo "The run has failed in: ${part//_/ }" >>"$work/remarks"
    fi
    for part in "$@"; do echo "NOT RUN ${part//_/ }"; done >>"$work/remarks"
    break
  done
  print_totals
  [ "$failed" = 0 ]
}

print_totals() {
  local seconds name
  echo
  echo "Where the time went:"
  cat "$work/parts"
  clock $(($(date +%s) - started_at)) "in all"
  if compgen -G "$work/*.seconds" >/dev/null; then
    echo "The ten slowest tests:"
    sort -rn "$work"/*.seconds | head -n 10 | while read -r seconds name; do clock "${seconds%.*}" "$name"; done
  fi
  echo
  [ ! -e "$work/remarks" ] || cat "$work/remarks"
  echo "$skipped skipped, $flaky flaky"
  echo "$passed passed, $failed failed"
}
