#include "lib/os/host_watch.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "lib/base/log.h"
#include "lib/os/file_version.h"

namespace skerry::os {
namespace {

constexpr milliseconds kHostChangeBurst{200};
constexpr seconds kHostPollPeriod{5}, kUdevDelay{3}, kMountCheckPeriod{30};
constexpr uint32_t kKernelAndUdevEvents = 3;

Fd subscribe_to_netlink(int protocol, uint32_t groups) {
  Fd fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
  const sockaddr_nl address{AF_NETLINK, 0, 0, groups};
  if (fd && ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return fd;
  LOG_WARN("host", "polling for changes of the host: " << errno_error("subscribe to netlink", errno).message);
  return {};
}

// Messages that were lost count too.
bool has_message_with(std::string_view text, const Fd& fd) {
  constexpr int kMostMessagesAtOnce = 1000;
  bool found = false;
  for (int i = 0; i < kMostMessagesAtOnce; ++i) {
    char buffer[8192];
    const ssize_t size = ::recv(fd.get(), buffer, sizeof buffer, 0);
    if (size < 0 && errno != ENOBUFS) break;
    found =
        found || size < 0 || std::string_view(buffer, static_cast<size_t>(size)).find(text) != std::string_view::npos;
  }
  return found;
}

}  // namespace

HostWatch::HostWatch() : wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

HostWatch::~HostWatch() {
  stopping_ = true;
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

HostWatch::Subscription HostWatch::on_network(Handler handler) {
  return add({.fd = subscribe_to_netlink(
                  NETLINK_ROUTE, RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE),
              .events = POLLIN,
              .read = std::bind_front(has_message_with, ""),
              .handler = std::move(handler)});
}

HostWatch::Subscription HostWatch::on_devices(Handler handler) {
  return add({.fd = subscribe_to_netlink(NETLINK_KOBJECT_UEVENT, kKernelAndUdevEvents),
              .events = POLLIN,
              .read = std::bind_front(has_message_with, "DEVNAME="),
              .handler = std::move(handler),
              .repeat_after = kUdevDelay});
}

HostWatch::Subscription HostWatch::on_mounts(Handler handler) {
  return add({.fd = Fd(::open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC)),
              .events = POLLPRI,
              .read = [](Fd&) { return true; },
              .handler = std::move(handler),
              .period = kMountCheckPeriod});
}

HostWatch::Subscription HostWatch::on_files(std::vector<std::string> paths, Handler handler) {
  return add({.handler = [paths = std::move(paths), handler = std::move(handler), known = std::string()]() mutable {
    std::string versions;
    for (const std::string& path : paths) versions += content_version(path) + " ";
    if (std::exchange(known, versions) != versions) handler();
  }});
}

HostWatch::Subscription HostWatch::on_first_client(const Fd& listener, Handler handler) {
  const auto stop_polling = [](Fd& fd) {
    fd.reset();
    return true;
  };
  return add({.fd = Fd(::fcntl(listener.get(), F_DUPFD_CLOEXEC, 0)),
              .events = POLLIN,
              .read = stop_polling,
              .handler = std::move(handler),
              .due = MonoTime::max()});
}

HostWatch::Subscription HostWatch::add(Source source) {
  if (!source.fd) source.period = kHostPollPeriod;
  const MutexLock lock(mutex_);
  const auto added = sources_.insert(sources_.end(), std::move(source));
  if (!thread_.joinable()) thread_ = Thread("host", [this] { run(); });
  ::eventfd_write(wake_.get(), 1);
  return {nullptr, [this, added](void*) {
            const MutexLock held(mutex_);
            sources_.erase(added);
            ++generation_;
            ::eventfd_write(wake_.get(), 1);
          }};
}

void HostWatch::run() {
  while (!stopping_) {
    wait();
    const MutexLock lock(mutex_);
    for (Source& source : sources_) serve(source);
  }
}

void HostWatch::wait() {
  const SystemClock clock;
  std::vector<pollfd> polls{{wake_.get(), POLLIN, 0}};
  MonoTime due = clock.mono() + std::chrono::hours(1);
  MutexLock before(mutex_);
  const uint64_t generation = generation_;
  for (const Source& source : sources_) {
    polls.push_back({source.was_notified ? -1 : source.fd.get(), source.events, 0});
    due = std::min(due, source.due);
  }
  before.unlock();
  const auto timeout = std::max(std::chrono::ceil<milliseconds>(due - clock.mono()), milliseconds(0));
  ::poll(polls.data(), polls.size(), static_cast<int>(timeout.count()));
  if (eventfd_t count = 0; polls[0].revents != 0) ::eventfd_read(wake_.get(), &count);

  const MutexLock lock(mutex_);
  if (generation != generation_) return;
  auto source = sources_.begin();
  for (size_t i = 1; i < polls.size(); ++i, ++source) {
    if (polls[i].revents == 0 || !source->read(source->fd)) continue;
    source->was_notified = true;
    source->due = std::min<MonoTime>(source->due, clock.mono() + kHostChangeBurst);
  }
}

void HostWatch::serve(Source& source) {
  const MonoTime now = SystemClock().mono();
  if (now < source.due) return;
  const bool repeats = std::exchange(source.was_notified, false) && source.repeat_after.count() > 0;
  const seconds delay = repeats ? source.repeat_after : source.period;
  source.due = delay.count() > 0 ? now + delay : MonoTime::max();
  source.handler();
}

}  // namespace skerry::os
