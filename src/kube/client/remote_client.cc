#include "kube/client/remote_client.h"

#include <condition_variable>
#include <mutex>

#include "kube/api/heartbeat.h"
#include "kube/api/node_terms.h"
#include "kube/api/watch_frame.h"
#include "kube/client/decode_answer.h"
#include "kube/client/request_url.h"
#include "kube/client/server_choice.h"
#include "kube/client/urgent_request.h"
#include "kube/client/watch_parser.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/http/client.h"

namespace skerry::client {
namespace {

constexpr size_t kLongestErrorBody = 1 << 20;

std::string without_last_slashes(std::string url) {
  while (ends_with(url, "/")) url.pop_back();
  return url;
}

// One watch. Callbacks come one at a time, on threads of the HTTP client's.
struct Stream {
  explicit Stream(api::WatchHandler h) : handler(std::move(h)) {}

  const api::WatchHandler handler;
  // The callbacks' only.
  http::ClientResponse head;
  WatchParser parser;
  std::string error_body;
  bool finished = false;

  std::mutex mutex;  // guards all below
  std::condition_variable changed;
  bool established = false;
  std::optional<Error> refused;

  void on_head(const http::ClientResponse& response) {
    head.status = response.status;
    head.headers = response.headers;
    if (response.status != 200) return;  // the body tells why; see on_end
    std::lock_guard l(mutex);
    established = true;
    changed.notify_all();
  }
  void on_chunk(std::string_view bytes) {
    if (finished) return;
    if (head.status != 200) {
      error_body.append(bytes.substr(0, kLongestErrorBody - std::min(kLongestErrorBody, error_body.size())));
      return;
    }
    auto events = parser.feed(bytes);
    if (!events) {
      LOG_WARN("client", "abandoning a watch: " << events.error().message);
      return finish();
    }
    if (events->empty()) return;
    for (size_t i = 0; i < events->size(); ++i)
      if ((*events)[i].type == api::EventType::kError) {
        finished = true;
        events->resize(i + 1);
        break;
      }
    handler(*events);
  }
  void on_end(Result<http::ClientResponse> result) {
    {
      std::lock_guard l(mutex);
      if (!established) {
        refused = result ? error_of_answer(head, error_body) : result.error();
        finished = true;
        changed.notify_all();
        return;
      }
    }
    finish();
  }
  void finish() {
    if (finished) return;
    finished = true;
    handler({});
  }
};

class RemoteWatch final : public api::Watch {
 public:
  RemoteWatch(std::shared_ptr<Stream> stream, std::unique_ptr<http::StreamClient::Handle> handle)
      : stream_(std::move(stream)), handle_(std::move(handle)) {}
  ~RemoteWatch() override { handle_->cancel(); }

 private:
  std::shared_ptr<Stream> stream_;
  std::unique_ptr<http::StreamClient::Handle> handle_;
};

}  // namespace

Error blame_clock(Error error, WallTime now, WallTime built) {
  if (now < built && error.message.find("not yet valid") != std::string::npos)
    error.message = "this machine's clock is wrong: it says " + format_rfc3339(now) +
                    "; set it (NTP, or date -s): " + error.message;
  return error;
}

struct RemoteClient::Impl {
  Impl(RemoteOptions o, const Clock& c)
      : options(std::move(o)),
        clock(c),
        http(client_options()),
        choice(
            without_last_slashes(options.server), http, clock, options.silence_timeout, options.connect_timeout,
            [this](const Error& why) { return explained(why); }, options.thrifty,
            [this](milliseconds away) {
              return pause_between_knocks(away, options.eager_for, options.longest_pause);
            }) {}
  ~Impl() { http.close(); }  // the choice may wait for an answer

  http::ClientOptions client_options() const {
    http::ClientOptions o;
    o.tls = options.tls;
    o.bearer_token = options.bearer_token;
    o.user_agent = options.user_agent;
    o.keep_alive = std::max(o.keep_alive, std::chrono::ceil<seconds>(2 * options.beat_every));
    return o;
  }

  RemoteOptions options;
  const Clock& clock;
  http::StreamClient http;
  ServerChoice choice;  // uses it
  Link& link = choice.link();

