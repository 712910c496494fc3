// Regular expressions, versions and URLs.
#include <algorithm>

#include "delivery/helm/rendering.h"
#include "lib/base/percent_encoding.h"
#include "lib/base/regex_expand.h"
#include "lib/base/semver.h"
#include "lib/base/strings.h"
#include "lib/json/unquote.h"

namespace skerry::helm {
namespace {

using Matches = std::vector<std::pair<size_t, size_t>>;
constexpr NamedType kNilStringList{.name = "[]string", .empty_is_null = true};

// Of the first argument in the second. `most` < 0: all.
Result<Matches> matches_of(const Call& c, int64_t most) {
  const Regex& regex = TRY(rendering(c).pattern(c.text(0)))->regex;
  const std::string& text = c.text(1);
  Matches out;
  if (!pay_for_search(c.heap, regex, text.size())) return over_budget();
  for (size_t from = 0, read = 0; from <= text.size() && std::ssize(out) != most;) {
    const auto match = regex.find(text, from, &read);
    if (!match) break;
    if (!pay_for_search(c.heap, regex, read - match->second) || !c.heap.spend(32)) return over_budget();
    if (out.empty() || match->second > out.back().second) out.push_back(*match);
    from = match->second;
    if (match->first == from) from += from < text.size() ? json::decode_utf8(text, from).length : 1;
  }
  return out;
}

Result<Value> found_parts(const Call& c, int64_t most) {
  const Matches matches = TRY(matches_of(c, most));
  std::vector<std::string_view> parts;
  for (auto [begin, end] : matches) parts.push_back(std::string_view(c.text(1)).substr(begin, end - begin));
  return parts.empty() ? c.heap.list({}, &kNilStringList) : string_list(c.heap, parts);
}

Result<Value> first_found(const Call& c) {
  const Value parts = TRY(found_parts(c, 1));
  return is_empty(parts) ? Value::string("") : parts.items()[0];
}

Result<Value> must_match(const Call& c) { return result_of(!TRY(matches_of(c, 1)).empty()); }

Result<Value> parts_between(const Call& c) {
  const std::string_view text = c.text(1);
  const Matches matches = TRY(matches_of(c, c.number(2)));
  std::vector<std::string_view> parts;
  size_t from = 0;
  bool has_rest = c.number(2) != 0;
  for (auto [begin, end] : matches) {
    if (std::ssize(parts) + 1 == c.number(2) || text.empty()) break;
    if (end > 0) parts.push_back(text.substr(from, begin - from));
    has_rest = begin < text.size();
    from = end;
  }
  if (has_rest) parts.push_back(text.substr(from));
  return c.number(2) == 0 ? c.heap.list({}, &kNilStringList) : string_list(c.heap, parts);
}

Result<Value> matches_replaced(const Call& c, bool literally) {
  const GroupedRegex* pattern = TRY(rendering(c).pattern(c.text(0)));
  const Matches matches = TRY(matches_of(c, -1));
  const auto spend = [&](size_t bytes) { return c.heap.spend(pattern->names.size() + bytes); };
  std::string out;
  size_t from = 0;
  for (const auto& match : matches) {
    const uint64_t tracing = literally ? 0 : uint64_t{match.second - match.first} * pattern->regex.steps();
    if (!c.heap.spend(c[2].size() + 4 * tracing)) return over_budget();
    out.append(c.text(1), from, match.first - from);
    if (literally) out += c.text(2);
    else append_expansion(out, c.text(2), pattern->names, pattern->groups(c.text(1), match), spend);
    from = match.second;
  }
  return result_of(out.append(c.text(1), from));
}

std::string quote_meta(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

constexpr size_t kLongestVersionText = 1024;

Result<SemanticVersion> version_in(const Value& value) {
  const std::string text = value.text();
  auto version = text.size() > kLongestVersionText ? std::nullopt : SemanticVersion::parse(text);
  if (!version) return chart_error("invalid semantic version");
  return *version;
}

Result<int> version_order(const Call& c) {
  const SemanticVersion other = TRY(version_in(c[0]));
  return TRY(version_in(c.receiver)).compare(other);
}

Value version_struct(Heap& heap, const SemanticVersion& version, const std::string& original);

// `part`: 0 is the major version. As the next patch, a prerelease has its own release.
Result<Value> next_version(const Call& c, int part) {
  const SemanticVersion old = TRY(version_in(c.receiver));
  SemanticVersion next{old.major + (part == 0 ? 1 : 0)};
  if (part > 0) next.minor = old.minor + (part == 1 ? 1 : 0);
  if (part > 1) next.patch = old.patch + (old.prerelease.empty() ? 1 : 0);
  return version_struct(c.heap, next, next.text());
}

Result<Value> version_with(const Call& c, std::string SemanticVersion::*part) {
  SemanticVersion version = TRY(version_in(c.receiver));
  version.*part = c.text(0);
  TRY(version_in(Value::string(version.text())));
  return version_struct(c.heap, version, version.text());
}

const Function kVersionMethods[] = {
    {"IncMajor", "", GIVES(next_version(c, 0))},
    {"IncMinor", "", GIVES(next_version(c, 1))},
    {"IncPatch", "", GIVES(next_version(c, 2))},
    {"SetPrerelease", "s", GIVES(version_with(c, &SemanticVersion::prerelease))},
    {"SetMetadata", "s", GIVES(version_with(c, &SemanticVersion::metadata))},
    {"LessThanEqual", "m", GIVES(TRY(version_order(c)) <= 0)},
    {"GreaterThanEqual", "m", GIVES(TRY(version_order(c)) >= 0)},
    {"Compare", "m", GIVES(Value::integer(TRY(version_order(c))))},
    {"Equal", "m", GIVES(TRY(version_order(c)) == 0)},
    {"LessThan", "m", GIVES(TRY(version_order(c)) < 0)},
    {"GreaterThan", "m", GIVES(TRY(version_order(c)) > 0)},
};
constexpr NamedType kVersionType{.name = "*semver.Version", .is_struct = true, .method = [](std::string_view name) {
                                   return find_function(kVersionMethods, name);
                                 }};

Value version_struct(Heap& heap, const SemanticVersion& version, const std::string& original) {
  Value out = heap.map(&kVersionType);
  for (auto [name, number] : {std::pair("Major", version.major), {"Minor", version.minor}, {"Patch", version.patch}})
    out.set(name, Value::int64(static_cast<int64_t>(number)));
  out.set("Prerelease", Value::string(version.prerelease));
  out.set("Metadata", Value::string(version.metadata));
  out.set("Original", Value::string(original));
  for (const char* name : {"String", ""}) out.set(name, Value::string(version.text()));
  return out;
}

Result<Value> version_value(const Call& c) {
  const SemanticVersion version = TRY(version_in(c[0]));
  return version_struct(c.heap, version, c.text(0));
}

Result<Value> version_in_range(const Call& c) {
  const auto range = c[0].size() > kLongestVersionText ? std::nullopt : VersionRange::parse(c.text(0));
  if (!range) return chart_error("improper constraint: " + c.text(0));
  c.heap.work(c[0].size());
  return result_of(range->holds(TRY(version_in(c[1]))));
}

// Of any reference, also a relative one, which lib/base/url.h does not take.
Result<Value> url_parts(const Call& c) {
  static constexpr const char* kReference =
      R"(^(?:(?P<scheme>[a-zA-Z][a-zA-Z0-9+.-]*):(?P<opaque>[^/?#][^?#]*)?)?)"
      R"((?://(?:(?P<userinfo>[^/?#]*)@)?(?P<host>(?P<hostname>\[[^\]]*\]|[^/?#:]*)[^/?#]*))?)"
      R"((?P<path>[^?#]*)(?:\?(?P<query>[^#]*))?(?:#(?P<fragment>(?s:.*)))?$)";
  const GroupedRegex* pattern = TRY(rendering(c).pattern(kReference));
  if (!c.heap.spend(uint64_t{c[0].size()} * pattern->regex.steps())) return over_budget();
  const auto groups = pattern->groups(c.text(0), {0, c[0].size()});
  Value out = c.heap.map();
  for (size_t i = 1; i < groups.size(); ++i) {
    const std::string& name = pattern->names[i];
    auto part = name == "path" || name == "fragment" ? url_decode(groups[i]) : std::string(groups[i]);
    if (!part) return chart_error("unable to parse url: invalid URL escape");
    if (name == "hostname" && part->starts_with('[')) part = part->substr(1, part->size() - 2);
    out.set(name, Value::string(name == "scheme" ? to_lower(*part) : *part));
  }
  return out;
}

Result<Value> url_joined(const Call& c) {
  auto part = [&](const char* before, const char* name, const char* behind = "") {
    const Value* found = c[0].find(name);
    return found == nullptr || found->string().empty() ? "" : before + found->string() + behind;
  };
  std::string out = part("", "scheme", ":"), path = url_encode_path(part("", "path"));
  const std::string fragment = url_encode_except(part("", "fragment"), "/$&+,:;=@?!()*");
  const std::string authority = part("", "userinfo", "@") + part("", "host"), opaque = part("", "opaque");
  if (!authority.empty() && !path.empty() && path[0] != '/') path = "/" + path;
  if (opaque.empty() && (!authority.empty() || (!out.empty() && !path.empty()))) out += "//" + authority;
  return result_of(out + (opaque.empty() ? path : opaque) + part("?", "query") +
                   (fragment.empty() ? "" : "#" + fragment));
}

constexpr Function kPatternFunctions[] = {
    {"regexMatch", "ss", GIVES(must_match(c).value_or(Value::boolean(false)))},
    {"mustRegexMatch", "ss", must_match},
    {"regexFind", "ss", first_found},
    {"regexFindAll", "ssi", GIVES(found_parts(c, c.number(2)))},
    {"regexSplit", "ssi", parts_between},
    {"regexReplaceAll", "sss", GIVES(matches_replaced(c, c.text(2).find('$') == std::string::npos))},
    {"regexReplaceAllLiteral", "sss", GIVES(matches_replaced(c, true))},
    {"regexQuoteMeta", "s", GIVES(quote_meta(c.text(0)))},
    {"semver", "s", version_value},
    {"semverCompare", "ss", version_in_range},
    {"urlParse", "s", url_parts},
    {"urlJoin", "m", url_joined},
};

}  // namespace

Functions pattern_functions() { return kPatternFunctions; }

std::string glob_expression(std::string_view glob) {
  std::string out = "^";
  int braces = 0;
  bool in_set = false;
  for (size_t i = 0; i < glob.size(); ++i) {
    const char c = glob[i];
    if (in_set || c == '[') out += c == '!' && out.back() == '[' ? '^' : c, in_set = c != ']';
    else if (glob.substr(i).starts_with("**")) out += ".*", ++i;
    else if (c == '*') out += "[^/]*";
    else if (c == '?') out += "[^/]";
    else if (c == '{') out += "(?:", ++braces;
    else if (c == '}' && braces > 0) out += ')', --braces;
    else if (c == ',' && braces > 0) out += '|';
    else out += quote_meta(glob.substr(c == '\\' ? ++i : i, 1));
  }
  return out + "$";
}

}  // namespace skerry::helm
