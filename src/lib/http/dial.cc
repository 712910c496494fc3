#include "lib/http/dial.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/sslerr.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "lib/base/error_cause.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/blocking_connection.h"
#include "lib/http/http1_head.h"

namespace skerry::http {
namespace {

struct DialDeadline {
  MonoTime time;
  int stop_fd;
};

constexpr size_t kMaxProxyHead = 16 << 10;
constexpr BlockingConnection::Errors kProxyErrors{.eof = "connection closed by the proxy",
                                                  .reset = "connection closed by the proxy",
                                                  .read_timeout = "proxy: i/o timeout",
                                                  .write_timeout = "write: i/o timeout",
                                                  .stopped = "proxy: stopped",
                                                  .head_too_large = "proxy: the answer's head is too large"};

Error unreachable(std::string message) { return Error(Reason::kServiceUnavailable, std::move(message)); }

// Ready, or the Error of a deadline that has passed.
Status wait_for(int fd, short events, DialDeadline deadline, const std::string& what) {
  const SocketWait outcome = TRY(wait_for_socket(fd, events, deadline.time, deadline.stop_fd));
  if (outcome == SocketWait::kTimedOut) return Error(Reason::kTimeout, what + ": i/o timeout");
  if (outcome == SocketWait::kStopped) return unreachable(what + ": stopped");
  return {};
}

Result<Transport> connect_address(const sockaddr* address, socklen_t size, DialDeadline deadline,
                                  const std::string& name) {
  int fd = ::socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno_error("socket", errno);
  Transport transport(fd);
  int one = 1;
  if (address->sa_family != AF_UNIX) setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
  int idle_s = 30;
  if (address->sa_family != AF_UNIX) setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
  int error = 0;
  if (::connect(fd, address, size) != 0) {
    error = errno;
    if (error == EINPROGRESS) {
      TRY(wait_for(fd, POLLOUT, deadline, "dial tcp " + name));
      socklen_t length = sizeof error;
      getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length);
    }
  }
  if (error != 0) return unreachable("dial tcp " + name + ": connect: " + to_lower(std::strerror(error)));
  return transport;
}

Result<Transport> connect_unix(const std::string& path, DialDeadline deadline) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return Error(Reason::kBadRequest, "socket path too long: " + path);
  std::memcpy(address.sun_path, path.data(), path.size());
  return connect_address(reinterpret_cast<sockaddr*>(&address), sizeof address, deadline, path);
}

Result<Transport> connect_host(const std::string& host, uint16_t port, DialDeadline deadline) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  int error = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  if (error != 0) return unreachable("dial tcp: lookup " + host + ": " + gai_strerror(error));
  std::string shown = url_host(host) + ":" + std::to_string(port);
  Result<Transport> result = unreachable("dial tcp " + shown + ": no address");
  for (addrinfo* at = found; at; at = at->ai_next) {
    result = connect_address(at->ai_addr, at->ai_addrlen, deadline, shown);
    if (result) break;
  }
  freeaddrinfo(found);
  return result;
}

Status http_connect(BlockingConnection& connection, const UrlParts& proxy, const UrlParts& url, MonoTime deadline) {
  std::string host = url_host(url.host);
  std::string to = host + ":" + std::to_string(url.port);
  Headers headers;
  if (!proxy.user_info.empty()) headers.add("Proxy-Authorization", "Basic " + base64_encode(proxy.user_info));
  TRY(connection.write(format_request_head("CONNECT", to, to, headers), deadline));
  const auto answer = connection.read_head(deadline);
  if (!answer && !answer.error().is(Reason::kBadRequest)) return answer.error();
  if (!answer) return unreachable("proxy: malformed answer: " + answer.error().message);
  if (answer->status / 100 != 2) return unreachable("proxy: " + std::to_string(answer->status) + " " + answer->reason);
  return {};
}

