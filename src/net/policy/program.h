// Program: keeps embedded/bpf/policy.bpf.c on the hooks of this network namespace. Its links are pinned, so it goes on
// judging when this ends. For one thread at a time.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "net/policy/bpf_rows.h"

namespace skerry::policy {

class Program {
 public:
  // Fails where the kernel cannot run it. A bpffs is mounted on `pin_dir` with the first write.
  static Result<std::unique_ptr<Program>> load(std::string pin_dir);

  // All at once. The program of an earlier run is taken away when this one judges.
  Status write(std::vector<plan_row> rows);
  // Puts back what somebody has detached, unpinned or deleted: the kernel does not tell of that.
  Status mend();

 private:
  struct Link {
    os::Fd fd;
    int priority = 0;
  };
  Status put_rows_in_force();
  Status attach(uint32_t family, uint32_t hook, Link& link);

  std::string pin_dir_;
  os::Fd program_, plan_, array_;
  std::vector<plan_row> rows_;  // what array_ holds
  std::array<Link, 6> links_;
  bool attached_ = false;
};

// Whichever run has put it there; nothing is left of `pin_dir`.
Status remove_program(const std::string& pin_dir);

}  // namespace skerry::policy
