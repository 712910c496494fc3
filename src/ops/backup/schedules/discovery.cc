#include "ops/backup/schedules/discovery.h"

#include "kube/api/site_backups.h"
#include "kube/client/controller.h"
#include "lib/base/log.h"
#include "ops/backup/schedules/namespace_backups.h"

namespace skerry::backup {
namespace {

constexpr char kDiscoveryKey[] = "discovery", kDiscoveryNamespace[] = "kube-system";
constexpr seconds kDiscoveryRetry{120};

class BackupDiscovery final : public client::AddOn, client::Reconciler {
 public:
  BackupDiscovery(client::AddOnContext& context, std::unique_ptr<Repository> repository, std::string folder,
                  const api::Gvr& applications, std::function<Status(client::Client&)> start_missed_restores)
      : client_(context.client),
        repository_(std::move(repository)),
        folder_(std::move(folder)),
        start_missed_restores_(std::move(start_missed_restores)),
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
    repository_->stop();
    queue_.stop();
  }

 private:
  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    if (is_done_) return client::Outcome{};
    const Result<StoredBackups> backups = list_stored_backups(*repository_, folder_, "");
    if (!backups) {
      LOG_WARN("backup", "cannot look for backups of this site: " << backups.error().message);
      delay_ = std::min(2 * delay_, kDiscoveryRetry);  // A backup peer joins only after the server has started.
      return client::Outcome{delay_};
    }
    Json found = Json::object();
    for (const StoredBackup& backup : *backups) found[backup.ns] = "true";
    TRY(publish(found));
    TRY(start_missed_restores_(client_));
    TRY(publish(Json{{api::site_backups::kDiscoveryPending, nullptr}}));
    is_done_ = true;
    return client::Outcome{};
  }

  // A user who has deleted the ConfigMap wants no restores.
  Status publish(const Json& data) {
    const auto patched = client_.patch(api::kConfigMaps, kDiscoveryNamespace, api::site_backups::kDiscoveredMap,
                                       api::PatchType::kMerge, Json{{"data", data}});
    return patched || patched.error().is(Reason::kNotFound) ? Status() : patched.error();
  }

  client::Client& client_;
  const std::unique_ptr<Repository> repository_;
  const std::string folder_;
  const std::function<Status(client::Client&)> start_missed_restores_;
  bool is_done_ = false;  // the reconciler's
  seconds delay_{1};      // likewise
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
  map["metadata"]["labels"]["skerry.io/restore-state"] = "true";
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
  auto repository = settings.open_repository(context.clock);
  if (site.empty() || !repository) return discovery;
  if (TRY(begin_discovery(context.client, is_new_site)))
    discovery = std::make_unique<BackupDiscovery>(context, std::move(*repository), folder_of_backups(site, ""),
                                                  applications, settings.start_missed_restores);
  return discovery;
}

}  // namespace skerry::backup
