#include "ops/disk_import/helper_program.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "lib/os/process.h"
#include "lib/os/tools.h"

namespace skerry::disk_import {

Result<std::unique_ptr<HelperProgram>> HelperProgram::start(const std::vector<std::string>& argv, int input) {
  const std::string path = os::path_of_tool(argv[0]);
  if (path.empty())
    return Error(Reason::kNotFound, "this needs the program " + argv[0] + ". Install it on this machine");
  auto program = std::make_unique<HelperProgram>();
  program->name_ = argv[0];
  program->messages_.reset(::memfd_create("messages", MFD_CLOEXEC));
  int ends[2];
  if (!program->messages_ || ::pipe2(ends, O_CLOEXEC) != 0) return errno_error("start " + argv[0], errno);
  program->output_.reset(ends[0]);
  const os::Fd written(ends[1]);
  const os::SpawnOptions options{.program = path,
                                 .argv = argv,
                                 .env = {"LC_ALL=C"},
                                 .stdin_fd = input,
                                 .stdout_fd = written.get(),
                                 .stderr_fd = program->messages_.get()};
  program->pid_ = TRY(os::spawn(options));
  return program;
}

HelperProgram::~HelperProgram() {
  if (pid_ == 0) return;
  ::kill(pid_, SIGKILL);
  (void)os::wait_for(pid_);
}

Result<std::optional<std::string_view>> HelperProgram::read() {
  pollfd readable{output_.get(), POLLIN, 0};
  if (::poll(&readable, 1, 200) <= 0) return std::optional<std::string_view>();
  const ssize_t got = TEMP_FAILURE_RETRY(::read(output_.get(), buffer_.data(), buffer_.size()));
  if (got < 0) return errno_error("read from " + name_, errno);
  if (got == 0 && pid_ != 0) TRY(wait());
  return std::optional(std::string_view(buffer_.data(), got));
}

Status HelperProgram::wait() {
  const int code = TRY(os::wait_for(std::exchange(pid_, 0)));
  if (code == 0) return {};
  const ssize_t got = ::pread(messages_.get(), buffer_.data(), buffer_.size(), 0);
  return os::tool_error(name_, {code, buffer_.substr(0, std::max<ssize_t>(got, 0))});
}

}  // namespace skerry::disk_import
