#include "net/podnet/kernel_watch.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <thread>
#include <vector>

#include "net/podnet/netlink.h"

namespace skerry::network {
namespace {

constexpr int64_t kBurstMs = 100;  // what comes within so long after a change is told with it
constexpr int64_t kNotDue = INT64_MAX;
constexpr int kPeerRoutes = -1;  // In the place of a netlink protocol.

int64_t steady_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

// The kernel keeps back what would only wake the thread: every ARP answer, and Skerry's own transactions. A large one
// of those would also overrun the socket, which counts as a change, and so be written again for ever.
Result<int> open_listening(int protocol) {
  const int fd =
      ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol == kPeerRoutes ? NETLINK_ROUTE : protocol);
  const bool tables = protocol == NETLINK_NETFILTER;
  constexpr uint32_t kPortsFirstByte =
      offsetof(nlmsghdr, nlmsg_pid) + (std::endian::native == std::endian::big ? 0 : 3);
  const sock_filter load_port{BPF_LD | BPF_B | BPF_ABS, 0, 0, kPortsFirstByte};
  const sock_filter load_type{BPF_LD | BPF_H | BPF_ABS, 0, 0, offsetof(nlmsghdr, nlmsg_type)};
  sock_filter code[] = {tables ? load_port : load_type,
                        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, tables ? kOwnPorts : htons(RTM_NEWNEIGH)},
                        {BPF_RET | BPF_K, 0, 0, 0},
                        {BPF_RET | BPF_K, 0, 0, UINT32_MAX}};
  const sock_fprog program{std::size(code), code};
  sockaddr_nl address{AF_NETLINK, 0, 0, 1u << (NFNLGRP_NFTABLES - 1)};
  if (!tables)
    address.nl_groups = RTMGRP_LINK | RTMGRP_NEIGH | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_IFADDR |
                        RTMGRP_IPV6_ROUTE | RTMGRP_IPV4_RULE | 1u << (RTNLGRP_IPV6_RULE - 1) |
                        1u << (RTNLGRP_IPV4_NETCONF - 1) | 1u << (RTNLGRP_IPV6_NETCONF - 1);
  if (const int on = 1; protocol == kPeerRoutes) {
    address.nl_groups = RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE;
    (void)setsockopt(fd, SOL_NETLINK, NETLINK_LISTEN_ALL_NSID, &on, sizeof on);
  }
  if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0 &&
      ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0)
    return fd;
  const int error = errno;
  if (fd >= 0) ::close(fd);
  return errno_error("subscribe to network changes", error);
}

}  // namespace

struct KernelWatch::Listener {
  int protocol = 0;
  int64_t due_ms = kNotDue;  // under the thread's mutex
  std::mutex calling;        // guards the two below, which are empty once the watch has ended
  Matters matters;
  std::function<void()> changed;
};

class KernelWatch::Thread {
 public:
  // That of the caller's network namespace; it lives as long as somebody holds it.
  static std::shared_ptr<Thread> here() {
    static std::mutex mutex;
    static std::vector<std::pair<ino_t, std::weak_ptr<Thread>>> all;
    struct stat ns {};
    ::stat("/proc/thread-self/ns/net", &ns);
    std::lock_guard lock(mutex);
    std::erase_if(all, [](auto& entry) { return entry.second.expired(); });
    for (auto& [inode, weak] : all)
      if (auto thread = weak.lock(); thread && inode == ns.st_ino) return thread;
    auto thread = std::make_shared<Thread>();
    all.emplace_back(ns.st_ino, thread);
    return thread;
  }

  ~Thread() {
    stop_ = true;
    wake();
    if (thread_.joinable()) thread_.join();
    for (int fd : {wake_, links_, tables_, peer_routes_})
      if (fd >= 0) ::close(fd);
  }

  Status add(const std::shared_ptr<Listener>& listener) {
    std::lock_guard lock(mutex_);
    if (wake_ < 0) return internal_error("cannot create an eventfd");
    int& fd = listener->protocol == NETLINK_ROUTE ? links_ : listener->protocol == kPeerRoutes ? peer_routes_ : tables_;
    if (fd < 0) fd = TRY(open_listening(listener->protocol));
    listeners_.push_back(listener);
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    wake();
    return {};
  }

  void remove(const std::shared_ptr<Listener>& listener) {
    std::lock_guard lock(mutex_);
    std::erase(listeners_, listener);
  }

  void call_in(Listener& listener, int64_t ms) {
    std::lock_guard lock(mutex_);
    if (const int64_t due = steady_ms() + ms; due < listener.due_ms) {
      listener.due_ms = due;
      wake();
    }
  }

 private:
  using Listeners = std::vector<std::shared_ptr<Listener>>;

  void wake() const { eventfd_write(wake_, 1); }

  Listeners listeners() {
    std::lock_guard lock(mutex_);
    return listeners_;
  }

