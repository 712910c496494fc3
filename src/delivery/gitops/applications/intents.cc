#include "delivery/gitops/applications/intents.h"

#include <algorithm>
#include <cctype>

#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "delivery/gitops/own/manifest_names.h"
#include "delivery/gitops/translate/generated.h"
#include "kube/api/pod.h"

namespace skerry::gitops {
namespace {

constexpr seconds kSurveyLifetime{20};
constexpr size_t kLargestSearchedFile = 1 << 20;

std::string undecided_text(const std::string& application, const std::string& why) {
  return "the Application " + application + " " + why;
}

std::string ready_field(const Json& object, const char* field) {
  return json::str(api::find_condition(object, "Ready"), field);
}

// Whether it holds the one revision that its spec allows, so that a fetch could bring nothing new.
bool holds_pinned_revision(const Json& source) {
  const Json& spec = json::find(source, "spec");
  const std::string revision = json::str(source, {"status", "revision"});
  for (const std::string& pin :
       {json::str(spec, {"git", "commit"}), json::str(spec, {"oci", "digest"}), json::str(spec, {"archive", "digest"})})
    if (!pin.empty() && revision.ends_with(pin)) return true;
  return revision.starts_with(json::str(spec, {"chart", "version"}) + "@");
}

// The same for Sources that fetch the same thing; empty for a supplied one.
std::string origin_text(const Json& source) {
  for (const char* kind : {"git", "oci", "archive", "chart"})
    if (Json origin = json::find(source, {"spec", kind}); origin.is_object()) {
      origin.erase("verify");
      return kind + json::dump(origin);
    }
  return "";
}

// The same for "main@sha1:COMMIT" and for "COMMIT/PACKAGE", as a hub names the files of its own repository.
std::string short_commit(const std::string& revision) { return revision.substr(revision.rfind(':') + 1, 12); }

bool mentions_name(std::string_view text, std::string_view name) {
  const auto continues = [&](size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at]));
  };
  for (size_t at = text.find(name); at != text.npos; at = text.find(name, at + 1))
    if ((at == 0 || !continues(at - 1)) && !continues(at + name.size())) return true;
  return false;
}

// The text in which a malformed manifest would name its objects. Nothing if it could want objects without naming them.
std::optional<std::string> searchable_text(const tree::Tree& files, const std::string& path) {
  const tree::File* file = files.find(path);
  if (file == nullptr || file->size > kLargestSearchedFile) return std::nullopt;
  Result<std::string> text = files.read(path);
  if (!text) return std::nullopt;
  std::erase(*text, '\0');  // names are ASCII, also in UTF-16
  for (const char* indirect : {"HelmChart", "HelmChartConfig", "Application", "ENC"})
    if (mentions_name(*text, indirect)) return std::nullopt;
  return std::move(*text);
}

// A HelmRelease that was suspended before its first install. Flux would not even fetch its chart, which may be gone.
bool is_parked_release(const api::Object& stored) {
  const Json application = stored.json();
  const Json& spec = json::find(application, "spec");
  return spec.contains("flux") && json::str(spec, "format") == "Helm" && json::boolean(spec, "suspend") &&
         json::find(application, {"status", "objects"}).empty();
}

std::string child_key(const char* api_version, const char* kind, const std::string& ns, const std::string& name) {
  return ObjectId{api_version, kind, ns, name}.key();
}

}  // namespace

std::vector<std::string> containers_of(const ObjectId& id) {
  return {"namespace " + id.ns, "kind " + std::string(api::split_api_version(id.api_version).first) + "/" + id.kind};
}

std::string container_name(const Json& object) {
  const ObjectId id = ObjectId::of(object);
  if (!id.is_foundation()) return "";
  if (id.is("", "Namespace")) return "namespace " + id.name;
  return "kind " + json::str(object, {"spec", "group"}) + "/" + json::str(object, {"spec", "names", "kind"});
}

const api::Gvr& gvr_of_input(const Intent::Input& input) {
  static const api::Gvr kSources = sources_gvr();
  if (input.kind == "Source") return kSources;
  return input.kind == "Secret" ? api::kSecrets : api::kConfigMaps;
}

