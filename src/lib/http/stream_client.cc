#include <curl/curl.h>

#include <algorithm>
#include <condition_variable>
#include <future>
#include <mutex>
#include <optional>
#include <thread>
#include <unordered_map>
#include <vector>

#include "lib/base/executor.h"
#include "lib/http/client.h"
#include "lib/http/curl_request.h"
#include "lib/http/wire_count.h"

namespace skerry::http {
namespace {

constexpr size_t kMaxBehind = 32 << 20;  // what waits for a callback; then the stream ends
constexpr size_t kCallbackThreads = 4;
constexpr long kMaxStreams = 1000;  // at once on one connection; a server may set less

// One exchange. The client's thread owns `handle` and `exchange`; the rest is guarded by the client's mutex.
struct Stream {
  const std::shared_ptr<const ClientOptions> options;  // as of its start
  const ClientRequest request;
  const bool blocks;  // somebody waits for `answer`, and there are no callbacks

  CurlHandle handle{};
  std::unique_ptr<CurlRequest> exchange{};

  std::promise<Result<ClientResponse>> answer{};
  StreamClient::Callbacks callbacks{};
  // What the callbacks have not been told yet, in this order.
  std::optional<ClientResponse> head{};
  std::string bytes{};
  std::optional<Result<ClientResponse>> end{};
  bool cancelled = false;
  bool telling = false;  // a thread is at it, or will be
};

}  // namespace

struct StreamClient::Impl {
  using StreamPtr = std::shared_ptr<Stream>;

  std::mutex mutex;  // guards all below, up to the thread's own
  std::condition_variable told;
  std::shared_ptr<const ClientOptions> options;
  std::vector<StreamPtr> starting, cancelling;
  bool stopping = false, forgetting = false, closed = false;
  std::vector<std::thread::id> telling;  // who is in a callback
  CURLM* multi = nullptr;                // null: the client is gone
  std::thread thread;

  std::unordered_map<CURL*, StreamPtr> running;  // the thread's only

  WireCount wire;
  SystemClock clock;
  Executor tellers{kCallbackThreads, clock};

  StreamPtr start(ClientRequest request, bool blocks, Callbacks callbacks);
  void cancel(const StreamPtr& stream);
  template <class F>
  void change(F&& f) {
    std::lock_guard l(mutex);
    auto changed = std::make_shared<ClientOptions>(*options);
    f(*changed);
    options = std::move(changed);
  }
  void tell(const StreamPtr& stream);         // by one of the tellers
  void tell_later(const StreamPtr& stream) {  // with the lock held
    if (std::exchange(stream->telling, true)) return;
    tellers.post([this, stream] { tell(stream); });
  }

  // The thread's.
  void run();
  void make_multi();
  void begin(const StreamPtr& stream);
  void end(StreamPtr stream, CURLcode code);
  void end_all(CURLcode code);
};

namespace {

curl_socket_t open_counted(void* wire, curlsocktype, curl_sockaddr* to) {
  return static_cast<WireCount*>(wire)->open(to->family, to->socktype, to->protocol);
}
int close_counted(void* wire, curl_socket_t fd) { return static_cast<WireCount*>(wire)->close(fd); }

class StreamHandle final : public StreamClient::Handle {
 public:
  explicit StreamHandle(std::function<void()> cancel) : cancel_(std::move(cancel)) {}
  ~StreamHandle() override { cancel(); }
  void cancel() override {
    if (auto f = std::exchange(cancel_, nullptr)) f();
  }

