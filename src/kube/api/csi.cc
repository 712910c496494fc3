#include "kube/api/csi.h"

#include "kube/api/corev1.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::api {
namespace {
constexpr std::string_view kCsiVolumePrefix = "kubernetes.io/csi/";
}  // namespace

std::string CsiVolume::name() const { return std::string(kCsiVolumePrefix) + driver + "^" + handle; }

CsiVolume CsiVolume::named(std::string_view name) {
  if (!name.starts_with(kCsiVolumePrefix)) return {};
  name.remove_prefix(kCsiVolumePrefix.size());
  const size_t mark = name.find('^');
  if (mark == name.npos) return {};
  return {std::string(name.substr(0, mark)), std::string(name.substr(mark + 1))};
}

std::string CsiVolume::attachment(const std::string& node) const {
  return "csi-" + crypt::sha256_hex(handle + driver + node);
}

NodeVolumes volumes_of_node(const Object* node) {
  NodeVolumes volumes;
  if (!node) return volumes;
  const corev1::NodeStatus status = corev1::Node(*node).status();
  for (const auto& entry : status.volumes_attached()) volumes.attached.insert(entry.name());
  for (const auto& name : status.volumes_in_use()) volumes.in_use.insert(name);
  return volumes;
}

}  // namespace skerry::api