bool has_newer_inputs(const Intent& intent, const Json& source, const source::Snapshot* files, client::Client& client) {
  if (intent.revision.empty()) return false;
  if (files != nullptr && files->revision != intent.revision) return true;
  if (!json::boolean(source, {"spec", "suspend"}) &&
      !intent.revision.ends_with(annotation_in(source, kExpectedRevision)))
    return true;
  return std::ranges::any_of(intent.inputs, [&](const Intent::Input& input) {
    const auto live =
        client.get(gvr_of_input(input), input.ns.empty() ? ObjectId::of(source).ns : input.ns, input.name);
    return input.version != (live ? std::to_string((*live)->meta().revision) : "");
  });
}

// Compares the intents of a namespace with the Applications, Sources and HelmCharts that it has. They are listed and
// not taken from caches: whoever wrote one of them before the question was asked must be seen.
class Intents::Survey {
 public:
  Survey(Intents& all, std::string ns, Namespace& space) : all_(all), ns_(std::move(ns)), space_(space) {}

  Status run() {
    client::Client& client = all_.context_.client;
    // First: what has been translated by then is among the Applications.
    const std::vector<Translator::Unsettled> unsettled = TRY(all_.translator_.unsettled(ns_));
    const api::List sources = TRY(client.list(sources_gvr(), ns_));
    const api::List charts = all_.serves_charts_ ? TRY(client.list(helm_charts_gvr(), ns_)) : api::List();
    const api::List applications = TRY(client.list(applications_gvr(), ns_));
    for (const api::ObjectPtr& source : sources.items) read_source(*source);
    find_dropped(applications.items);
    for (const api::ObjectPtr& application : applications.items) see_application(*application);
    for (const auto& [name, source] : sources_) see_source(name, source);
    for (const api::ObjectPtr& chart : charts.items) see_chart(*chart);
    for (const Translator::Unsettled& object : unsettled) see_foreign(object);
    std::stable_partition(doubts_.begin(), doubts_.end(), [](const Doubt& doubt) { return doubt.brief; });
    space_.doubts = std::move(doubts_);
    space_.dropped = std::move(dropped_);
    space_.surveyed = all_.context_.clock.mono();
    return {};
  }

 private:
  struct SourceState {
    Json object{};
    std::optional<source::Snapshot> files{};
    size_t followers = 0;
    std::set<std::string> paths{};  // of its followers
    std::string needed_by{};        // a follower that stays
  };

  void read_source(const api::Object& object) {
    SourceState& source = sources_[object.meta().name];
    source.object = object.json();
    if (auto files = all_.sources_.current(object.key())) source.files = std::move(*files);
  }

  // An Application that its owner is about to remove usually has lost its files too. It must not hold up that removal.
  void find_dropped(const std::vector<api::ObjectPtr>& applications) {
    std::multimap<std::string, std::string> names;  // by the key under which an owner has it
    for (const api::ObjectPtr& application : applications) {
      const api::Meta& meta = application->meta();
      if (meta.deleting) dropped_.insert(meta.name);  // its owner has already forgotten it
      names.emplace(child_key("skerry.io/v1", "Application", ns_, meta.name), meta.name);
      if (const api::OwnerReference* owner = meta.controller(); owner != nullptr && owner->kind == "HelmChart")
        names.emplace(child_key("helm.cattle.io/v1", "HelmChart", ns_, owner->name), meta.name);
      if (api::find_label(meta.labels, kTranslatorLabel) != nullptr)
        names.emplace(annotation_in(application->json(), kTranslatedFrom), meta.name);
    }
    std::vector<std::string> next;
    for (const auto& [name, intent] : space_.intents)
      for (const std::string& key : intent.dropped)
        if (const auto heir = space_.wanted.lower_bound({key, ""});
            heir == space_.wanted.end() || heir->first != key || heir->second == name)
          next.push_back(key);
    while (!next.empty()) {
      const std::string key = std::move(next.back());
      next.pop_back();
      if (!dropped_keys_.insert(key).second) continue;
      for (auto [it, end] = names.equal_range(key); it != end; ++it) {
        dropped_.insert(it->second);
        if (const auto child = space_.intents.find(it->second); child != space_.intents.end())
          next.insert(next.end(), child->second.children.begin(), child->second.children.end());
      }
    }
  }

