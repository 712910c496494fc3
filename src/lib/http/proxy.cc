#include "lib/http/proxy.h"

#include <netdb.h>
#include <sys/un.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "lib/base/strings.h"
#include "lib/http/body_framing.h"
#include "lib/http/gzip.h"
#include "lib/http/html_links.h"
#include "lib/http/http1_head.h"
#include "lib/http/parser.h"
#include "lib/http/response_writer.h"
#include "lib/http/socket_stream.h"

namespace skerry::http {
namespace {

constexpr size_t kMaxPending = 4 << 20;
constexpr size_t kPauseReadingAt = 64 << 10;  // the kernel holds more; there may be thousands of these
constexpr size_t kMaxHead = 64 << 10;
constexpr size_t kMaxPage = 2 << 20;  // larger pages pass as they are

struct Address {
  sockaddr_storage storage{};
  socklen_t size = 0;
};

Result<Address> resolve(const Upstream& upstream) {
  Address address;
  if (!upstream.unix_path.empty()) {
    auto& un = reinterpret_cast<sockaddr_un&>(address.storage);
    un.sun_family = AF_UNIX;
    if (upstream.unix_path.size() >= sizeof un.sun_path)
      return internal_error("socket path too long: " + upstream.unix_path);
    std::memcpy(un.sun_path, upstream.unix_path.data(), upstream.unix_path.size());
    address.size = sizeof un;
    return address;
  }
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  std::string host = upstream.host;
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  int error = getaddrinfo(host.c_str(), std::to_string(upstream.port).c_str(), &hints, &found);
  if (error != 0) return Error(Reason::kServiceUnavailable, "cannot resolve " + host + ": " + gai_strerror(error));
  std::memcpy(&address.storage, found->ai_addr, found->ai_addrlen);
  address.size = found->ai_addrlen;
  freeaddrinfo(found);
  return address;
}

bool hop_by_hop(std::string_view name) {
  for (std::string_view hop : {"Connection", "Keep-Alive", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding",
                               "Upgrade", "Content-Length", "Host", "Expect"}) {
    if (equal_ignoring_case(name, hop)) return true;
  }
  return false;
}

bool asks_upgrade(const Request& request, const ProxyOptions& options) {
  return options.upgrades && request.is_upgrade();
}

std::string upstream_head(const Request& request, const Upstream& upstream, const ProxyOptions& options) {
  bool bare6 = upstream.host.find(':') != std::string::npos && upstream.host[0] != '[';
  std::string host = bare6 ? "[" + upstream.host + "]" : upstream.host;
  std::string host_header =
      !options.host_header.empty() ? options.host_header : host + ":" + std::to_string(upstream.port);
  Headers headers;
  auto named = request.headers.tokens("Connection");
  for (const auto& [name, value] : request.headers) {
    bool skip = hop_by_hop(name) || options.set_headers.has(name);
    for (const std::string& removed : options.remove_headers) skip = skip || equal_ignoring_case(name, removed);
    for (std::string_view token : named) skip = skip || equal_ignoring_case(name, token);
    if (!skip) headers.add(name, value);
  }
  for (const auto& [name, value] : options.set_headers) headers.add(name, value);
  if (asks_upgrade(request, options)) {
    headers.add("Connection", "Upgrade");
    for (std::string_view value : request.headers.all("Upgrade")) headers.add("Upgrade", std::string(value));
  } else {
    headers.add("Connection", "close");
  }
  if (!request.body.empty() ||
      (request.method != "GET" && request.method != "HEAD" && !asks_upgrade(request, options))) {
    headers.add("Content-Length", std::to_string(request.body.size()));
  }
  return format_request_head(options.method.empty() ? request.method : options.method, options.target, host_header,
                             headers);
}

// One proxied exchange, on the loop.
class ProxyExchange : public std::enable_shared_from_this<ProxyExchange> {
 public:
  ProxyExchange(std::shared_ptr<ByteStream> down, std::shared_ptr<SocketStream> up, const Request& request,
                std::string name, ProxyOptions options, Detour detour)
      : down_(std::move(down)),
        up_(std::move(up)),
        upgrade_(asks_upgrade(request, options)),
        head_only_(request.method == "HEAD"),
        name_(std::move(name)),
        options_(std::move(options)),
        detour_(std::move(detour)) {}

