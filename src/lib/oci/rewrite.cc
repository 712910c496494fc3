#include "lib/oci/rewrite.h"

#include <regex.h>

#include <algorithm>
#include <vector>

#include "lib/base/regex_expand.h"
#include "lib/base/strings.h"

namespace skerry::oci {
namespace {

struct Pattern {
  regex_t compiled{};
  bool ok = false;
  ~Pattern() {
    if (ok) regfree(&compiled);
  }
};

// Takes a class such as [\w\-/] from the front. In POSIX a backslash in a class is an ordinary character, and "]", "^"
// and "-" are ordinary only in certain places.
std::string take_class(std::string_view& text) {
  std::string out = text.starts_with("[^") ? "[^" : "[";
  text.remove_prefix(out.size());
  for (bool first = true; !text.empty(); first = false) {
    size_t length = 1;
    if (text[0] == ']' && !first) {
      text.remove_prefix(1);
      return out + "]";
    }
    if (text.starts_with("[:") && text.find(":]") != text.npos) {
      length = text.find(":]") + 2;
      out += text.substr(0, length);
    } else if (text[0] == '\\' && text.size() > 1) {
      length = 2;
      if (text[1] == 'd') out += "[:digit:]";
      else if (text[1] == 'w') out += "_[:alnum:]";
      else if (text[1] == 's') out += "[:space:]";
      else out += std::string("[.") + text[1] + ".]";
    } else {
      out += text[0] == '-' && out.ends_with(":]") ? std::string_view("[.-.]") : text.substr(0, 1);
    }
    text.remove_prefix(length);
  }
  return out;
}

// What POSIX does not know and Go's expressions do.
Result<std::string> to_posix(const std::string& pattern) {
  if (pattern.size() > 256) return Error(Reason::kBadRequest, "a pattern has at most 256 characters");
  std::string out;
  int counts = 0;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '\\' && i + 1 < pattern.size()) {
      char c = pattern[++i];
      if (c == 'd') out += "[0-9]";
      else if (c == 'D') out += "[^0-9]";
      else (out += '\\') += c;
      continue;
    }
    if (pattern[i] == '[') {
      std::string_view rest = std::string_view(pattern).substr(i);
      out += take_class(rest);
      i = pattern.size() - rest.size() - 1;
      continue;
    }
    bool group = pattern[i] == '(' && i + 1 < pattern.size() && pattern[i + 1] == '?';
    bool lazy = pattern[i] == '?' && i > 0 &&
                (pattern[i - 1] == '*' || pattern[i - 1] == '+' || pattern[i - 1] == '?' || pattern[i - 1] == '}') &&
                (i < 2 || pattern[i - 2] != '\\');
    if (pattern[i] == '{') {
      // Counts multiply when nested, and with them what the compiled expression takes.
      size_t digits = pattern.find_first_not_of("0123456789,", i + 1);
      bool small = true;
      for (auto count : split(std::string_view(pattern).substr(i + 1, digits - i - 1), ','))
        small = small && (count.empty() || parse_int(count).value_or(1000) <= 100);
      if (++counts > 2 || !small)
        return Error(Reason::kBadRequest, "\"" + pattern + "\": at most two counts of at most 100 are supported");
    }
    if (group || lazy)
      return Error(Reason::kBadRequest, "\"" + pattern + "\": (?...) and lazy repetition are not supported");
    out += pattern[i];
  }
  return out;
}

Status compile(const std::string& pattern, Pattern& out) {
  std::string posix = TRY(to_posix(pattern));
  int code = regcomp(&out.compiled, posix.c_str(), REG_EXTENDED);
  if (code == 0) {
    out.ok = true;
    return {};
  }
  char message[128];
  regerror(code, &out.compiled, message, sizeof message);
  return Error(Reason::kBadRequest, "\"" + pattern + "\" is no regular expression: " + message);
}

std::vector<std::string_view> group_texts(const std::vector<regmatch_t>& groups, std::string_view text) {
  std::vector<std::string_view> texts;
  texts.reserve(groups.size());
  for (const regmatch_t& group : groups)
    texts.push_back(group.rm_so < 0 ? "" : std::string_view(text.begin() + group.rm_so, text.begin() + group.rm_eo));
  return texts;
}

}  // namespace

Result<std::string> rewrite(const std::string& text, const std::string& pattern, const std::string& replacement) {
  Pattern compiled;
  TRY(compile(pattern, compiled));
  std::string out;
  size_t at = 0;
  bool after_match = false;  // an empty match there does not count
  while (at <= text.size()) {
    std::vector<regmatch_t> groups(std::min<size_t>(compiled.compiled.re_nsub + 1, 100));
    const std::string rest = text.substr(at);
    if (regexec(&compiled.compiled, rest.c_str(), groups.size(), groups.data(), at > 0 ? REG_NOTBOL : 0) != 0) break;
    auto begin = static_cast<size_t>(groups[0].rm_so), end = static_cast<size_t>(groups[0].rm_eo);
    out += rest.substr(0, begin);
    if (end > begin || begin > 0 || !after_match) append_expansion(out, replacement, {}, group_texts(groups, rest));
    after_match = end > begin;
    if (end == begin) {  // an empty match: one letter on
      if (end < rest.size()) out += rest[end];
      ++end;
    }
    at += end;
  }
  if (at < text.size()) out += text.substr(at);
  return out;
}

}  // namespace skerry::oci
