#include "lib/http/curl_request.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <climits>
#include <cstring>
#include <mutex>
#include <utility>

#include "lib/base/error_cause.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/certificate_dates.h"
#include "lib/http/outbound.h"
#include "lib/http/system_cas.h"
#include "lib/tls/policy.h"

namespace skerry::http {

void init_curl() {
  static std::once_flag once;  // libcurl's own process-wide state asks for this
  std::call_once(once, [] { curl_global_init(CURL_GLOBAL_DEFAULT); });
}

namespace {

// Where a request goes if the server is to be known by another name than the URL's host (tls.server_name): libcurl
// takes the name it verifies and sends (SNI) from the URL, so the URL gets that name, the connection is led to the real
// host
// ("name:port:host:port" for CURLOPT_CONNECT_TO), and the Host header stays as it was.
struct Target {
  std::string url{};
  std::string connect_to{};  // empty: as the URL says
  std::string host{};
};

Target target_of(const std::string& url, const ClientTls& tls) {
  static constexpr std::string_view kScheme = "https://";
  Target target;
  target.url = url;
  if (tls.server_name.empty() || !starts_with(url, kScheme)) return target;
  const size_t end = std::min(url.find_first_of("/?#", kScheme.size()), url.size());
  std::string authority = url.substr(kScheme.size(), end - kScheme.size());
  if (size_t at = authority.rfind('@'); at != authority.npos) authority.erase(0, at + 1);
  const size_t colon = authority.rfind(':');
  const bool has_port = colon != authority.npos && authority.find(']', colon) == authority.npos;
  const std::string host = has_port ? authority.substr(0, colon) : authority;
  const std::string port = has_port ? authority.substr(colon + 1) : "443";
  target.url = std::string(kScheme) + tls.server_name + ":" + port + url.substr(end);
  target.connect_to = tls.server_name + ":" + port + ":" + host + ":" + port;
  target.host = authority;
  return target;
}

}  // namespace

CurlRequest::CurlRequest(CURL* handle, const ClientOptions& options, const ClientRequest& request,
                         Client::OnHead on_head, Client::OnChunk on_chunk)
    : handle_(handle), request_(request), on_head_(std::move(on_head)), on_chunk_(std::move(on_chunk)) {
  curl_easy_reset(handle);
  is_metered_ = options.is_metered;
  auto set = [&](CURLoption option, auto value) { curl_easy_setopt(handle, option, value); };
  // Connections are kept, so names are seldom asked for; then it matters where they lead now.
  set(CURLOPT_DNS_CACHE_TIMEOUT, 0L);
  set(CURLOPT_NOSIGNAL, 1L);
  const Target target = target_of(request.url, options.tls);
  set(CURLOPT_URL, target.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTP_VERSION, static_cast<long>(options.http2 ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_1_1));
  if (request.new_connection) set(CURLOPT_FRESH_CONNECT, 1L);
  set_proxy(options);
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);  // a proxy's own answer is not the response's head
  set(CURLOPT_USERAGENT, options.user_agent.c_str());
  set(CURLOPT_ACCEPT_ENCODING, "gzip");
  set(CURLOPT_HTTP_CONTENT_DECODING, 0L);  // see decode()
  set(CURLOPT_TCP_KEEPALIVE, 1L);
  set(CURLOPT_TCP_KEEPIDLE, static_cast<long>(options.keep_alive.count()));
  set(CURLOPT_TCP_KEEPINTVL, 20L);
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request.connect_timeout.count()));
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(std::min<int64_t>(request.timeout.count(), LONG_MAX)));
  set(CURLOPT_PATH_AS_IS, 1L);
  if (!options.unix_path.empty()) set(CURLOPT_UNIX_SOCKET_PATH, options.unix_path.c_str());
  if (request.stall_timeout.count() > 0) {
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(request.stall_timeout.count()));
  }
  set(CURLOPT_SOCKOPTFUNCTION, &CurlRequest::prepare_socket);
  set(CURLOPT_SOCKOPTDATA, this);
  if (request.detour) {
    set(CURLOPT_OPENSOCKETFUNCTION, &CurlRequest::open_detour);
    set(CURLOPT_OPENSOCKETDATA, this);
  }
  if (request.follow_redirects) {
    set(CURLOPT_FOLLOWLOCATION, 1L);
    set(CURLOPT_MAXREDIRS, 10L);
  }

  if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
  if (request.body) {
    set(CURLOPT_POST, 1L);
    set(CURLOPT_POSTFIELDS, request.body->data());
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body->size()));
  }
  if (request.method != "GET" || request.body) set(CURLOPT_CUSTOMREQUEST, request.method.c_str());

  curl_slist* list = nullptr;
  auto add = [&](const std::string& line) { list = curl_slist_append(list, line.c_str()); };
  for (const auto& [name, value] : request.headers) add(value.empty() ? name + ";" : name + ": " + value);
  if (!target.connect_to.empty()) {
    connect_to_.reset(curl_slist_append(nullptr, target.connect_to.c_str()));
    set(CURLOPT_CONNECT_TO, connect_to_.get());
    if (!request.headers.has("Host")) add("Host: " + target.host);
  }
  add("Expect:");  // no "100-continue" round trip
  if (request.body && !request.headers.has("Content-Type")) add("Content-Type:");
  headers_.reset(list);
  set(CURLOPT_HTTPHEADER, list);
  if (!options.bearer_token.empty() && !request.headers.has("Authorization")) {
    set(CURLOPT_HTTPAUTH, static_cast<long>(CURLAUTH_BEARER));
    set(CURLOPT_XOAUTH2_BEARER, options.bearer_token.c_str());
  }
  set_tls(options.tls);
  set(CURLOPT_ERRORBUFFER, error_);
  set(CURLOPT_HEADERFUNCTION, &CurlRequest::header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &CurlRequest::body);
  set(CURLOPT_WRITEDATA, this);
}

