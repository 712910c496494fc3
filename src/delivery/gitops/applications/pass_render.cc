// Decides when an Application is rendered again, and stores the result as its latest release.
#include <algorithm>

#include "delivery/gitops/applications/capabilities.h"
#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/applications/rehearsal.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "kube/health/reasons.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostNotes = 20, kLongestNote = 300;

std::set<std::string_view> manifests_of(const Release& release) {
  std::set<std::string_view> texts;
  for (const Release::Item& item : release.items) texts.insert(item.text);
  return texts;
}

bool needs_a_run(const Release::Item& item) { return !item.hooks.empty() || runs_to_completion(item.id); }

std::vector<ObjectId> added_objects(const Release& before, const Release& after) {
  std::set<std::string> had;
  for (const Release::Item& item : before.items) had.insert(item.id.key());
  std::vector<ObjectId> added;
  for (const Release::Item& item : after.items)
    if (item.hooks.empty() && !had.contains(item.id.key())) added.push_back(item.id);
  return added;
}

// Whether drift repair can lead from one to the other: no object goes, and no hook, Job or secret value changes.
bool differs_only_by_drift(const Release& before, const Release& after) {
  const auto stays = [&](const Release::Item& old) {
    const auto next = std::ranges::find(after.items, old.id.key(), [](const auto& item) { return item.id.key(); });
    if (next == after.items.end() || needs_a_run(old) || needs_a_run(*next)) return false;
    return !old.id.is("", "Secret") || json::find(old.object(), "data") == json::find(next->object(), "data");
  };
  const std::set<std::string_view> had = manifests_of(before), has = manifests_of(after);
  return had != has &&
         std::ranges::all_of(before.items, [&](const auto& old) { return has.contains(old.text) || stays(old); }) &&
         std::ranges::all_of(after.items,
                             [&](const auto& item) { return had.contains(item.text) || !needs_a_run(item); });
}

}  // namespace

// Nothing where there is an obstacle.
std::optional<Release> ApplicationPass::newest_release() {
  const std::string name = json::str(spec_, "source");
  const Json source = ready_source(name);
  const std::optional<std::string> included = source.is_null() ? std::nullopt : state_of_included();
  if (!included) return std::nullopt;
  const std::string digest = json::str(source, {"status", "digest"}) + *included,
                    revision = json::str(source, {"status", "revision"});
  status_["revision"] = revision;
  note_inputs();
  Result<Inputs> inputs = Inputs::gather(account_, application_);
  if (!inputs) {
    retry_ = !inputs.error().is(Reason::kNotFound);
    hinder("InputsNotReady", inputs.error().message, retry_);
    return std::nullopt;
  }

  Result<Release> release =
      current_ && record_.latest == record_.current ? *current_ : shared_.releases.load(self_.uid, record_.latest);
  if (release) inputs->recipe.known_manifests = release->files;
  const std::string state = tree::digest_of(digest + revision + inputs->text() + json::dump(inputs->recipe.owner));
  const std::string apis = release ? new_apis_of(*release) : "";
  const bool has_same_apis = std::exchange(memory_.new_apis.names, apis) == apis;
  const bool known = state == memory_.rendered_for && request_.empty() && has_same_apis;
  const bool holds = memory_.render_error.empty() && memory_.new_apis.error.empty()
                         ? release && memory_.rendered == record_.latest
                         : now_ < memory_.render_again;
  if (!known) memory_.renders.reset();
  if (!known || !holds) {
    memory_.revision = revision;
    release = render(*inputs, std::move(release));
    // The Source's files may be ahead of its status, and may go back before the status has told of them.
    memory_.rendered_for = memory_.revision == revision ? state : "";
    if (memory_.revision != revision) again_in(seconds(1));
    memory_.rendered = record_.latest;
    memory_.render_error = release ? "" : release.error().message;
    if (!release || !memory_.new_apis.error.empty()) memory_.render_again = now_ + memory_.renders.next();
  }
  status_["revision"] = intent_.revision = memory_.revision;
  if (release && memory_.render_error.empty()) return std::move(*release);
  again_in(memory_.render_again - now_);
  const bool waits = memory_.lacks_site_values || memory_.lacks_files;
  hinder(waits ? "SourceNotReady" : "RenderFailed", memory_.render_error, !waits);
  return std::nullopt;
}

