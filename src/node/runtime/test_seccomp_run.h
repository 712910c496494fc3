// For tests: runs a valid seccomp filter as the kernel does.
#pragma once

#include <linux/seccomp.h>

#include <cstdint>
#include <cstring>

#include "node/runtime/seccomp_filter.h"

namespace skerry::runtime::testing {

struct FilterRun {
  uint32_t result = 0;
  int steps = 0;
};

inline FilterRun run_filter(const SeccompFilter& filter, const seccomp_data& call) {
  uint32_t value = 0;
  for (uint32_t at = 0, steps = 1;; ++at, ++steps) {
    const sock_filter& step = filter.at(at);
    if (step.code == BPF_RET) return {step.k, static_cast<int>(steps)};
    if (step.code == (BPF_LD | BPF_W | BPF_ABS) && step.k <= sizeof call - sizeof value)
      memcpy(&value, reinterpret_cast<const char*>(&call) + step.k, sizeof value);
    else if (step.code == (BPF_LD | BPF_W | BPF_ABS)) value = 0;
    else if (step.code == (BPF_ALU | BPF_AND)) value &= step.k;
    else if (step.code == (BPF_JMP | BPF_JA)) at += step.k;
    else if (step.code == (BPF_JMP | BPF_JEQ)) at += value == step.k ? step.jt : step.jf;
    else if (step.code == (BPF_JMP | BPF_JGT)) at += value > step.k ? step.jt : step.jf;
    else if (step.code == (BPF_JMP | BPF_JGE)) at += value >= step.k ? step.jt : step.jf;
    else at += (value & step.k) != 0 ? step.jt : step.jf;
  }
}

// A call with this value in all of its arguments.
inline seccomp_data system_call(uint32_t arch, uint32_t number, uint64_t argument) {
  seccomp_data call{.nr = static_cast<int>(number), .arch = arch, .instruction_pointer = 0, .args = {}};
  for (auto& each : call.args) each = argument;
  return call;
}

}  // namespace skerry::runtime::testing
