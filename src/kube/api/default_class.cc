#include "kube/api/default_class.h"

#include <algorithm>

namespace skerry::api {
namespace {

std::string newest_marked(std::span<const ObjectPtr> classes, std::initializer_list<std::string_view> marks) {
  std::string name, created;
  for (const auto& object : classes) {
    const Json value = object->json();
    const Json& annotations = json::find(value, {"metadata", "annotations"});
    if (std::none_of(marks.begin(), marks.end(), [&](auto mark) { return json::str(annotations, mark) == "true"; }))
      continue;
    const std::string since = json::str(value, {"metadata", "creationTimestamp"});
    if (!name.empty() && (since < created || (since == created && object->meta().name > name))) continue;
    name = object->meta().name;
    created = since;
  }
  return name;
}

}  // namespace

std::string default_storage_class(std::span<const ObjectPtr> classes) {
  return newest_marked(
      classes, {"storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"});
}

std::string default_ingress_class(std::span<const ObjectPtr> classes) {
  return newest_marked(classes, {"ingressclass.kubernetes.io/is-default-class"});
}

}  // namespace skerry::api