Result<Release> ApplicationPass::render(const Inputs& inputs, Result<Release> last) {
  memory_.lacks_site_values = false;
  memory_.new_apis.objects.clear();
  memory_.new_apis.error.clear();
  // A new leader has no files yet, while the Source may still have the status that the previous one wrote.
  auto files = files_of_application(shared_.sources, self_.ns, spec_);
  memory_.lacks_files = !files && files.error().is(Reason::kNotFound);
  const source::Snapshot snapshot = TRY(std::move(files));
  memory_.revision = snapshot.revision;
  memory_.missing_submodules = tree::missing_submodules(snapshot.tree);
  if (std::ranges::any_of(snapshot.tree.files(), is_withheld))
    return render_with_site_values(inputs, snapshot.tree, std::move(last));
  return render_files(inputs, snapshot.tree, std::move(last));
}

// `last` itself, if nothing has changed that it was made of.
Result<Release> ApplicationPass::render_files(const Inputs& inputs, const tree::Tree& files, Result<Release> last) {
  const std::string source = api::make_key(self_.ns, json::str(spec_, "source"));
  const auto digest_for = [&](const Release& release) {
    return shared_.releases.digest(self_.uid + inputs.text(files, release.files));
  };
  const bool takes_new_apis =
      !memory_.new_apis.names.empty() && (request_.starts_with(kSyncRender) || request_.starts_with(kSyncOperation));
  const bool is_forced = rules_.name == "HelmRelease" && request_.starts_with(kSyncOperation);
  // As in Argo CD, the next commit syncs an Application that lacks objects.
  const std::string lacks_since = std::exchange(memory_.new_apis.revision, "");
  const bool is_due = !lacks_since.empty() && lacks_since != memory_.revision && !hub_rolls_back();
  // Not at every sync: a chart that uses the time or its revision would be upgraded, hooks and all.
  const bool afresh =
      is_due ||
      (asked_ && (record_.latest != record_.healthy || (last && last->looked_up) || takes_new_apis || is_forced));
  const bool unchanged = last && !afresh && digest_for(*last) == record_.inputs;
  // An earlier version of Skerry has not kept what Helm's record needs.
  const bool lacks_description =
      unchanged && last->helm.name.empty() && last->has_chart_files() && !last->kustomizes_charts;
  if (unchanged && !lacks_description && memory_.new_apis.names.empty()) return last;
  render::Cluster cluster;
  cluster.release_revision =
      static_cast<int>(TRY(next_helm_revision(inputs.recipe.target_namespace, inputs.recipe.release_name)));
  cluster.now = shared_.context.clock.now();
  cluster.fetch = [&](const render::Remote& remote) { return shared_.sources.fetch_remote(source, remote); };
  if (unchanged && !lacks_description) return check_new_apis(inputs, files, std::move(cluster), std::move(*last));
  std::vector<std::string> warnings;
  std::optional<Release> chosen = unchanged || afresh ? std::nullopt : release_to_roll_back_to(inputs, files);
  if (!chosen && !unchanged) chosen = render_new_installation(inputs, files, cluster, warnings);
  Result<Release> rendered =
      chosen ? Result<Release>(std::move(*chosen)) : render_release(inputs, files, std::move(cluster), warnings);
  if (lacks_description) {  // its objects stay as they are, so that no upgrade begins
    if (rendered) last->helm = std::move(rendered->helm);
    TRY(shared_.releases.save(self_.uid, *last));
    return last;
  }
  Release release = TRY(std::move(rendered));
  memory_.lacks_site_values = reads_withheld_file(release.files, files);
  if (memory_.lacks_site_values) return Error(Reason::kServiceUnavailable, kLacksSiteValues);
  show_notes(warnings);
  record_.latest = TRY(shared_.releases.save(self_.uid, release));
  record_.inputs = digest_for(release);
  memory_.rendering = Memory::Rendering::kOfThisPass;
  return release;
}

// The next call of newest_release() renders, although no input has changed.
void ApplicationPass::forget_rendering() { memory_.rendered_for = record_.inputs = ""; }

// In this pass, before the release begins: a kind or a Secret that the chart has missed may exist by now.
void ApplicationPass::render_again() {
  memory_.rendering = Memory::Rendering::kOfThisPass;
  forget_rendering();
  renders_again_ = true;
}