  bool is_outdated(const Intent& intent, const api::Meta& meta, const SourceState* source) {
    if (intent.uid != meta.uid || intent.generation != meta.generation) return true;
    return source != nullptr &&
           has_newer_inputs(intent, source->object, source->files ? &*source->files : nullptr, all_.context_.client);
  }

  void see_application(const api::Object& application) {
    const api::Meta& meta = application.meta();
    const auto known = space_.intents.find(meta.name);
    if (known == space_.intents.end()) {
      if (!meta.deleting) space_.outdated[meta.name] = "";
      return;
    }
    const Intent& intent = known->second;
    const auto found = sources_.find(intent.source);
    SourceState* source = found == sources_.end() ? nullptr : &found->second;
    if (source != nullptr) ++source->followers;
    if (meta.deleting) return;
    if (source != nullptr && intent.source == kManifests)
      source->paths.insert(json::str(application.json(), {"spec", "path"}));
    const bool dropped = dropped_.contains(meta.name);
    if (is_outdated(intent, meta, source) || ((intent.doubt_is_brief || intent.expects_settings) && !dropped)) {
      space_.outdated[meta.name] = intent.source;
      return;
    }
    if (dropped || ((source == nullptr || !source->files) && is_parked_release(application))) return;
    if (source != nullptr) source->needed_by = meta.name;
    for (const Intent::Input& input : intent.inputs)
      if (const auto included = sources_.find(input.name); input.kind == "Source" && included != sources_.end()) {
        ++included->second.followers;
        included->second.needed_by = meta.name;
      }
    if (!intent.left_out.empty())
      doubts_.push_back(
          {.text = undecided_text(meta.name, "lacks the submodule " + intent.left_out), .is_about_data = true});
    if (intent.doubt.empty()) return;
    Doubt doubt{.text = undecided_text(meta.name, intent.doubt), .application = meta.name};
    if (!intent.broken_file.empty() && source != nullptr && source->files)
      doubt.file = searchable_text(source->files->tree, intent.broken_file);
    doubts_.push_back(std::move(doubt));
  }

  void see_source(const std::string& name, const SourceState& source) {
    const Json& object = source.object;
    if (source.followers == 0 && !annotation_in(object, kExpectedRevision).empty())
      doubts_.push_back({.text = "the Source " + name + " has no Application yet", .brief = true});
    if (ns_ == kAdministratorsNamespace && name == kManifests && !annotation_in(object, kManifestLabel).empty())
      see_manifests(source);
    if (source.needed_by.empty() || holds_pinned_revision(object)) return;

    // Those that follow the same Source have the same files, however old these are.
    const auto doubt = [&](const std::string& why, bool brief) {
      doubts_.push_back({.text = undecided_text(source.needed_by, "follows the Source " + name + ", which " + why),
                         .brief = brief,
                         .source = name});
    };
    if (json::boolean(object, {"spec", "suspend"})) return doubt("is suspended", false);
    if (annotation_in(object, kSyncRequested) != json::str(object, {"status", "lastHandledSync"}) ||
        json::integer(object, {"metadata", "generation"}) != json::integer(object, {"status", "observedGeneration"}))
      return doubt("is being fetched", true);
    if (ready_field(object, "status") == "False" || !source.files) return doubt("is failing", false);
    if (json::str(object, {"status", "fetchedBy"}) == "hub" && !all_.sources_.is_up_to_date(object))
      return doubt("is being fetched", true);
    if (const std::string origin = origin_text(object); !origin.empty() && revisions_of(origin).size() > 1)
      doubt("is at another revision than a Source of the same origin", false);
  }

  const std::set<std::string>& revisions_of(const std::string& origin) {
    if (revisions_.empty())
      for (const auto& [name, source] : sources_)
        if (source.files && source.followers > 0)
          revisions_[origin_text(source.object)].insert(short_commit(source.files->revision));
    return revisions_[origin];
  }

  void see_manifests(const SourceState& source) {
    if (const std::string open = annotation_in(source.object, kOpenManifest); !open.empty())
      doubts_.push_back({.text = "the manifest " + open + " is being written"});
    if (!source.files) return;
    for (const tree::File& file : source.files->tree.files())
      if (!source.paths.contains(file.path))
        return doubts_.push_back({.text = "the manifest " + file.path + " has no Application yet", .brief = true});
  }

