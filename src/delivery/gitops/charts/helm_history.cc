#include "delivery/gitops/charts/helm_history.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostHelmRevisions = 10;  // the default of `helm upgrade --history-max`
constexpr int64_t kHighestHelmVersion = 1'000'000'000;
// Helm copies unknown labels to its next revision, so the writer's uid is followed by the version that it wrote.
constexpr char kRevisionWriterLabel[] = "skerry.io/writer", kRevisionStateLabel[] = "skerry.io/state";

bool is_helm_at_work(const std::string& status) { return status.starts_with("pending-") || status == "uninstalling"; }
bool is_live_status(const std::string& status) {
  return status == "deployed" || status == "failed" || status.starts_with("pending-");
}

}  // namespace

HelmHistory::HelmHistory(client::Client& client, std::string ns, std::string name, std::string uid)
    : client_(&client), ns_(std::move(ns)), name_(std::move(name)), uid_(std::move(uid)) {}

Result<HelmHistory> HelmHistory::read(client::Client& client, std::string ns, std::string name, std::string uid) {
  if (!is_dns_label(ns) || !is_dns_subdomain(name)) return Error(Reason::kInvalid, "the release has no valid name");
  HelmHistory history(client, std::move(ns), std::move(name), std::move(uid));
  api::Options options;
  options.label_selector = "owner=helm,name=" + history.name_;
  const api::List secrets = TRY(client.list(api::kSecrets, history.ns_, std::move(options)));
  for (const api::ObjectPtr& secret : secrets.items) history.add(secret);
  std::ranges::sort(history.entries_, {}, &Entry::version);
  return history;
}

void HelmHistory::add(const api::ObjectPtr& secret) {
  const auto label = [&](const char* key) {
    const std::string* value = api::find_label(secret->meta().labels, key);
    return value == nullptr ? std::string() : *value;
  };
  Entry entry{.version = parse_int(label("version")).value_or(0), .status = label("status"), .secret = secret};
  if (entry.version < 1 || entry.version > kHighestHelmVersion || secret->meta().name != secret_name(entry.version))
    return;
  const std::string writer = label(kRevisionWriterLabel), suffix = "." + std::to_string(entry.version);
  if (writer.ends_with(suffix)) {
    entry.writer = writer.substr(0, writer.size() - suffix.size());
    entry.state = label(kRevisionStateLabel);
  }
  entries_.push_back(std::move(entry));
}

std::string HelmHistory::secret_name(int64_t version) const {
  return "sh.helm.release.v1." + name_ + ".v" + std::to_string(version);
}

std::string HelmHistory::secret_key(int64_t version) const { return api::make_key(ns_, secret_name(version)); }

bool HelmHistory::was_installed_by_another(bool counts_failure) const {
  return !entries_.empty() && entries_.back().status != "uninstalled" &&
         std::ranges::any_of(entries_, [&](const Entry& entry) {
           if (counts_failure && entry.writer.empty() && is_live_status(entry.status)) return true;
           return entry.writer != uid_ && (entry.status == "deployed" || entry.status == "superseded");
         });
}

Result<bool> HelmHistory::is_recorded_in_config_maps() const {
  return !TRY(list_config_maps(",status=deployed")).items.empty();
}

Result<api::List> HelmHistory::list_config_maps(const std::string& more_labels) const {
  api::Options options;
  options.label_selector = "owner=helm,name=" + name_ + more_labels;
  Result<api::List> records = client_->list(api::kConfigMaps, ns_, std::move(options));
  return !records && records.error().is(Reason::kForbidden) ? api::List() : std::move(records);
}

Result<Json> HelmHistory::last_record_of_helm() const {
  const auto last =
      std::find_if(entries_.rbegin(), entries_.rend(), [&](const Entry& one) { return one.writer != uid_; });
  if (last == entries_.rend() || !last->writer.empty()) return Json();
  return decode_helm_record(base64_decode(json::str(last->secret->json(), {"data", "release"})).value_or(""));
}

