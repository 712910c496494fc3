// The process that `process.h` tells of, from its inside.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/os/broker.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "lib/os/resident_memory.h"
#include "lib/os/sandbox.h"
#include "net/dns/process.h"
#include "net/dns/server.h"

namespace skerry::dns {
namespace {

constexpr int kTakeOverPeriodMs = 50, kTakenPortPeriodMs = 250;
constexpr int kReleaseMemoryAfterMs = 5000;  // without input
// The service proxy routes port 53 of the cluster's DNS address here. Listening on 53 itself would keep a name server
// of the host (dnsmasq, Pi-hole) from binding that port on all addresses.
constexpr uint16_t kPreferredPort = 10053;
constexpr auto kLongestHold = seconds(3);  // a client asks again after 5 s

// The file says on which port the one that holds its lock serves.
class Post {
 public:
  explicit Post(const std::string& path, int flags = O_RDWR | O_CREAT)
      : file_(::open(path.c_str(), flags | O_CLOEXEC, 0600)) {}

  bool take(uint16_t port) {
    struct flock l = whole(F_WRLCK);
    if (::fcntl(file_.get(), F_SETLK, &l) != 0) return false;
    const std::string text = std::to_string(port);
    return ::ftruncate(file_.get(), 0) == 0 && ::pwrite(file_.get(), text.data(), text.size(), 0) > 0;
  }
  // 0: nobody. The kernel knows, so that no number of a process that is long gone is taken for it.
  pid_t holder() const {
    struct flock l = whole(F_WRLCK);
    return ::fcntl(file_.get(), F_GETLK, &l) == 0 && l.l_type != F_UNLCK ? l.l_pid : 0;
  }
  uint16_t port_in_use() const {
    if (holder() == 0) return 0;
    char text[8] = {};
    const ssize_t n = ::pread(file_.get(), text, sizeof text - 1, 0);
    return n > 0 ? static_cast<uint16_t>(parse_int(text).value_or(0)) : 0;
  }

 private:
  static struct flock whole(short type) {
    struct flock l {};
    l.l_type = type;
    l.l_whence = SEEK_SET;
    return l;
  }
  const os::Fd file_;
};

struct Settings {
  std::string lock, domain = "cluster.local", listen, resolv_conf;
  uint16_t port = 0;  // where it is asked already: no other will do; 0: kPreferredPort, or any other if that is taken
  std::vector<std::string> cluster_addresses;
  ServerOptions server;

  std::vector<std::string> listen_addresses() const {
    const auto addresses = split(listen, ',');
    return {addresses.begin(), addresses.end()};
  }
};

Settings parse_settings(const std::vector<std::string>& args) {
  Settings s;
  s.server.hold = true;
  // A successor listens on the same port before this process leaves.
  s.server.open_socket = [](const os::SocketAddress& address, bool is_udp) {
    return open_server_socket(address, is_udp, true);
  };
  for (const std::string& arg : args) {
    const size_t eq = arg.find('=');
    const std::string name = arg.substr(0, eq), value = eq == std::string::npos ? "" : arg.substr(eq + 1);
    if (name == "lock") s.lock = value;
    if (name == "domain") s.domain = value;
    if (name == "listen") s.listen = value;
    if (name == "port") s.port = static_cast<uint16_t>(parse_int(value).value_or(0));
    if (name == "resolv-conf") s.resolv_conf = value;
    if (name == "own") s.cluster_addresses.push_back(value);
    if (name == "not") s.server.not_these.push_back(value);
    if (name == "procs") std::ofstream(value) << "0\n";
  }
  return s;
}

class Main {
 public:
  explicit Main(Settings s)
      : settings_(std::move(s)), zone_(settings_.domain, settings_.cluster_addresses, settings_.listen_addresses()) {
    settings_.server.resolv_conf = broker_.add_reader(ResolvConfReader(settings_.resolv_conf));
  }

  int run() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigprocmask(SIG_BLOCK, &set, nullptr);
    const os::Fd signals(::signalfd(-1, &set, SFD_CLOEXEC));