  mutable std::mutex mutex;  // guards all below
  std::optional<MonoTime> answered;
  bool refused = false;
  std::string node_terms;
  milliseconds until_beat{0};

  void note_answer(int status) {
    std::lock_guard l(mutex);
    answered = clock.mono();
    refused = status == 401;
  }

  Error explained(const Error& why) const { return blame_clock(why, clock.now(), options.built); }

  // What `why`, no answer at all, says about the link.
  void note_failure(uint64_t entered, const Error& why) {
    if (why.is(Reason::kServiceUnavailable)) link.failed(entered, why);
    if (why.is(Reason::kTimeout)) link.late(entered, why);
  }

  Result<http::ClientResponse> exchange(uint64_t entered, http::ClientRequest request, bool urgent = false) {
    const auto waits = choice.waiting(urgent);
    auto result = http.send(std::move(request));
    if (!result) {
      const Error why = explained(result.error());
      note_failure(entered, why);
      return why;
    }
    note_answer(result->status);
    choice.note_answer(entered, *result);
    return result;
  }

  http::ClientRequest bare_request(std::string_view method, const std::string& target) const {
    http::ClientRequest h;
    h.method = method;
    h.url = choice.current() + target;
    h.connect_timeout = options.connect_timeout;
    h.timeout = options.timeout;
    h.silence_timeout = options.silence_timeout;
    return h;
  }