// RFC 1928 and 1929; names are resolved by the proxy.
Status socks5_connect(BlockingConnection& connection, const UrlParts& proxy, const UrlParts& url, MonoTime deadline) {
  size_t colon = proxy.user_info.find(':');
  std::string user = proxy.user_info.substr(0, colon);
  std::string password = colon == std::string::npos ? "" : proxy.user_info.substr(colon + 1);
  if (user.size() > 255 || password.size() > 255 || url.host.size() > 255) return unreachable("socks: name too long");
  TRY(connection.write(user.empty() ? std::string("\5\1\0", 3) : std::string("\5\2\0\2", 4), deadline));
  std::string method = TRY(connection.read_exactly(2, deadline));
  if (method[0] != 5) return unreachable("socks: unexpected protocol version");
  if (method[1] == 2 && !user.empty()) {
    std::string login =
        std::string("\1") + static_cast<char>(user.size()) + user + static_cast<char>(password.size()) + password;
    TRY(connection.write(login, deadline));
    std::string verdict = TRY(connection.read_exactly(2, deadline));
    if (verdict[1] != 0) return unreachable("socks: username/password authentication failed");
  } else if (method[1] != 0) {
    return unreachable("socks: no acceptable authentication methods");
  }
  std::string request("\5\1\0\3", 4);
  request += static_cast<char>(url.host.size());
  request += url.host;
  request += static_cast<char>(url.port >> 8);
  request += static_cast<char>(url.port & 0xff);
  TRY(connection.write(request, deadline));
  std::string answer = TRY(connection.read_exactly(5, deadline));
  if (answer[1] != 0) return unreachable("socks: connection refused by the proxy, code " + std::to_string(answer[1]));
  size_t rest = answer[3] == 1 ? 4 : answer[3] == 4 ? 16 : static_cast<unsigned char>(answer[4]) + size_t{1};
  TRY(connection.read_exactly(rest - 1 + 2, deadline));
  return {};
}

Error failed_handshake(const Transport& transport) {
  const bool is_untrusted = ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_CERTIFICATE_VERIFY_FAILED;
  const Error error = unreachable("tls: " + transport.handshake_error());
  return is_untrusted ? with_cause(error, kUntrustedCertificate) : error;
}

Status shake_hands(Transport& transport, const ClientOptions& options, const UrlParts& url, DialDeadline deadline) {
  SslContext context = TRY(make_client_context(options.tls));
  TRY(transport.use_tls(context, false, options.tls.server_name.empty() ? url.host : options.tls.server_name));
  while (true) {
    auto io = transport.handshake();
    if (io == Transport::Io::kDone) return {};
    if (io == Transport::Io::kWantRead) TRY(wait_for(transport.fd(), POLLIN, deadline, "net/http: TLS handshake"));
    else if (io == Transport::Io::kWantWrite)
      TRY(wait_for(transport.fd(), POLLOUT, deadline, "net/http: TLS handshake"));
    else return failed_handshake(transport);
  }
}

}  // namespace

std::string UrlParts::host_header() const {
  std::string text = url_host(host);
  return port == (tls ? 443 : 80) ? text : text + ":" + std::to_string(port);
}

Result<UrlParts> parse_url(std::string_view text) {
  const auto malformed = [&](const char* why) {
    return Error(Reason::kBadRequest, "malformed URL \"" + std::string(text) + "\": " + why);
  };
  const auto url = Url::parse(text);
  if (!url) return malformed("no scheme and host, or what does not belong there");
  if (url->scheme != "http" && url->scheme != "https" && url->scheme != "socks5" && url->scheme != "socks5h")
    return malformed("unknown scheme");
  const auto port = parse_int(url->port_or_default()).value_or(0);
  if (port < 1 || port > 65535) return malformed("wrong port");
  const auto user_info = url_decode(url->user_info);
  if (!user_info) return malformed("wrong user information");
  return UrlParts{.tls = url->scheme == "https",
                  .host = url->host,
                  .port = static_cast<uint16_t>(port),
                  .target = (url->path.empty() ? "/" : url->path) + url->query,
                  .user_info = *user_info};
}

Result<Transport> dial(const ClientOptions& options, const UrlParts& url, std::chrono::milliseconds timeout,
                       int stop_fd) {
  const DialDeadline deadline{SystemClock().mono() + timeout, stop_fd};
  Transport transport;
  if (!options.unix_path.empty()) {
    transport = TRY(connect_unix(options.unix_path, deadline));
  } else if (!options.proxy.empty()) {
    bool bare = options.proxy.find("://") == std::string::npos;
    UrlParts proxy = TRY(parse_url(bare ? "http://" + options.proxy : options.proxy));
    if (proxy.tls) return Error(Reason::kServiceUnavailable, "proxy: unsupported scheme: https");
    transport = TRY(connect_host(proxy.host, proxy.port, deadline));
    BlockingConnection connection(
        std::move(transport),
        {.max_head_bytes = kMaxProxyHead - 1, .stop_fd = stop_fd, .read_ahead = false, .errors = kProxyErrors});
    if (starts_with(options.proxy, "socks5")) TRY(socks5_connect(connection, proxy, url, deadline.time));
    else TRY(http_connect(connection, proxy, url, deadline.time));
    transport = connection.release();
  } else {
    transport = TRY(connect_host(url.host, url.port, deadline));
  }
  if (url.tls) TRY(shake_hands(transport, options, url, deadline));
  return transport;
}

}  // namespace skerry::http
