// SchemaPath: the fields and elements that lead from a variable to a value. The cost estimate finds the value's
// maximum size in the schema by it.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "lib/cel/cost.h"
#include "lib/cel/environment.h"

namespace skerry::cel {

class SchemaPath {
 public:
  static constexpr std::string_view kKeys = "@keys", kIndices = "@indices", kElements = "@elements";

  // Returns this path with one more step, which must outlive it.
  //
  // Paths share their storage as Go's slices do in cel-go: where there is spare capacity, this overwrites the step that
  // an earlier extension of the same path added. That changes the estimate of nested loops in both directions, and
  // published CRDs are tuned to the result.
  SchemaPath then(std::string_view step) const;

  // Returns nothing if the schema declares no size there.
  std::optional<Range> size(const Environment& environment) const;
  std::optional<Range> element_size(const Environment& environment) const;

 private:
  const Type* declared(const Environment& environment) const;

  std::shared_ptr<std::vector<std::string_view>> steps_;  // its size is the capacity
  size_t length_ = 0;
};

}  // namespace skerry::cel
