#include "delivery/gitops/applications/settings_check.h"

#include <algorithm>

#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/argo/project.h"
#include "delivery/gitops/sources/source_rules.h"
#include "kube/api/pod.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostCheckedApplications = 64;

std::string commit_of_source(const Json& source) {
  const std::string revision = json::str(source, {"status", "revision"});
  return revision.substr(revision.rfind(':') + 1);
}

PendingSettings::State state_of_applier(const Json& applier) {
  const std::string phase = json::str(applier, {"status", "phase"});
  if (phase == "Suspended") return PendingSettings::kNone;
  if (phase == "Progressing" || json::str(api::find_condition(applier, "Ready"), "reason") == "HookRunning")
    return PendingSettings::kApplying;
  const bool is_held = json::str(applier, {"status", "pruneToken"}).starts_with(kSettingsToken);
  return phase == "Waiting" && !is_held ? PendingSettings::kExpected : PendingSettings::kStalled;
}

}  // namespace

Result<PendingSettings> SettingsCheck::run(const Intent& read) {
  if (context_.sources.hub_link().is_installing())
    return PendingSettings{PendingSettings::kExpected, "the site is installing a revision"};
  TRY(check_settings(application_));
  TRY(check_inputs(self_, read));
  if (pending_.state == PendingSettings::kStalled && !shares_commits_) return PendingSettings();
  return pending_;
}

void SettingsCheck::note(PendingSettings::State state, std::string message, std::string awaited) {
  if (state > pending_.state) pending_ = {state, std::move(message), std::move(awaited)};
}

Status SettingsCheck::check_settings(const Json& application) {
  const std::string key = ObjectId::of(application).key();
  if (visited_.size() == kMostCheckedApplications || !visited_.insert(key).second) return {};
  const std::vector<ObjectId> settings = TRY(context_.parents.settings_of(application));
  std::set<std::string> appliers{key, self_.key()};
  for (const ObjectId& id : settings) {
    const Json applier = TRY(context_.parents.applier_of(id));
    if (applier.is_null() || !appliers.insert(ObjectId::of(applier).key()).second) continue;
    TRY(compare_sources(applier, settings));
    TRY(check_settings(applier));
    TRY(check_applier(applier, settings));
  }
  for (const ObjectId& id : settings)
    if (id.api_version != "v1") TRY(check_translation(id));
  return {};
}

Status SettingsCheck::check_applier(const Json& applier, const std::vector<ObjectId>& settings) {
  const ObjectId id = ObjectId::of(applier);
  const Intent intent = context_.intents.of(id);
  TRY(check_inputs(id, intent));
  const auto setting = std::ranges::find_if(settings, [&](const ObjectId& one) {
    return intent.unapplied.contains(one.key()) || intent.dropped.contains(one.key());
  });
  if (setting == settings.end()) return {};
  const Json newer = TRY(context_.account.neighbour(id));  // The status must not be older than the intent.
  const PendingSettings::State state = state_of_applier(newer);
  if (state != PendingSettings::kStalled && context_.intents.waits_for(id, self_)) return {};
  note(state, "the " + id.text() + " has not applied its change to the " + setting->text(), id.key());
  return {};
}

Status SettingsCheck::check_translation(const ObjectId& id) {
  const Json live = TRY(context_.account.neighbour(id));
  if (live.is_null()) return {};
  const std::optional<Translator::Unsettled> unsettled = context_.translator.unsettled_object(live);
  if (is_being_deleted(live)) note(PendingSettings::kExpected, "the " + id.text() + " is being deleted");
  else if (unsettled && unsettled->failed)
    note(PendingSettings::kStalled, "the " + id.text() + " cannot be translated");
  else if (unsettled || (id.is("helm.cattle.io", "HelmChart") && !has_observed_spec(live)))
    note(PendingSettings::kExpected, "the " + id.text() + " has not been read yet");
  return {};
}

// Whether an Application has read its newest spec, values and files.
Status SettingsCheck::check_inputs(const ObjectId& id, const Intent& read) {
  const Json live = TRY(context_.account.neighbour(id));
  if (live.is_null() || is_being_deleted(live)) return {};
  bool is_outdated = read.doubt_is_brief || read.uid != json::str(live, {"metadata", "uid"}) ||
                     read.generation != json::integer(live, {"metadata", "generation"});
  for (const std::string& name : source_names_of(live)) {
    const Json source = TRY(context_.account.neighbour(sources_gvr(), name, id.ns));
    if (source.is_null()) continue;
    const std::string key = api::make_key(id.ns, name);
    const auto pin = context_.sources.hub_link().pinned(key, origin_of_source(json::find(source, "spec")));
    if (!json::boolean(source, {"spec", "suspend"}))
      is_outdated |=
          !has_observed_spec(source) || (pin && pin->tree.digest() != json::str(source, {"status", "digest"}));
    if (name != read.source) continue;
    const Result<source::Snapshot> files = context_.sources.current(key);
    is_outdated |= has_newer_inputs(read, source, files ? &*files : nullptr, context_.client);
  }
  if (is_outdated) note(PendingSettings::kExpected, "the " + id.text() + " has not read its newest files and values");
  return {};
}

// Two Sources of one repository are polled at different times, so either may be behind.
Status SettingsCheck::compare_sources(const Json& applier, const std::vector<ObjectId>& settings) {
  const std::string ns = ObjectId::of(applier).ns;
  const Json theirs = TRY(context_.account.neighbour(sources_gvr(), json::str(applier, {"spec", "source"}), ns));
  const auto url_of = [](const Json& source) { return comparable_url(json::str(source, {"spec", "git", "url"})); };
  for (const std::string& name : source_names_of(application_)) {
    const Json ours = TRY(context_.account.neighbour(sources_gvr(), name));
    const bool is_pinned = context_.sources.has_pin(ours);
    const bool is_same_commit = commit_of_source(ours) == commit_of_source(theirs);
    const bool is_same_repository = !url_of(ours).empty() && url_of(ours) == url_of(theirs);
    shares_commits_ |= is_same_commit || is_same_repository || (is_pinned && !url_of(ours).empty());
    if (is_pinned || is_same_commit || !is_same_repository) continue;
    // The mark on an object proves nothing, because a tenant can write any.
    Record record = Record::from_status(json::find(applier, "status"));
    if (std::ranges::none_of(settings, [&](const ObjectId& id) { return record.find(id) != nullptr; })) continue;
    const std::string request =
        "compare-" + tree::digest_of(commit_of_source(ours) + commit_of_source(theirs)).substr(0, 12);
    const bool is_new = fetches_.insert(request).second;
    for (const Json* source : {&ours, &theirs}) TRY(fetch_again(*source, request, is_new));
  }
  return {};
}

Status SettingsCheck::fetch_again(const Json& source, const std::string& request, bool is_new) {
  if (json::boolean(source, {"spec", "suspend"}) || !api::condition_is_true(source, "Ready")) return {};
  const ObjectId id = ObjectId::of(source);
  const std::string requested = annotation_in(source, kSyncRequested);
  if (requested.empty() || requested == json::str(source, {"status", "lastHandledSync"})) {
    if (!is_new || requested == request) return {};
    Json patch;
    patch["metadata"]["annotations"][kSyncRequested] = request;
    TRY(context_.client.patch(sources_gvr(), id.ns, id.name, api::PatchType::kMerge, std::move(patch)));
  }
  note(PendingSettings::kExpected, "the " + id.text() + " is being fetched");
  return {};
}

}  // namespace skerry::gitops