  void start() {
    auto self = shared_from_this();
    up_->start({.on_data = [self](std::string_view bytes) { self->from_up(bytes); },
                .on_drain = [self] { self->resume(self->down_, self->down_paused_); },
                .on_close = [self] { self->up_closed(); }});
    down_->start({.on_data = [self](std::string_view bytes) { self->from_down(bytes); },
                  .on_drain = [self] { self->resume(self->up_, self->up_paused_); },
                  .on_close = [self] { self->down_closed(); },
                  .also_held = [self] { return self->held(); }});
  }

 private:
  size_t held() const { return up_->held() + head_.size() + early_.size() + (page_ ? page_->body.size() : 0); }

  void from_up(std::string_view bytes) {
    if (page_) return take_page(bytes);
    if (passing_) return pass_answer(bytes);
    head_ += bytes;
    while (!passing_) {
      auto taken = take_response_head(head_);
      if (!taken) return fail("malformed response: " + taken.error().message);
      std::optional<ResponseHead>& head = *taken;
      if (!head) {
        if (head_.size() > kMaxHead) fail("the upstream's response head is too large");
        return;
      }
      if (is_interim_response(*head)) continue;
      if (head->status == 101 && !upgrade_) return fail("the upstream switched protocols unasked");
      if (options_.filter_head)
        if (const Status accepted = options_.filter_head(*head); !accepted) return refuse(accepted.error());
      if (!options_.redirects && head->status / 100 == 3 && head->headers.has("Location")) {
        return refuse(502, "text/plain; charset=utf-8",
                      "the backend attempted to redirect this request, which is not permitted");
      }
      passing_ = true;
      if (options_.answered) options_.answered(head->status);
      const std::string rest = std::exchange(head_, {});
      if (is_page(*head)) {
        page_ = std::make_unique<Page>();
        page_->head = std::move(*head);
        return take_page(rest);
      }
      pass(down_, up_, up_paused_, rewritten(*head));
      if (head->status == 101) {
        tunnel_ = true;
        if (!early_.empty()) pass(up_, down_, down_paused_, std::exchange(early_, {}));
      } else {
        missing_ = length_of(*head);
        close_delimited_ = !missing_ && is_close_delimited(head->headers);
      }
      pass_answer(rest);
    }
  }

  // How long a body is, where its head says so.
  std::optional<uint64_t> length_of(const ResponseHead& head) const {
    if (head_only_ || head.status == 204 || head.status == 304) return 0;
    if (head.headers.has("Transfer-Encoding")) return std::nullopt;
    auto length = parse_int(head.headers.get("Content-Length"));
    return length && *length >= 0 ? std::optional(static_cast<uint64_t>(*length)) : std::nullopt;
  }

  void pass_answer(std::string_view bytes) {
    if (!missing_) return bytes.empty() ? void() : pass(down_, up_, up_paused_, bytes);
    // The upstream may keep the connection, whatever it was asked; for us it ends with the answer.
    bytes = bytes.substr(0, static_cast<size_t>(std::min<uint64_t>(bytes.size(), *missing_)));
    *missing_ -= bytes.size();
    if (!bytes.empty()) pass(down_, up_, up_paused_, bytes);
    if (*missing_ > 0) return;
    down_->close();
    up_->abort();
  }

  // A page whose links lead elsewhere unless they are mapped. It is held back until it is whole.
  bool is_page(const ResponseHead& head) const {
    std::string_view type = head.headers.get("Content-Type");
    const std::string_view encoding = head.headers.get("Content-Encoding");
    return options_.map_location && !head_only_ && head.status != 101 && head.status != 204 && head.status != 304 &&
           equal_ignoring_case(trim(type.substr(0, type.find(';'))), "text/html") &&
           (encoding.empty() || encoding == "gzip");
  }

  void take_page(std::string_view bytes) {
    Page& p = *page_;
    const size_t before = p.body.size();
    const std::string_view length = p.head.headers.get("Content-Length");
    bool whole = false;
    if (p.head.headers.has("Transfer-Encoding")) {
      auto taken = p.chunks.feed(bytes, p.body, before + bytes.size());
      if (!taken) return down_->abort();
      whole = p.chunks.done();
    } else {
      p.body += bytes;
      whole = !length.empty() && p.passed + p.body.size() >= static_cast<uint64_t>(parse_int(length).value_or(0));
    }
    if (p.too_large) {
      pass(down_, up_, up_paused_, p.body);
      p.passed += std::exchange(p.body, {}).size();
    } else if (p.body.size() > kMaxPage && !whole) {  // passes as it is
      p.too_large = true;
      p.passed = p.body.size();
      const bool chunked = p.head.headers.has("Transfer-Encoding");
      pass(down_, up_, up_paused_, page_head(p.head, chunked ? "" : std::string(length)) + std::exchange(p.body, {}));
    }
    if (whole) return end_page();
    down_->write(std::string());  // nothing to send, but more to count
  }

