#include "lib/http/wire_count.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace skerry::http {
namespace {

// Linux' struct tcp_info, of which the C library knows only the beginning. What an older kernel lacks stays zero.
struct TcpCounters {
  char before[120];
  uint64_t acknowledged, received;
  uint32_t segments_out, segments_in;
  char between[64];
  uint64_t sent_again;
};

uint64_t bytes_on_wire(int fd) {
  TcpCounters c{};
  int family = AF_INET;
  socklen_t size = sizeof c, family_size = sizeof family;
  if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &c, &size) != 0) return 0;
  (void)getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &family_size);
  const uint64_t headers = (family == AF_INET6 ? 40 : 20) + 32;  // TCP's with time stamps
  return c.acknowledged + c.received + c.sent_again + headers * c.segments_out + headers * c.segments_in;
}

}  // namespace

int WireCount::open(int family, int type, int protocol) {
  const int fd = ::socket(family, type | SOCK_CLOEXEC, protocol);
  std::lock_guard l(mutex_);
  if (fd >= 0) open_.push_back(fd);
  return fd;
}

int WireCount::close(int fd) {
  std::lock_guard l(mutex_);
  if (std::erase(open_, fd) > 0) of_closed_ += bytes_on_wire(fd);
  return ::close(fd);
}

uint64_t WireCount::bytes() const {
  std::lock_guard l(mutex_);
  uint64_t all = of_closed_;
  for (int fd : open_) all += bytes_on_wire(fd);
  return all;
}

}  // namespace skerry::http
