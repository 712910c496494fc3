#include "node/plugins/grpc/socket.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <climits>

#include "lib/os/files.h"

namespace skerry::grpc {
namespace {

// `use` is connect or bind.
Result<os::Fd> socket_at(const std::string& path, int (*use)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return errno_error(path, ENAMETOOLONG);
  path.copy(address.sun_path, path.size());
  os::Fd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd || use(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) return errno_error(path, errno);
  return fd;
}

}  // namespace

Result<os::Fd> connect_unix(const std::string& path) {
  constexpr std::string_view kScheme = "unix://";
  auto fd = socket_at(path.substr(path.starts_with(kScheme) ? kScheme.size() : 0), ::connect);
  if (!fd) return error(Code::kUnavailable, "connection error: dial unix " + fd.error().message);
  return fd;
}

Result<os::Fd> listen_unix(const std::string& path) {
  TRY(os::remove_file(path));
  os::Fd fd = TRY(socket_at(path, ::bind));
  if (::chmod(path.c_str(), 0600) != 0 || ::listen(fd.get(), SOMAXCONN) != 0) return errno_error(path, errno);
  return fd;
}

pollfd awaited_by(Session& session, int fd) {
  return {fd, static_cast<short>(session.output().empty() ? POLLIN : POLLIN | POLLOUT), 0};
}

Status move_bytes(Session& session, int fd) {
  // A failure to send shows when all has been read that the peer said before it left.
  if (std::string& output = session.output(); !output.empty()) {
    const ssize_t sent = ::send(fd, output.data(), output.size(), MSG_NOSIGNAL);
    if (sent >= 0) output.erase(0, static_cast<size_t>(sent));
    else if (errno != EAGAIN && errno != EINTR) output.clear();
  }
  char buffer[16 << 10];
  const ssize_t size = ::recv(fd, buffer, sizeof buffer, 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return {};
  if (size <= 0) return error(Code::kUnavailable, "the connection was closed");
  return session.feed({buffer, static_cast<size_t>(size)});
}

int timeout_until(MonoTime due, MonoTime now) {
  if (due == MonoTime::max()) return -1;
  return static_cast<int>(std::clamp<int64_t>(std::chrono::ceil<milliseconds>(due - now).count(), 0, INT_MAX));
}

}  // namespace skerry::grpc
