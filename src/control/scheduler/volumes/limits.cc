#include <map>
#include <set>

#include "control/scheduler/volumes/storage_extension.h"
#include "control/scheduler/volumes/volumes.h"

namespace skerry::scheduler {
namespace {

class NodeVolumeLimits final : public StorageExtension {
 public:
  explicit NodeVolumeLimits(const ExtensionParts& parts) : StorageExtension(parts) {
    attachments_.add_index(kByNode, [](const api::Object& attachment) -> std::vector<std::string> {
      return {json::str(attachment.json(), {"spec", "nodeName"})};
    });
  }
  std::string_view name() const override { return "NodeVolumeLimits"; }

  Result<std::unique_ptr<Needs>> prepare(const PodView& pod, const api::ParsedObject&, const Snapshot&) override {
    ByDriver wanted;
    add_pod(pod.key, wanted);
    if (wanted.empty()) return nullptr;
    return std::make_unique<NodeCheck>([this, wanted](const NodeInfo& node) {
      return exceeds(wanted, node) ? "node(s) exceed max volume count" : nullptr;
    });
  }

 private:
  static constexpr const char* kByNode = "attached-to";
  // The handles of volumes; for one that is still to be made, its claim's uid.
  using ByDriver = std::map<std::string, std::set<std::string>>;

  bool exceeds(const ByDriver& wanted, const NodeInfo& node) const {
    const api::ObjectPtr found = csi_nodes_.get(node.node->name);
    const Json csi_node = found ? found->json() : Json();
    for (const Json& driver : json::list_of(json::find(csi_node, "spec"), "drivers")) {
      const auto more = wanted.find(json::str(driver, "name"));
      const int64_t most = json::integer(driver, {"allocatable", "count"}, -1);
      if (more == wanted.end() || most < 0) continue;
      std::set<std::string> all = volumes_on(node)[more->first];
      const size_t before = all.size();
      all.insert(more->second.begin(), more->second.end());
      if (all.size() > before && std::ssize(all) > most) return true;
    }
    return false;
  }

  ByDriver volumes_on(const NodeInfo& node) const {
    ByDriver there;
    for (const auto& [key, view] : node.pods) add_pod(view->key, there);
    for (const auto& attachment : attachments_.by_index(kByNode, node.node->name))
      add_volume(json::str(attachment->json(), {"spec", "source", "persistentVolumeName"}), there);
    return there;
  }

  void add_pod(const std::string& pod_key, ByDriver& to) const {
    for (const std::string& key : claim_keys(pod_key)) {
      const api::ObjectPtr object = claims_.get(key);
      if (!object) continue;
      const api::storage::Claim claim(object);
      if (add_volume(claim.volume, to)) continue;
      if (auto of_class = classes_.get(claim.terms.storage_class))
        to[api::storage::Class(*of_class).provisioner].insert(claim.meta().uid);
    }
  }

  // False: there is no such volume.
  bool add_volume(const std::string& name, ByDriver& to) const {
    const api::ObjectPtr object = volumes_.get(name);
    if (!object) return false;
    if (const api::storage::Volume volume(object); !volume.csi_driver.empty())
      to[volume.csi_driver].insert(volume.csi_handle);
    return true;
  }

  client::Cache& volumes_ = follow(api::kPersistentVolumes);
  client::Cache& classes_ = follow(api::storage::kClasses);
  client::Cache& csi_nodes_ = follow(api::storage::kCsiNodes);
  client::Cache& attachments_ = follow(api::storage::kAttachments);
};

}  // namespace

std::unique_ptr<Extension> make_volume_limits(const ExtensionParts& parts) {
  return std::make_unique<NodeVolumeLimits>(parts);
}

}  // namespace skerry::scheduler
