// Scrubber: takes secrets out of free text: those it was told of, and whatever stands where secrets stand. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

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

 private:
  using Words = std::set<std::string, std::less<>>;
  void keep(std::string_view secret);

  Words secrets_, suspects_, names_;
};

}  // namespace skerry::support