bool HelmHistory::needs_revision(const Wanted& wanted) const {
  if (entries_.empty()) return true;
  const auto is_wanted = [&](const Entry& entry) { return entry.writer == uid_ && entry.state == wanted.state; };
  if (std::ranges::none_of(entries_, is_wanted)) return true;
  const Entry& last = entries_.back();
  if (is_wanted(last)) return wanted.repairs && last.status == "uninstalled";
  // Two Applications with one release name would otherwise outbid each other forever.
  if (!last.writer.empty()) return last.writer == uid_;
  return wanted.repairs && !is_helm_at_work(last.status);
}

Status HelmHistory::record(const Release& release, Wanted wanted) {
  if (needs_revision(wanted)) TRY(create(release, wanted));
  Entry& last = entries_.back();
  if (last.writer != uid_ || !is_live_status(last.status)) return {};
  TRY(set_status(last, wanted.revision.status));
  // As in Helm, it stays however many failures follow, because `helm rollback` needs it.
  int64_t last_deployed = 0;
  for (const Entry& entry : entries_)
    if (entry.status == "deployed") last_deployed = entry.version;
  for (size_t i = 0; i + 1 < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    const bool has_failed = wanted.follows_failure && i + 2 == entries_.size() && entry.writer == uid_;
    if (i + kMostHelmRevisions < entries_.size() && entry.version != last_deployed)
      TRY(client_->remove(api::kSecrets, ns_, entry.secret->meta().name));
    else if (entry.status.starts_with("pending-")) TRY(set_status(entry, "failed"));
    else if (entry.status == "deployed" && has_failed) TRY(set_status(entry, "failed"));
    else if (entry.status == "deployed" && last.status == "deployed") TRY(set_status(entry, "superseded"));
  }
  return {};
}

Status HelmHistory::create(const Release& release, Wanted& wanted) {
  HelmRevision& revision = wanted.revision;
  revision.version = std::max(revision.version, last_version() + 1);
  revision.storage_namespace = ns_;
  revision.last_deployed = format_rfc3339(wanted.now);
  revision.first_deployed = entries_.empty() ? revision.last_deployed
                                             : json::str(entries_[0].secret->json(), {"metadata", "creationTimestamp"});
  const std::string version = std::to_string(revision.version);
  Json secret;
  secret["type"] = "helm.sh/release.v1";
  secret["metadata"]["name"] = secret_name(revision.version);
  secret["metadata"]["labels"] = {{"owner", "helm"},
                                  {"name", name_},
                                  {"version", version},
                                  {"status", revision.status},
                                  {kRevisionWriterLabel, uid_ + "." + version},
                                  {kRevisionStateLabel, wanted.state}};
  secret["data"]["release"] = base64_encode(TRY(encode_helm_record(release, revision)));
  const api::ObjectPtr created = TRY(client_->create(api::kSecrets, ns_, std::move(secret)));
  entries_.push_back({revision.version, revision.status, uid_, wanted.state, created});
  return {};
}

Status HelmHistory::set_status(Entry& entry, const std::string& status) {
  if (entry.status == status) return {};
  Json secret = entry.secret->json();
  secret["metadata"]["labels"]["status"] = status;
  // Of a record that cannot be read, only the label changes.
  if (const auto text =
          helm_record_with_status(base64_decode(json::str(secret, {"data", "release"})).value_or(""), status))
    secret["data"]["release"] = base64_encode(*text);
  entry.secret = TRY(client_->update(api::kSecrets, ns_, std::move(secret)));
  entry.status = status;
  return {};
}

Status HelmHistory::remove() {
  if (entries_.empty() || entries_.back().writer != uid_) return {};
  const auto remove_record = [&](const api::Gvr& kind, const api::ObjectPtr& record) {
    const Status removed = client_->remove(kind, ns_, record->meta().name);
    // The account may have no rights on ConfigMaps, which only Helm's other driver uses.
    const bool is_excused = !removed && kind == api::kConfigMaps && removed.error().is(Reason::kForbidden);
    return removed || is_excused || removed.error().is(Reason::kNotFound) ? Status() : removed;
  };
  const api::List config_maps = TRY(list_config_maps(""));
  for (const api::ObjectPtr& record : config_maps.items) TRY(remove_record(api::kConfigMaps, record));
  for (const Entry& entry : entries_) TRY(remove_record(api::kSecrets, entry.secret));
  entries_.clear();
  return {};
}

}  // namespace skerry::gitops