 private:
  std::function<void()> cancel_;
};

}  // namespace

StreamClient::StreamClient(ClientOptions options) : impl_(std::make_shared<Impl>()) {
  init_curl();
  options.http2 = true;
  impl_->options = std::make_shared<const ClientOptions>(std::move(options));
  impl_->make_multi();
}

StreamClient::~StreamClient() {
  {
    std::lock_guard l(impl_->mutex);
    impl_->stopping = true;
    curl_multi_wakeup(impl_->multi);
  }
  if (impl_->thread.joinable()) impl_->thread.join();
  impl_->tellers.stop();
  std::lock_guard l(impl_->mutex);  // handles may be left
  curl_multi_cleanup(std::exchange(impl_->multi, nullptr));
}

void StreamClient::set_tls(ClientTls tls) {
  impl_->change([&](ClientOptions& options) { options.tls = std::move(tls); });
}

void StreamClient::set_bearer_token(std::string token) {
  impl_->change([&](ClientOptions& options) { options.bearer_token = std::move(token); });
}

void StreamClient::forget_connections() {
  std::lock_guard l(impl_->mutex);
  impl_->forgetting = true;
  curl_multi_wakeup(impl_->multi);
}

void StreamClient::close() {
  std::lock_guard l(impl_->mutex);
  impl_->forgetting = impl_->closed = true;
  curl_multi_wakeup(impl_->multi);
}

uint64_t StreamClient::wire_bytes() const { return impl_->wire.bytes(); }

Result<ClientResponse> StreamClient::send(ClientRequest request) {
  return impl_->start(std::move(request), true, {})->answer.get_future().get();
}

std::unique_ptr<StreamClient::Handle> StreamClient::start(ClientRequest request, Callbacks callbacks) {
  auto stream = impl_->start(std::move(request), false, std::move(callbacks));
  return std::make_unique<StreamHandle>([impl = impl_, stream] { impl->cancel(stream); });
}

StreamClient::Impl::StreamPtr StreamClient::Impl::start(ClientRequest request, bool blocks, Callbacks callbacks) {
  std::lock_guard l(mutex);
  StreamPtr stream(new Stream{.options = options, .request = std::move(request), .blocks = blocks});
  stream->callbacks = std::move(callbacks);
  starting.push_back(stream);
  if (!thread.joinable()) thread = std::thread([this] { run(); });
  curl_multi_wakeup(multi);
  return stream;
}

void StreamClient::Impl::cancel(const StreamPtr& stream) {
  Callbacks dropped;  // after the lock
  std::unique_lock l(mutex);
  if (std::exchange(stream->cancelled, true) || !multi) return;
  cancelling.push_back(stream);
  curl_multi_wakeup(multi);
  if (std::find(telling.begin(), telling.end(), std::this_thread::get_id()) != telling.end()) return;
  told.wait(l, [&] { return !stream->telling; });
  std::swap(dropped, stream->callbacks);
}

void StreamClient::Impl::tell(const StreamPtr& stream) {
  Callbacks dropped;  // after the lock
  std::unique_lock l(mutex);
  telling.push_back(std::this_thread::get_id());
  auto call = [&](auto&& f) {
    l.unlock();
    f();
    l.lock();
  };
  Callbacks& callbacks = stream->callbacks;  // nobody touches them as long as we are at it
  while (!stream->cancelled && (stream->head || !stream->bytes.empty() || stream->end)) {
    if (stream->head) {
      auto head = std::exchange(stream->head, std::nullopt);
      if (callbacks.on_head) call([&] { callbacks.on_head(*head); });
    } else if (!stream->bytes.empty()) {
      auto bytes = std::exchange(stream->bytes, {});
      if (callbacks.on_chunk) call([&] { callbacks.on_chunk(bytes); });
    } else {
      auto end = std::exchange(stream->end, std::nullopt);
      if (callbacks.on_end) call([&] { callbacks.on_end(std::move(*end)); });
      std::swap(dropped, callbacks);
      break;
    }
  }
  if (stream->cancelled) std::swap(dropped, callbacks);
  std::erase(telling, std::this_thread::get_id());
  stream->telling = false;
  told.notify_all();
  l.unlock();
}

void StreamClient::Impl::make_multi() {
  multi = curl_multi_init();
  curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, 16L);
  curl_multi_setopt(multi, CURLMOPT_MAX_CONCURRENT_STREAMS, kMaxStreams);
}