  void end_page() {
    const auto p = std::move(page_);
    if (!p->too_large) {
      const bool packed = p->head.headers.has("Content-Encoding");
      if (auto plain = packed ? gunzip(p->body, kMaxPage) : Result<std::string>(p->body)) {
        p->body = rewrite_links(*plain, options_.map_location);
        if (packed) p->head.headers.remove("Content-Encoding");
      }
      down_->write(page_head(p->head, std::to_string(p->body.size())) + p->body);
    }
    down_->close();
    up_->abort();
  }

  // `length` empty: until the connection ends.
  std::string page_head(ResponseHead head, const std::string& length) {
    head.headers.remove("Transfer-Encoding");
    head.headers.remove("Content-Length");
    if (!length.empty()) head.headers.set("Content-Length", length);
    return rewritten(head);
  }

  std::string rewritten(const ResponseHead& head) {
    Headers headers;
    for (const auto& [name, value] : head.headers) {
      bool hop = equal_ignoring_case(name, "Connection") || equal_ignoring_case(name, "Keep-Alive");
      if (hop && head.status != 101) continue;
      bool location = options_.map_location && equal_ignoring_case(name, "Location");
      headers.add(name, location ? options_.map_location(value) : value);
    }
    if (head.status != 101) headers.set("Connection", "close");
    std::string text = "HTTP/1.1 " + std::to_string(head.status) + " " + head.reason + "\r\n";
    for (const auto& [name, value] : headers) (((text += name) += ": ") += value) += "\r\n";
    return text + "\r\n";
  }

  void from_down(std::string_view bytes) {
    if (tunnel_) return pass(up_, down_, down_paused_, bytes);
    if (!upgrade_ || passing_) return;  // a pipelined request, which this answer ends
    early_ += bytes;
    if (early_.size() > kMaxHead) down_->abort();
  }

  // If `to` has closed, its on_close ends `from`. Aborting here would drop what `to` sent last and `from` has queued.
  static void pass(const std::shared_ptr<ByteStream>& to, const std::shared_ptr<ByteStream>& from, bool& paused,
                   std::string_view bytes) {
    if (!to->write(std::string(bytes))) return;
    if (!paused && to->pending() > kPauseReadingAt) {
      paused = true;
      from->pause();
    }
  }

  static void resume(const std::shared_ptr<ByteStream>& from, bool& paused) {
    if (!std::exchange(paused, false)) return;
    from->resume();
  }

  // After an upgrade, what the client sent last may still be queued for the upstream.
  void down_closed() {
    if (!tunnel_) return up_->abort();
    resume(up_, up_paused_);
    up_->close();
  }

  void up_closed() {
    if (const std::string trouble = detour_.trouble ? detour_.trouble() : ""; !trouble.empty()) fail(trouble);
    if (!passing_) fail(up_->error().empty() ? "the connection was closed before a response came" : up_->error());
    if (is_cut_short()) return cut_short();
    if (page_) return end_page();
    down_->close();
  }

  // Whether the upstream has closed within a body, and closing in order would hide that from the client. A body that
  // is passed on with its length or its chunks shows it by itself.
  bool is_cut_short() const {
    const bool broken = !up_->error().empty();
    return page_ ? broken || !is_close_delimited(page_->head.headers) : broken && close_delimited_;
  }

  void cut_short() {
    if (!page_ || page_->too_large) return down_->abort();
    page_.reset();
    options_.answered = nullptr;  // it has been called
    refuse(502, "text/plain; charset=utf-8", "the response of " + name_ + " was cut short\n");
  }

  void fail(std::string why) {
    if (passing_) return;
    const bool dialled = !why.starts_with("connect: ") && why != "i/o timeout";
    Error error(Reason::kServiceUnavailable,
                "error trying to reach service: " + (dialled ? name_ : "dial tcp " + name_) + ": " + why);
    refuse(options_.map_error ? options_.map_error(std::move(error)) : error);
  }

