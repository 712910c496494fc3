#include "lib/http/client.h"

#include <curl/curl.h>

#include <atomic>
#include <mutex>
#include <vector>

#include "lib/http/curl_request.h"
#include "lib/http/outbound.h"
#include "lib/http/redirects.h"
#include "lib/http/retries.h"

namespace skerry::http {

namespace {

// For CURLOPT_XFERINFOFUNCTION, which is asked about once a second even when nothing comes; `stopped` is a
// std::atomic<bool>.
int is_stopped(void* stopped, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *static_cast<const std::atomic<bool>*>(stopped) ? 1 : 0;
}

}  // namespace

struct Client::Impl {
  std::atomic<bool> stopped{false};
  std::mutex mutex;  // guards all below
  std::shared_ptr<const ClientOptions> options;
  std::vector<CurlHandle> idle;  // each keeps its connection
  uint64_t generation = 0;       // counts changes of options: older handles' connections are not reused

  Result<ClientResponse> send_once(const ClientRequest& request, const OnHead& on_head, const OnChunk& on_chunk,
                                   bool& has_other_route);
  Result<ClientResponse> send_by_any_route(const ClientRequest& request, const OnHead& on_head,
                                           const OnChunk& on_chunk);
  Result<ClientResponse> send_hop_by_hop(ClientRequest request, const OnHead& on_head, const OnChunk& on_chunk);
  std::shared_ptr<const ClientOptions> get_options() {
    std::lock_guard l(mutex);
    return options;
  }
  template <class F>
  void change(F&& f) {
    std::vector<CurlHandle> dropped;
    std::lock_guard l(mutex);
    auto changed = std::make_shared<ClientOptions>(*options);
    f(*changed);
    options = std::move(changed);
    generation++;
    dropped.swap(idle);
  }
};

Client::Client(ClientOptions options) : impl_(std::make_unique<Impl>()) {
  init_curl();
  impl_->options = std::make_shared<const ClientOptions>(std::move(options));
}

Client::~Client() = default;

void Client::stop() { impl_->stopped = true; }

void Client::set_tls(ClientTls tls) {
  impl_->change([&](ClientOptions& options) { options.tls = std::move(tls); });
}

void Client::set_bearer_token(std::string token) {
  impl_->change([&](ClientOptions& options) { options.bearer_token = std::move(token); });
}

void Client::forget_connections() {
  impl_->change([](ClientOptions&) {});
}

Result<ClientResponse> Client::send(const ClientRequest& request) { return send(request, nullptr, nullptr); }

Result<ClientResponse> Client::send(const ClientRequest& request, const OnHead& on_head, const OnChunk& on_chunk) {
  if (!impl_->get_options()->retries) return impl_->send_by_any_route(request, on_head, on_chunk);
  return send_with_retries(request, on_head, on_chunk, std::bind_front(&Impl::send_by_any_route, impl_.get()), [this] {
    return impl_->stopped ? Error(Reason::kServiceUnavailable, "the request was cancelled") : Status();
  });
}

Result<ClientResponse> Client::Impl::send_by_any_route(const ClientRequest& request, const OnHead& on_head,
                                                       const OnChunk& on_chunk) {
  if (request.follow_redirects && is_automatic_proxy(get_options()->proxy))
    return send_hop_by_hop(request, on_head, on_chunk);
  bool has_other_route = false;
  auto first = send_once(request, on_head, on_chunk, has_other_route);
  if (!has_other_route) return first;
  auto second = send_once(request, on_head, on_chunk, has_other_route);
  if (!second) second.error().message += "; before that: " + first.error().message;
  return second;
}

// libcurl would send all redirects through the proxy of the first URL.
Result<ClientResponse> Client::Impl::send_hop_by_hop(ClientRequest request, const OnHead& on_head,
                                                     const OnChunk& on_chunk) {
  request.follow_redirects = false;
  bool redirected = false, has_other_route = false;
  const OnHead on_any_head = [&](const ClientResponse& head) {
    redirected = is_redirect(head);
    return redirected || !on_head || on_head(head);
  };
  const OnChunk on_any_chunk = [&](std::string_view chunk) { return redirected || on_chunk(chunk); };
  for (int hop = 0; hop <= kMaxRedirects; ++hop) {
    auto response = send_once(request, on_any_head, on_chunk ? on_any_chunk : nullptr, has_other_route);
    if (!response || !redirected) return response;
    follow_redirect(request, *response);
  }
  return Error(Reason::kServiceUnavailable, url_to_show(request.url) + ": too many redirects");
}

Result<ClientResponse> Client::Impl::send_once(const ClientRequest& request, const OnHead& on_head,
                                               const OnChunk& on_chunk, bool& has_other_route) {
  CurlHandle handle;
  std::shared_ptr<const ClientOptions> used;
  uint64_t began_in;
  {
    std::lock_guard l(mutex);
    used = options;
    began_in = generation;
    if (!idle.empty()) {
      handle = std::move(idle.back());
      idle.pop_back();
    }
  }
  if (!handle) handle.reset(curl_easy_init());
  if (!handle) return internal_error("cannot create a curl handle: out of memory");
  CurlRequest exchange(handle.get(), *used, request, on_head, on_chunk);
  curl_easy_setopt(handle.get(), CURLOPT_XFERINFOFUNCTION, &is_stopped);
  curl_easy_setopt(handle.get(), CURLOPT_XFERINFODATA, &stopped);
  curl_easy_setopt(handle.get(), CURLOPT_NOPROGRESS, 0L);
  auto result = exchange.result(curl_easy_perform(handle.get()));
  has_other_route = exchange.has_other_route();
  curl_easy_reset(handle.get());  // nothing may point to what ends here
  std::lock_guard l(mutex);
  if (began_in == generation && idle.size() < used->max_idle_connections) {
    idle.push_back(std::move(handle));
  }
  return result;
}

}  // namespace skerry::http
