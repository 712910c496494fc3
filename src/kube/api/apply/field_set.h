// FieldSet: a set of paths to fields, as metadata.managedFields says what a manager owns.
//
// It is a tree. A step is written as in fieldsV1: `f:replicas` is a field or the key of a map, `k:{"name":"web"}` the
// element of a list that has these keys, `v:"a"` the element that is this value, `i:0` the one at this place. That a
// path is in the set says nothing of those above or below it.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

struct FieldSet {
  bool member = false;                                 // the path that leads here is in the set
  std::map<std::string, FieldSet, std::less<>> below;  // by step; none of them is empty

  // From fieldsV1. Steps of a kind that is not known are left out, as Kubernetes does; BadRequest for what is none.
  static Result<FieldSet> parse(const Json& fields);
  // fieldsV1, as text: compact, its keys in order, so that equal sets have the same text.
  std::string encode() const;

  bool empty() const { return !member && below.empty(); }
  // Adds what is below a step; nothing if that is empty.
  void add(std::string step, FieldSet set);
  void unite(const FieldSet& other);
  void subtract(const FieldSet& other);
  void subtract_trees(const FieldSet& other);  // the paths of `other` and all that lies below them
  void intersect(const FieldSet& other);

  // As messages name them: `.spec.ports[port=80,protocol="TCP"].name`. Short paths come before those below them.
  // Whoever applies chooses how long they are, so no more than fits into `most` bytes.
  std::vector<std::string> paths(size_t most = 256 * 1024) const;

  bool operator==(const FieldSet&) const = default;
};

// The step for a field or key; for an element that has these keys (an object); for one that is this value.
std::string field_step(std::string_view name);
std::string keys_step(const Json& keys);
std::string value_step(const Json& value);
// As messages name it: `.replicas`, `[name="web"]`.
std::string step_text(std::string_view step);

// The JSON of a set whose own path is a member or not; for encoded_fields.h, which works on that text.
void append_fields(const FieldSet& set, std::string& out);
// `step` as a key of JSON, with its quotes.
void append_step(std::string_view step, std::string& out);

}  // namespace skerry::api