// The APIs that have appeared since a chart looked for them. They count only once its release is installed.
std::string ApplicationPass::new_apis_of(const Release& release) {
  const bool is_installed = record_.latest == record_.healthy && record_.latest == record_.current;
  if (release.missing_apis.empty() || !is_installed || !current_ || record_.step < current_steps().size()) return "";
  shared_.interests.note(api::make_key(self_.ns, self_.name), api::kCustomResourceDefinitions, Interests::kAny);
  return join(apis_added_since(release, shared_.context.catalog), ", ");
}

// Argo CD's self-heal applies what it can. Any other difference is only reported: an upgrade would run Jobs and hooks,
// and no revert of a commit could undo it.
Result<Release> ApplicationPass::check_new_apis(const Inputs& inputs, const tree::Tree& files, render::Cluster cluster,
                                                Release last) {
  cluster.release_revision = static_cast<int>(json::integer(last.provenance, "revision", 1));
  cluster.now = WallTime(seconds(json::integer(last.provenance, "time")));
  std::vector<std::string> notes;
  Result<Release> release = render_release(inputs, files, std::move(cluster), notes);
  if (release && rules_.name == "ArgoCD" && json::str(spec_, "drift") == "Repair" && !hub_rolls_back() &&
      differs_only_by_drift(last, *release))
    TRY(amend_release(last, release->items));
  const bool is_same = release && manifests_of(*release) == manifests_of(last);
  if (!is_same) notes.insert(notes.begin(), new_apis_note());
  if (!is_same && rules_.name == "ArgoCD") {
    if (release) memory_.new_apis.objects = added_objects(last, *release);
    else memory_.new_apis.error = release.error().message;
  }
  show_notes(notes);
  if (!is_same) return last;
  last.missing_apis = std::move(release->missing_apis);
  TRY(shared_.releases.save(self_.uid, last));
  return last;
}

std::string ApplicationPass::new_apis_note() const {
  return "the chart was rendered before " + shortened(memory_.new_apis.names, kLongestNote / 3) +
         " existed; to render it again: skerry gitops sync " + api::make_key(self_.ns, self_.name);
}

void ApplicationPass::observe_objects_of_new_apis() {
  if (!latest_) return;
  if (new_apis_of(*latest_) != memory_.new_apis.names) {
    again_in(milliseconds(1));
    if (rules_.name == "ArgoCD")
      observe_uncounted(ObjectId::of(application_), {Health::kProgressing, "its chart is being checked for new APIs"});
  } else if (!memory_.new_apis.error.empty()) {
    again_in(memory_.render_again - now_);
    observe_uncounted(ObjectId::of(application_),
                      {Health::kUnknown, "its chart fails to render with the new APIs: " + memory_.new_apis.error});
  }
  memory_.new_apis.revision.clear();
  for (const ObjectId& id : memory_.new_apis.objects) {
    if (!account_.get(id).value_or(Json()).is_null()) continue;
    memory_.new_apis.revision = memory_.revision;
    note_difference(drift_, id, "Missing");
    observe_uncounted(
        id, {Health::kMissing, "it does not exist, because " + new_apis_note(), false, health::reason::kApiAppeared});
  }
}

// Changes the installed release without beginning a run, so no hook runs. Drift repair writes the objects.
Status ApplicationPass::amend_release(Release& release, const std::vector<Release::Item>& items) {
  release.items = items;
  const std::string id = TRY(shared_.releases.save(self_.uid, release));
  for (const Release::Item& item : items)
    if (item.hooks.empty() && record_.find(item.id) == nullptr)
      record_.objects.push_back({.id = item.id, .adopted = !account_.get(item.id).value_or(Json()).is_null()});
  std::erase(record_.applied, record_.current);
  record_.latest = record_.current = record_.healthy = id;
  current_ = release;
  record_.step = current_steps().size();
  return save();
}

void ApplicationPass::show_notes(const std::vector<std::string>& notes) {
  const std::vector<std::string> before = json::strings(json::find(status_, "notes"));
  std::vector<std::string> shown, news;
  for (const std::string& whole : notes) {
    const std::string note = shortened(whole, kLongestNote);
    if (shown.size() == kMostNotes || std::ranges::count(shown, note) > 0) continue;
    shown.push_back(note);
    if (std::ranges::count(before, note) == 0) news.push_back(note);
  }
  if (!news.empty()) tell(true, "RenderWarning", join(news, "; "));
  if (shown.empty()) status_.erase("notes");
  else status_["notes"] = shown;
}

}  // namespace skerry::gitops
