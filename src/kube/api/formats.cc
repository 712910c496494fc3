#include "kube/api/formats.h"

#include <algorithm>
#include <map>

#include "kube/api/validate_names.h"
#include "lib/base/clock.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"
#include "lib/cel/url.h"

namespace skerry::api {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_hex(char c) { return is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f'); }

bool is_cidr(const std::string& text) {
  const size_t slash = text.rfind('/');
  if (slash == std::string::npos) return false;
  const std::string address = text.substr(0, slash);
  auto bits = parse_int(text.substr(slash + 1));
  return is_ip(address) && bits && *bits >= 0 && *bits <= (is_ipv4(address) ? 32 : 128);
}

bool is_uri(const std::string& text) {
  std::string why;
  return text == "*" || cel::parse_url(text, why).has_value();
}

// 6, 8 or 20 bytes: "01:23:...", "01-23-...", "0123.4567...".
bool is_mac(const std::string& text) {
  if (text.size() < 5) return false;
  const size_t group = text[2] == ':' || text[2] == '-' ? 2 : text[4] == '.' ? 4 : 0;
  if (group == 0 || (text.size() + 1) % (group + 1) != 0) return false;
  for (size_t i = 0; i < text.size(); ++i)
    if (i % (group + 1) == group ? text[i] != text[group] : !is_hex(text[i])) return false;
  const size_t bytes = (text.size() + 1) / (group + 1) * group / 2;
  return bytes == 6 || bytes == 8 || bytes == 20;
}

// Numbers, each with a unit, wherever they stand: "5m30s", "3 weeks".
bool is_duration(const std::string& text) {
  static constexpr std::string_view kUnits[] = {"ns", "us", "µs", "ms", "s", "m", "h", "hr", "d", "w", "wk"};
  static constexpr std::string_view kWords[] = {"nano", "micro", "milli", "sec", "min", "hour", "day", "week"};
  if (text == "0" || text == "+0" || text == "-0") return true;
  auto in_unit = [](char c) {
    return static_cast<unsigned char>(c) >= 0x80 || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
  };
  bool found = false;
  for (size_t i = 0; i < text.size();) {
    if (!is_digit(text[i])) {
      ++i;
      continue;
    }
    const size_t number = i;
    while (i < text.size() && is_digit(text[i])) ++i;
    const size_t end = i;
    while (i < text.size() && std::string_view(" \t\n\f\r").find(text[i]) != std::string_view::npos) ++i;
    const size_t from = i;
    while (i < text.size() && in_unit(text[i])) ++i;
    if (i == from) continue;
    if (!parse_int(text.substr(number, end - number))) return false;
    const std::string unit = to_lower(text.substr(from, i - from));
    found = found || std::find(std::begin(kUnits), std::end(kUnits), unit) != std::end(kUnits) ||
            std::any_of(std::begin(kWords), std::end(kWords), [&](std::string_view w) { return unit.starts_with(w); });
  }
  return found;
}

// An address of RFC 5322, alone or behind a name: "Ann <ann@example.com>". Groups are not known.
class MailAddress {
 public:
  explicit MailAddress(std::string_view text) : text_(text) {}

  bool is_valid() {
    skip();
    const size_t begin = at_;
    if (!address()) {
      at_ = begin;
      while (quoted() || atom(true)) skip();
      if (!take('<') || !address() || !take('>')) return false;
    }
    skip();
    return at_ == text_.size();
  }