curl_socket_t CurlRequest::open_detour(void* self_pointer, curlsocktype, curl_sockaddr* to) {
  auto& self = *static_cast<CurlRequest*>(self_pointer);
  self.detour_ = self.request_.detour(self.request_.connect_timeout);
  return self.detour_.fd >= 0 ? self.detour_.fd : socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

int CurlRequest::prepare_socket(void* self_pointer, curl_socket_t fd, curlsocktype) {
  const auto& self = *static_cast<CurlRequest*>(self_pointer);
  if (fd == self.detour_.fd) return CURL_SOCKOPT_ALREADY_CONNECTED;
  if (const auto ms = static_cast<unsigned>(std::chrono::milliseconds(self.request_.silence_timeout).count()); ms > 0)
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);  // no TCP socket: a UNIX one needs it not
  return CURL_SOCKOPT_OK;
}

void CurlRequest::set_proxy(const ClientOptions& options) {
  proxy_option_ = options.proxy;
  auto selected = options.unix_path.empty() ? select_proxy(options.proxy, request_.url) : std::string();
  if (!selected) {
    unusable_proxy_ = selected.error();
    curl_easy_setopt(handle_, CURLOPT_URL, nullptr);  // makes the transfer fail before anything is sent
    return;
  }
  std::string proxy = proxy_ = std::move(*selected);
  if (starts_with(proxy, "socks5://")) proxy.replace(0, 6, "socks5h");  // names are the proxy's to resolve
  curl_easy_setopt(handle_, CURLOPT_PROXY, proxy.c_str());              // "": none, whatever the environment says
  const bool is_own = proxy_ == options.proxy;
  if (!is_own) curl_easy_setopt(handle_, CURLOPT_NOPROXY, "");  // NO_PROXY has been applied, by Go's rules
  if (!starts_with(proxy, "https://")) return;
  // The TLS settings of a client say nothing about the proxy of the process.
  const bool has_own_ca = is_own && !options.tls.ca_pem.empty();
  if (const char* directory = std::getenv("SSL_CERT_DIR"); directory != nullptr && *directory != 0)
    curl_easy_setopt(handle_, CURLOPT_PROXY_CAPATH, directory);
  if (has_own_ca || std::getenv("SSL_CERT_FILE") != nullptr) {
    const std::string ca = (has_own_ca ? options.tls.ca_pem + "\n" : "") + read_system_ca_files();
    curl_blob data{const_cast<char*>(ca.data()), ca.size(), CURL_BLOB_COPY};
    curl_easy_setopt(handle_, CURLOPT_PROXY_CAINFO_BLOB, &data);
  } else if (const std::string file = system_ca_file(); !file.empty()) {
    curl_easy_setopt(handle_, CURLOPT_PROXY_CAINFO, file.c_str());
  }
  const bool insecure = is_own && options.tls.insecure;
  curl_easy_setopt(handle_, CURLOPT_PROXY_SSL_VERIFYPEER, insecure ? 0L : 1L);
  curl_easy_setopt(handle_, CURLOPT_PROXY_SSL_VERIFYHOST, insecure ? 0L : 2L);
}

