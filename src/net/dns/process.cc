#include "net/dns/process.h"

#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <mutex>
#include <set>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/fd.h"
#include "lib/os/process.h"
#include "lib/os/socket_address.h"
#include "net/dns/message.h"

namespace skerry::dns {
namespace {

constexpr int kAskAgainMs = 20, kSyncedPeriodMs = 50, kRestartPauseMs = 500, kAnswerTimeoutS = 30;
constexpr size_t kSources = 3;

Json whole(const api::Object& object) { return object.json(); }

Json internal_addresses(const api::Object& node) {
  const Json value = node.json();
  Json addresses = Json::array();
  for (const Json& address : json::array_or_empty(json::find(value, {"status", "addresses"})))
    if (json::str(address, "type") == "InternalIP") addresses.push_back(json::str(address, "address"));
  return addresses;
}

}  // namespace

struct Process::State {
  struct Source {
    const char* name;  // what its lines begin with
    client::ObjectSource& objects;
    Json (*part_to_send)(const api::Object&);
    std::set<std::string> changed{};  // guarded by mutex
  };

  State(client::ObjectSource& services, client::ObjectSource& slices, client::ObjectSource& nodes)
      : sources{{"service", services, whole}, {"slice", slices, whole}, {"node", nodes, internal_addresses}} {
    for (Source& s : sources)
      s.objects.add_handler([this, &s](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        if (before && after && s.part_to_send != whole && s.part_to_send(*before) == s.part_to_send(*after)) return;
        std::lock_guard l(mutex);
        if (s.changed.insert((after ? after : before)->key()).second) wake();
      });
  }

  Result<uint16_t> spawn();
  void kill();
  Status send(std::string_view bytes) const;
  Status send_object(const Source& source, const std::string& key) const;
  Status feed();
  void run();
  void wake() const {
    const uint64_t one = 1;
    [[maybe_unused]] ssize_t n = ::write(news.get(), &one, sizeof one);
  }
  // Until there is news, the process has ended (ServiceUnavailable) or the time is over (-1: never).
  Status wait(int timeout_ms) const;
  bool is_stopped() {
    std::lock_guard l(mutex);
    return stopped;
  }

  Source sources[kSources];
  ProcessOptions options;  // set before the thread starts
  os::Fd channel;          // used by start(), then by the thread
  pid_t pid = 0;
  uint16_t port = 0;  // where it is asked, from the first start on
  Thread thread;
  os::Fd news{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};

