#include "net/dns/process.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>

#include "net/dns/message.h"

using namespace skerry;
using namespace skerry::dns;

namespace {

// The test program plays `skerry dns`, too.
__attribute__((constructor)) void enter_dns(int argc, char** argv, char**) {
  if (argc > 2 && std::string_view(argv[1]) == "dns" && std::string_view(argv[2]).starts_with("lock="))
    _exit(process_main({argv + 2, argv + argc}));
}

// Of this run alone: servers share ports.
const std::string kAddress = [] {
  const int pid = ::getpid();
  return "127." + std::to_string(1 + (pid >> 14 & 127)) + "." + std::to_string(pid >> 7 & 127) + "." +
         std::to_string(1 + (pid & 127));
}();

struct Objects final : client::ObjectSource {
  mutable std::mutex mutex;
  std::map<std::string, api::ObjectPtr> objects;
  std::vector<Handler> handlers;

  void add_handler(Handler handler) override { handlers.push_back(std::move(handler)); }
  bool synced() const override { return true; }
  void on_synced(std::function<void()> f) override { f(); }
  api::ObjectPtr get(const std::string& key) const override {
    std::lock_guard l(mutex);
    auto it = objects.find(key);
    return it == objects.end() ? nullptr : it->second;
  }
  std::vector<api::ObjectPtr> all() const override {
    std::lock_guard l(mutex);
    std::vector<api::ObjectPtr> out;
    for (auto& [key, object] : objects) out.push_back(object);
    return out;
  }
  void put(const std::string& name, const std::string& ip) {
    auto object = api::Object::from_json({{"metadata", {{"name", name}, {"namespace", "a"}}},
                                          {"spec", {{"clusterIP", ip}, {"clusterIPs", Json::array({ip})}}}});
    {
      std::lock_guard l(mutex);
      objects["a/" + name] = object;
    }
    for (auto& h : handlers) h(nullptr, object);
  }
};

// How many addresses the name has; -1: no answer.
int look_up(uint16_t port, const std::string& name) {
  const int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  to.sin_addr.s_addr = inet_addr(kAddress.c_str());
  Query q;
  q.question.type = kA;
  const std::string packet = write_query(q, name + ".a.svc.cluster.local");
  pollfd p{fd, POLLIN, 0};
  char buffer[2048];
  ssize_t n = -1;
  if (::connect(fd, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0 &&
      ::send(fd, packet.data(), packet.size(), 0) > 0 && ::poll(&p, 1, 5000) == 1)
    n = ::recv(fd, buffer, sizeof buffer, 0);
  ::close(fd);
  if (n <= 0) return -1;
  auto answer = parse_response({buffer, static_cast<size_t>(n)});
  return answer ? static_cast<int>(answer->answers.size()) : -1;
}

template <class F>
bool soon(F&& condition) {
  for (int i = 0; i < 6000; ++i) {
    if (condition()) return true;
    ::usleep(10'000);
  }
  return false;
}

}  // namespace

namespace {

// During a handover, the predecessor or nobody has the lock. A server that is left would answer in the next test.
bool ends_all_servers(const ProcessOptions& options, uint16_t port) {
  return soon([&] {
    end_process(options.lock_file);
    return look_up(port, "one") == -1;
  });
}

// A child of this process that waits for something: it has done what it could so far.
bool has_waiting_child() {
  for (auto& entry : std::filesystem::directory_iterator("/proc")) {
    std::ifstream stat(entry.path() / "stat");
    std::string pid, name, state;
    pid_t parent = 0;
    if (stat >> pid >> name >> state >> parent && parent == ::getpid() && state == "S") return true;
  }
  return false;
}

}  // namespace

TEST_CASE("process: killed while somebody else takes its port, it answers there again once that is free") {
  char dir[] = "/tmp/skerry-dns-XXXXXX";
  REQUIRE(mkdtemp(dir) != nullptr);
  ProcessOptions options;
  options.lock_file = std::string(dir) + "/dns";
  options.domain = "cluster.local";
  options.listen = kAddress;
  options.resolv_conf = "/dev/null";
  {
    Objects services, slices, nodes;
    services.put("one", "10.43.0.5");
    Process process(services, slices, nodes);
    auto port = process.start(options);
    REQUIRE(port.has_value());
    REQUIRE(soon([&] { return look_up(*port, "one") == 1; }));
    const int thief = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(*port);
    at.sin_addr.s_addr = inet_addr(kAddress.c_str());
    REQUIRE(soon([&] {
      end_process(options.lock_file);
      return ::bind(thief, reinterpret_cast<sockaddr*>(&at), sizeof at) == 0;
    }));
    CHECK(soon(has_waiting_child));
    ::close(thief);
    CHECK(soon([&] { return look_up(*port, "one") == 1; }));
    process.stop();
    CHECK(ends_all_servers(options, *port));
  }
  std::filesystem::remove_all(dir);
}

TEST_CASE("process: names resolve on when its starter is gone, while the next one starts, and after it was killed") {
  char dir[] = "/tmp/skerry-dns-XXXXXX";
  REQUIRE(mkdtemp(dir) != nullptr);
  ProcessOptions options;
  options.lock_file = std::string(dir) + "/dns";
  options.domain = "cluster.local";
  options.listen = kAddress;
  options.resolv_conf = "/dev/null";
  uint16_t port = 0;
  {
    Objects services, slices, nodes;
    Process first(services, slices, nodes);
    services.put("one", "10.43.0.5");
    auto started = first.start(options);
    REQUIRE_MESSAGE(started.has_value(), (started ? "" : started.error().message));
    port = *started;
    CHECK(soon([&] { return look_up(port, "one") == 1; }));
    services.put("two", "10.43.0.6");
    CHECK(soon([&] { return look_up(port, "two") == 1; }));
  }
  CHECK(look_up(port, "one") == 1);
  {
    Objects services, slices, nodes;
    for (const char* name : {"one", "two", "three"}) services.put(name, "10.43.0.5");
    Process second(services, slices, nodes);
    auto started = second.start(options);
    REQUIRE(started.has_value());
    CHECK(*started == port);
    // Not a single question is lost or answered with less than was known, until the new one alone answers.
    int alone = 0;
    CHECK(soon([&] {
      CHECK(look_up(port, "two") == 1);
      alone = look_up(port, "three") == 1 ? alone + 1 : 0;
      return alone == 50;
    }));
    end_process(options.lock_file);
    CHECK(soon([&] { return look_up(port, "three") == 1; }));
  }
  CHECK(ends_all_servers(options, port));
  std::filesystem::remove_all(dir);
}

TEST_CASE("process: after stop() it keeps its records and ignores the sources") {
  char dir[] = "/tmp/skerry-dns-XXXXXX";
  REQUIRE(mkdtemp(dir) != nullptr);
  ProcessOptions options;
  options.lock_file = std::string(dir) + "/dns";
  options.domain = "cluster.local";
  options.listen = kAddress;
  options.resolv_conf = "/dev/null";
  Objects services, slices, nodes;
  services.put("one", "10.43.0.5");
  Process process(services, slices, nodes);
  const auto port = process.start(options);
  REQUIRE(port.has_value());
  CHECK(soon([&] { return look_up(*port, "one") == 1; }));

  process.stop();
  services.put("two", "10.43.0.6");
  for (int i = 0; i < 50; ++i) CHECK(look_up(*port, "two") == 0);
  CHECK(look_up(*port, "one") == 1);

  end_process(options.lock_file);
  CHECK(soon([&] { return look_up(*port, "one") == -1; }));
  std::filesystem::remove_all(dir);
}
