#!/bin/bash
# Runs test programs and adds up their results; the last line is "N passed, N failed".
# A doctest program counts with its test cases (skipped ones do not count), a script as one test.
#   TEST_JOBS     how many run at once. Most of them mostly wait, so it is one more than there are processors, and 6 at most.
#                 A script with a line "# Runs alone: why" has the machine to itself.
#   TEST_TIMEOUT  a program that takes longer (900 seconds) is ended and has failed.
#   TEST_REPEAT   1: a program that failed is run once more, alone. What passes then is told as "unsteady" and counts as passed.
#                 Each of those is a bug to be found all the same.
#   RUN, TEST_ARGS  are put before and after each program.
# The tests in Python import their shared modules by name.
tests=$(realpath "$(dirname "$0")/..")
export PYTHONPATH=$tests:$tests/security:$tests/network:$tests/edge
at_once=${TEST_JOBS:-$(($(nproc) < 6 ? $(nproc) + 1 : 6))}
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT
trap 'kill $(jobs -p) 2>/dev/null; wait; exit 130' INT TERM

# Mounts and names of network namespaces are each program's own: no other sees them or keeps them busy, and they end with it.
apart=(unshare --mount sh -ec 'mkdir -p /run/netns; mount -t tmpfs tmpfs /run/netns; mount --make-rshared /; exec "$@"' sh)
"${apart[@]}" true 2>/dev/null || apart=()

result_of() { echo "$results/${1//\//_}"; }
name_of() { [[ $1 == test/* ]] && echo "${1#test/}" || basename "$1"; }

# Prints how it went, and leaves "PASSED FAILED" as its result.
run() { # PROGRAM
  local log=$(result_of "$1").log began=$SECONDS status passed=0 failed=0
  timeout -k 20 "${TEST_TIMEOUT:-900}" "${apart[@]}" $RUN "$1" $TEST_ARGS >"$log" 2>&1 &
  trap 'kill $!; wait; exit' TERM
  wait $!
  status=$?
  if [[ $(grep -a '^\[doctest\] test cases:' "$log" | tail -1) =~ ([0-9]+)\ passed[\ \|]+([0-9]+)\ failed ]]; then
    passed=${BASH_REMATCH[1]} failed=${BASH_REMATCH[2]}
  elif [ $status -eq 0 ]; then
    passed=1
  fi
  [ $status -eq 0 ] || [ "$failed" -gt 0 ] || failed=1
  echo "$passed $failed" >"$(result_of "$1")"
  {
    flock 9
    if [ "$failed" -eq 0 ]; then
      printf '  ok    %-38s %4d passed             %4ds\n' "$(name_of "$1")" "$passed" $((SECONDS - began))
      grep -a -i '^skipped:' "$log" | sed 's/^/          /'
    else
      printf '  FAIL  %-38s %4d passed %4d failed %4ds (exit %d)\n' "$(name_of "$1")" "$passed" "$failed" $((SECONDS - began)) $status
      tail -c 20000 "$log" | sed 's/^/    | /'
    fi
  } 9>"$results/.printing"
}

run_all() { # AT_ONCE PROGRAM...
  local program
  for program in "${@:2}"; do
    while [ "$(jobs -rp | wc -l)" -ge "$1" ]; do wait -n; done
    run "$program" &
  done
  wait
}

together=() alone=()
for program; do
  if grep -qsI '^# Runs alone: ' "$program"; then alone+=("$program"); else together+=("$program"); fi
done
run_all "$at_once" "${together[@]}"
run_all 1 "${alone[@]}"

counts() { read -r p f <"$(result_of "$1")" || p=0 f=1; }
passed=0 failed=0 broken=() unsteady=()
for program; do
  counts "$program"
  if [ "$f" -gt 0 ] && [ "${TEST_REPEAT:-0}" = 1 ]; then
    echo "  AGAIN $(name_of "$program")"
    run_all 1 "$program"
    counts "$program"
    [ "$f" -gt 0 ] || unsteady+=("$(name_of "$program")")
  fi
  [ "$f" -eq 0 ] || broken+=("$(name_of "$program")")
  passed=$((passed + p)) failed=$((failed + f))
done
[ ${#unsteady[@]} -eq 0 ] || echo "unsteady, failed once and passed once: ${unsteady[*]}"
[ ${#broken[@]} -eq 0 ] || echo "failing: ${broken[*]}"
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
