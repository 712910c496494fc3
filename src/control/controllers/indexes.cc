#include "control/controllers/indexes.h"

#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

constexpr const char* kByNode = "node";
constexpr const char* kByOwner = "owner";
constexpr const char* kByLabel = "label";

std::string no_owner_in(const std::string& ns) { return ns + "/"; }  // no uid has a '/'

}  // namespace

void index_pods_by_node(client::Cache& pods) {
  pods.add_index(kByNode, [](const api::Object& pod) -> std::vector<std::string> {
    std::string node = api::node_of_pod(pod);
    if (node.empty()) return {};
    return {std::move(node)};
  });
}

std::vector<api::ObjectPtr> pods_of_node(const client::Cache& pods, const std::string& node) {
  return pods.by_index(kByNode, node);
}

void index_by_owner(client::Cache& objects) {
  objects.add_index(kByOwner, [](const api::Object& object) -> std::vector<std::string> {
    const api::OwnerReference* owner = object.meta().controller();
    return {owner ? owner->uid : no_owner_in(object.meta().ns)};
  });
}

std::vector<api::ObjectPtr> owned_by(const client::Cache& objects, const api::Meta& owner) {
  return objects.by_index(kByOwner, owner.uid);
}

std::vector<api::ObjectPtr> orphans_in(const client::Cache& objects, const std::string& ns) {
  return objects.by_index(kByOwner, no_owner_in(ns));
}

std::vector<api::ObjectPtr> owned_or_orphaned(const client::Cache& objects, const api::Meta& owner) {
  // An object that is adopted between two lookups would be in neither, and one that is released in both. So if the
  // orphans change meanwhile, the result comes from one lookup.
  const std::vector<api::ObjectPtr> orphans = orphans_in(objects, owner.ns);
  std::vector<api::ObjectPtr> found = owned_by(objects, owner);
  if (orphans_in(objects, owner.ns) == orphans) {
    found.insert(found.end(), orphans.begin(), orphans.end());
    return found;
  }
  std::vector<api::ObjectPtr> all = objects.in_namespace(owner.ns);
  std::erase_if(all, [&](const api::ObjectPtr& object) {
    const api::OwnerReference* controller = object->meta().controller();
    return controller != nullptr && controller->uid != owner.uid;
  });
  return all;
}

std::string label_key(std::string_view ns, std::string_view label, std::string_view value) {
  std::string key;
  key.reserve(ns.size() + label.size() + value.size() + 2);
  key.append(ns).append(" ").append(label).append("=").append(value);
  return key;
}

void index_by_label(client::Cache& objects) {
  objects.add_index(kByLabel, [](const api::Object& object) {
    std::vector<std::string> keys;
    keys.reserve(object.meta().labels.size());
    for (const auto& [label, value] : object.meta().labels) keys.push_back(label_key(object.meta().ns, label, value));
    return keys;
  });
}

std::vector<api::ObjectPtr> with_label(const client::Cache& objects, const std::string& key) {
  return objects.by_index(kByLabel, key);
}

}  // namespace skerry::controllers
