#include "lib/os/unix_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>

namespace skerry::os {
namespace {

// A short name for `path`: through a descriptor of its directory.
Result<Fd> short_address(const std::string& path, sockaddr_un& address) {
  size_t slash = path.find_last_of('/');
  Fd directory(open(path.substr(0, slash).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return errno_error("open the directory of " + path, errno);
  std::string name = "/proc/self/fd/" + std::to_string(directory.get()) + path.substr(slash);
  address = {};
  address.sun_family = AF_UNIX;
  if (name.size() >= sizeof address.sun_path) return internal_error("socket name too long: " + path);
  memcpy(address.sun_path, name.c_str(), name.size() + 1);
  return directory;
}

}  // namespace

Result<Fd> listen_unix(const std::string& path, int type) {
  sockaddr_un address;
  const auto directory = short_address(path, address);
  if (!directory) return directory.error();
  Fd fd(socket(AF_UNIX, type | SOCK_CLOEXEC, 0));
  if (!fd) return errno_error("socket", errno);
  unlink(path.c_str());
  if (bind(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 || listen(fd.get(), 64) != 0)
    return errno_error("listen on " + path, errno);
  return fd;
}

Result<Fd> connect_unix(const std::string& path, int type) {
  sockaddr_un address;
  const auto directory = short_address(path, address);
  if (!directory) return directory.error();
  Fd fd(socket(AF_UNIX, type | SOCK_CLOEXEC, 0));
  if (!fd) return errno_error("socket", errno);
  if (connect(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return errno_error("connect to " + path, errno);
  return fd;
}

}  // namespace skerry::os
