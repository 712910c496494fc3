// ManagedTexts: metadata.managedFields on both sides of a write.
//
// They travel encoded, beside the objects' values, so that only who looks at them pays for parsing. "" is none.
#pragma once

#include <string>
#include <string_view>

namespace skerry::api {

struct ManagedTexts {
  std::string_view before{};     // of what is stored
  std::string* after = nullptr;  // of what will be; mutating admission may change them. Null: this write has none
};

}  // namespace skerry::api