  void see_chart(const api::Object& object) {
    const api::Meta& meta = object.meta();
    if (meta.deleting || dropped_keys_.contains(child_key("helm.cattle.io/v1", "HelmChart", ns_, meta.name))) return;
    const Json chart = object.json();
    if (json::integer(chart, {"status", "observedGeneration"}) != meta.generation)
      return doubts_.push_back({.text = "the HelmChart " + meta.name + " has not been read yet", .brief = true});
    // With these reasons it repeats what its Application reports, and that has an intent of its own.
    const std::string reason = ready_field(chart, "reason");
    for (const char* repeated : {"InputsNotReady", "RenderFailed", "DryRunFailed", "HealthCheckFailed", "RolledBack"})
      if (reason == repeated) return;
    if (api::condition_is_true(chart, "Failed"))
      doubts_.push_back({.text = "the HelmChart " + meta.name + " has failed"});
  }

  void see_foreign(const Translator::Unsettled& object) {
    if (dropped_keys_.contains(object.id.key())) return;
    const char* why = object.failed ? " cannot be translated" : " has not been read yet";
    doubts_.push_back({.text = "the " + object.id.text() + why, .brief = !object.failed});
  }

  Intents& all_;
  const std::string ns_;
  Namespace& space_;
  std::map<std::string, SourceState> sources_;
  std::map<std::string, std::set<std::string>> revisions_;  // by origin_text()
  std::set<std::string> dropped_keys_, dropped_;            // of children; names of Applications
  std::vector<Doubt> doubts_;
};

Intents::Intents(client::AddOnContext& context, Sources& sources, Translator& translator, Wake wake)
    : context_(context),
      sources_(sources),
      translator_(translator),
      wake_(std::move(wake)),
      serves_charts_(std::ranges::count(context.kinds, helm_charts_gvr()) > 0) {
  translator.on_change([this] {
    std::lock_guard lock(mutex_);
    for (auto& [name, space] : namespaces_) invalidate(space);
  });
  sources.on_change([this](const std::string& key) { source_changed(key); });
  context.caches.of(sources_gvr()).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    source_changed((after ? after : before)->key());
  });
  const auto changed = [this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    std::lock_guard lock(mutex_);
    if (const auto space = namespaces_.find((after ? after : before)->meta().ns); space != namespaces_.end())
      invalidate(space->second);
  };
  if (serves_charts_) context.caches.of(helm_charts_gvr()).add_handler(changed);
  context.caches.of(applications_gvr())
      .add_handler([changed](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        if (!before || !after || before->meta().generation != after->meta().generation) changed(before, after);
      });
}

void Intents::source_changed(const std::string& key) {
  const std::pair<std::string, std::string> source = api::split_key(key);
  std::lock_guard lock(mutex_);
  const auto space = namespaces_.find(source.first);
  if (space == namespaces_.end()) return;
  std::erase_if(space->second.outdated, [&](const auto& entry) { return entry.second == source.second; });
  invalidate(space->second);
}

// Waking everybody each time one more Application has read its files would be quadratic.
void Intents::invalidate(Namespace& space) {
  space.doubts.reset();
  if (!space.outdated.empty()) return;
  for (const std::string& application : std::exchange(space.waiting, {})) wake_(application);
}

void Intents::index(const std::string& application, const Intent& intent, bool add) {
  const auto [ns, name] = api::split_key(application);
  auto& wanted = namespaces_[ns].wanted;
  for (const std::string& key : intent.wanted) {
    if (add) wanted.emplace(key, name);
    else wanted.erase({key, name});
  }
  for (const std::string& container : intent.containers) {
    if (add) containers_.emplace(container, application);
    else containers_.erase({container, application});
  }
}

void Intents::publish(const std::string& application, std::optional<Intent> intent) {
  const auto [ns, name] = api::split_key(application);
  std::lock_guard lock(mutex_);
  Namespace& space = namespaces_[ns];
  if (const auto old = space.intents.find(name); old != space.intents.end()) {
    if (intent == old->second) return;
    index(application, old->second, false);
    space.intents.erase(old);
  }
  if (intent) index(application, space.intents[name] = std::move(*intent), true);
  space.outdated.erase(name);
  invalidate(space);
  if (space.intents.empty()) namespaces_.erase(ns);
}