 private:
  char next() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool take(char c) {
    if (next() != c || at_ == text_.size()) return false;
    ++at_;
    return true;
  }
  // Spaces, and comments in (nested) parentheses.
  void skip() {
    for (int depth = 0; at_ < text_.size(); ++at_) {
      const char c = next();
      if (c == '(') ++depth;
      else if (c == ')' && depth > 0) --depth;
      else if (c == '\\' && depth > 0) ++at_;
      else if (depth == 0 && c != ' ' && c != '\t') return;
    }
    at_ = std::min(at_, text_.size());
  }
  bool address() {
    if (!quoted() && !atom(false)) return false;
    if (!take('@')) return false;
    return next() == '[' ? literal() : atom(false);
  }
  // In a name dots may stand anywhere, in an address only between others.
  bool atom(bool loose) {
    const size_t begin = at_;
    while (at_ < text_.size() && static_cast<unsigned char>(next()) > ' ' && next() != 0x7f &&
           std::string_view("()<>[]:;@\\,\"").find(next()) == std::string_view::npos)
      ++at_;
    const std::string_view found = text_.substr(begin, at_ - begin);
    if (found.empty()) return false;
    return loose || (found.front() != '.' && found.back() != '.' && found.find("..") == std::string_view::npos);
  }
  bool quoted() {
    if (next() != '"') return false;
    for (size_t i = at_ + 1; i < text_.size(); ++i) {
      if (text_[i] == '\\') {
        ++i;
      } else if (text_[i] == '"') {
        at_ = i + 1;
        return true;
      } else if (static_cast<unsigned char>(text_[i]) < ' ' && text_[i] != '\t') {
        return false;
      }
    }
    return false;
  }
  bool literal() {
    const size_t end = text_.find(']', at_);
    if (end == std::string_view::npos || !is_ip(text_.substr(at_ + 1, end - at_ - 1))) return false;
    at_ = end + 1;
    return true;
  }

