// ManagedFields: metadata.managedFields, who owns which fields of an object.
//
// An object carries them as text from its place in the store to the client (Object::managed_fields). A write takes them
// apart into entries; what each owns stays encoded (encoded_fields.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/apply/compare.h"

namespace skerry::api {

// The manager of fields whose writer is not known.
inline constexpr char kBeforeFirstApply[] = "before-first-apply";

// Who writes, and how. Fields have the names of the version in which they were written.
struct FieldManager {
  std::string name;
  std::string api_version;
  std::string subresource;
  bool applies = false;

  // Do both write the same entry? A manager that applies has one for all versions.
  bool same_entry(const FieldManager& other) const;
  // As conflicts name it: `"kubectl" using apps/v1`.
  std::string text() const;
};

struct ManagedEntry {
  FieldManager manager;
  std::string time;    // RFC 3339; may be empty
  std::string fields;  // fieldsV1, encoded
};

using ManagedEntries = std::vector<ManagedEntry>;

// Of text that encode_managed() wrote; "" is none.
ManagedEntries read_managed(std::string_view text);
// In Kubernetes' order; "" for none.
std::string encode_managed(ManagedEntries entries);
// Takes metadata.managedFields out of `object`, as a client sent it; null if there are none.
Json take_managed(Json& object);
// What a user sent, as encode_managed() would have written it. An Error if it is not valid.
Result<std::string> check_managed(const Json& list);
// The user wants them gone: an empty list, or one with an empty entry.
bool resets_managed(const Json& list);
// Equal but for the times.
bool same_managed(std::string_view a, std::string_view b);

// The versions in which an object's managers have named its fields.
class Versions {
 public:
  virtual ~Versions() = default;
  // How objects of that version merge; nullopt: it is not served any more, and who used it is forgotten.
  virtual std::optional<MergeType> type(const std::string& api_version) const = 0;
  // `object`, which says its own apiVersion, in that version.
  virtual Json convert(const Json& object, const std::string& api_version) const = 0;
};

// The entries in the terms of today's schema, where a list or map has since become atomic. For
// writes to objects that are older than their schema; an apply sees to it by itself.
ManagedEntries managed_by_schema(ManagedEntries entries, const Json& live, const Versions& versions);
// For how many entries of an object that is done; the others stay as they are. Each may be as large as the object.
size_t most_adapted(const Json& live);

// The fields that nobody owns: apiVersion, kind, metadata.name, ...
const FieldSet& unowned_fields();

// The entries after a write that is no apply and made `after` of `before`, both in the writer's version. `changes`:
// between them. What is not told as a change is not the writer's: a status that he may not write.
ManagedEntries managed_after_write(ManagedEntries entries, const FieldManager& writer, const Changes& changes,
                                   const Json& before, const Json& after, const Versions& versions,
                                   const std::string& now);

}  // namespace skerry::api