Intent Intents::of(const ObjectId& application) {
  std::lock_guard lock(mutex_);
  const auto space = namespaces_.find(application.ns);
  if (space == namespaces_.end()) return {};
  const auto found = space->second.intents.find(application.name);
  return found == space->second.intents.end() ? Intent() : found->second;
}

std::optional<ObjectId> Intents::application_of(const ObjectId& definition) {
  const std::string key = definition.key();
  std::lock_guard lock(mutex_);
  for (const std::string& ns : {std::string(kAdministratorsNamespace), definition.ns})
    if (const auto space = namespaces_.find(ns); space != namespaces_.end())
      for (const auto& [name, intent] : space->second.intents)
        if (intent.definition == key) return ObjectId{"skerry.io/v1", "Application", ns, name};
  return std::nullopt;
}

bool Intents::waits_for(const ObjectId& application, const ObjectId& other) {
  std::lock_guard lock(mutex_);
  std::set<std::string> reached{application.key()};
  for (size_t before = 0; std::exchange(before, reached.size()) != reached.size();)
    for (const auto& [ns, space] : namespaces_)
      for (const auto& [name, intent] : space.intents) {
        std::string key = child_key("skerry.io/v1", "Application", ns, name);
        if (!reached.contains(key) && !reached.contains(intent.definition)) continue;
        reached.insert(std::move(key));
        reached.insert(intent.awaited.begin(), intent.awaited.end());
      }
  return reached.contains(other.key());
}

std::string Intents::user_of(const std::string& application, const Candidate& candidate) const {
  for (auto it = containers_.lower_bound({candidate.container, ""});
       it != containers_.end() && it->first == candidate.container; ++it) {
    // A tenant cannot keep its own namespace by having an Application in it.
    const bool goes_too = candidate.id.is("", "Namespace") && api::split_key(it->second).first == candidate.id.name;
    if (it->second != application && !goes_too) return it->second;
  }
  return "";
}

// With the definition or values that another Application has yet to apply, it may want its objects again.
std::string Intents::doubt_about_settings(const std::string& application, const Intent& own,
                                          const Suppliers& suppliers) {
  const std::string own_ns = api::split_key(application).first;
  std::map<std::string, std::string> settings{{own.definition, "definition of " + application}};  // texts by key
  for (const Intent::Input& input : own.inputs) {
    const ObjectId id{"v1", input.kind, input.ns.empty() ? own_ns : input.ns, input.name};
    settings[id.key()] = id.text();
  }
  if (!suppliers.applications.empty()) settings.insert(suppliers.settings.begin(), suppliers.settings.end());
  // Another tenant cannot delay it merely by wanting its settings.
  std::set<std::string> trusted{own_ns, kAdministratorsNamespace};
  for (const std::string& supplier : suppliers.applications) trusted.insert(api::split_key(supplier).first);
  for (auto& [ns, space] : namespaces_)
    for (const auto& [name, intent] : space.intents) {
      if (!trusted.contains(ns)) break;
      for (const auto& [key, text] : settings) {
        if (intent.uid == own.uid || !intent.unapplied.contains(key)) continue;
        space.waiting.insert(application);
        return undecided_text(api::make_key(ns, name), "has not applied the " + text);
      }
    }
  return "";
}

// Leaves the namespace's own state as it is.
Result<Intents::Namespace> Intents::survey_now(const std::string& ns) {
  Namespace copy;
  if (const auto space = namespaces_.find(ns); space != namespaces_.end()) copy.intents = space->second.intents;
  TRY(Survey(*this, ns, copy).run());
  return copy;
}

// They count like the Applications of its own namespace. The text is empty if there is no doubt.
Result<Intents::Doubt> Intents::doubt_about_suppliers(const std::string& application, const Suppliers& suppliers) {
  std::map<std::string, Namespace> surveyed;
  for (const std::string& supplier : suppliers.applications) {
    const auto [ns, name] = api::split_key(supplier);
    Namespace& theirs = surveyed[ns];
    if (!theirs.doubts) theirs = TRY(survey_now(ns));
    const Intent& intent = theirs.intents[name];
    const bool all_count = suppliers.may_change || theirs.dropped.contains(name);
    bool is_brief = all_count ? !theirs.outdated.empty() : theirs.outdated.contains(name);
    bool is_undecided = is_brief || intent.has_unapplied_definition;
    for (const Doubt& doubt : theirs.doubts.value()) {
      if (!all_count && doubt.application != name && (doubt.source.empty() || doubt.source != intent.source)) continue;
      is_undecided = true;
      is_brief |= doubt.brief;
    }
    if (!is_undecided) continue;
    namespaces_[ns].waiting.insert(application);
    // The cause is not told, because the asker may have no access to that namespace.
    return Doubt{"its settings from the Application " + supplier + " may be outdated", is_brief};
  }
  return Doubt();
}

