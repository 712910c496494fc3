#include "lib/http/unix_server.h"

#include <fcntl.h>
#include <httplib.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <list>
#include <mutex>
#include <set>
#include <thread>

#include "lib/base/strings.h"
#include "lib/http/event_loop.h"
#include "lib/http/response_writer.h"
#include "lib/http/socket_stream.h"

namespace skerry::http {
namespace {

constexpr size_t kMaxLocalConnections = 64;  // those beyond wait until one has ended
constexpr size_t kMaxOfOtherUsers = 32;      // those beyond are refused: root always gets in
constexpr size_t kMaxLocalHead = 64 << 10, kMaxLocalBody = 3 << 20;
constexpr int kLocalPatienceMs = 20000;  // for a client that neither writes nor reads

// A connection as httplib sees it. Once a handler has taken it over, what httplib writes besides is dropped.
class LocalConnection final : public httplib::Stream {
 public:
  explicit LocalConnection(int fd) : fd_(fd) { ::fcntl(fd, F_SETFD, FD_CLOEXEC); }
  ~LocalConnection() override {
    if (fd_ >= 0) ::close(fd_);
  }

  bool is_readable() const override { return at_ < input_.size() || wait(POLLIN); }
  bool is_writable() const override { return fd_ < 0 || wait(POLLOUT); }
  ssize_t read(char* to, size_t size) override {
    if (at_ == input_.size()) {
      if (allowance < 0 || !wait(POLLIN)) return -1;
      input_.resize(4096);
      const ssize_t n = ::recv(fd_, input_.data(), input_.size(), 0);
      input_.resize(n > 0 ? static_cast<size_t>(n) : 0);
      at_ = 0;
      if (n <= 0) return n;
      allowance -= n;
    }
    size = input_.copy(to, size, at_);
    at_ += size;
    return static_cast<ssize_t>(size);
  }
  ssize_t write(const char* from, size_t size) override {
    if (fd_ < 0) return static_cast<ssize_t>(size);
    return wait(POLLOUT) ? ::send(fd_, from, size, MSG_NOSIGNAL) : -1;
  }
  void get_remote_ip_and_port(std::string&, int&) const override {}
  void get_local_ip_and_port(std::string&, int&) const override {}
  socket_t socket() const override { return fd_; }

  void cut() { ::shutdown(fd_, SHUT_RDWR); }
  // The socket, and what has been read of it beyond the request.
  Transport take(std::string& rest) {
    rest = input_.substr(at_);
    ::fcntl(fd_, F_SETFL, ::fcntl(fd_, F_GETFL) | O_NONBLOCK);
    return Transport(std::exchange(fd_, -1));
  }
  // False if it does not come, or is too long.
  bool read_body(const Headers& headers, std::string& body) {
    const auto size = static_cast<uint64_t>(parse_int(headers.get("Content-Length")).value_or(0));
    if (size > kMaxLocalBody || headers.has("Transfer-Encoding")) return false;
    allowance += static_cast<ssize_t>(size);
    for (char some[4096]; body.size() < size;) {
      const ssize_t n = read(some, std::min<size_t>(sizeof some, size - body.size()));
      if (n <= 0) return false;
      body.append(some, static_cast<size_t>(n));
    }
    return true;
  }

  uid_t user = 0;                     // 0 also for this process' own
  ssize_t allowance = kMaxLocalHead;  // of bytes to be read

 private:
  bool wait(short events) const {
    pollfd p{fd_, events, 0};
    return ::poll(&p, 1, kLocalPatienceMs) == 1;
  }
  int fd_;
  std::string input_;
  size_t at_ = 0;
};

// A response that ends with its connection.
class LocalResponse final : public ResponseStream {
 public:
  LocalResponse(std::shared_ptr<ByteStream> stream, std::shared_ptr<EventLoop> loop)
      : stream_(std::move(stream)), loop_(std::move(loop)), heard_(std::make_shared<Heard>()) {
    ByteStream::Callbacks callbacks;
    callbacks.on_drain = [heard = heard_] {
      std::unique_lock lock(heard->mutex);
      if (auto f = heard->on_drain) lock.unlock(), f();
    };
    callbacks.on_close = [heard = heard_] {
      std::unique_lock lock(heard->mutex);
      heard->closed = true;
      heard->on_drain = nullptr;
      if (auto f = std::exchange(heard->on_close, nullptr)) lock.unlock(), f();
    };
    stream_->start(std::move(callbacks));
  }
  using ResponseStream::write;
  bool write(std::span<const Bytes> parts) override {
    for (const Bytes& part : parts)
      if (!stream_->write(part)) return false;
    return true;
  }
  size_t pending() const override { return stream_->pending(); }
  bool closed() const override { return stream_->closed(); }
  bool wait_pending_at_most(size_t bytes) override { return stream_->wait_pending_at_most(bytes); }
  void on_drain(std::function<void()> callback) override {
    std::lock_guard lock(heard_->mutex);
    if (!heard_->closed) heard_->on_drain = std::move(callback);
  }
  void on_close(std::function<void()> callback) override {
    {
      std::lock_guard lock(heard_->mutex);
      if (!heard_->closed) {
        heard_->on_close = std::move(callback);
        return;
      }
    }
    loop_->post(std::move(callback));
  }
  void finish() override { stream_->close(); }
  void abort() override { stream_->abort(); }

