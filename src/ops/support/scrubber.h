// Scrubber: takes secrets out of free text: those it was told of, and whatever stands where secrets stand. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::support {

inline constexpr char kHidden[] = "[hidden]";

// "DB_PASSWORD", "--api-key", "clientSecret"; not "secretName" or "token-file".
bool names_a_secret(std::string_view name);

class Scrubber {
 public:
  static constexpr size_t kShortest = 6;  // shorter ones would be found in every other word

  // A secret: whole, line by line, in base64, as in a URL, and what suspect() finds in it.
  void learn(std::string_view secret);
  // Text that may have secrets in it: what stands in their places, and words of letters and digits.
  void suspect(std::string_view text);
  // The name of something. It is hidden if it is a secret, but not on suspicion.
  void acquit(std::string_view name);

  std::string scrub(std::string_view text) const;
  // False only if scrub() returns the text as it is.
  bool finds_any(std::string_view text) const;

 private:
  using Words = std::set<std::string, std::less<>>;
  void keep(std::string_view secret);

  void remember(Words& words, std::string_view word);
  // The next place from `at` on where a secret or suspect may begin, or npos.
  size_t next_candidate(std::string_view text, size_t at) const;
  std::string_view known_at(std::string_view text) const;  // the longest with which it begins; empty if none

  Words secrets_, suspects_, names_;
  // A bit for the hash of the first kShortest bytes of each secret and suspect. It spares most searches in the sets.
  std::vector<uint64_t> beginnings_;
};

}  // namespace skerry::support
