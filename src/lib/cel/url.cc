#include "lib/cel/url.h"

#include <algorithm>

#include "lib/base/percent_encoding.h"
#include "lib/base/strings.h"

namespace skerry::cel {
namespace {

bool is_one_of(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }
bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_hex(char c) { return is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f'); }
bool digits(std::string_view text) { return std::all_of(text.begin(), text.end(), is_digit); }

// The first "%" that no two hexadecimal digits follow.
std::optional<std::string> bad_escape(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] == '%' && (i + 2 >= text.size() || !is_hex(text[i + 1]) || !is_hex(text[i + 2])))
      return std::string(text.substr(i, 3));
  return std::nullopt;
}

// Why not, or nothing.
std::string check_host(std::string_view host) {
  std::string_view port = host;
  if (host.starts_with('[')) {
    size_t close = host.rfind(']');
    if (close == std::string_view::npos) return "missing ']' in host";
    port = host.substr(close + 1);
  } else {
    size_t colon = host.rfind(':');
    port = colon == std::string_view::npos ? "" : host.substr(colon);
    if (auto bad = bad_escape(host)) return "invalid URL escape \"" + *bad + "\"";
    for (char c : host)
      if (static_cast<unsigned char>(c) <= ' ' || is_one_of(c, "#\\^`{|}"))
        return "invalid character \"" + std::string(1, c) + "\" in host name";
    if (std::count(host.begin(), host.end(), ':') > 1) return "invalid port \"" + std::string(port) + "\" after host";
  }
  if (!port.empty() && (port[0] != ':' || !digits(port.substr(1))))
    return "invalid port \"" + std::string(port) + "\" after host";
  return "";
}

std::optional<Url> parse_url_parts(std::string_view text, bool has_fragment, std::string& why) {
  auto fail = [&](const std::string& what) {
    why = "parse \"" + std::string(text) + "\": " + what;
    return std::nullopt;
  };
  if (text.empty()) return fail("empty url");
  for (char c : text)
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) return fail("net/url: invalid control character in URL");
  Url out;
  out.text = text;
  std::string_view rest = text;
  for (size_t i = 0; i < text.size(); ++i) {
    if (is_letter(text[i]) || (i > 0 && (is_digit(text[i]) || is_one_of(text[i], "+-.")))) continue;
    if (text[i] != ':') break;
    if (i == 0) return fail("missing protocol scheme");
    out.scheme = text.substr(0, i);
    rest.remove_prefix(i + 1);
    break;
  }
  if (has_fragment) rest = rest.substr(0, rest.find('#'));
  if (size_t mark = rest.find('?'); mark != std::string_view::npos) {
    out.query = rest.substr(mark + 1);
    rest = rest.substr(0, mark);
  }
  if (!rest.starts_with('/')) {
    if (out.scheme.empty()) return fail("invalid URI for request");
    return out;  // "mailto:x"
  }
  if (!out.scheme.empty() && rest.starts_with("//")) {
    rest.remove_prefix(2);
    out.host = rest.substr(0, rest.find('/'));
    rest.remove_prefix(out.host.size());
    if (size_t at = out.host.rfind('@'); at != std::string_view::npos) {
      for (char c : out.host.substr(0, at))
        if (!is_letter(c) && !is_digit(c) && !is_one_of(c, "-._:~!$&'()*+,;=%@"))
          return fail("net/url: invalid userinfo");
      out.host.remove_prefix(at + 1);
    }
    if (std::string what = check_host(out.host); !what.empty()) return fail(what);
  }
  if (auto bad = bad_escape(rest)) return fail("invalid URL escape \"" + *bad + "\"");
  out.path = rest;
  return out;
}

}  // namespace

std::string_view Url::hostname() const {
  if (host.starts_with('[')) return host.substr(1, host.rfind(']') - 1);
  return host.substr(0, host.rfind(':'));
}

std::string_view Url::port() const {
  size_t from = host.starts_with('[') ? host.rfind(']') : 0;
  size_t colon = host.rfind(':');
  return colon == std::string_view::npos || colon < from ? "" : host.substr(colon + 1);
}

std::optional<Url> parse_url(std::string_view text, std::string& why) {
  // Kubernetes first checks it as a request's URI, in which "#" begins no fragment.
  if (!parse_url_parts(text, false, why)) return std::nullopt;
  return parse_url_parts(text, true, why);
}

std::string escaped_path(const Url& url) {
  auto plain = [](char c) { return is_letter(c) || is_digit(c) || is_one_of(c, "-_.~$&+,/:;=@"); };
  // As it was written, if all in it may stand there.
  if (std::all_of(url.path.begin(), url.path.end(), [&](char c) { return plain(c) || is_one_of(c, "!'()*[]%"); }))
    return std::string(url.path);
  return url_encode_path(url_decode(url.path).value_or(""));
}

std::vector<std::pair<std::string, std::string>> query_of(const Url& url) {
  std::vector<std::pair<std::string, std::string>> out;
  auto decode = [](std::string text) {
    std::replace(text.begin(), text.end(), '+', ' ');
    return url_decode(text);
  };
  for (std::string_view part : split(url.query, '&')) {
    if (part.empty() || part.find(';') != std::string_view::npos) continue;
    size_t equals = std::min(part.find('='), part.size());
    auto name = decode(std::string(part.substr(0, equals)));
    auto value = decode(std::string(part.substr(std::min(equals + 1, part.size()))));
    if (name && value) out.emplace_back(std::move(*name), std::move(*value));
  }
  return out;
}

}  // namespace skerry::cel
