#include "control/controllers/indexes.h"

#include "kube/api/pod.h"

namespace skerry::controllers {
namespace {

constexpr const char* kByNode = "node";
constexpr const char* kByOwner = "owner";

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

}  // namespace skerry::controllers
