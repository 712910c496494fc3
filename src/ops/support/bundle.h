// Bundle: the files of a support bundle. Nothing leaves it but through the Scrubber, and that only at the end, when
// all secrets are known that will be.
#pragma once

#include <map>
#include <string>

#include "lib/json/json.h"
#include "ops/support/scrubber.h"

namespace skerry::support {

class Bundle {
 public:
  static constexpr size_t kMostBytesOfAKind = 4 << 20;

  Scrubber& scrubber() { return scrubber_; }
  // An Error becomes a line of missing.txt.
  void add_text(const std::string& path, Result<std::string> text);
  void note_missing(const std::string& what, const std::string& why);
  // False: there is no room for more of this kind. Its secrets are learned all the same.
  bool add_object(const std::string& resource, Json object);

  // A tar.gz with all in one folder.
  Result<std::string> pack(const std::string& folder) const;

 private:
  Scrubber scrubber_;
  std::map<std::string, std::string> texts_;    // by path
  std::map<std::string, std::string> objects_;  // by resource, a line of JSON for each
};

}  // namespace skerry::support
