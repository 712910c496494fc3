// From text to objects that have a kind, a name and the right namespace.
#pragma once

#include "delivery/render/render.h"
#include "kube/api/resource.h"

namespace skerry::render {

// Invalid: "origin: message".
Error error_at(const std::string& origin, const std::string& message);

// About the bytes of memory that it takes, and the most that one rendering may come to.
size_t weight_of(const Json& value);
inline constexpr size_t kWeightOfAValue = 100;  // beside its text
inline constexpr size_t kMaxWeight = 64 << 20;
inline constexpr size_t kMaxValuesWeight = 16 << 20;  // of all that a chart is given

struct Document {
  Json value{};
  std::string origin{};  // "a/b.yaml:12"
};
// Those of a file of YAML or JSON that are not empty.
Result<std::vector<Document>> parse_documents(const std::string& path, std::string_view text);
bool is_list(const Json& object);  // with items that stand for objects
// Adds the object, or the items of a List.
Status add_object(Document document, Rendered& out);

// The name that add_object() gives a hook with only a generateName: that prefix, this mark and a number.
inline constexpr char kGeneratedHookMark[] = "hook-";
inline constexpr size_t kLongestHookPrefix = 53;  // a Job's name has at most 63 characters

const api::Resource* builtin_row(const Json& object);  // null if its kind is not built in
std::string identity_of(const Json& object);           // "Deployment.apps shop/till", in any version

// Gives objects a namespace, or takes it from them, as their kinds want it.
class Placement {
 public:
  Placement() = default;
  // `objects`: all that come together, for the kinds that they define.
  explicit Placement(const std::vector<Json>& objects);
  void place(Json& object, const std::string& target_namespace, const Cluster& cluster) const;

 private:
  std::map<std::string, bool> namespaced_;  // by "Widget.example.com"
};

// Refuses the second of two objects with one identity, and a List, in which one could hide.
class Uniqueness {
 public:
  Status add(const Json& object, const std::string& origin);

 private:
  std::map<std::string, std::string> origins_;
};

}  // namespace skerry::render