    // Where another serves, it goes on until this one knows everything.
    const uint16_t others = Post(settings_.lock).port_in_use();
    port_ = settings_.port != 0 ? settings_.port : others;
    due_ = others == 0;
    (void)os::remove_file(cache_file());  // perhaps of another boot
    if (due_)
      if (Status s = open_port(); !s && port_ == 0) return say(s.error().message), 1;
    if (Status s = confine(); !s) return say(s.error().message), 1;
    if (server_) take_over();
    say(std::to_string(port_));
    ::dup2(STDOUT_FILENO, STDERR_FILENO);  // Skerry logs what a crash prints

    while (true) {
      // A name that it has not heard of yet would be denied, and who asks may end for that.
      const bool holds = !complete_ && clock_.mono() - began_ < kLongestHold;
      if (server_ && !holds) server_->answer();
      const bool waits = (due_ && !posted_) || (server_ && holds);
      pollfd fds[] = {{signals.get(), POLLIN, 0}, {fed_ ? STDIN_FILENO : -1, POLLIN, 0}};
      const int idle_timeout_ms = has_released_memory_ ? -1 : kReleaseMemoryAfterMs;
      const int events = ::poll(fds, 2, !waits ? idle_timeout_ms : server_ ? kTakeOverPeriodMs : kTakenPortPeriodMs);
      has_released_memory_ = !waits && events == 0;
      if (has_released_memory_) os::release_resident_memory();
      if (fds[0].revents != 0) break;
      if (fds[1].revents != 0 && !read_input()) return 1;
      if (due_ && !posted_ && open_port()) take_over();
    }
    if (const std::string cache = server_ ? server_->leave() : ""; !cache.empty()) (void)save_cache_(cache);
    return 0;
  }

 private:
  std::string cache_file() const { return settings_.lock + ".cache"; }

  static void say(std::string line) {
    line += '\n';
    [[maybe_unused]] ssize_t n = ::write(STDOUT_FILENO, line.data(), line.size());
  }

  // Beside a predecessor if there is one: both answer until that has left. Once a port was told, whoever asks asks
  // there: while somebody else has it, this is tried again.
  Status open_port() {
    if (!server_) {
      auto made = listen(port_ == 0 ? kPreferredPort : port_);
      if (!made && port_ == 0) made = listen(0);
      if (!made) return made.error();
      server_ = std::move(*made);
      port_ = server_->port();
    }
    return {};
  }

  // The port is settled by now. A request for a socket is "u" or "t" and one of the addresses to listen on.
  Status confine() {
    const os::Operation open = broker_.add([this](std::string_view request) -> Result<os::SocketMessage> {
      for (const std::string& text : settings_.listen_addresses()) {
        const IpAddress ip = TRY(IpAddress::parse(text));
        if (request.empty() || request.substr(1) != ip.str()) continue;
        os::Fd socket = TRY(open_server_socket({ip, port_}, request[0] == 'u', true));
        return os::SocketMessage{.fd = std::move(socket)};
      }
      return Error(Reason::kForbidden, "the DNS server does not listen on that address");
    });
    settings_.server.open_socket = [open](const os::SocketAddress& address, bool is_udp) -> Result<os::Fd> {
      return TRY(open((is_udp ? "u" : "t") + address.ip().str())).fd;
    };
    TRY(broker_.start({.capabilities = {CAP_NET_BIND_SERVICE, CAP_KILL}}));
    return os::enter_sandbox(os::Helper::kDns);
  }

  Result<std::unique_ptr<Server>> listen(uint16_t port) {
    settings_.server.listen.clear();
    for (std::string_view address : split(settings_.listen, ','))
      settings_.server.listen.push_back(
          (address.find(':') == address.npos ? std::string(address) : "[" + std::string(address) + "]") + ":" +
          std::to_string(port));
    return Server::start(settings_.server, zone_, clock_, random_);
  }

