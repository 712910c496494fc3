#include "ops/migrate/assess_host.h"

#include "lib/base/strings.h"

namespace skerry::migrate {
namespace {

std::string in_mebibytes(uint64_t bytes) {
  constexpr uint64_t kMebibyte = 1 << 20;
  return std::to_string((bytes + kMebibyte / 2) / kMebibyte) + " MiB";
}

void assess_settings(const HostSettings& settings, Findings& findings) {
  for (const auto& [path, why] : settings.unread) findings.push_back({Verdict::kNotChecked, "Settings", path, why});
  for (const std::string& text : settings.ignored)
    findings.push_back({Verdict::kDiffers, "Settings", "settings", text});
  for (const std::string& text : settings.refused)
    findings.push_back({Verdict::kBlocker, "Settings", "settings", text});
  if (settings.unread.empty() && settings.refused.empty())
    findings.push_back({Verdict::kWorks, "Settings", join(settings.sources, ", "), "Skerry accepts these settings."});
}

void assess_layout(const HostFacts& host, Findings& findings) {
  for (const auto& [path, why] : host.unread) findings.push_back({Verdict::kNotChecked, "Layout", path, why});
  // Settings that were not read may explain a missing file.
  const Verdict if_missing = host.settings.unread.empty() ? Verdict::kBlocker : Verdict::kNotChecked;
  for (const std::string& path : host.missing_files)
    findings.push_back({if_missing, "Layout", path, "The file is missing, so the layout of k3s's data is unknown."});
  for (const std::string& path : host.ca_bundles)
    findings.push_back({Verdict::kDiffers, "CAChain", path,
                        "Skerry accepts only client certificates that the file's first CA has signed."});
  if (host.unread.empty() && host.missing_files.empty())
    findings.push_back({Verdict::kWorks, "Layout", host.settings.k3s_dir, "The data directory has a known layout."});
}

void assess_datastore(Datastore datastore, Findings& findings) {
  if (datastore == Datastore::kNone) return;
  const char* name = datastore == Datastore::kSqlite     ? "SQLite"
                     : datastore == Datastore::kExternal ? "external datastore"
                                                         : "embedded etcd";
  findings.push_back(
      {Verdict::kReplaced, "Datastore", name, "Skerry has its own datastore, and does not open that of k3s."});
}

// k3s's data stays, so both copies must fit. A tenth of the disk is kept free, because a full node evicts pods.
Finding assess_disk(const HostFacts& host) {
  const std::string& directory = host.settings.skerry_dir;
  const auto unknown = [&](const Error& error) {
    return Finding{Verdict::kNotChecked, "DiskSpace", directory,
                   "The disk space could not be checked: " + error.message};
  };
  if (!host.disk) return unknown(host.disk.error());
  const uint64_t images = host.image_bytes.value_or(0), datastore = host.datastore_bytes.value_or(0);
  const uint64_t reserve = host.disk->total / 10;
  const bool fits = images + datastore + reserve <= host.disk->available;
  if (fits && !host.image_bytes) return unknown(host.image_bytes.error());
  if (fits && !host.datastore_bytes) return unknown(host.datastore_bytes.error());
  return {fits ? Verdict::kWorks : Verdict::kBlocker, "DiskSpace", directory,
          "Skerry needs about " + in_mebibytes(images) + " for images, " + in_mebibytes(datastore) +
              " for the datastore and " + in_mebibytes(reserve) + " in reserve. The disk has " +
              in_mebibytes(host.disk->available) + " free."};
}

void assess_node_names(const std::string& own_name, const ClusterFacts& cluster, Findings& findings) {
  for (const api::ObjectPtr& node : cluster.objects(api::kNodes))
    if (node->key() != own_name)
      findings.push_back({Verdict::kNotChecked, "OtherHost", subject_of(api::kNodes, node->key()),
                          "A node's settings, files and disk space are checked only on its own host."});
  if (!own_name.empty() && cluster.is_complete(api::kNodes) && cluster.find(api::kNodes, own_name).is_null())
    findings.push_back({Verdict::kBlocker, "NodeName", own_name,
                        "Skerry would give this host a node name that the cluster does not have. Either the node would "
                        "be renamed and lose its volumes, or the kubeconfig is for another cluster."});
}

}  // namespace

Findings assess_host(const HostFacts& host, const ClusterFacts& cluster) {
  Findings findings;
  assess_node_names(host.error.empty() ? host.settings.node_name : "", cluster, findings);
  if (!host.error.empty()) {
    findings.push_back(
        {Verdict::kNotChecked, "Unreadable", "this host", "k3s's data directory could not be read: " + host.error});
    return findings;
  }
  assess_settings(host.settings, findings);
  assess_layout(host, findings);
  assess_datastore(host.datastore, findings);
  findings.push_back(assess_disk(host));
  return findings;
}

}  // namespace skerry::migrate
