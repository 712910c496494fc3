#include "node/volumes/copier_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "kube/api/volume_copy.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/process.h"

namespace skerry::agent {

Result<CopierProcess::Pipe> CopierProcess::make_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return errno_error("pipe", errno);
  return Pipe{os::Fd(ends[0]), os::Fd(ends[1])};
}

Status CopierProcess::start(Json order) {
  Pipe input, output, errors;
  for (Pipe* pipe : {&input, &output, &errors, &asks_, &answers_}) *pipe = TRY(make_pipe());
  // The three standard streams belong to the client of a backup, and a child inherits no others.
  const std::string own = "/proc/" + std::to_string(::getpid()) + "/fd/";
  order["asks"] = own + std::to_string(asks_.write.get());
  order["answers"] = own + std::to_string(answers_.read.get());
  os::SpawnOptions copier;
  copier.program = "/proc/self/exe";
  copier.argv = {"skerry", api::volume_copy::kCopier, json::dump(order)};
  copier.stdin_fd = input.read.get(), copier.stdout_fd = output.write.get(), copier.stderr_fd = errors.write.get();
  pid_ = TRY(os::spawn(copier));
  in = std::move(input.write), out = std::move(output.read), err = std::move(errors.read);
  if (auto opened = os::open_pidfd(pid_)) {
    process_ = std::move(*opened);
    return {};
  }
  ::kill(pid_, SIGKILL);
  (void)wait();
  return internal_error("cannot open a file descriptor for the copy process");
}

void CopierProcess::kill() const { ::syscall(SYS_pidfd_send_signal, process_.get(), SIGKILL, nullptr, 0); }

bool CopierProcess::ends_within(milliseconds time) const { return os::wait_pidfd(process_.get(), time); }

Result<int> CopierProcess::wait() const { return os::wait_for(pid_); }

Result<std::string> CopierProcess::result(const Result<int>& exit_code) const {
  if (!exit_code) return exit_code.error();
  char buffer[4096];
  const ssize_t size = ::read((*exit_code == 0 ? out : err).get(), buffer, sizeof buffer);
  const std::string said(trim(std::string_view(buffer, size > 0 ? static_cast<size_t>(size) : 0)));
  if (*exit_code == 0) return said;
  return internal_error(said.empty() ? "the copy process ended with code " + std::to_string(*exit_code) : said);
}

bool CopierProcess::asks_within(milliseconds time) const {
  pollfd watched[] = {{asks_.read.get(), POLLIN, 0}, {process_.get(), POLLIN, 0}};
  char byte = 0;
  return ::poll(watched, 2, static_cast<int>(time.count())) > 0 && (watched[0].revents & POLLIN) != 0 &&
         ::read(asks_.read.get(), &byte, 1) == 1;
}

Status CopierProcess::answer(const Json& message) const {
  return os::write_all(answers_.write.get(), json::dump(message) + "\n");
}

}  // namespace skerry::agent
