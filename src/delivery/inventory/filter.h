// ObjectFilter: decides whether a compact object matches a query. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "delivery/inventory/kinds.h"
#include "kube/api/selector.h"

namespace skerry::inventory {

// The parts of an image reference, each of which may be empty.
struct ImageParts {
  std::string repository{}, tag{}, digest{};  // The repository has neither "docker.io/" nor "library/".
  bool names_docker_hub = false;

  static ImageParts of(std::string_view reference);
};

struct ObjectFilter {
  const Kind* kind = nullptr;
  std::string ns{}, name{};
  std::vector<api::LabelSelector> labels{};
  api::FieldSelector fields{};
  std::optional<ImageParts> image{};

  // These fail if the kind's reported fields cannot answer the question.
  Status set_fields(std::string_view selector);
  Status set_image(std::string_view reference);

  bool matches(std::string_view object) const;
};

// Splits a selector into one for each requirement.
Result<std::vector<api::LabelSelector>> split_selector(std::string_view text);

}  // namespace skerry::inventory
