// HelperProgram: a running program of this machine, such as qemu-img, whose output is read as it comes.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::disk_import {

class HelperProgram {
 public:
  // `input` becomes its standard input, unless it is -1. NotFound if the program is not installed.
  static Result<std::unique_ptr<HelperProgram>> start(const std::vector<std::string>& argv, int input);
  // Kills the program if it still runs.
  ~HelperProgram();

  // Returns the next output, which is valid until the next call, or nothing if none came within 200 ms. At the end it
  // returns an empty text, or an error with the program's message if it failed.
  Result<std::optional<std::string_view>> read();

 private:
  Status wait();

  std::string name_;
  pid_t pid_ = 0;
  os::Fd output_, messages_;
  std::string buffer_ = std::string(64 << 10, '\0');
};

}  // namespace skerry::disk_import
