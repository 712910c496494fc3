// Object: an API object as encoded JSON plus a small parsed header; immutable and shared by everyone who holds it.
//
// Gets, lists and watches hand out the same bytes. To read more than the header, make a view (view.h). To change the
// object, call json(), which parses anew each time and belongs to the caller. It leaves out metadata.managedFields:
// they are a third of many objects, and only who shows objects has a use for them. A write without them leaves them to
// the server.
//
// The server keeps an object as a delta if it is much like another one (control/registry/object_packer.h). Its text
// then exists only while somebody holds the result of bytes().
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/shared_list.h"
#include "lib/json/json.h"

namespace skerry::api {

// metav1.OwnerReference.
struct OwnerReference {
  std::string api_version;
  std::string kind;
  std::string name;
  std::string uid;
  bool controller = false;
  bool block_owner_deletion = false;

  bool operator==(const OwnerReference&) const = default;
};

using Labels = std::vector<std::pair<std::string, std::string>>;  // sorted by key
// The value of `key`, or null.
const std::string* find_label(const Labels& labels, std::string_view key);

// The part of ObjectMeta that the machinery looks at all the time.
struct Meta {
  std::string name;
  std::string ns;  // empty: cluster-scoped
  std::string uid;
  int64_t revision = 0;  // metadata.resourceVersion; 0: none
  int64_t generation = 0;
  SharedList<Labels::value_type> labels;
  SharedList<OwnerReference> owners;
  // What field selectors compare, where the registry keeps the object: the values of its row's selectable_fields, each
  // ended by a zero byte (see selectable_values). Empty: not known, look into the object.
  std::string selectable;
  bool deleting = false;  // deletionTimestamp is set
  bool has_finalizers = false;
  uint8_t absent_pod_traits = 0;  // where the registry keeps a pod (pod_traits.h)

  // The owner with controller: true, or null.
  const OwnerReference* controller() const;
};

Meta parse_meta(const Json& object);

class Object;
using ObjectPtr = std::shared_ptr<const Object>;

class Object {
 public:
  Object(Meta meta, Bytes bytes)
      : meta_(std::move(meta)), bytes_(std::move(bytes)), size_(bytes_ ? static_cast<uint32_t>(bytes_->size()) : 0) {}
  // From a delta (lib/base/text_delta.h) that makes a text of `size` bytes.
  Object(Meta meta, Bytes base, std::string_view delta, size_t size);

  // From a value; encodes it. `managed`: its metadata.managedFields, encoded, if it is without them.
  static ObjectPtr from_json(const Json& value, std::string_view managed = {});
  // From encoded JSON; BadRequest if it is not an object.
  static Result<ObjectPtr> from_bytes(Bytes bytes);

  const Meta& meta() const { return meta_; }
  Bytes bytes() const;  // Keep it in a variable for as long as a view refers to the text.
  // The same, for a text that waits in many connections at once: all who hold the result share one copy.
  Bytes shared_bytes() const;
  void append_bytes_to(std::string& out) const;
  size_t size() const { return size_; }  // of the text
  Json json() const;                     // a fresh value, without metadata.managedFields
  Json json_to_show() const;             // with them
  std::string managed_fields() const;    // as they are encoded; empty: none

  // The last schema (CustomKind::since) in whose form this custom object was found as it is; 0: none. A note for
  // whoever shows it again: it is no part of the object.
  int64_t in_form_since() const { return in_form_since_.load(std::memory_order_relaxed); }
  void note_in_form(int64_t since) const { in_form_since_.store(since, std::memory_order_relaxed); }

  // "namespace/name", or "name" for cluster-scoped objects.
  std::string key() const;

 private:
  Meta meta_;
  Bytes bytes_;  // the text, or the base of the delta
  std::unique_ptr<char[]> delta_;
  uint32_t size_, delta_size_ = 0;
  mutable std::weak_ptr<const std::string> shared_bytes_;
  mutable std::atomic<int64_t> in_form_since_{0};
};

// The text of an object whose metadata.managedFields are encoded already; "": it has none.
std::string encode_object(const Json& value, std::string_view managed);
// The value of such a text, without them.
Result<Json> parse_without_managed(std::string_view text);
// The same object, for who keeps many and shows none to those who own fields.
ObjectPtr without_managed(const ObjectPtr& object);

// Splits "namespace/name"; a key without '/' has an empty namespace.
std::pair<std::string, std::string> split_key(std::string_view key);
std::string make_key(std::string_view ns, std::string_view name);

}  // namespace skerry::api