  std::string_view text_;
  size_t at_ = 0;
};

std::string without_spaces_and_dashes(std::string text) {
  std::erase_if(text, [](char c) { return std::string_view(" \t\n\f\r-").find(c) != std::string_view::npos; });
  return text;
}

bool is_isbn10(const std::string& given) {
  const std::string text = without_spaces_and_dashes(given);
  if (text.size() != 10 || !std::all_of(text.begin(), text.end() - 1, is_digit)) return false;
  if (!is_digit(text[9]) && text[9] != 'X') return false;
  int sum = text[9] == 'X' ? 100 : 10 * (text[9] - '0');
  for (int i = 0; i < 9; ++i) sum += (i + 1) * (text[static_cast<size_t>(i)] - '0');
  return sum % 11 == 0;
}

bool is_isbn13(const std::string& given) {
  const std::string text = without_spaces_and_dashes(given);
  if (text.size() != 13 || !std::all_of(text.begin(), text.end(), is_digit)) return false;
  int sum = 0;
  for (size_t i = 0; i < 13; ++i) sum += (i % 2 == 0 ? 1 : 3) * (text[i] - '0');
  return sum % 10 == 0;
}

// What a pattern says all of, and what it says the most of.
const Regex* pattern_of(std::string_view format) {
  static const auto kPatterns = [] {
    std::map<std::string, Regex, std::less<>> out;
    const std::string hex = "[0-9a-fA-F]", four = "-?" + hex + "{4}", end = "-?" + hex + "{12}$";
    auto uuid = [&](const std::string& version, const std::string& variant) {
      return "^" + hex + "{8}" + four + version + variant + end;
    };
    const std::string variant = "-?[89abAB]" + hex + "{3}";
    out.emplace("uuid", *Regex::compile(uuid(four, four)));
    out.emplace("uuid3", *Regex::compile(uuid("-?3" + hex + "{3}", four)));
    out.emplace("uuid4", *Regex::compile(uuid("-?4" + hex + "{3}", variant)));
    out.emplace("uuid5", *Regex::compile(uuid("-?5" + hex + "{3}", variant)));
    out.emplace("bsonobjectid", *Regex::compile("^" + hex + "{24}$"));
    out.emplace("hexcolor", *Regex::compile("^#?(" + hex + "{3}|" + hex + "{6})$"));
    const std::string byte = R"(\s*(0|[1-9]\d?|1\d\d?|2[0-4]\d|25[0-5])\s*)";
    out.emplace("rgbcolor", *Regex::compile(R"(^rgb\()" + byte + "," + byte + "," + byte + R"(\)$)"));
    out.emplace("ssn", *Regex::compile(R"(^\d{3}[- ]\d{2}[- ]\d{4}$)"));
    // One label, with a dash behind its first sign at most; or several, the last of letters alone. Kubernetes takes
    // letters and symbols of all scripts; here that is all beyond ASCII.
    const std::string letter = R"(a-zA-Z\x{80}-\x{10ffff})", sign = letter + "0-9";
    out.emplace("hostname", *Regex::compile("^([" + sign + "]-?[" + sign + "]{0,62}|([" + sign + "]([" + sign +
                                            "-]{0,61}[" + sign + "])?\\.)+[" + letter + "]{2,63})$"));
    // By issuer: Visa, Mastercard, Discover, American Express, Diners Club, JCB, UnionPay.
    out.emplace(
        "creditcard",
        *Regex::compile("^(4[0-9]{12}([0-9]{3})?|5[1-5][0-9]{14}|(222[1-9]|22[3-9][0-9]|2[3-6][0-9]{2}|27[01][0-9]|"
                        "2720)[0-9]{12}|6(011|5[0-9]{2})[0-9]{12}|3[47][0-9]{13}|3(0[0-5]|[68][0-9])[0-9]{11}|"
                        "(2131|1800|35[0-9]{3})[0-9]{11}|6[27][0-9]{14})$"));
    return out;
  }();
  auto found = kPatterns.find(format);
  return found == kPatterns.end() ? nullptr : &found->second;
}

bool is_host_name(const std::string& text) {
  const auto labels = split(text, '.');
  return text.size() <= 255 && pattern_of("hostname")->search(text) &&
         std::all_of(labels.begin(), labels.end(), [](std::string_view label) { return label.size() <= 63; });
}

// Every second digit from the right counts double; what is then of two digits is their sum.
bool is_card(const std::string& given) {
  const std::string text = without_spaces_and_dashes(given);
  if (!pattern_of("creditcard")->search(text)) return false;
  int sum = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const int digit = text[text.size() - 1 - i] - '0', twice = 2 * digit;
    sum += i % 2 == 0 ? digit : twice > 9 ? twice - 9 : twice;
  }
  return sum % 10 == 0;
}

struct Format {
  std::string_view name;  // without dashes: they do not count
  bool (*is)(const std::string& text);
};
constexpr Format kFormats[] = {
    {"datetime", [](const std::string& t) { return parse_rfc3339(t).has_value(); }},
    {"date", [](const std::string& t) { return t.size() == 10 && parse_rfc3339(t + "T00:00:00Z").has_value(); }},
    {"duration", is_duration},
    {"byte", [](const std::string& t) { return base64_decode(t).has_value(); }},
    {"ipv4", [](const std::string& t) { return is_ipv4(t); }},
    {"ipv6", [](const std::string& t) { return is_ip(t) && !is_ipv4(t); }},
    {"cidr", is_cidr},
    {"mac", is_mac},
    {"hostname", is_host_name},
    {"uri", is_uri},
    {"email", [](const std::string& t) { return MailAddress(t).is_valid(); }},
    {"isbn", [](const std::string& t) { return is_isbn10(t) || is_isbn13(t); }},
    {"isbn10", is_isbn10},
    {"isbn13", is_isbn13},
    {"creditcard", is_card},
    {"k8sshortname", [](const std::string& t) { return dns_label_problem(t).empty(); }},
    {"k8slongname", [](const std::string& t) { return dns_subdomain_problem(t).empty(); }},
};

}  // namespace

bool is_known_format(std::string_view given) {
  std::string name(given);
  std::erase(name, '-');
  return name == "password" || pattern_of(name) != nullptr ||
         std::ranges::any_of(kFormats, [&](const Format& format) { return format.name == name; });
}

bool has_format(std::string_view given, const std::string& text) {
  std::string name(given);
  std::erase(name, '-');
  for (const Format& format : kFormats)
    if (format.name == name) return format.is(text);
  const Regex* pattern = pattern_of(name);
  return pattern == nullptr || pattern->search(text);
}

}  // namespace skerry::api