void StreamClient::Impl::begin(const StreamPtr& stream) {
  stream->handle.reset(curl_easy_init());
  CURL* const handle = stream->handle.get();
  Client::OnHead on_head;
  Client::OnChunk on_chunk;
  if (!stream->blocks) {
    Stream* const raw = stream.get();  // which owns these callbacks
    on_head = [this, raw, weak = std::weak_ptr(stream)](const ClientResponse& response) {
      std::lock_guard l(mutex);
      raw->head = response;
      tell_later(weak.lock());
      return !raw->cancelled;
    };
    on_chunk = [this, raw, weak = std::weak_ptr(stream)](std::string_view chunk) {
      std::lock_guard l(mutex);
      raw->bytes += chunk;
      tell_later(weak.lock());
      return !raw->cancelled && raw->bytes.size() <= kMaxBehind;
    };
  }
  stream->exchange = std::make_unique<CurlRequest>(handle, *stream->options, stream->request, on_head, on_chunk);
  curl_easy_setopt(handle, CURLOPT_BUFFERSIZE, 16384L);
  curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, &open_counted);
  curl_easy_setopt(handle, CURLOPT_OPENSOCKETDATA, &wire);
  curl_easy_setopt(handle, CURLOPT_CLOSESOCKETFUNCTION, &close_counted);
  curl_easy_setopt(handle, CURLOPT_CLOSESOCKETDATA, &wire);
  // Who comes while a connection is made waits to share it.
  curl_easy_setopt(handle, CURLOPT_PIPEWAIT, stream->request.new_connection ? 0L : 1L);
  running.emplace(handle, stream);
  if (curl_multi_add_handle(multi, handle) != CURLM_OK) end(stream, CURLE_FAILED_INIT);
}

void StreamClient::Impl::end(StreamPtr stream, CURLcode code) {
  curl_multi_remove_handle(multi, stream->handle.get());
  running.erase(stream->handle.get());
  auto result = stream->exchange->result(code);
  stream->exchange.reset();
  stream->handle.reset();
  if (stream->blocks) return stream->answer.set_value(std::move(result));
  std::lock_guard l(mutex);
  if (stream->cancelled) return;
  stream->end = std::move(result);
  tell_later(stream);
}

void StreamClient::Impl::end_all(CURLcode code) {
  while (!running.empty()) end(running.begin()->second, code);
}

void StreamClient::Impl::run() {
  while (true) {
    std::vector<StreamPtr> start, cancel;
    bool stop, forget, refuse;
    {
      std::lock_guard l(mutex);
      start.swap(starting);
      cancel.swap(cancelling);
      stop = stopping;
      refuse = closed;
      forget = std::exchange(forgetting, false);
    }
    if (forget) {
      end_all(CURLE_COULDNT_CONNECT);
      std::lock_guard l(mutex);  // whoever wakes us needs it
      curl_multi_cleanup(multi);
      make_multi();
    }
    for (auto& stream : start) begin(stream);
    if (refuse) end_all(CURLE_COULDNT_CONNECT);
    for (auto& stream : cancel)
      if (stream->handle) end(stream, CURLE_ABORTED_BY_CALLBACK);
    if (stop) break;
    int active = 0, left = 0;
    curl_multi_perform(multi, &active);
    while (CURLMsg* message = curl_multi_info_read(multi, &left)) {
      const CURLcode code = message->data.result;
      if (message->msg != CURLMSG_DONE) continue;
      if (auto done = running.find(message->easy_handle); done != running.end()) end(done->second, code);
    }
    {
      std::lock_guard l(mutex);
      if (!starting.empty() || !cancelling.empty() || stopping || forgetting) continue;
    }
    curl_multi_poll(multi, nullptr, 0, running.empty() ? 3600 * 1000 : 60 * 1000, nullptr);
  }
  {
    std::lock_guard l(mutex);
    for (auto& [handle, stream] : running) stream->cancelled = true;
  }
  end_all(CURLE_ABORTED_BY_CALLBACK);
}

}  // namespace skerry::http