 private:
  struct Heard {
    std::mutex mutex;  // guards all below
    std::function<void()> on_drain, on_close;
    bool closed = false;
  };
  const std::shared_ptr<ByteStream> stream_;
  const std::shared_ptr<EventLoop> loop_;
  const std::shared_ptr<Heard> heard_;
};

// Whole answers go to httplib; for all others the connection is taken from it.
class LocalWriter final : public ResponseWriter {
 public:
  LocalWriter(httplib::Response& response, const std::shared_ptr<EventLoop>& loop,
              std::function<Transport(std::string& rest)> take)
      : response_(response), loop_(loop), take_(std::move(take)) {}

  using ResponseWriter::send;
  Headers& headers() override { return headers_; }
  void send(int status, std::string_view content_type, std::vector<Bytes> parts) override {
    answered_ = true;
    response_.status = status;
    for (const auto& [name, value] : headers_) response_.headers.emplace(name, value);
    std::string body;
    for (const Bytes& part : parts)
      if (part) body += *part;
    response_.set_content(std::move(body), std::string(content_type));
  }
  std::shared_ptr<ResponseStream> stream(int status, std::string_view content_type, size_t max_pending) override {
    headers_.set("Content-Type", std::string(content_type));
    headers_.set("Connection", "close");
    return std::make_shared<LocalResponse>(take_over(max_pending, response_head(status, headers_)), loop_);
  }
  std::shared_ptr<ByteStream> upgrade(size_t max_pending) override {
    headers_.set("Connection", "Upgrade");
    return take_over(max_pending, response_head(101, headers_));
  }
  std::shared_ptr<ByteStream> hijack(size_t max_pending) override { return take_over(max_pending, ""); }
  bool answered() const override { return answered_; }
  const std::shared_ptr<EventLoop>& loop() override { return loop_; }

 private:
  std::shared_ptr<ByteStream> take_over(size_t max_pending, std::string head) {
    answered_ = true;
    auto stream = std::make_shared<SocketStream>(loop_, max_pending);
    if (!head.empty()) stream->write(make_bytes(std::move(head)));
    std::string rest;
    auto transport = std::make_shared<Transport>(take_(rest));
    loop_->post([stream, transport, rest] { stream->attach(std::move(*transport), rest, nullptr); });
    return stream;
  }
  httplib::Response& response_;
  const std::shared_ptr<EventLoop>& loop_;
  const std::function<Transport(std::string& rest)> take_;
  Headers headers_;
  bool answered_ = false;
};

class ThreadEach final : public httplib::TaskQueue {
 public:
  bool enqueue(std::function<void()> work) override {
    threads_.remove_if([](const Entry& e) { return e.done.load(); });  // joins them
    if (threads_.size() >= kMaxLocalConnections) return work(), true;
    Entry& entry = threads_.emplace_back();
    entry.thread = std::jthread([&entry, work = std::move(work)] {
      work();
      entry.done = true;
    });
    return true;
  }
  void shutdown() override { threads_.clear(); }