  http::ClientRequest http_request(const api::Request& r) const {
    http::ClientRequest h = bare_request(request_method(r.verb), request_target(r));
    h.headers.add("Accept", "application/json");
    if (!r.user_agent.empty()) h.headers.add("User-Agent", r.user_agent);
    if (std::string body = request_body(r); !body.empty()) {
      h.headers.add("Content-Type", std::string(content_type(r)));
      h.body = make_bytes(std::move(body));
    }
    return h;
  }
};

RemoteClient::RemoteClient(RemoteOptions options, const Clock& clock)
    : impl_(std::make_unique<Impl>(std::move(options), clock)) {}
RemoteClient::~RemoteClient() = default;

Result<api::Response> RemoteClient::send(api::Request request) {
  const uint64_t entered = TRY(impl_->link.enter());
  const bool urgent = is_urgent(request);
  const milliseconds timeout = urgent ? seconds(std::exchange(request.options.timeout_s, 0)) : impl_->options.timeout;
  http::ClientRequest h = impl_->http_request(request);
  h.timeout = timeout;
  return decode_answer(request.verb, TRY(impl_->exchange(entered, std::move(h), urgent)));
}

Result<milliseconds> RemoteClient::beat() {
  const uint64_t entered = TRY(impl_->link.enter());
  http::ClientRequest h = impl_->bare_request("HEAD", api::kBeatPath);
  if (const auto every = impl_->options.beat_every.count()) h.headers.add(api::kBeatHeader, std::to_string(every));
  const http::ClientResponse answer = TRY(impl_->exchange(entered, std::move(h)));
  const auto next = parse_int(answer.headers.get(api::kBeatHeader));
  if (answer.status / 100 != 2) return error_of_answer(answer, answer.body);
  if (!next) return Error(Reason::kNotFound, "the server does not accept heartbeats");
  std::lock_guard l(impl_->mutex);
  return impl_->until_beat = std::clamp(milliseconds(*next), api::kQuickestBeat, api::kSlowestBeat);
}

milliseconds RemoteClient::usual_silence() const {
  std::lock_guard l(impl_->mutex);
  return std::max(impl_->until_beat, impl_->options.beat_every);
}

uint64_t RemoteClient::wire_bytes() const { return impl_->http.wire_bytes(); }

Result<std::unique_ptr<api::Watch>> RemoteClient::watch(api::Request request, api::WatchHandler handler) {
  const uint64_t entered = TRY(impl_->link.enter());
  request.verb = api::Verb::kWatch;
  const int64_t least_s = impl_->options.thrifty ? api::kStandingWatch.count() : 300;
  if (request.options.timeout_s <= 0)
    request.options.timeout_s = least_s + static_cast<int64_t>(SystemRandom().below(static_cast<uint64_t>(least_s)));
  auto stream = std::make_shared<Stream>(std::move(handler));
  http::ClientRequest h = impl_->http_request(request);
  if (impl_->options.thrifty && (request.gvr == api::kServices || request.gvr == api::kEndpointSlices))
    h.url.append("&").append(api::kGzipEventsParameter).append("=true");
  // The server ends it; a link that died in silence is noticed a little later.
  h.timeout = seconds(request.options.timeout_s + 30);
  h.body = nullptr;
  ServerChoice& choice = impl_->choice;
  auto handle =
      impl_->http.start(std::move(h), {[stream](const http::ClientResponse& r) { stream->on_head(r); },
                                       [stream, &choice](std::string_view bytes) {
                                         choice.heard();
                                         stream->on_chunk(bytes);
                                       },
                                       [stream](Result<http::ClientResponse> r) { stream->on_end(std::move(r)); }});
  std::optional<Error> failure;
  {
    const auto waits = choice.waiting();
    std::unique_lock l(stream->mutex);
    const bool answered =
        stream->changed.wait_for(l, impl_->options.timeout, [&] { return stream->established || stream->refused; });
    if (!answered) failure = Error(Reason::kTimeout, "the server did not answer a watch request in time");
    else if (!stream->established) failure = impl_->explained(*stream->refused);
  }
  if (failure) {
    if (failure->code == 0) impl_->note_failure(entered, *failure);
    if (failure->is(Reason::kUnauthorized)) impl_->note_answer(401);
    handle->cancel();
    if (failure->code != 0) choice.note_answer(entered, stream->head);
    return *failure;
  }
  impl_->note_answer(200);
  {
    std::lock_guard l(impl_->mutex);
    impl_->node_terms = stream->head.headers.get(api::kNodeTermsHeader);
  }
  return std::make_unique<RemoteWatch>(std::move(stream), std::move(handle));
}

Result<std::unique_ptr<http::StreamClient::Handle>> RemoteClient::start(http::ClientRequest request,
                                                                        http::StreamClient::Callbacks callbacks) {
  TRY(impl_->link.enter());
  const http::ClientRequest usual =
      impl_->bare_request(request.method, request.url);  // it may be the one that makes the connection
  request.url = usual.url;
  request.connect_timeout = usual.connect_timeout;
  request.silence_timeout = usual.silence_timeout;
  return impl_->http.start(std::move(request), std::move(callbacks));
}

void RemoteClient::set_tls(http::ClientTls tls) {
  impl_->http.set_tls(std::move(tls));
  // Watches would stay for days on the connection of the old certificate, which no heartbeat looks after.
  if (impl_->options.thrifty) forget_connections();
  // All that was refused waits to try again: they hear of it as of a return of the server.
  if (const auto entered = impl_->link.enter(); entered && refused())
    impl_->link.failed(*entered,
                       Error(Reason::kServiceUnavailable, "the client certificate was refused and is being renewed"));
  std::lock_guard l(impl_->mutex);
  impl_->refused = false;  // not yet, this one
}

void RemoteClient::set_bearer_token(std::string token) {
  impl_->http.set_bearer_token(std::move(token));
  std::lock_guard l(impl_->mutex);
  impl_->refused = false;
}

std::optional<MonoTime> RemoteClient::last_answer() const {
  std::lock_guard l(impl_->mutex);
  return impl_->answered;
}

void RemoteClient::on_return(std::weak_ptr<const std::function<void()>> heard) {
  impl_->link.on_return(std::move(heard));
}

std::string RemoteClient::node_terms() const {
  std::lock_guard l(impl_->mutex);
  return impl_->node_terms;
}

bool RemoteClient::refused() const {
  std::lock_guard l(impl_->mutex);
  return impl_->refused;
}

void RemoteClient::set_servers(const std::vector<std::string>& urls) { impl_->choice.set_others(urls); }

void RemoteClient::set_spare_servers(const std::vector<std::string>& urls) { impl_->choice.set_spares(urls); }

std::vector<std::string> RemoteClient::servers() const { return impl_->choice.all(); }

void RemoteClient::forget_connections() {
  impl_->http.forget_connections();
  impl_->link.hurry();
}

void RemoteClient::close() { impl_->http.close(); }

bool RemoteClient::reachable() const { return impl_->link.up(); }

}  // namespace skerry::client
