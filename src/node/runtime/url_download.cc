#include "node/runtime/url_download.h"

#include <algorithm>

#include "lib/base/machine_address.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/crypto/sha256.h"
#include "lib/http/guarded_client.h"
#include "lib/http/outbound.h"
#include "lib/http/range_request.h"
#include "lib/http/redirects.h"
#include "lib/os/files.h"
#include "lib/os/partial_file.h"
#include "node/runtime/unpack_bounds.h"

namespace skerry::runtime {
namespace {

constexpr uint64_t kUrlProgressBytes = 16 << 10, kUrlRoomCheckBytes = 8 << 20;
constexpr int kUrlAttemptsWithoutProgress = 3;
constexpr seconds kUrlStallTimeout{60};
// With the whole checksum of a response, a pod's author could read any page that only the node can reach.
constexpr size_t kShownChecksumSize = std::string_view("sha256:").size() + 8;

// The TLS settings of a host. A client certificate is left out, because a pod could fetch anything with it.
Result<http::ClientTls> tls_for_url(const RegistryOptions& options, const Url& url) {
  auto config = options.configs.find(url.authority());
  if (config == options.configs.end()) config = options.configs.find("*");
  if (config == options.configs.end() || url.scheme != "https") return http::ClientTls();
  oci::RegistryTls tls = config->second.tls;
  tls.cert_file = tls.key_file = "";
  return load_tls(tls);
}

// The client's errors start with "GET URL: ", and the query of a URL may be a token.
void remove_query(std::string& message) {
  if (const size_t query = message.find('?'); query != std::string::npos)
    message.erase(query, message.find(": ", query) - query);
}

Result<http::ClientResponse> send_to_checked_address(const http::ClientRequest& request, const RegistryOptions& options,
                                                     Pace* pace, const http::Client::OnHead& on_head,
                                                     const http::Client::OnChunk& on_chunk) {
  const auto url = is_url_image(request.url) ? Url::parse(request.url) : std::nullopt;
  if (!url) return Error(Reason::kBadRequest, "the server redirects to something that is not an HTTP URL");
  const bool is_configured =
      options.configs.contains(url->authority()) || options.plain_http.contains(url->authority());
  http::ClientOptions client_options = http::download_options({.proxy = http::kImagePullProxy});
  client_options.tls = TRY(tls_for_url(options, *url));
  // A proxy is the administrator's choice and resolves names itself, so only a literal address can be checked then.
  const bool has_proxy = !TRY(http::select_proxy(http::kImagePullProxy, request.url)).empty();
  if (!has_proxy) client_options.proxy.clear();
  if (const auto literal = IpAddress::parse(url->host)) TRY(check_download_address(*literal, is_configured));
  const http::GuardedClient::Guard guard{
      .may_connect =
          [&](const IpAddress& to) { return has_proxy ? Status() : check_download_address(to, is_configured); },
      .may_go_on = [&] { return pace != nullptr ? pace->may_go_on(/*urgent=*/true) : check_not_shutting_down(); }};
  auto response = http::GuardedClient().send(client_options, request, guard, on_head, on_chunk);
  if (!response) remove_query(response.error().message);
  return response;
}

// Follows redirects. The callbacks see only the last response.
Status get_url(const UrlImage& image, uint64_t offset, const RegistryOptions& options, Pace* pace,
               const std::function<Status(const http::ClientResponse&)>& begin, const ByteSink& add) {
  http::ClientRequest request = http::resume_from({.url = image.url, .stall_timeout = kUrlStallTimeout}, offset);
  if (!image.authorization.empty()) request.headers.set("Authorization", image.authorization);
  for (int hop = 0; hop <= http::kMaxRedirects; ++hop) {
    std::optional<http::ClientResponse> redirect;
    Status received;
    const auto on_head = [&](const http::ClientResponse& head) {
      if (http::is_redirect(head)) redirect = head;
      else received = begin(head);
      return !redirect && received;
    };
    const auto on_chunk = [&](std::string_view chunk) { return (received = add(chunk)).has_value(); };
    const auto response = send_to_checked_address(request, options, pace, on_head, on_chunk);
    if (!redirect) return received && !response ? Status(response.error()) : received;
    http::follow_redirect(request, *redirect);
    // Some servers leave the spaces of a file name unencoded, which browsers and curl accept.
    for (size_t space = 0; (space = request.url.find(' ', space)) != std::string::npos;)
      request.url.replace(space, 1, "%20");
  }
  return Error(Reason::kBadRequest, "the server redirects more than 10 times");
}

Error unexpected_url_status(int status) {
  const Reason reason = status == 404 || status == 410   ? Reason::kNotFound
                        : status == 401 || status == 403 ? Reason::kForbidden
                        : status >= 500                  ? Reason::kServiceUnavailable
                                                         : Reason::kBadRequest;
  const char* meaning = reason == Reason::kNotFound ? " (not found)" : reason == Reason::kForbidden ? " (denied)" : "";
  Error error(reason, "the server answered with HTTP status " + std::to_string(status) + meaning);
  error.code = status;
  return error;
}

class UrlDownload {
 public:
  UrlDownload(const UrlImage& image, const RegistryOptions& options, const std::string& file, os::PartialFile part,
              Pace* pace, bool urgent)
      : image_(image),
        options_(options),
        file_(file),
        directory_(file.substr(0, file.rfind('/'))),
        part_(std::move(part)),
        pace_(pace),
        urgent_(urgent) {}