 private:
  struct Entry {
    std::atomic<bool> done{false};
    std::jthread thread;
  };
  std::list<Entry> threads_;  // the accepting thread only
};

Request request_of(const httplib::Request& from) {
  Request r;
  r.method = from.method;
  r.target = from.target;
  const size_t question = from.target.find('?');
  r.raw_path = from.target.substr(0, question);
  if (question != std::string::npos) r.raw_query = from.target.substr(question + 1);
  r.path = url_decode(r.raw_path).value_or(r.raw_path);
  for (const auto& [name, value] : from.headers) r.headers.add(name, value);
  r.local_address = UnixServer::kRoot;
  return r;
}

class LocalFront final : public httplib::Server {
 public:
  LocalFront(const http::Handler& handler, std::shared_ptr<EventLoop> loop) : loop_(std::move(loop)) {
    new_task_queue = [] { return new ThreadEach; };
    set_address_family(AF_UNIX);
    // Before httplib looks for a body: an upgrade has none, and it would wait for one.
    set_pre_routing_handler([this, &handler](const httplib::Request& request, httplib::Response& response) {
      LocalWriter writer(response, loop_, [this](std::string& rest) {
        std::lock_guard lock(mutex_);
        return current_->take(rest);
      });
      Request whole = request_of(request);
      whole.remote_address = "local:" + std::to_string(current_->user);
      if (current_->read_body(whole.headers, whole.body)) handler(whole, writer);
      else writer.send(413, "text/plain", std::string("a body needs a Content-Length, of 3 MiB at most\n"));
      if (!writer.answered()) writer.send(500, "text/plain", std::string("internal error\n"));
      return HandlerResponse::Handled;
    });
  }
  // Ends all connections, those to come included.
  void cut() {
    std::lock_guard lock(mutex_);
    cut_ = true;
    for (LocalConnection* c : open_) c->cut();
  }

  std::atomic<bool> for_all{false};

 private:
  bool process_and_close_socket(socket_t fd) override {
    LocalConnection connection(fd);
    ucred peer{};
    socklen_t size = sizeof peer;
    if (::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return false;
    connection.user = peer.uid == ::geteuid() ? 0 : peer.uid;
    {
      std::lock_guard lock(mutex_);
      if (cut_ || (connection.user != 0 && (!for_all || open_.size() >= kMaxOfOtherUsers))) return false;
      open_.insert(&connection);
    }
    current_ = &connection;
    bool closed = false;
    const bool done = process_request(connection, "", 0, "", 0, /*close_connection=*/true, closed, nullptr);
    current_ = nullptr;
    std::lock_guard lock(mutex_);
    open_.erase(&connection);
    return done;
  }

  static thread_local LocalConnection* current_;  // the one this thread serves
  const std::shared_ptr<EventLoop> loop_;         // of those taken over
  std::mutex mutex_;                              // guards all below, and the sockets of `open_`
  std::set<LocalConnection*> open_;
  bool cut_ = false;
};
thread_local LocalConnection* LocalFront::current_ = nullptr;

}  // namespace

struct UnixServer::Impl {
  std::string path;
  Handler handler;
  std::shared_ptr<EventLoop> loop = std::make_shared<EventLoop>();
  LocalFront front{handler, loop};
  std::thread listening{};
  std::string public_path{};
};

UnixServer::UnixServer(std::string path, Handler handler)
    : impl_(new Impl{.path = std::move(path), .handler = std::move(handler)}) {}
UnixServer::~UnixServer() { stop(); }

Status UnixServer::start() {
  ::unlink(impl_->path.c_str());
  // The port means nothing here, but httplib wants one.
  if (!impl_->front.bind_to_port(impl_->path, 1) || ::chmod(impl_->path.c_str(), 0600) != 0)
    return errno_error("listen on " + impl_->path, errno);
  TRY(impl_->loop->start());
  impl_->listening = std::thread([this] { impl_->front.listen_after_bind(); });
  while (!impl_->front.is_running()) std::this_thread::yield();  // stop() has no effect before
  return {};
}

Status UnixServer::open_to_all(const std::string& path) {
  if (struct stat there{}; ::lstat(path.c_str(), &there) == 0 && S_ISSOCK(there.st_mode)) ::unlink(path.c_str());
  if (::link(impl_->path.c_str(), path.c_str()) != 0) return errno_error("link " + path, errno);
  impl_->public_path = path;
  impl_->front.for_all = true;
  return ::chmod(impl_->path.c_str(), 0666) == 0 ? Status() : errno_error("chmod " + path, errno);
}

void UnixServer::stop() {
  if (!impl_->listening.joinable()) return;
  if (!impl_->public_path.empty()) ::unlink(impl_->public_path.c_str());
  ::unlink(impl_->path.c_str());
  impl_->front.cut();
  impl_->front.stop();
  impl_->listening.join();
  impl_->loop->stop();
}

}  // namespace skerry::http
