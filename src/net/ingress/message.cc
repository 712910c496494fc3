#include "net/ingress/message.h"

#include <algorithm>
#include <cctype>
#include <ctime>

#include "lib/base/clock.h"
#include "lib/base/strings.h"
#include "lib/http/server.h"

namespace skerry::ingress {
namespace {

bool is_of_one_hop(std::string_view name) {
  static constexpr std::string_view kOfOneHop[] = {
      "Connection", "Content-Length", "Transfer-Encoding", "Keep-Alive", "Proxy-Connection", "TE", "Upgrade"};
  return std::ranges::any_of(kOfOneHop, [&](std::string_view other) { return is_named(name, other); });
}

}  // namespace

bool has_body(std::string_view method, int status) { return method != "HEAD" && status != 204 && status != 304; }

void reply(Receiver& to, int status, http::Headers headers, std::string_view page) {
  Answer answer{status, std::string(http::status_text(status)), std::move(headers)};
  const std::string text = page.empty() ? std::to_string(status) + " " + answer.reason + "\n" : std::string(page);
  answer.own = true;
  if (status != 204) {
    answer.headers.add("Content-Type", "text/plain");
    answer.length = text.size();
  }
  to.on_head(answer);
  to.on_data(text);
  to.on_end({});
}

void say_in_grpc(Answer& own) {
  enum { kUnknown = 2, kPermissionDenied = 7, kUnimplemented = 12, kInternal, kUnavailable, kUnauthenticated = 16 };
  const int code = own.status == 400                       ? kInternal
                   : own.status == 401                     ? kUnauthenticated
                   : own.status == 403                     ? kPermissionDenied
                   : own.status == 404                     ? kUnimplemented
                   : own.status == 429 || own.status > 501 ? kUnavailable
                                                           : kUnknown;
  own.headers.set("Content-Type", "application/grpc");
  own.headers.add("grpc-status", std::to_string(code));
  own.headers.add("grpc-message", own.reason);
  own.status = 200;
  own.reason = "OK";
  own.length.reset();
}

EndToEnd::EndToEnd(const http::Headers& headers) {
  constexpr size_t kMostNamed = 16;
  if (!is_named(headers.get("Connection"), "keep-alive")) named_ = headers.tokens("Connection");
  if (named_.size() > kMostNamed) named_.resize(kMostNamed);
}

bool EndToEnd::operator()(std::string_view name) const {
  return !is_of_one_hop(name) &&
         std::ranges::none_of(named_, [&](std::string_view other) { return is_named(name, other); });
}

bool may_upgrade_to(std::string_view protocols) {
  return std::ranges::none_of(split(protocols, ','), [](std::string_view protocol) {
    const std::string name = to_lower(trim(protocol.substr(0, protocol.find('/'))));
    return name.empty() || name == "h2" || name.starts_with("h2c") || name == "http" || name == "tls";
  });
}

void add_date_if_missing(http::Headers& response) {
  if (response.has("Date")) return;
  const std::time_t now = std::chrono::floor<seconds>(SystemClock().now().time_since_epoch()).count();
  std::tm utc{};
  char text[40];
  response.add("Date", {text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", ::gmtime_r(&now, &utc))});
}

bool is_header_name(std::string_view name) {
  constexpr std::string_view kSigns = "!#$%&'*+-.^_`|~";
  const auto is_token_sign = [&](unsigned char c) { return std::isalnum(c) || kSigns.find(c) != kSigns.npos; };
  return !name.empty() && std::ranges::all_of(name, is_token_sign);
}

bool may_be_edited(std::string_view name, std::string_view value) {
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; };
  return is_header_name(name) && std::ranges::none_of(value, is_control) && !is_of_one_hop(name);
}

void add_field(std::string& lines, std::string_view name, std::string_view value) {
  lines.append(name).append(": ").append(value).append("\r\n");
}

}  // namespace skerry::ingress
