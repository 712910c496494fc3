// What kustomize answers to input that makes no sense.
#pragma once

#include <string>
#include <utility>

#include "delivery/kustomize/node.h"
#include "lib/base/error.h"
#include "lib/json/json.h"

namespace skerry::kustomize {

inline Error bad(std::string message) { return {Reason::kBadRequest, std::move(message)}; }
inline std::string quoted_text(std::string_view text) { return json::dump(Json(std::string(text))); }
inline std::string_view kind_name(const Node& n) {
  return n.is_map() ? "MappingNode" : n.is_list() ? "SequenceNode" : "ScalarNode";
}

}  // namespace skerry::kustomize
