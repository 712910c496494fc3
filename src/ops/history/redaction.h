// Redactor: removes secrets from objects before they are recorded. Not thread-safe.
#pragma once

#include <string>

#include "kube/api/object.h"
#include "lib/json/json.h"
#include "ops/support/scrubber.h"

namespace skerry::history {

class Redactor {
 public:
  // From now on, this Secret's values are hidden wherever they occur.
  void learn(const Json& secret);
  // Learns the values that are hidden in the recorded version of an unchanged object, but that no Secret has any more.
  void recall(const Json& recorded, const api::Object& object);
  // It also remembers the values of Secrets that have changed, so its owner must replace it when this gets large.
  size_t learned_bytes() const { return learned_bytes_; }

  // Empties the values of a Secret, also of one that is embedded in another object. In other fields it hides known
  // values and whatever looks like a credential. Names, labels and images stay, because objects are found by them.
  void redact(Json& object) const;
  // True only if redact() would not change the value of this compact JSON text. It is much quicker than parsing.
  bool keeps_unchanged(std::string_view text) const;
  std::string redact_text(std::string_view text) const { return scrubber_.scrub(text); }

 private:
  void learn_value(std::string_view value);
  void learn_differences(const Json& recorded, const Json& redacted);
  void redact_field(std::string_view field, Json& value) const;

  support::Scrubber scrubber_;
  size_t learned_bytes_ = 0;
};

}  // namespace skerry::history