Result<Backlog> Intents::backlog(const std::string& ns) {
  Backlog backlog{.serves_charts = serves_charts_};
  const std::vector<Translator::Unsettled> unsettled = TRY(translator_.unsettled(ns));
  for (const Translator::Unsettled& object : unsettled) {
    if (object.failed) backlog.refused[object.id.key()] = object.why;
    else backlog.untranslated.insert(object.id.key());
  }
  std::lock_guard lock(mutex_);
  Namespace copy = TRY(survey_now(ns));
  for (const auto& entry : copy.outdated) backlog.applications.insert(entry.first);
  for (auto& [name, intent] : copy.intents)
    if (!intent.awaited.empty() && !copy.outdated.contains(name)) backlog.awaited[name] = std::move(intent.awaited);
  return backlog;
}

Result<Intents::Answer> Intents::ask(const std::string& application, const std::vector<Candidate>& candidates,
                                     const Suppliers& suppliers) {
  const auto [ns, name] = api::split_key(application);
  std::lock_guard lock(mutex_);
  Namespace& space = namespaces_[ns];
  if (context_.clock.mono() - space.surveyed > kSurveyLifetime) {
    space.outdated.clear();
    invalidate(space);
  }
  // A supplier may just have written new values, which invalidates no survey of this namespace.
  if (space.outdated.empty() && (!space.doubts || !suppliers.applications.empty())) TRY(Survey(*this, ns, space).run());
  if (!space.outdated.empty()) {
    space.waiting.insert(application);
    return Answer{.doubt = undecided_text(space.outdated.begin()->first, "has not read its newest files"),
                  .doubt_is_brief = true};
  }

  Answer answer;
  std::vector<std::string> unclaimed;
  for (const Candidate& candidate : candidates) {
    const std::string key = candidate.id.key();
    std::string dropped_heir;
    for (auto it = space.wanted.lower_bound({key, ""}); it != space.wanted.end() && it->first == key; ++it) {
      if (it->second == name) continue;
      // That one would delete the object with itself, whatever pruneLimit is.
      if (space.dropped.contains(it->second) && !candidate.id.is_foundation()) dropped_heir = it->second;
      else answer.heirs[key] = it->second;
    }
    if (answer.heirs.contains(key)) continue;
    if (!dropped_heir.empty())
      answer.doubt = undecided_text(dropped_heir, "wants " + candidate.id.text() + " but is about to be removed");
    if (std::string user = user_of(application, candidate); !user.empty()) answer.users[key] = std::move(user);
    else unclaimed.push_back(candidate.id.name);
  }
  const auto own = space.intents.find(name);
  if (answer.doubt.empty() && !unclaimed.empty() && own != space.intents.end())
    answer.doubt = doubt_about_settings(application, own->second, suppliers);
  if (answer.doubt.empty() && !unclaimed.empty()) {
    const Doubt doubt = TRY(doubt_about_suppliers(application, suppliers));
    if (doubt.brief) return Answer{.doubt = doubt.text, .doubt_is_brief = true};
    answer.doubt = doubt.text;
  }
  for (const Doubt& doubt : space.doubts.value()) {
    if (doubt.is_about_data) {
      answer.doubt_about_data = doubt.text;
      continue;
    }
    if (doubt.application == name || (own != space.intents.end() && doubt.source == own->second.source)) continue;
    const auto concerns = [&](const std::string& object) { return !doubt.file || mentions_name(*doubt.file, object); };
    if (std::ranges::none_of(unclaimed, concerns)) continue;
    if (doubt.brief) answer = {.doubt_is_brief = true};
    answer.doubt = doubt.text;
    break;
  }
  if (!answer.doubt.empty() || !answer.doubt_about_data.empty()) space.waiting.insert(application);
  return answer;
}

}  // namespace skerry::gitops