  std::mutex mutex;  // guards all below
  bool stopped = false;
};

// Starts it; the port that it says it will serve.
Result<uint16_t> Process::State::spawn() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return errno_error("socketpair", errno);
  channel.reset(ends[0]);
  os::Fd theirs(ends[1]);
  os::SpawnOptions spawn;
  spawn.program = options.executable;
  spawn.argv = {"skerry",
                "dns",
                "lock=" + options.lock_file,
                "domain=" + options.domain,
                "listen=" + options.listen,
                "port=" + std::to_string(port),
                "resolv-conf=" + options.resolv_conf};
  for (auto& a : options.cluster_addresses) spawn.argv.push_back("own=" + a);
  for (auto& a : options.not_these) spawn.argv.push_back("not=" + a);
  for (auto& file : options.procs_files) spawn.argv.push_back("procs=" + file);
  spawn.env = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin"};
  spawn.stdin_fd = spawn.stdout_fd = theirs.get();
  spawn.new_session = true;
  pid = TRY(os::spawn(spawn));
  theirs.reset();
  const timeval patience{kAnswerTimeoutS, 0};
  setsockopt(channel.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  std::string answer;
  for (char c = 0; answer.size() < 1000 && ::recv(channel.get(), &c, 1, 0) == 1 && c != '\n';) answer += c;
  auto told = parse_int(answer);
  if (!told || *told < 1 || *told > 65535) {
    kill();
    return internal_error("the cluster's DNS does not start" + (answer.empty() ? std::string() : ": " + answer));
  }
  return port = static_cast<uint16_t>(*told);
}

// Does nothing once the process has been reaped, because another one may have its ID by then.
void Process::State::kill() {
  channel.reset();
  if (pid == 0) return;
  ::kill(pid, SIGKILL);
  (void)os::wait_for(std::exchange(pid, 0)).has_value();
}

Status Process::State::send(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t n = ::send(channel.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return errno_error("feeding the cluster's DNS", errno);
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return {};
}

// A line: "service NAMESPACE/NAME {...}", without the object if it is gone.
Status Process::State::send_object(const Source& source, const std::string& key) const {
  std::string line = source.name + (" " + key);
  if (auto object = source.objects.get(key)) line += " " + json::dump(source.part_to_send(*object));
  return send(line + "\n");
}

Status Process::State::wait(int timeout_ms) const {
  pollfd fds[] = {{channel.get(), POLLIN, 0}, {news.get(), POLLIN, 0}};
  if (::poll(fds, 2, timeout_ms) <= 0) return {};
  uint64_t count;
  [[maybe_unused]] ssize_t n = ::read(news.get(), &count, sizeof count);
  if (fds[0].revents == 0) return {};
  // After its port it prints only when it crashes.
  char output[4096];
  const ssize_t size = ::recv(channel.get(), output, sizeof output, MSG_DONTWAIT);
  if (size <= 0) return Error(Reason::kServiceUnavailable, "the cluster DNS process has exited");
  LOG_ERROR("dns", trim({output, static_cast<size_t>(size)}));
  return {};
}

// Everything, then what changes; until it ends or we do.
Status Process::State::feed() {
  for (Source& s : sources) {
    {
      std::lock_guard l(mutex);
      s.changed.clear();
    }
    for (auto& object : s.objects.all()) TRY(send_object(s, object->key()));
  }
  for (bool serves = false;;) {
    std::set<std::string> changed[kSources];
    // First: what is in the sources by then is in `changed`, or was sent.
    const bool complete = sources[0].objects.synced() && sources[1].objects.synced();
    if (!complete || serves) TRY(wait(complete ? -1 : kSyncedPeriodMs));
    {
      std::lock_guard l(mutex);
      if (stopped) return {};
      for (size_t i = 0; i < kSources; ++i) changed[i].swap(sources[i].changed);
    }
    for (size_t i = 0; i < kSources; ++i)
      for (auto& key : changed[i]) TRY(send_object(sources[i], key));
    if (complete && !serves) {
      TRY(send("serve\n"));
      serves = true;
    }
  }
}

void Process::State::run() {
  for (Status state; !is_stopped();) {
    if (state) state = feed();
    if (state) return;  // stopped
    LOG_WARN("dns", state.error().message << "; starting it again");
    kill();
    (void)::poll(nullptr, 0, kRestartPauseMs);
    auto again = spawn();
    state = again ? Status() : Status(again.error());
  }
}

Process::Process(client::ObjectSource& services, client::ObjectSource& slices, client::ObjectSource& nodes)
    : state_(std::make_unique<State>(services, slices, nodes)) {}

Process::~Process() { stop(); }

void Process::stop() {
  {
    std::lock_guard l(state_->mutex);
    state_->stopped = true;
  }
  state_->wake();
  state_->thread.join();
}

Result<uint16_t> Process::start(ProcessOptions options) {
  state_->options = std::move(options);
  const uint16_t port = TRY(state_->spawn());
  state_->thread = Thread("dns updates", [s = state_.get()] { s->run(); });
  return port;
}

bool wait_for_answer(const std::string& address, const std::string& name, std::chrono::milliseconds patience) {
  const auto ip = IpAddress::parse(address);
  if (!ip) return false;
  const os::SocketAddress to(*ip, 53);
  Query query;
  query.question.type = kA;
  const std::string packet = write_query(query, name);
  const SystemClock clock;
  for (const MonoTime end = clock.mono() + patience; clock.mono() < end;) {
    // Another socket each time: a flow keeps the way that its first packet took.
    const os::Fd fd(::socket(to.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
    pollfd p{fd.get(), POLLIN, 0};
    char answer[512];
    if (::connect(fd.get(), to.get(), to.size()) == 0 && ::send(fd.get(), packet.data(), packet.size(), 0) > 0 &&
        ::poll(&p, 1, kAskAgainMs) == 1 && ::recv(fd.get(), answer, sizeof answer, 0) > 0)
      return true;
    (void)::poll(nullptr, 0, kAskAgainMs / 2);
  }
  return false;
}

}  // namespace skerry::dns
