#!/bin/bash
# run_fuzz.sh CORPUS PROGRAM...: runs each fuzz program for FUZZ_SECONDS (default 5), FUZZ_JOBS at once (default: the
# number of CPUs). The program fuzz_NAME starts from test/fuzz/NAME/ and from what earlier runs added to CORPUS/NAME/,
# with the dictionary test/fuzz/NAME.dict if there is one. Run it from the root of the repository.
# With FUZZ_CLOCK=cpu, the seconds are CPU time: a target is started again until it has had them.
set -u

# Runs in new mount and network namespaces. Some targets unpack archives or act as HTTP clients; whatever an input makes
# them do, they reach only their own loopback, and the root file system is read-only except for the corpus.
run_isolated() {
  local corpus=$1
  shift
  ip link set lo up &&
    mount --bind "$corpus" "$corpus" &&
    mount -t tmpfs tmpfs "$corpus/tmp" &&
    mount -o remount,bind,ro / &&
    # The sanitizers can fail at random when address space randomization uses many bits.
    TMPDIR=$corpus/tmp exec setarch -R "$@"
}

# Prints the target's result in one write, so that the results of parallel targets do not mix.
run_target() {
  local corpus=$1 program=$2 name=${2##*/fuzz_}
  local seeds=test/fuzz/$name log=$corpus/$name.log
  if [ -z "$(ls -A "$seeds/" 2>/dev/null)" ]; then
    printf '  FAIL  %-38s no seeds in %s\n' "$name" "$seeds"
    return 1
  fi
  local options=(-timeout=30 -rss_limit_mb=2048 -print_final_stats=1 -print_funcs=0
    -artifact_prefix="$corpus/$name.")
  [ ! -f "$seeds.dict" ] || options+=(-dict="$seeds.dict")
  local namespaces=(--mount --net)
  [ "$EUID" -eq 0 ] || namespaces+=(--map-root-user)
  mkdir -p "$corpus/$name"

  local TIMEFORMAT='cpu_seconds: %0U %0S' status=0 left=$seconds
  : >"$log"
  while [ "$status" -eq 0 ] && [ "$left" -gt 0 ]; do
    { time unshare "${namespaces[@]}" "$0" --isolated "$corpus" "$program" -max_total_time=$((left < seconds ? left + 5 : left)) \
      "${options[@]}" "$corpus/$name" "$seeds/"; } >>"$log" 2>&1 || status=$?
    [ "${FUZZ_CLOCK:-}" = cpu ] || break
    left=$(awk -v left="$seconds" '/^cpu_seconds:/ { left -= $2 + $3 } END { print left }' "$log")
  done
  # libFuzzer's last status line is "#INPUTS DONE cov: EDGES ...". A run without it has not passed.
  local figures
  figures=$(awk '/^#[0-9]+\tDONE/ { inputs += substr($1, 2); edges = $4 } /^cpu_seconds:/ { cpu += $2 + $3 }
    END { if (inputs) printf "%9d inputs %6d edges %4d s of CPU", inputs, edges, cpu }' "$log")
  if [ "$status" -eq 0 ] && [ -n "$figures" ]; then
    printf '  ok    %-38s %s\n' "$name" "$figures"
    return 0
  fi
  printf '  FAIL  %-38s see %s\n%s\n' "$name" "$log" "$(failure_in "$log" | cut -c1-200 | sed 's/^/    | /')"
  return 1
}

# The beginning of the report and the file with the input, or else the end of the log.
failure_in() {
  grep -a -m1 -A24 -E 'ERROR: |runtime error: |Assertion .* failed' "$1" || tail -n 10 "$1"
  grep -a 'Test unit written to' "$1"
}

seconds=${FUZZ_SECONDS:-5}
jobs=${FUZZ_JOBS:-$(nproc)}
# The script calls itself through xargs and unshare.
case ${1:-} in
  --target) run_target "${@:2}"; exit ;;
  --isolated) run_isolated "${@:2}"; exit ;;
esac

if [ $# -lt 2 ] || ! [[ $seconds =~ ^[1-9][0-9]*$ && $jobs =~ ^[1-9][0-9]*$ ]]; then
  echo "run_fuzz.sh needs a corpus directory and at least one program; FUZZ_SECONDS and FUZZ_JOBS must be positive" >&2
  exit 2
fi
mkdir -p "$1/tmp"
corpus=$(realpath "$1")
shift
export UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1}

passed=0
while IFS= read -r line; do
  printf '%s\n' "$line"
  [[ $line != '  ok '* ]] || passed=$((passed + 1))
done < <(printf '%s\0' "$@" | xargs -0 -n 1 -P "$jobs" "$0" --target "$corpus")
echo "$passed passed, $(($# - passed)) failed, 0 skipped"
[ "$passed" -eq $# ]
