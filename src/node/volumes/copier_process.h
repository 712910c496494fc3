// CopierProcess: one run of the process that copies volumes (ops/backup/volumes/copier.h), with pipes to it.
//
// The process ends with the thread that has started it. kill() may be called from any thread.
#pragma once

#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/json/json.h"
#include "lib/os/fd.h"

namespace skerry::agent {

class CopierProcess {
 public:
  // After it has succeeded, wait() must be called.
  Status start(Json order);
  void kill() const;
  bool ends_within(milliseconds time) const;
  Result<int> wait() const;
  // For a task that says little: its output, or else its error output as an Error.
  Result<std::string> result(const Result<int>& exit_code) const;

  // Whether it has asked which pods to freeze, which it does once. Returns early if it ends.
  bool asks_within(milliseconds time) const;
  Status answer(const Json& message) const;

  os::Fd in, out, err;

 private:
  struct Pipe {
    os::Fd read, write;
  };
  static Result<Pipe> make_pipe();

  pid_t pid_ = 0;
  os::Fd process_;
  Pipe asks_, answers_;
};

}  // namespace skerry::agent
