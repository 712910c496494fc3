// What an error message may show of a node. kustomize prints whole objects, but the status of an Application must not
// contain decrypted values.
#pragma once

#include <string>

#include "delivery/kustomize/node.h"
#include "lib/base/error.h"

namespace skerry::kustomize {

// While this lives and `condition` is true, the errors of this thread's builds show no contents.
class HiddenContents {
 public:
  explicit HiddenContents(const bool& condition);
  ~HiddenContents();
  HiddenContents(const HiddenContents&) = delete;
  HiddenContents& operator=(const HiddenContents&) = delete;

  static bool is_active();

 private:
  const bool* const outer_;
};

// Returns the node in flow style. If contents are hidden, it returns only the kind and the name of an object.
std::string shown(const Node& node);

// kustomize's error for a node that is not of the `expected` kind.
Error wrong_kind(std::string_view expected, const Node& node);

}  // namespace skerry::kustomize