void CurlRequest::set_tls(const ClientTls& tls) {
  auto blob = [&](CURLoption option, const std::string& text) {
    if (text.empty()) return;
    curl_blob data{const_cast<char*>(text.data()), text.size(), CURL_BLOB_NOCOPY};  // the options outlive the request
    curl_easy_setopt(handle_, option, &data);
  };
  blob(CURLOPT_CAINFO_BLOB, tls.ca_pem);
  if (tls.ca_pem.empty() && !tls.insecure)
    if (std::string file = system_ca_file(); !file.empty()) curl_easy_setopt(handle_, CURLOPT_CAINFO, file.c_str());
  blob(CURLOPT_SSLCERT_BLOB, tls.cert_pem);
  blob(CURLOPT_SSLKEY_BLOB, tls.key_pem);
  curl_easy_setopt(handle_, CURLOPT_SSL_VERIFYPEER, tls.insecure ? 0L : 1L);
  curl_easy_setopt(handle_, CURLOPT_SSL_VERIFYHOST, tls.insecure ? 0L : 2L);
  const curl_ssl_ctx_callback prepare = [](CURL*, void* context_pointer, void* tls_pointer) {
    auto* context = static_cast<ssl_ctx_st*>(context_pointer);
    const auto& settings = *static_cast<const ClientTls*>(tls_pointer);
    tls_policy::apply_to_client(context, !settings.insecure);
    // Many servers end a response without close_notify. See truncation.md.
    SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    if (!settings.insecure) judge_dates_of_servers(context);
    if (!settings.insecure && settings.ca_pem.empty()) trust_cas_of_environment(context);
    return CURLE_OK;
  };
  curl_easy_setopt(handle_, CURLOPT_SSL_CTX_FUNCTION, prepare);
  curl_easy_setopt(handle_, CURLOPT_SSL_CTX_DATA, &tls);
}

size_t CurlRequest::header(char* data, size_t size, size_t count, void* self_pointer) {
  auto& self = *static_cast<CurlRequest*>(self_pointer);
  std::string_view line = trim(std::string_view(data, size * count));
  if (starts_with(line, "HTTP/")) {  // also each head before the last: 100 Continue, redirects
    self.response_.headers = Headers();
    self.head_ended_ = false;
    return size * count;
  }
  if (line.empty()) {
    // Told at once: the body of a watch without news begins some minutes later.
    long status = 0;
    curl_easy_getinfo(self.handle_, CURLINFO_RESPONSE_CODE, &status);
    // A line that was cut between its CR and LF does not end the head.
    self.head_ended_ =
        self.head_ended_ || ((status >= 200 || status == 101) && std::string_view(data, size * count).ends_with('\n'));
    const bool another_follows = status < 200 || (status / 100 == 3 && self.request_.follow_redirects);
    return another_follows || self.head_done() ? size * count : 0;
  }
  size_t colon = line.find(':');
  if (colon == line.npos || self.response_.headers.size() >= 500) return size * count;
  self.response_.headers.add(std::string(line.substr(0, colon)), std::string(trim(line.substr(colon + 1))));
  return size * count;
}

bool CurlRequest::head_done() {
  if (head_told_) return true;
  head_told_ = true;
  long status = 0;
  curl_easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &status);
  response_.status = static_cast<int>(status);
  if (on_head_ && !on_head_(response_)) stopped_ = true;
  return !stopped_;
}

size_t CurlRequest::body(char* data, size_t size, size_t count, void* self_pointer) {
  auto& self = *static_cast<CurlRequest*>(self_pointer);
  size_t n = size * count;
  if (!self.head_done()) return 0;
  self.received_ = self.decode({data, n});
  return self.received_ ? n : 0;
}

Status CurlRequest::decode(std::string_view bytes) {
  if (!bytes.empty() && !std::exchange(body_begun_, true) && decodes_) {
    for (const std::string_view token : response_.headers.tokens("Content-Encoding")) {
      const std::string coding = to_lower(token);
      if (coding == "identity" || coding == "none") continue;
      if (decoder_ || (coding != "gzip" && coding != "x-gzip" && coding != "deflate"))
        return Error(Reason::kBadRequest, "unsupported Content-Encoding " + in_quotes(coding));
      decoder_.emplace(/*accepts_zlib=*/true);
    }
  }
  return decoder_ ? decoder_->feed(bytes, [this](std::string_view plain) { return deliver(plain); }) : deliver(bytes);
}

Status CurlRequest::deliver(std::string_view bytes) {
  if (on_chunk_) stopped_ = !on_chunk_(bytes);
  else too_large_ = response_.body.size() + bytes.size() > request_.max_body_bytes;
  if (stopped_ || too_large_) return Error(Reason::kUnknown, "");  // result() has the message
  if (!on_chunk_) response_.body += bytes;
  return {};
}

// libcurl checks Content-Length and chunks. It reports success for the cases here.
Status CurlRequest::check_complete() const {
  if (!head_ended_) return Error(Reason::kBadRequest, "unexpected EOF in the response's headers");
  if (decoder_ && !decoder_->complete()) return Error(Reason::kBadRequest, "unexpected EOF in the compressed body");
  return {};
}

