#include "ops/backup/schedules/discovery.h"

#include "kube/api/site_backups.h"
#include "kube/client/controller.h"
#include "lib/base/log.h"
#include "ops/backup/schedules/namespace_backups.h"

namespace skerry::backup {
namespace {

constexpr char kDiscoveryKey[] = "discovery", kDiscoveryNamespace[] = "kube-system";
constexpr seconds kDiscoveryRetry{600};

class BackupDiscovery final : public client::AddOn, client::Reconciler {
 public:
  BackupDiscovery(client::AddOnContext& context, std::unique_ptr<Bucket> bucket, std::string folder,
                  const api::Gvr& applications)
      : client_(context.client),
        bucket_(std::move(bucket)),
        folder_(std::move(folder)),
        queue_("backup-discovery", *this, context.executor) {
    context.caches.of(applications).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr&) {
      if (!before) queue_.enqueue(kDiscoveryKey);
    });
  }

  void start() override {
    queue_.enqueue(kDiscoveryKey);
    queue_.start();
  }
  void stop() override {
    bucket_->stop();
    queue_.stop();
  }

 private:
  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    if (is_done_) return client::Outcome{};
    const Result<StoredBackups> backups = list_stored_backups(*bucket_, folder_, "");
    if (!backups) {
      LOG_WARN("backup", "cannot look for backups of this site: " << backups.error().message);
      return client::Outcome{kDiscoveryRetry};
    }
    Json patch;
    patch["data"][api::site_backups::kDiscoveryPending] = nullptr;
    for (const StoredBackup& backup : *backups) patch["data"][backup.ns] = "true";
    TRY(client_.patch(api::kConfigMaps, kDiscoveryNamespace, api::site_backups::kDiscoveredMap, api::PatchType::kMerge,
                      std::move(patch)));
    is_done_ = true;
    return client::Outcome{};
  }

  client::Client& client_;
  const std::unique_ptr<Bucket> bucket_;
  const std::string folder_;
  bool is_done_ = false;  // the reconciler's
  client::Controller queue_;
};

// Returns whether the discovery is pending.
Result<bool> begin_discovery(client::Client& client, bool is_new_site) {
  const auto stored = client.get(api::kConfigMaps, kDiscoveryNamespace, api::site_backups::kDiscoveredMap);
  if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
  if (!is_new_site)
    return stored && json::find((*stored)->json(), "data").contains(api::site_backups::kDiscoveryPending);
  // The settings may have been corrected since the last start.
  if (stored) TRY(client.remove(api::kConfigMaps, kDiscoveryNamespace, api::site_backups::kDiscoveredMap));
  Json map;
  map["metadata"]["name"] = api::site_backups::kDiscoveredMap;
  map["data"][api::site_backups::kDiscoveryPending] = "true";
  TRY(client.create(api::kConfigMaps, kDiscoveryNamespace, std::move(map)));
  return true;
}

}  // namespace

Result<std::unique_ptr<client::AddOn>> make_backup_discovery(client::AddOnContext& context,
                                                             const ScheduleSettings& settings, bool is_new_site,
                                                             const api::Gvr& applications) {
  std::unique_ptr<client::AddOn> discovery;
  const std::string site = TRY(settings.site_name(context.client));
  auto bucket = settings.open_bucket(context.clock);
  if (site.empty() || !bucket) return discovery;
  if (TRY(begin_discovery(context.client, is_new_site)))
    discovery =
        std::make_unique<BackupDiscovery>(context, std::move(*bucket), folder_of_backups(site, ""), applications);
  return discovery;
}

}  // namespace skerry::backup
