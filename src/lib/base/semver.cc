#include "lib/base/semver.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry {
namespace {

std::optional<int64_t> version_number(std::string_view text) {
  return text.find_first_not_of("0123456789") == std::string_view::npos ? parse_int(text) : std::nullopt;
}

// Moves what follows `mark` out of the text. False if that is no list of identifiers.
bool cut_identifiers(std::string_view& text, char mark, std::string& out) {
  const size_t at = text.find(mark);
  if (at == std::string_view::npos) return true;
  out = text.substr(at + 1);
  text = text.substr(0, at);
  return std::ranges::all_of(split(out, '.'), [](std::string_view part) {
    return !part.empty() && std::ranges::all_of(part, [](unsigned char c) { return std::isalnum(c) || c == '-'; });
  });
}

// `given`: how many numbers stand before the first wildcard; null where none is allowed.
std::optional<SemanticVersion> parse_version_pattern(std::string_view text, int* given) {
  SemanticVersion out;
  if (text.starts_with('v')) text.remove_prefix(1);
  if (!cut_identifiers(text, '+', out.metadata) || !cut_identifiers(text, '-', out.prerelease)) return std::nullopt;
  const auto parts = split(text, '.');
  if (parts.size() > 3) return std::nullopt;
  uint64_t* numbers[] = {&out.major, &out.minor, &out.patch};
  int count = 0;
  for (std::string_view part : parts) {
    if (given != nullptr && (part == "x" || part == "X" || part == "*")) break;
    const auto number = version_number(part);
    if (!number) return std::nullopt;
    *numbers[count++] = static_cast<uint64_t>(*number);
  }
  if (given != nullptr) *given = count;
  return out;
}

int compare_prereleases(std::string_view a, std::string_view b) {
  if (a == b) return 0;
  if (a.empty() || b.empty()) return a.empty() ? 1 : -1;
  const auto left = split(a, '.'), right = split(b, '.');
  for (size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
    if (left[i] == right[i]) continue;
    const auto x = version_number(left[i]), y = version_number(right[i]);
    if (x && x == y) continue;  // "02" and "2"
    if (x && y) return *x < *y ? -1 : 1;
    if (x || y) return x ? -1 : 1;
    return left[i] < right[i] ? -1 : 1;
  }
  return left.size() == right.size() ? 0 : left.size() < right.size() ? -1 : 1;
}

// Takes the leading characters that are (or are not) among `these`.
std::string_view take_span(std::string_view& text, std::string_view these, bool among = true) {
  const auto span = text.substr(0, among ? text.find_first_not_of(these) : text.find_first_of(these));
  text.remove_prefix(span.size());
  return span;
}

}  // namespace

std::optional<SemanticVersion> SemanticVersion::parse(std::string_view text) {
  return parse_version_pattern(text, nullptr);
}

std::string SemanticVersion::text() const {
  std::string out = std::to_string(major) + "." + std::to_string(minor) + "." + std::to_string(patch);
  if (!prerelease.empty()) out += "-" + prerelease;
  if (!metadata.empty()) out += "+" + metadata;
  return out;
}

int SemanticVersion::compare(const SemanticVersion& other) const {
  if (major != other.major) return major < other.major ? -1 : 1;
  if (minor != other.minor) return minor < other.minor ? -1 : 1;
  if (patch != other.patch) return patch < other.patch ? -1 : 1;
  return compare_prereleases(prerelease, other.prerelease);
}

std::optional<VersionRange> VersionRange::parse(std::string_view text) {
  static constexpr std::string_view kSigns[] = {"", "=", "!=", ">", "<", ">=", "=>", "<=", "=<", "~", "~>", "^"};
  VersionRange out;
  out.alternatives_.emplace_back();
  for (take_span(text, " \t\n"); !text.empty(); take_span(text, " \t\n,")) {
    auto& bounds = out.alternatives_.back();
    if (text.starts_with("||") && !bounds.empty()) {
      text.remove_prefix(2);
      out.alternatives_.emplace_back();
      continue;
    }
    Bound bound{.sign = std::string(take_span(text, "=!<>~^-"))};
    if (bound.sign == "-" && !bounds.empty() && bounds.back().sign.empty()) {
      bounds.back().sign = ">=";
      bound.sign = "<=";
    }
    take_span(text, " \t");
    auto version = parse_version_pattern(take_span(text, " \t\n,|", false), &bound.given);
    if (!version || std::ranges::count(kSigns, bound.sign) == 0) return std::nullopt;
    bound.version = std::move(*version);
    bounds.push_back(std::move(bound));
  }
  if (out.alternatives_.back().empty()) return std::nullopt;
  return out;
}

bool VersionRange::Bound::holds(const SemanticVersion& other) const {
  auto agrees_in = [&](int count) {
    return (count < 1 || other.major == version.major) && (count < 2 || other.minor == version.minor) &&
           (count < 3 || other.patch == version.patch);
  };
  const int order = other.compare(version);
  const bool matches = given == 3 ? order == 0 : order >= 0 && agrees_in(given);
  if (sign == "!=") return !matches;
  if (sign == ">") return order > 0 && !matches;
  if (sign == "<") return order < 0;
  if (sign == ">=" || sign == "=>") return order >= 0;
  if (sign == "<=" || sign == "=<") return order < 0 || matches;
  if (sign.starts_with('~')) return order >= 0 && agrees_in(std::min(given, 2));
  if (sign == "^") return order >= 0 && agrees_in(std::min(given, version.major > 0 ? 1 : version.minor > 0 ? 2 : 3));
  return matches;
}

bool VersionRange::holds(const SemanticVersion& version) const {
  return std::ranges::any_of(alternatives_, [&](const std::vector<Bound>& bounds) {
    bool fits = version.prerelease.empty();
    for (const Bound& bound : bounds) {
      if (!bound.holds(version)) return false;
      fits = fits || !bound.version.prerelease.empty();
    }
    return fits;
  });
}

}  // namespace skerry
