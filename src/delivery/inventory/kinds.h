// The kinds in a site's inventory, and the fields of each that leave the site. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::inventory {

inline constexpr size_t kMaxObjectBytes = 32 << 10, kMaxValueBytes = 512;

struct Column {
  std::string_view title;
  std::string_view path;  // as in Kind::fields
  std::string_view fallback = "<none>";
  bool wide = false;
};

struct Kind {
  api::Gvr gvr;
  std::string_view name;  // "Pod"
  std::string_view short_name;
  // Dotted paths to scalars, besides the common ones of metadata. A step that ends in "[]" goes through a list.
  std::vector<std::string_view> fields;
  std::vector<Column> columns;
  bool namespaced = true;
  size_t max_objects = 500, max_bytes = 256 << 10;  // for each site

  std::string api_version() const { return gvr.group.empty() ? gvr.version : gvr.group + "/" + gvr.version; }
  bool is_selectable(std::string_view field) const;
};

const std::vector<Kind>& kinds();
// By plural, singular or short name, in any case. The error lists the kinds.
Result<const Kind*> find_kind(std::string_view name);

// Encodes the listed fields of `object`, and nothing else. Sites call it before they send an object, and the hub again
// before it stores one. Fails if the name is invalid or the result exceeds kMaxObjectBytes.
Result<std::string> compact_object(const Kind& kind, const Json& object);

// The next functions read the result of compact_object() without parsing it.

// The values at a path, strings without their quotes.
std::vector<std::string> values_at(std::string_view object, std::string_view path);
// The first of them, or "".
std::string value_at(std::string_view object, std::string_view path);
// Appends the values, separated by commas, as the inside of a JSON string.
void append_escaped_values(std::string_view object, std::string_view path, std::string& out);
// "namespace/name", or "/name".
std::string key_of(std::string_view object);

}  // namespace skerry::inventory
