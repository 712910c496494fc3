#include "net/podnet/address_watch.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

namespace skerry::network {
namespace {

constexpr int kQuietMs = 100, kMostQuiets = 10;  // a burst ends with a quiet moment, or is cut after ten that were none

}  // namespace

struct AddressWatch::Impl {
  int netlink = -1, wake = -1;
  std::function<void()> changed;
  std::thread thread;

  ~Impl() {
    if (thread.joinable()) {
      const uint64_t one = 1;
      [[maybe_unused]] ssize_t n = ::write(wake, &one, sizeof one);
      thread.join();
    }
    for (int fd : {netlink, wake})
      if (fd >= 0) ::close(fd);
  }

  // What changed does not matter: who is told looks for itself. An overrun (ENOBUFS) is a change as well.
  void drain() const {
    char buffer[8192];
    while (::recv(netlink, buffer, sizeof buffer, MSG_DONTWAIT) >= 0 || errno == ENOBUFS || errno == EINTR) {
    }
  }

  // False: to stop.
  bool wait(int timeout_ms, bool& heard) const {
    pollfd fds[] = {{netlink, POLLIN, 0}, {wake, POLLIN, 0}};
    heard = ::poll(fds, 2, timeout_ms) > 0 && fds[0].revents != 0;
    return fds[1].revents == 0;
  }

  void run() const {
    changed();  // what happened before anybody listened
    for (bool heard = false; wait(-1, heard);) {
      if (!heard) continue;
      for (int i = 0; heard && i < kMostQuiets; ++i) {
        drain();
        if (!wait(kQuietMs, heard)) return;
      }
      changed();
    }
  }
};

AddressWatch::AddressWatch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
AddressWatch::~AddressWatch() = default;

Result<std::unique_ptr<AddressWatch>> AddressWatch::start(std::function<void()> changed) {
  auto impl = std::make_unique<Impl>();
  impl->changed = std::move(changed);
  impl->netlink = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  impl->wake = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  sockaddr_nl address{};
  address.nl_family = AF_NETLINK;
  address.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE;
  if (impl->netlink < 0 || impl->wake < 0 ||
      ::bind(impl->netlink, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return errno_error("subscribe to address changes", errno);
  impl->thread = std::thread([i = impl.get()] { i->run(); });
  return std::unique_ptr<AddressWatch>(new AddressWatch(std::move(impl)));
}

}  // namespace skerry::network
