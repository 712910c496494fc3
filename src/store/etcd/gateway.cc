#include "store/etcd/gateway.h"

#include "store/etcd/wire.h"

namespace skerry::etcd {
namespace {

constexpr const char* kLogIn = "auth/authenticate";

http::ClientOptions client_options(const Access& access) {
  http::ClientOptions options;
  options.tls = access.tls;
  options.max_idle_connections = 40;  // as many as there are requests at once: a handshake costs more than a write
  return options;
}

}  // namespace

Gateway::Gateway(const Access& access)
    : access_(access), calls_(client_options(access)), streams_(client_options(access)) {}

http::ClientRequest Gateway::request_to(size_t turn, const char* method, std::string body) {
  http::ClientRequest request;
  request.method = "POST";
  request.url = access_.endpoints[turn % access_.endpoints.size()] + "/v3/" + method;
  request.body = make_bytes(std::move(body));
  // A member that is cut off from the others says so, and ends its watches, instead of keeping silent.
  request.headers.add("Grpc-Metadata-Hasleader", "true");
  if (const std::string token = *token_.lock(); !token.empty() && method != kLogIn)
    request.headers.add("Authorization", token);
  request.connect_timeout = request.silence_timeout = access_.timeout;
  request.max_body_bytes = 32 << 20;
  return request;
}

Result<Json> Gateway::exchange(const char* method, const std::string& body, int patience) {
  size_t turn = turn_;
  http::ClientRequest request = request_to(turn, method, body);
  request.timeout = access_.timeout * patience;
  const auto response = calls_.send(request);
  Error error;
  if (response) {
    auto answer = json::parse_json(response->body);
    if (answer && response->status == 200) return answer;
    error = error_of(response->status, answer.value_or(Json()));
  } else {
    // Not even "connection refused" proves that nothing was sent: curl tries again where a kept connection was cut.
    error = response.error();
    if (!error.is(Reason::kRequestEntityTooLarge)) error.reason = Reason::kTimeout;
  }
  if (error.is(Reason::kTimeout)) turn_.compare_exchange_strong(turn, turn + 1);
  return error;
}

Status Gateway::log_in() {
  Json body;
  body["name"] = access_.user;
  body["password"] = access_.password;
  const std::string token = json::str(TRY(exchange(kLogIn, json::dump(body), 2)), "token");
  if (token.find_first_of("\r\n") != token.npos) return internal_error("etcd returned an invalid authentication token");
  *token_.lock() = token;
  return {};
}

Result<Json> Gateway::send(const char* method, const std::string& body, int patience) {
  auto answer = exchange(method, body, patience);
  if (!answer && answer.error().is(Reason::kUnauthorized) && !access_.user.empty()) {
    TRY(log_in());
    answer = exchange(method, body, patience);
  }
  // It is not the API's client who is unknown.
  if (!answer && answer.error().is(Reason::kUnauthorized)) answer.error().reason = Reason::kServiceUnavailable;
  return answer;
}

Result<Json> Gateway::ask(const char* method, const std::string& body, int patience) {
  for (size_t tries = 1;; ++tries) {
    auto answer = send(method, body, patience);
    if (answer || !answer.error().is(Reason::kTimeout)) return answer;
    if (tries >= access_.endpoints.size())
      return Error(Reason::kServiceUnavailable, "etcd is unavailable: " + answer.error().message);
  }
}

Gateway::Watch Gateway::watch(const std::string& request, std::function<Status(const Json&)> take,
                              std::function<void(const Error&)> ended) {
  struct Stream {
    Messages messages;
    std::function<Status(const Json&)> take;
    std::function<void(const Error&)> ended;  // null once it has
    void end(const Error& why) {
      if (ended) std::exchange(ended, nullptr)(why);
    }
  };
  auto stream = std::make_shared<Stream>();
  stream->take = std::move(take);
  stream->ended = std::move(ended);
  http::ClientRequest sent = request_to(turn_, "watch", R"({"create_request":{"fragment":true,)" + request + "}}");
  sent.timeout = {};
  sent.new_connection = true;
  http::StreamClient::Callbacks callbacks;
  callbacks.on_chunk = [stream](std::string_view chunk) {
    if (!stream->ended) return;
    if (Status fed = stream->messages.feed(chunk, stream->take); !fed) stream->end(fed.error());
  };
  callbacks.on_end = [stream](Result<http::ClientResponse> response) {
    stream->end(response ? Error(Reason::kServiceUnavailable, "etcd closed a watch") : response.error());
  };
  return streams_.start(std::move(sent), std::move(callbacks));
}

}  // namespace skerry::etcd