// What went wrong, for the commonest reasons in the words that users of Kubernetes (and their scripts) know from
// events.
std::string CurlRequest::known_words(CURLcode code) const {
  const std::string_view said = error_;
  const auto word_after = [&](std::string_view before) {
    const size_t at = said.find(before);
    const std::string_view rest = at == said.npos ? "" : said.substr(at + before.size());
    return std::string(rest.substr(0, rest.find(' ')));
  };
  long number = 0;
  if (const std::string trouble = detour_.trouble ? detour_.trouble() : ""; !trouble.empty())
    return "dial tcp: " + trouble;
  if (code == CURLE_GOT_NOTHING) return "EOF";
  if (said.starts_with("Unsupported proxy")) return "the proxy's URL is malformed";  // libcurl quotes the password
  if (const auto host = word_after("Could not resolve host: "); code == CURLE_COULDNT_RESOLVE_HOST && !host.empty())
    return "dial tcp: lookup " + host + ": no such host";
  if (code == CURLE_COULDNT_CONNECT && curl_easy_getinfo(handle_, CURLINFO_OS_ERRNO, &number) == CURLE_OK &&
      number != 0) {
    const std::string host = word_after("Failed to connect to "), port = word_after(" port ");
    const std::string where =
        host.empty() || port.empty() ? std::string(said) : "dial tcp " + url_host(host) + ":" + port;
    return where + ": connect: " + to_lower(std::strerror(static_cast<int>(number)));  // refused, unreachable, ...
  }
  if (code == CURLE_SSL_CONNECT_ERROR && said.ends_with("alert handshake failure") &&
      !tls_policy::get().allows_legacy_ciphers)
    return std::string(said) + " (an old server may need the setting tls-legacy-ciphers)";
  return error_[0] ? error_ : curl_easy_strerror(code);
}

void CurlRequest::count_traffic() const {
  constexpr long kTlsHandshakeBytes = 7000;  // An estimate, with a chain of two certificates.
  long sent = 0, head = 0, connections = 0;
  curl_off_t uploaded = 0, downloaded = 0;
  const char* peer = nullptr;
  curl_easy_getinfo(handle_, CURLINFO_REQUEST_SIZE, &sent);
  curl_easy_getinfo(handle_, CURLINFO_SIZE_UPLOAD_T, &uploaded);
  curl_easy_getinfo(handle_, CURLINFO_HEADER_SIZE, &head);
  curl_easy_getinfo(handle_, CURLINFO_SIZE_DOWNLOAD_T, &downloaded);
  curl_easy_getinfo(handle_, CURLINFO_PRIMARY_IP, &peer);
  if (request_.url.starts_with("https:")) curl_easy_getinfo(handle_, CURLINFO_NUM_CONNECTS, &connections);
  if (sent == 0 || peer == nullptr) return;
  const curl_off_t bytes = std::max<curl_off_t>(sent, uploaded) + head + downloaded + connections * kTlsHandshakeBytes;
  count_uplink_traffic(proxy_.empty() ? peer : "", static_cast<uint64_t>(bytes));
}

Result<ClientResponse> CurlRequest::result(CURLcode code) {
  TRY(unusable_proxy_);
  if (is_metered_) count_traffic();
  if (code == CURLE_OK) received_ = check_complete();
  const bool complete = code == CURLE_OK && received_ && head_done();
  long tunnel_status = 0;
  curl_easy_getinfo(handle_, CURLINFO_HTTP_CONNECTCODE, &tunnel_status);
  const bool proxy_wants_login = !proxy_.empty() && (response_.status == 407 || tunnel_status == 407);
  if (complete && !proxy_wants_login) return std::move(response_);
  if (stopped_) return Error(Reason::kUnknown, "stopped by the receiver");
  std::string what = request_.method + " " + request_.url + ": ";
  if (too_large_) return Error(Reason::kRequestEntityTooLarge, what + "the response is too large");
  std::string message =
      what + (proxy_wants_login ? "407 Proxy Authentication Required: check the user and password in the proxy's URL"
              : received_       ? known_words(code)
                                : received_.error().message);
  if (!proxy_.empty()) message += " (through the proxy " + without_credentials(proxy_) + ")";
  curl_off_t until_connected_us = 0;
  curl_easy_getinfo(handle_, CURLINFO_PRETRANSFER_TIME_T, &until_connected_us);
  if (until_connected_us == 0 && code != CURLE_ABORTED_BY_CALLBACK)
    has_other_route_ = report_connect_failure(proxy_option_, request_.url, proxy_);
  // An answer that the server broke off says nothing of the connection, which has others on it.
  if (code == CURLE_OPERATION_TIMEDOUT || code == CURLE_HTTP2_STREAM) return Error(Reason::kTimeout, message);
  if (code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL) return Error(Reason::kBadRequest, message);
  if (code == CURLE_PEER_FAILED_VERIFICATION)
    return with_cause(Error(Reason::kServiceUnavailable, message), kUntrustedCertificate);
  return Error(Reason::kServiceUnavailable, message);
}

}  // namespace skerry::http
