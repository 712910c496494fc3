#include "net/ingress/tolerance.h"

#include <algorithm>
#include <set>

#include "lib/base/strings.h"
#include "net/ingress/message.h"

namespace skerry::ingress {
namespace {

// Without their endings, and without empty ones.
std::vector<std::string_view> lines_of_head(std::string_view head) {
  std::vector<std::string_view> lines;
  for (std::string_view line : split(head, '\n')) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!line.empty()) lines.push_back(line);
  }
  return lines;
}

bool has_punctuated_name(std::string_view line) {
  const std::string_view name = line.substr(0, line.find(':'));
  return !name.empty() && name.size() < line.size() && !is_header_name(name) &&
         std::ranges::all_of(name, [](unsigned char c) { return c > ' ' && c < 0x7f; });
}

std::string standard_request_head(std::string_view head) {
  std::string text;
  for (const std::string_view line : lines_of_head(head)) {
    if (text.empty()) {
      for (const std::string_view word : split(line, ' '))
        if (!word.empty()) text.append(text.empty() ? "" : " ").append(word);
      text += "\r\n";
    } else if (!has_punctuated_name(line)) {
      text.append(line).append("\r\n");
    }
  }
  return text + "\r\n";
}

std::string without_controls(std::string_view text) {
  std::string clean(text);
  std::ranges::replace_if(
      clean, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; }, ' ');
  return std::string(trim(clean));
}

Result<http::ResponseHead> parse_loose_status_line(std::string_view line) {
  const std::string_view rest = trim(line.substr(std::min(line.find(' '), line.size())));
  const size_t digits = std::min(rest.find_first_not_of("0123456789"), rest.size());
  if (!line.starts_with("HTTP/") || digits != 3 || rest[0] == '0')
    return Error(Reason::kBadRequest, "malformed status line");
  http::ResponseHead head;
  head.minor_version = 0;
  head.status = static_cast<int>(parse_int(rest.substr(0, digits)).value_or(0));
  head.reason = without_controls(rest.substr(digits));
  return head;
}

}  // namespace

Result<http::HeadInfo> parse_client_head(std::string_view head, std::string_view rest, http::Request& request) {
  auto strict = http::parse_request_head(head, request);
  if (strict) return strict;
  http::Request repaired;
  auto info = http::parse_request_head(standard_request_head(head), repaired);
  if (!info || info->chunked) return strict;
  if (rest.size() > info->content_length && !trim(rest.substr(static_cast<size_t>(info->content_length))).empty())
    return strict;
  info->keep_alive = false;
  request = std::move(repaired);
  return info;
}

Result<http::ResponseHead> parse_pod_head(std::string_view head) {
  auto strict = http::parse_response_head(head);
  if (strict) return strict;
  const auto lines = lines_of_head(head);
  if (lines.empty()) return strict;
  http::ResponseHead response = TRY(parse_loose_status_line(lines[0]));
  for (size_t i = 1; i < lines.size();) {
    std::string line(lines[i++]);
    while (i < lines.size() && (lines[i][0] == ' ' || lines[i][0] == '\t')) line.append(" ").append(trim(lines[i++]));
    const size_t colon = line.find(':');
    const std::string_view name = trim(std::string_view(line).substr(0, colon));
    if (colon != std::string::npos && is_header_name(name))
      response.headers.add(std::string(name), without_controls(line.substr(colon + 1)));
  }
  return response;
}

void repair_framing(http::Headers& headers, bool chunks_override_length) {
  bool chunked = false;
  for (const std::string_view coding : headers.tokens("Transfer-Encoding")) {
    if (is_named(coding, "chunked")) chunked = true;
    else if (!is_named(coding, "identity")) return;
  }
  std::set<int64_t> lengths;
  for (const std::string_view text : headers.tokens("Content-Length"))
    if (const int64_t length = parse_int(text).value_or(-1); length >= 0) lengths.insert(length);
  headers.remove("Transfer-Encoding");
  headers.remove("Content-Length");
  if (chunked) headers.add("Transfer-Encoding", "chunked");
  if (chunked && chunks_override_length) return;
  for (const int64_t length : lengths) headers.add("Content-Length", std::to_string(length));
}

bool resolve_dot_segments(http::Request& request) {
  if (!request.raw_path.starts_with('/') || request.raw_path.find("/.") == std::string::npos) return false;
  const auto segments = split(std::string_view(request.raw_path).substr(1), '/');
  const auto is_dots = [](std::string_view segment) { return segment == "." || segment == ".."; };
  if (std::ranges::none_of(segments, is_dots)) return false;
  std::string path;
  for (const std::string_view segment : segments) {
    if (!is_dots(segment)) path.append("/").append(segment);
    else if (segment == ".." && !path.empty()) path.erase(path.rfind('/'));
  }
  if (is_dots(segments.back())) path += '/';
  request.path = url_decode(path).value_or("");
  request.raw_path = std::move(path);
  return true;
}

}  // namespace skerry::ingress
