#include "lib/http/upgrade.h"

#include <algorithm>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/http/blocking_connection.h"
#include "lib/http/dial.h"
#include "lib/http/http1_head.h"
#include "lib/http/parser.h"
#include "lib/http/socket_stream.h"

namespace skerry::http {
namespace {

constexpr size_t kMaxUpgradeHead = 64 << 10, kMaxBody = 64 << 10;

std::string request_head(const ClientOptions& options, const UrlParts& url, const UpgradeRequest& request) {
  Headers headers;
  if (!request.headers.has("User-Agent")) headers.add("User-Agent", options.user_agent);
  if (!request.headers.has("Authorization") && !options.bearer_token.empty())
    headers.add("Authorization", "Bearer " + options.bearer_token);
  for (const auto& [name, value] : request.headers) headers.add(name, value);
  if (request.method != "GET") headers.add("Content-Length", "0");
  return format_request_head(request.method, url.target, url.host_header(), headers);
}

// As much of a refusal's body as is needed to say why; how it ends does not matter.
std::string refusal_body(BlockingConnection& connection, const ResponseHead& head, MonoTime deadline) {
  std::string body;
  const auto collect = [&](std::string_view bytes) -> Status {
    body += bytes.substr(0, kMaxBody - body.size());
    if (body.size() < kMaxBody) return {};
    return Error(Reason::kRequestEntityTooLarge, "the response body is too large");
  };
  (void)connection.read_body(head.headers, BlockingConnection::Unframed::kUntilEof, deadline, collect);
  return body;
}

bool valid_header(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](char c) { return c == '\r' || c == '\n' || c == '\0'; });
}

}  // namespace

Result<UpgradeResponse> request_upgrade(const std::shared_ptr<EventLoop>& loop, const ClientOptions& options,
                                        const UpgradeRequest& request) {
  const MonoTime deadline = SystemClock().mono() + request.timeout;
  for (const auto& [name, value] : request.headers) {
    if (!valid_header(name) || !valid_header(value)) return Error(Reason::kBadRequest, "invalid header " + name);
  }
  if (!valid_header(options.bearer_token)) return Error(Reason::kBadRequest, "invalid bearer token");
  UrlParts url = TRY(parse_url(request.url));
  Transport transport = TRY(dial(options, url, request.timeout));
  BlockingConnection connection(std::move(transport), {.max_head_bytes = kMaxUpgradeHead});
  TRY(connection.write(request_head(options, url, request), deadline));
  ResponseHead head = TRY(connection.read_head(deadline));
  while (is_interim_response(head)) head = TRY(connection.read_head(deadline));
  UpgradeResponse response;
  response.status = head.status;
  response.headers = head.headers;
  if (head.status != 101) {
    response.body = refusal_body(connection, head, deadline);
    return response;
  }
  auto stream = std::make_shared<SocketStream>(loop, request.max_pending);
  auto moved = std::make_shared<Transport>(connection.release());
  loop->post([stream, moved, input = std::move(connection.input())] {
    stream->attach(std::move(*moved), input, nullptr, SocketStream::kRelayTimeout);
  });
  response.stream = stream;
  return response;
}

Result<WebSocketResponse> connect_websocket(const std::shared_ptr<EventLoop>& loop, const ClientOptions& options,
                                            const std::string& url, const std::vector<std::string>& protocols,
                                            Headers headers) {
  std::string key = base64_encode(SystemRandom().bytes(16));
  headers.set("Upgrade", "websocket");
  headers.set("Connection", "Upgrade");
  headers.set("Sec-WebSocket-Key", key);
  headers.set("Sec-WebSocket-Version", "13");
  if (!protocols.empty()) headers.set("Sec-WebSocket-Protocol", join(protocols, ", "));
  UpgradeRequest request;
  request.url = url;
  request.headers = std::move(headers);
  WebSocketResponse response;
  response.answer = TRY(request_upgrade(loop, options, request));
  if (!response.answer.stream) return response;
  const Headers& got = response.answer.headers;
  std::string protocol(got.get("Sec-WebSocket-Protocol"));
  bool offered = protocol.empty() ? true : std::find(protocols.begin(), protocols.end(), protocol) != protocols.end();
  if (!got.has_token("Upgrade", "websocket") || got.get("Sec-WebSocket-Accept") != ws_accept_key(key) || !offered) {
    response.answer.stream->start({});
    response.answer.stream->abort();
    return Error(Reason::kServiceUnavailable, "websocket: bad handshake");
  }
  response.socket = std::make_shared<WebSocket>(response.answer.stream, WsRole::kClient, protocol);
  return response;
}

}  // namespace skerry::http
