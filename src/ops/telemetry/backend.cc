#include "ops/telemetry/backend.h"

#include <algorithm>

#include "kube/client/tenant_request.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/gzip.h"
#include "lib/http/outbound.h"
#include "lib/http/retry_after.h"
#include "lib/os/user_file.h"
#include "ops/telemetry/compression.h"
#include "ops/telemetry/otlp.h"
#include "ops/telemetry/remote_write.h"

namespace skerry::telemetry {
namespace {

std::string printable_excerpt(std::string_view text) {
  std::string excerpt(trim(text.substr(0, 200)));
  std::ranges::replace_if(
      excerpt, [](unsigned char c) { return c < ' ' || c > '~'; }, ' ');
  return excerpt;
}

Result<std::string> encode_body(const std::string& site, Signal signal, const std::string& frames) {
  std::string plain = TRY(zstd_decompress(frames));
  if (signal == Signal::kSamples)
    return snappy_compress(site.empty() ? plain : TRY(with_labels(plain, {{"skerry_site", site}})));
  if (!site.empty()) plain = TRY(with_attributes(signal, plain, {{"skerry.site", site}}, {})).bytes;
  const std::array parts{make_bytes(std::move(plain))};
  return http::gzip(parts);
}

http::ClientOptions backend_options() {
  http::ClientOptions options = http::download_options();
  options.retries = false;
  return options;
}

}  // namespace

Result<http::Headers> read_headers_file(const std::string& path) {
  http::Headers headers;
  const std::string text = path.empty() ? "" : TRY(os::read_user_text(path, 64 << 10));
  size_t number = 0;
  for (const std::string_view line : split(text, '\n')) {
    ++number;
    if (trim(line).empty() || trim(line).starts_with('#')) continue;
    // The line may hold a password, so the error does not quote it.
    if (const size_t colon = line.find(':');
        colon == std::string_view::npos ||
        !client::set_user_header(headers, std::string(trim(line.substr(0, colon))), line.substr(colon + 1)))
      return Error(Reason::kBadRequest, path + ": line " + std::to_string(number) + " is not `Name: value`");
  }
  return headers;
}

Verdict judge_response(Signal signal, const http::ClientResponse& response) {
  const int status = response.status;
  const bool is_protobuf =
      signal != Signal::kSamples && response.headers.get("Content-Type").starts_with(kProtobufType);
  if (status / 100 == 2) {
    // A login page or a web application answers every path, and stores nothing.
    if (response.headers.get("Content-Type").starts_with("text/html") && !response.body.empty())
      return {.status = status, .message = "the URL leads to a web page"};
    const PartialSuccess partial = is_protobuf ? parse_export_response(response.body) : PartialSuccess();
    return {Verdict::kAccepted, status, printable_excerpt(partial.message), partial.rejected};
  }
  const std::string text = is_protobuf ? parse_error(response.body) : response.body;
  // Prometheus 2 answers 500 to a sample that is older than its out_of_order_time_window.
  const bool is_refused = status == 400 || status == 409 || status == 413 || status == 422 ||
                          (status == 500 && text.find("too old sample") != std::string::npos);
  // Go's and nginx's TLS servers answer 400 to plain HTTP, which says nothing about the data.
  const bool needs_tls = text.find("HTTP request") != std::string::npos && text.find("HTTPS") != std::string::npos;
  return {.outcome = is_refused && !needs_tls ? Verdict::kRefused : Verdict::kRetry,
          .status = status,
          .message = "the backend answers " + std::to_string(status) + ": " + printable_excerpt(text),
          .retry_after = std::min(http::retry_after(response.headers), seconds(3600))};
}

http::ClientRequest upload_request(std::string url, std::string body) {
  return {.method = "POST",
          .url = std::move(url),
          .body = make_bytes(std::move(body)),
          .timeout = std::chrono::minutes(15),
          .stall_timeout = seconds(120),
          .silence_timeout = seconds(30),
          .max_body_bytes = 1 << 20};
}

HttpBackend::HttpBackend(Endpoint endpoint) : endpoint_(std::move(endpoint)), client_(backend_options()) {}

Result<http::ClientRequest> HttpBackend::request_for(Signal signal, std::string body) const {
  const http::UrlParts url = TRY(http::parse_url(endpoint_.url));
  std::string target = url.target;
  if (signal != Signal::kSamples) {
    size_t end = std::min(target.find('?'), target.size());
    if (target[end - 1] == '/') target.erase(--end, 1);
    target.insert(end, otlp_path(signal));
  }
  // The password stays out of the URL, which errors quote.
  http::ClientRequest request =
      upload_request((url.tls ? "https://" : "http://") + url.host_header() + target, std::move(body));
  request.headers = TRY(read_headers_file(endpoint_.headers_file));
  if (!url.user_info.empty()) request.headers.set("Authorization", "Basic " + base64_encode(url.user_info));
  request.headers.set("Content-Type", kProtobufType);
  request.headers.set("Content-Encoding", signal == Signal::kSamples ? "snappy" : "gzip");
  if (signal == Signal::kSamples) request.headers.set("X-Prometheus-Remote-Write-Version", "0.1.0");
  return request;
}

Verdict HttpBackend::send_for_site(const std::string& site, Signal signal, const std::string& frames) {
  Result<std::string> body = encode_body(site, signal, frames);
  if (!body) return {.outcome = Verdict::kRefused, .message = body.error().message};
  const Result<http::ClientRequest> request = request_for(signal, std::move(*body));
  const Result<http::ClientResponse> response = request ? client_.send(*request) : request.error();
  if (!response) {
    // The error may quote the URL, whose query may hold a token.
    std::string message = response.error().message;
    if (const size_t query = message.find('?'); query != std::string::npos)
      message.erase(query, message.find(' ', query) - query);
    return {.message = printable_excerpt(message)};
  }
  Verdict verdict = judge_response(signal, *response);
  verdict.sent_bytes = request->body->size();
  return verdict;
}

}  // namespace skerry::telemetry
