// Semantic versions and ranges of them, as charts and their repositories write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry {

struct SemanticVersion {
  uint64_t major = 0, minor = 0, patch = 0;
  std::string prerelease{};  // behind '-'
  std::string metadata{};    // behind '+'; does not count in comparisons

  // Forgiving: "v1.2" is 1.2.0.
  static std::optional<SemanticVersion> parse(std::string_view text);
  std::string text() const;
  int compare(const SemanticVersion& other) const;  // -1, 0 or 1
};

// "1.2.3", "1.x", "*", "~1.2", "^1.2.3", ">=1.2, <2 || 3.0 - 3.4". Only a range that names a prerelease (">=1.2-0")
// holds prereleases.
class VersionRange {
 public:
  static std::optional<VersionRange> parse(std::string_view text);
  bool holds(const SemanticVersion& version) const;

 private:
  struct Bound {
    std::string sign{};
    SemanticVersion version{};
    int given = 3;  // how many of its numbers were written
    bool holds(const SemanticVersion& other) const;
  };
  std::vector<std::vector<Bound>> alternatives_;
};

}  // namespace skerry