  void take_over() {
    Result<os::SocketMessage> cache = take_lock_("");
    posted_ = cache.has_value();
    if (posted_) server_->inherit(std::move(cache->bytes));
  }

  // Returns the predecessor's cache once that has ended. The broker holds the lock, because the DNS server of release
  // 7a9bd3d9 can signal only processes of root.
  Result<os::SocketMessage> take_lock_in_broker() {
    if (!post_) post_.emplace(settings_.lock);
    if (!post_->take(port_)) {
      if (const pid_t other = post_->holder(); other > 1) ::kill(other, SIGTERM);
      return Error(Reason::kConflict, "another DNS server has the lock");
    }
    os::SocketMessage cache{os::read_file(cache_file(), 2 << 20).value_or("")};
    (void)os::remove_file(cache_file());
    return cache;
  }

  // False: there is nothing to serve and nobody to tell.
  bool read_input() {
    char buffer[1 << 16];
    const ssize_t n = ::read(STDIN_FILENO, buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) return true;
    if (n <= 0) {
      fed_ = false;
      return server_ != nullptr;
    }
    input_.append(buffer, static_cast<size_t>(n));
    size_t from = 0;
    for (size_t end; (end = input_.find('\n', from)) != std::string::npos; from = end + 1)
      take_line(std::string_view(input_).substr(from, end - from));
    input_.erase(0, from);
    return true;
  }

  void take_line(std::string_view line) {
    if (line == "serve") due_ = complete_ = true;
    const size_t key_at = line.find(' ');
    if (key_at == std::string_view::npos) return;
    const size_t object_at = line.find(' ', key_at + 1);
    const std::string key(
        line.substr(key_at + 1, object_at == std::string_view::npos ? object_at : object_at - key_at - 1));
    Result<Json> object = Json();
    if (object_at != std::string_view::npos) object = json::parse_json(line.substr(object_at + 1));
    const Json* value = object && !object->is_null() ? &*object : nullptr;
    if (line.starts_with("service ") && key == api::DnsSettings::kKey) take_settings(value);
    if (line.starts_with("service ")) zone_.set_service(key, value);
    else if (line.starts_with("node ")) zone_.set_node(key, json::strings(value != nullptr ? *value : Json()));
    else zone_.set_slice(key, value);
  }

  void take_settings(const Json* charter) {
    const std::string text = json::str(charter != nullptr ? *charter : Json(),
                                       {"metadata", "annotations", api::DnsSettings::kAnnotation}, "{}");
    const auto data = json::parse_json(text);
    auto parsed = data ? api::DnsSettings::parse(*data) : data.error();
    if (!parsed) return;  // somebody has written into the charter; the server puts that right
    settings_.server.settings = std::make_shared<const api::DnsSettings>(std::move(*parsed));
    if (server_) server_->set_settings(settings_.server.settings);
  }

  Settings settings_;
  SystemClock clock_;
  SystemRandom random_;
  Zone zone_;
  std::optional<Post> post_;
  os::Broker broker_;
  const os::Operation take_lock_ = broker_.add([this](std::string_view) { return take_lock_in_broker(); });
  const os::Operation save_cache_ = broker_.add([this](std::string_view cache) {
    return os::empty_response(os::write_file_atomic(cache_file(), cache, 0600, os::Durability::kProcess));
  });
  std::unique_ptr<Server> server_;
  uint16_t port_ = 0;
  const MonoTime began_ = clock_.mono();
  bool due_ = false;       // it shall serve
  bool complete_ = false;  // it knows all that there is
  bool posted_ = false, fed_ = true;
  bool has_released_memory_ = false;  // since the last input
  std::string input_;
};

}  // namespace

int process_main(const std::vector<std::string>& args) { return Main(parse_settings(args)).run(); }

void end_process(const std::string& lock_file) {
  const Post post(lock_file, O_RDWR);
  if (pid_t pid = post.holder(); pid > 1) ::kill(pid, SIGKILL);
}

}  // namespace skerry::dns