  void hear(int fd, int protocol) {
    const Listeners all = listeners();
    alignas(nlmsghdr) char buffer[8192];
    for (int i = 0; i < 1000; ++i) {  // a flood does not put off what is due
      const ssize_t n = ::recv(fd, buffer, sizeof buffer, MSG_TRUNC);
      if (n < 0 && errno != ENOBUFS) return;
      for (auto& listener : all) {
        std::lock_guard lock(listener->calling);
        if (listener->protocol != protocol || !listener->matters) continue;
        bool matters = n < 0 || n > ssize_t{sizeof buffer};  // what was lost may have mattered
        auto left = static_cast<size_t>(n);
        for (auto* h = reinterpret_cast<nlmsghdr*>(buffer); !matters && NLMSG_OK(h, left); h = NLMSG_NEXT(h, left))
          matters = listener->matters(h->nlmsg_type, {static_cast<char*>(NLMSG_DATA(h)), NLMSG_PAYLOAD(h, 0)});
        if (matters) call_in(*listener, kBurstMs);
      }
    }
  }

  void call_those_due() {
    for (auto& listener : listeners()) {
      {
        std::lock_guard lock(mutex_);
        if (listener->due_ms > steady_ms()) continue;
        listener->due_ms = kNotDue;
      }
      std::lock_guard lock(listener->calling);
      if (listener->changed) listener->changed();
    }
  }

  void run() {
    pthread_setname_np(pthread_self(), "network");
    while (!stop_) {
      std::unique_lock lock(mutex_);
      pollfd fds[] = {{wake_, POLLIN, 0}, {links_, POLLIN, 0}, {tables_, POLLIN, 0}, {peer_routes_, POLLIN, 0}};
      int64_t due = kNotDue;
      for (auto& listener : listeners_) due = std::min(due, listener->due_ms);
      lock.unlock();
      ::poll(fds, std::size(fds), due == kNotDue ? -1 : static_cast<int>(std::max<int64_t>(0, due - steady_ms())));
      if (eventfd_t count = 0; fds[0].revents != 0) eventfd_read(wake_, &count);
      if (fds[1].revents != 0) hear(fds[1].fd, NETLINK_ROUTE);
      if (fds[2].revents != 0) hear(fds[2].fd, NETLINK_NETFILTER);
      if (fds[3].revents != 0) hear(fds[3].fd, kPeerRoutes);
      call_those_due();
    }
  }

  const int wake_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  std::atomic<bool> stop_ = false;
  std::mutex mutex_;  // guards all below
  int links_ = -1, tables_ = -1, peer_routes_ = -1;
  Listeners listeners_;
  std::thread thread_;
};

Result<std::unique_ptr<KernelWatch>> KernelWatch::start(int protocol, Matters matters, std::function<void()> changed) {
  std::unique_ptr<KernelWatch> watch(new KernelWatch);
  watch->thread_ = Thread::here();
  watch->listener_ = std::make_shared<Listener>();
  watch->listener_->protocol = protocol;
  watch->listener_->matters = std::move(matters);
  watch->listener_->changed = std::move(changed);
  if (protocol == NETLINK_ROUTE) watch->listener_->due_ms = 0;
  TRY(watch->thread_->add(watch->listener_));
  return watch;
}

Result<std::unique_ptr<KernelWatch>> KernelWatch::table(const std::string& name, std::function<void()> changed) {
  // Messages about tables, chains, rules, sets and elements all name the table in the same attribute.
  auto names_it = [wanted = name + '\0'](uint16_t type, std::string_view payload) {
    bool found = false;
    if (NFNL_MSG_TYPE(type) != NFT_MSG_NEWGEN && payload.size() > sizeof(nfgenmsg))
      each_attr(payload.substr(sizeof(nfgenmsg)), [&](uint16_t attribute, std::string_view value) {
        found = found || (attribute == NFTA_TABLE_NAME && value == wanted);
      });
    return found;
  };
  return start(NETLINK_NETFILTER, names_it, std::move(changed));
}

Result<std::unique_ptr<KernelWatch>> KernelWatch::rules(std::function<void()> changed) {
  // The messages about tables, chains and rules have the lowest numbers.
  const auto is_about_rules = [](uint16_t type, std::string_view) { return NFNL_MSG_TYPE(type) <= NFT_MSG_DELRULE; };
  return start(NETLINK_NETFILTER, is_about_rules, std::move(changed));
}

Result<std::unique_ptr<KernelWatch>> KernelWatch::links(Matters matters, std::function<void()> changed) {
  return start(NETLINK_ROUTE, std::move(matters), std::move(changed));
}

Result<std::unique_ptr<KernelWatch>> KernelWatch::peer_routes(Matters matters, std::function<void()> changed) {
  return start(kPeerRoutes, std::move(matters), std::move(changed));
}

void KernelWatch::again_in(int ms) { thread_->call_in(*listener_, ms); }

void KernelWatch::stop() {
  thread_->remove(listener_);
  std::lock_guard lock(listener_->calling);
  listener_->matters = nullptr;
  listener_->changed = nullptr;
}

}  // namespace skerry::network
