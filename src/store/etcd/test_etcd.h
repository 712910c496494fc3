// For tests: a real etcd on this machine, and a way to it on which things go wrong.
#pragma once

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "lib/base/thread.h"
#include "store/etcd/keyspace.h"

namespace skerry::etcd::testing {

inline bool eventually(const std::function<bool()>& holds) {
  const MonoTime due = SystemClock().mono() + seconds(90);
  for (; !holds(); sleep_for(milliseconds(10)))
    if (SystemClock().mono() > due) return false;
  return true;
}

// An address of the loopback network that no other test has: ports cannot be taken meanwhile.
inline std::string own_address() {
  const int pid = getpid();
  return "127." + std::to_string(64 + (pid >> 16)) + "." + std::to_string(pid >> 8 & 255) + "." +
         std::to_string(pid & 255);
}
inline int next_port() {
  static int port = 23790;
  return ++port;
}

class Etcd {
 public:
  explicit Etcd(std::vector<std::string> flags = {}) : flags_(std::move(flags)) {
    char name[] = "/tmp/skerry-etcd-XXXXXX";
    folder = mkdtemp(name);
    start();
  }
  ~Etcd() {
    stop(SIGKILL);
    std::filesystem::remove_all(folder);
  }

  void start() {
    const char *named = getenv("ETCD"), *tools = getenv("TEST_TOOLS");
    std::string program = named ? named : std::string(tools ? tools : "build/test-tools") + "/bin/etcd";
    if (access(program.c_str(), X_OK) != 0) program = "etcd";
    std::vector<std::string> words{program,
                                   "--data-dir=" + folder + "/data",
                                   "--listen-client-urls=" + url(),
                                   "--advertise-client-urls=" + url(),
                                   "--listen-peer-urls=" + peer_,
                                   "--heartbeat-interval=10",
                                   "--election-timeout=100"};
    words.insert(words.end(), flags_.begin(), flags_.end());
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    const int log = ::open((folder + "/log").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    pid_ = fork();
    if (pid_ == 0) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      dup2(log, 2);
      execvp(argv[0], argv.data());
      _exit(127);
    }
    close(log);
    Keyspace keys(access_to("/probe"));
    bool ended = false;
    REQUIRE(eventually([&] { return (ended = waitpid(pid_, nullptr, WNOHANG) != 0) || keys.look(); }));
    if (ended) pid_ = 0;
    REQUIRE_MESSAGE(!ended, "etcd does not run: `make test-tools` fetches it");
  }
  void stop(int signal) {
    if (pid_ <= 0) return;
    kill(pid_, signal);
    waitpid(std::exchange(pid_, 0), nullptr, 0);
  }
  std::string url() const { return "http://" + own_address() + ":" + std::to_string(port); }
  Access access_to(const std::string& prefix) const {
    Access access;
    access.endpoints = {url()};
    access.prefix = prefix;
    access.timeout = seconds(20);
    return access;
  }

  const int port = next_port();
  std::string folder;

 private:
  const std::string peer_ = "http://" + own_address() + ":" + std::to_string(next_port());
  const std::vector<std::string> flags_;
  pid_t pid_ = 0;
};

// Passes bytes to an etcd, unless it is told otherwise.
class Relay {
 public:
  enum Fault { kNone, kLoseAnswer, kHoldRequest };  // of the next write of data; its sender gets a 503

  explicit Relay(int to) : to_(to) {
    const sockaddr_in here = address(port_);
    REQUIRE(bind(listener_, reinterpret_cast<const sockaddr*>(&here), sizeof here) == 0);
    listen(listener_, 64);
    acceptor_ = std::thread([this] {
      for (int client; (client = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;)
        threads_.emplace_back([this, client] { serve(client); });
    });
  }
  ~Relay() {
    cut = ending_ = true;
    shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (auto& thread : threads_) thread.join();
    close(listener_);
  }
  std::string url() const { return "http://" + own_address() + ":" + std::to_string(port_); }

  std::atomic<Fault> fault{kNone};
  std::atomic<bool> cut{false}, release{false}, released{false};

 private:
  static sockaddr_in address(int port) {
    sockaddr_in out{};
    out.sin_family = AF_INET;
    out.sin_port = htons(static_cast<uint16_t>(port));
    out.sin_addr.s_addr = inet_addr(own_address().c_str());
    return out;
  }
  static void say(int fd, std::string_view bytes) { (void)!send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL); }
  static std::string hear(int fd) {
    char buffer[1 << 16];
    return {buffer, static_cast<size_t>(std::max<ssize_t>(0, read(fd, buffer, sizeof buffer)))};
  }
  void serve(int client) {
    const int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const sockaddr_in there = address(to_);
    bool open = connect(server, reinterpret_cast<const sockaddr*>(&there), sizeof there) == 0;
    while (open && !cut) {
      pollfd both[] = {{client, POLLIN, 0}, {server, POLLIN, 0}};
      if (poll(both, 2, 10) <= 0 || cut) continue;
      const bool up = both[0].revents != 0;
      const std::string bytes = hear(up ? client : server);
      open = !bytes.empty();
      const bool writes = up && bytes.find("GREATER") != bytes.npos && bytes.find("request_put") != bytes.npos;
      const Fault now = writes ? fault.exchange(kNone) : kNone;
      if (now == kNone) {
        say(up ? server : client, bytes);
        continue;
      }
      const std::string_view refusal = "HTTP/1.1 503 x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
      if (now == kHoldRequest) say(client, refusal);
      while (now == kHoldRequest && !release && !ending_) sleep_for(milliseconds(5));
      say(server, bytes);
      hear(server);
      if (now == kLoseAnswer) say(client, refusal);
      released = true;
      open = false;
    }
    close(client);
    close(server);
  }

  const int to_, port_ = next_port();
  const int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::atomic<bool> ending_{false};
  std::thread acceptor_;
  std::vector<std::thread> threads_;
};

}  // namespace skerry::etcd::testing
