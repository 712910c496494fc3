// The inside of the shim: shim.cc has its event loop and its children, and shim_requests.cc answers requests.
#pragma once

#include <sys/epoll.h>

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/runtime/shim_container.h"
#include "node/runtime/shim_protocol.h"
#include "node/runtime/shim_setup.h"

namespace skerry::runtime {

class ShimConnection;

// A running crun, and what to do when it has ended.
struct ShimOperation {
  ShimOp op;
  std::string container;
  ShimConnection* connection = nullptr;  // null: the client has gone
  std::string scratch;                   // <scratch>.log, .pid, .sock, .json
  std::string flags;
  os::Fd console;
};

class Shim {
 public:
  explicit Shim(const ShimArguments& arguments);

  void set_up();
  int run();

  void handle(ShimConnection& connection, ShimMessage& message);
  void closed(ShimConnection& connection);
  Poller& poller() { return poller_; }

 private:
  struct Acceptor : EventTarget {
    explicit Acceptor(Shim& s) : shim(s) {}
    void on_event(uint32_t) override { shim.accept_one(); }
    Shim& shim;
  };
  struct Reaper : EventTarget {
    explicit Reaper(Shim& s) : shim(s) {}
    void on_event(uint32_t) override { shim.reap(); }
    Shim& shim;
  };

  // The output of a background process that an exec left behind. Without a reader, SIGPIPE would kill the process.
  struct DiscardedOutput : EventTarget {
    DiscardedOutput(Shim& s, os::Fd source) : shim(s), pipe(std::move(source)) {}
    void on_event(uint32_t) override;
    Shim& shim;
    os::Fd pipe;
  };

  int keep_deadline();
  void kill_exec(pid_t pid) const;
  bool is_awaited_by_init() const;
  void accept_one();
  void reap();
  void ended(pid_t pid, int code);
  void process_ended(pid_t pid, int code);
  void start(ShimConnection& connection, ShimContainer& container);
  void started(ShimConnection* connection, ShimContainer& container);
  void create(ShimConnection& connection, ShimMessage& message);
  void exec(ShimConnection& connection, ShimMessage& message);
  void attach(ShimConnection& connection, ShimMessage& message);
  void discard(ShimConnection& connection, ShimMessage& message);
  void created(ShimOperation& operation, int code);
  void executed(ShimOperation& operation, int code);
  void publish(const ShimContainer& container);
  ShimContainer* find(const ShimMessage& message);
  std::optional<int> ended_before(pid_t pid);

  ShimArguments args_;
  Poller poller_;
  os::Fd listener_, signals_;
  Acceptor acceptor_{*this};
  Reaper reaper_{*this};
  std::map<std::string, std::unique_ptr<ShimContainer>> containers_;
  std::map<pid_t, ShimOperation> operations_;
  struct ExecProcess {
    ShimConnection* connection;
    bool kill_with_connection;
  };
  std::map<pid_t, ExecProcess> execs_;
  std::map<pid_t, int> strays_;  // ended while a crun ran that may have started them, by exit code
  std::map<ShimConnection*, std::unique_ptr<ShimConnection>> connections_;
  std::vector<std::unique_ptr<ShimConnection>> dead_connections_;
  std::list<DiscardedOutput> discarded_outputs_;
  pid_t init_pid_ = 0;
  std::chrono::steady_clock::time_point terminating_until_;
  int64_t deadline_ns_ = 0;
  bool done_ = false;
  bool has_started_container_ = false;  // since the shim was last idle
};

class ShimConnection final : public EventTarget {
 public:
  ShimConnection(Shim& shim, os::Fd fd) : shim_(shim), fd_(std::move(fd)) {
    shim_.poller().add(fd_.get(), EPOLLIN, this);
  }
  ~ShimConnection() override { shim_.poller().remove(fd_.get()); }

  void on_event(uint32_t) override;
  void answer(ShimOp op, const std::vector<std::string>& fields = {}, const std::vector<int>& fds = {}) {
    (void)send_shim_message(fd_.get(), op, fields, fds);
  }
  void fail(std::string message) { answer(ShimOp::kError, {std::move(message)}); }

  bool subscribed = false;
  std::string attached_to;  // container

 private:
  Shim& shim_;
  os::Fd fd_;
};

// It needs the complete ShimConnection.
inline Shim::Shim(const ShimArguments& arguments) : args_(arguments), poller_(epoll_create1(EPOLL_CLOEXEC)) {}

}  // namespace skerry::runtime