  Status run();

 private:
  Status fetch_rest();
  Status begin(const http::ClientResponse& head);
  Status add(std::string_view chunk);
  Status check_allowance() const { return pace_ != nullptr ? pace_->may_go_on(urgent_) : Status(); }

  const UrlImage& image_;
  const RegistryOptions& options_;
  const std::string file_, directory_;
  os::PartialFile part_;
  Pace* const pace_;
  const bool urgent_;
  uint64_t total_bytes_ = 0;  // 0 if the server does not say
  uint64_t unchecked_bytes_ = 0;
  bool is_web_page_ = false;
};

Status UrlDownload::begin(const http::ClientResponse& head) {
  if (!http::has_download_body(head)) return unexpected_url_status(head.status);
  TRY(part_.resume_at(http::is_resumed(head) ? part_.size() : 0));
  is_web_page_ = head.headers.get("Content-Type").starts_with("text/html");
  const int64_t length = std::max<int64_t>(0, parse_int(head.headers.get("Content-Length")).value_or(0));
  total_bytes_ = length > 0 ? part_.size() + static_cast<uint64_t>(length) : 0;
  return check_room(directory_, static_cast<uint64_t>(length));
}

Status UrlDownload::add(std::string_view chunk) {
  if (pace_ != nullptr) pace_->took(chunk.size());
  Status written;
  if ((unchecked_bytes_ += chunk.size()) >= kUrlRoomCheckBytes) {
    unchecked_bytes_ = 0;
    written = check_room(directory_, kUrlRoomCheckBytes);
  }
  if (written) written = part_.append(chunk);
  if (!written) (void)os::remove_file(file_);  // A full disk must not stay full.
  return written && part_.size() != total_bytes_ ? check_allowance() : written;
}

Status UrlDownload::fetch_rest() {
  uint64_t furthest = part_.size();
  for (int without_progress = 0;;) {
    TRY(check_allowance());
    const Status done = get_url(
        image_, part_.size(), options_, pace_, [this](const auto& head) { return begin(head); },
        [this](std::string_view chunk) { return add(chunk); });
    if (done || (done.error().code == 416 && part_.size() > 0)) return {};  // 416 means that nothing is left.
    if (!done.error().is(Reason::kServiceUnavailable) && !done.error().is(Reason::kTimeout)) return done;
    without_progress = part_.size() >= furthest + kUrlProgressBytes ? 0 : without_progress + 1;
    furthest = std::max(furthest, part_.size());
    if (without_progress == kUrlAttemptsWithoutProgress) return done;
  }
}

Status UrlDownload::run() {
  const std::string& expected = image_.blob.digest;
  const bool is_resumed = part_.size() > 0;
  if (is_resumed && TRY(crypt::sha256_of_file(file_)) == expected) return {};
  TRY(fetch_rest());
  std::string actual = TRY(crypt::sha256_of_file(file_));
  // The first part may have come from another URL, or have been damaged by a power cut.
  if (actual != expected && is_resumed) {
    TRY(part_.resume_at(0));
    TRY(fetch_rest());
    actual = TRY(crypt::sha256_of_file(file_));
  }
  if (actual == expected) return {};
  (void)os::remove_file(file_);
  return Error(Reason::kInvalid,
               "wrong checksum: the " + std::to_string(part_.size()) + " downloaded bytes have " +
                   actual.substr(0, kShownChecksumSize) + "..., but the image name says " + expected +
                   (is_web_page_ ? ". The server sent a web page, such as a login or preview page" : ""));
}

}  // namespace

Status check_download_address(const IpAddress& given, bool is_configured) {
  const IpAddress address = given.unmapped();
  const auto within = [&](const char* range) { return IpRange::parse(range)->contains(address); };
  if (within("64:ff9b::/96")) return check_download_address(IpAddress::from_bytes(address.bytes().substr(12)), false);
  const bool is_loopback = within("127.0.0.0/8") || within("::1");
  if (!is_loopback && (!may_be_a_machine(address) || within("168.63.129.16")))
    return Error(Reason::kForbidden, address.str() + " is a metadata or reserved address, which a URL must not name");
  if (is_configured || !(is_loopback || within("169.254.0.0/16") || within("fe80::/10"))) return {};
  return Error(Reason::kForbidden, address.str() +
                                       " is a loopback or link-local address: to download from it, name "
                                       "the URL's host and port in the node's setting insecure-registry");
}

Status download_url(const UrlImage& image, const RegistryOptions& options, const std::string& file, Pace* pace,
                    bool urgent) {
  auto part = os::PartialFile::open(file, {.exclusive = true});
  if (!part) return part.error();
  return UrlDownload(image, options, file, std::move(*part), pace, urgent).run();
}

Result<int> probe_url(const UrlImage& image, const RegistryOptions& options) {
  int status = 0;
  // Not every server supports HEAD, so this is a GET that ends after the headers.
  const auto note_status = [&](const http::ClientResponse& head) -> Status {
    status = head.status;
    return Error(Reason::kUnknown, "the body is not needed");
  };
  const Status sent = get_url(image, 0, options, nullptr, note_status, [](std::string_view) { return Status(); });
  if (status == 0) TRY(sent);
  return status;
}

}  // namespace skerry::runtime
