#include "delivery/render/envsubst.h"

#include <fnmatch.h>

#include <algorithm>
#include <cctype>

#include "lib/base/strings.h"

namespace skerry::render {
namespace {

constexpr size_t kLargestExpansion = 16 << 20;
constexpr int kDeepestExpansion = 32;

std::string with_case(std::string value, bool upper, bool all) {
  for (size_t i = 0; i < value.size() && (all || i == 0); ++i) {
    const auto c = static_cast<unsigned char>(value[i]);
    value[i] = static_cast<char>(upper ? std::toupper(c) : std::tolower(c));
  }
  return value;
}

std::string without_affix(const std::string& value, const std::string& glob, bool suffix, bool longest) {
  for (size_t i = 0; i < value.size(); ++i) {
    const size_t size = longest ? value.size() - i : i + 1;
    if (fnmatch(glob.c_str(), value.substr(suffix ? value.size() - size : 0, size).c_str(), 0) == 0)
      return value.substr(suffix ? 0 : size, value.size() - size);
  }
  return value;
}

std::string substring(const std::string& value, const std::string& from, const std::optional<std::string>& length) {
  const auto size = static_cast<int64_t>(value.size());
  const std::optional<int64_t> start = parse_int(from), count = length ? parse_int(*length) : size;
  if (!start || !count) return value;
  const int64_t first = std::clamp<int64_t>(*start < 0 ? size + *start : *start, 0, size);
  return value.substr(static_cast<size_t>(first), static_cast<size_t>(std::max<int64_t>(*count, 0)));
}

class Expander {
 public:
  Expander(std::string_view text, const Json& variables) : rest_(text), variables_(variables) {}

  // Up to one of `stops`. A doubled $ and, with `slashes`, \/ and \\ stand for their second character.
  Result<std::string> text(std::string_view stops, bool escapes, bool slashes = false) {
    std::string out;
    while (!rest_.empty() && stops.find(rest_[0]) == stops.npos) {
      if (take("${")) {
        out += TRY(expression());
      } else {
        if ((escapes && rest_.starts_with("$$")) ||
            (slashes && (rest_.starts_with("\\/") || rest_.starts_with("\\\\"))))
          rest_.remove_prefix(1);
        out += rest_[0];
        rest_.remove_prefix(1);
      }
      if (out.size() > kLargestExpansion) return too_large();
    }
    return out;
  }

 private:
  static Error too_large() { return {Reason::kInvalid, "the variables make the text too large"}; }

  bool take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  Result<std::string> expression() {
    if (++depth_ > kDeepestExpansion) return Error(Reason::kInvalid, "the variables are nested too deeply");
    const bool length = take("#");
    size_t size = 0;
    while (size < rest_.size() && (std::isalnum(static_cast<unsigned char>(rest_[size])) || rest_[size] == '_')) ++size;
    const std::string name(rest_.substr(0, size)), value = json::str(variables_, name);
    rest_.remove_prefix(size);
    if (name.empty()) return Error(Reason::kInvalid, "${ is not followed by a variable's name; write $${ to keep it");
    std::string out = length ? std::to_string(value.size()) : TRY(operation(value));
    if (!take("}")) return Error(Reason::kInvalid, "${" + name + " lacks its closing brace; write $${ to keep it");
    --depth_;
    return out;
  }

  Result<std::string> operation(const std::string& value) {
    if (take("=") || take(":=") || take(":-") || take(":?") || take(":+")) {
      const std::string fallback = TRY(text("}", false));
      return value.empty() ? fallback : value;
    }
    if (take(":")) {
      const std::string from = TRY(text(":}", false));
      if (!take(":")) return substring(value, from, std::nullopt);
      return substring(value, from, TRY(text("}", false)));
    }
    for (const char* sign : {"^", ","})
      if (take(sign)) return with_case(value, *sign == '^', take(sign));
    for (const char* sign : {"#", "%"})
      if (take(sign)) {
        const bool longest = take(sign);
        return without_affix(value, TRY(text("}", false)), *sign == '%', longest);
      }
    return take("/") ? replacement(value) : value;
  }

  Result<std::string> replacement(const std::string& value) {
    const bool all = take("/"), prefix = !all && take("#"), suffix = !all && !prefix && take("%");
    const std::string old = TRY(text("/", true, true));
    if (old.empty() || !take("/")) return Error(Reason::kInvalid, "a replacement is written ${name/old/new}");
    const std::string with = TRY(text("}", true, true));
    if ((prefix || suffix) && with.empty()) return value;
    if (prefix) return value.starts_with(old) ? with + value.substr(old.size()) : value;
    if (suffix) return value.ends_with(old) ? value.substr(0, value.size() - old.size()) + with : value;
    std::string out;
    size_t from = 0;
    for (size_t at = value.find(old); at != value.npos; at = all ? value.find(old, from) : value.npos) {
      out.append(value, from, at - from).append(with);
      from = at + old.size();
      if (out.size() > kLargestExpansion) return too_large();
    }
    return out.append(value, from);
  }

  std::string_view rest_;
  const Json& variables_;
  int depth_ = 0;
};

}  // namespace

Result<std::string> envsubst(std::string_view text, const Json& variables) {
  return Expander(text, variables).text("", true);
}

}  // namespace skerry::render
