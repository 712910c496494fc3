// MergeType: how a value merges: as one piece, by its fields and keys, or by its elements.
//
// Derived from a Schema while walking down a value, by the rules with which Kubernetes reads its OpenAPI for
// server-side apply. Where a schema says nothing, objects merge by their keys, and everything else is one piece.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/schema.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

class MergeType {
 public:
  enum class Form : uint8_t {
    kPiece,
    kMap,    // an object: by fields and keys
    kSet,    // a list whose elements are what they say
    kKeyed,  // a list of objects that are known by some of their fields
  };

  explicit MergeType(const Schema& schema) : schema_(&schema) {}
  // Of a value of which nothing is known.
  static MergeType free() { return MergeType(nullptr, false, true); }

  // The form of `value`, null: of what may stand there.
  Form form(const Json& value) const;
  // Of what stands behind a key; nullopt: there is no such field.
  std::optional<MergeType> field(std::string_view name) const;
  // The same where everything has been decoded, so that there is no field that is not known.
  MergeType known_field(std::string_view name) const { return field(name).value_or(free()); }
  // A field that the schema names, not the key of a map.
  bool names(std::string_view name) const;
  MergeType element() const;
  // Which element of this list `value` is, as a step of a FieldSet. An Error where that cannot be said.
  Result<std::string> step(const Json& value) const;

  // By the schema, whatever stands there: a list or map that is one piece.
  bool is_atomic() const;

  const Schema* schema() const { return schema_; }  // null: nothing is known

 private:
  MergeType(const Schema* schema, bool atomic, bool open) : schema_(schema), atomic_(atomic), open_(open) {}

  const Schema* schema_;
  bool atomic_ = false;  // one piece, whatever it is
  bool open_ = false;    // something above keeps fields that are not known
};

}  // namespace skerry::api