  void refuse(const Error& error) {
    std::string type = "text/plain; charset=utf-8", body = error.message + "\n";
    if (options_.error_body) std::tie(type, body) = options_.error_body(error);
    refuse(error.http_code(), type, body);
  }

  // Answers instead of the upstream.
  void refuse(int status, const std::string& type, const std::string& body) {
    passing_ = true;
    if (options_.answered) options_.answered(status);
    down_->write(response_head(status, Headers{{"Content-Type", type},
                                               {"Content-Length", std::to_string(body.size())},
                                               {"Connection", "close"}}) +
                 body);
    down_->close();
    up_->abort();
  }

  const std::shared_ptr<ByteStream> down_;
  const std::shared_ptr<SocketStream> up_;
  const bool upgrade_, head_only_;
  const std::string name_;
  ProxyOptions options_;
  const Detour detour_;
  bool passing_ = false;             // the response's head is through
  bool tunnel_ = false;              // it was a 101
  bool close_delimited_ = false;     // the body that is passed on ends with the connection
  std::string early_;                // what the client sent before the 101
  std::optional<uint64_t> missing_;  // of an answer that says its length
  bool up_paused_ = false, down_paused_ = false;
  std::string head_;
  struct Page {
    ResponseHead head;
    ChunkDecoder chunks;
    std::string body;
    uint64_t passed = 0;     // bytes of the body
    bool too_large = false;  // its beginning has been passed on
  };
  std::unique_ptr<Page> page_;
};

void answer_error(ResponseWriter& writer, const ProxyOptions& options, const Error& error) {
  std::string type = "text/plain; charset=utf-8", body = error.message + "\n";
  if (options.error_body) std::tie(type, body) = options.error_body(error);
  if (options.answered) options.answered(error.http_code());
  writer.send(error.http_code(), type, std::move(body));
}

}  // namespace

void proxy(const Request& request, ResponseWriter& writer, const Upstream& upstream, ProxyOptions options) {
  auto address = resolve(upstream);
  if (!address) return answer_error(writer, options, address.error());
  SslContext tls;
  std::string server_name;
  if (upstream.tls) {
    auto context = make_client_context(*upstream.tls);
    if (!context) return answer_error(writer, options, context.error());
    tls = *context;
    if (!upstream.tls->insecure)
      server_name = upstream.tls->server_name.empty() ? upstream.host : upstream.tls->server_name;
  }
  const auto patience = upstream.connect_timeout;
  const size_t bound = kMaxPending + request.body.size();
  Detour detour = upstream.detour ? upstream.detour(patience) : Detour();
  auto up = detour.fd >= 0 ? SocketStream::over(writer.loop(), detour.fd, tls, server_name, patience, bound)
                           : SocketStream::connect(writer.loop(), address->storage, address->size, tls, server_name,
                                                   patience, bound);
  static_cast<ByteStream&>(*up).write(upstream_head(request, upstream, options) + request.body);
  std::string name =
      upstream.unix_path.empty() ? upstream.host + ":" + std::to_string(upstream.port) : upstream.unix_path;
  auto down = writer.hijack(kMaxPending);
  std::make_shared<ProxyExchange>(down, up, request, name, std::move(options), std::move(detour))->start();
}

void splice(std::shared_ptr<ByteStream> a, std::shared_ptr<ByteStream> b) {
  auto pump = [](std::shared_ptr<ByteStream> from, std::shared_ptr<ByteStream> to, std::shared_ptr<bool> paused_from,
                 std::shared_ptr<bool> paused_to) {
    from->start({.on_data =
                     [from, to, paused_from](std::string_view bytes) {
                       if (!to->write(std::string(bytes))) return;  // as in ProxyExchange::pass()
                       if (!*paused_from && to->pending() > kPauseReadingAt) {
                         *paused_from = true;
                         from->pause();
                       }
                     },
                 .on_drain =
                     [to, paused_to] {
                       if (std::exchange(*paused_to, false)) to->resume();
                     },
                 .on_close = [to] { to->close(); }});
  };
  auto paused_a = std::make_shared<bool>(false), paused_b = std::make_shared<bool>(false);
  pump(a, b, paused_a, paused_b);
  pump(b, a, paused_b, paused_a);
}

}  // namespace skerry::http
