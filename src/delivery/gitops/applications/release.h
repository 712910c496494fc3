// Release: what was rendered for an Application once, and the steps in which it is carried out. Pure.
#pragma once

#include <string>
#include <vector>

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/tool_rules.h"

namespace skerry::gitops {

// An annotation of a hook: "UID/RUN/STEP" of the Application that created it, or "UID/manifest/DIGEST" after an update.
inline constexpr char kHookRun[] = "skerry.io/run", kManifestMark[] = "/manifest/";

struct Release {
  struct Item {
    ObjectId id{};
    int64_t wave = 0;                  // a hook's weight
    std::vector<std::string> hooks{};  // when it runs, in Helm's words or "sync"; none: an ordinary object
    std::string text{};                // the object; parsed only when it is needed
    // Of a Job or the like. Helm would give it another name in each upgrade, so each upgrade replaces it.
    bool has_random_name = false;
    bool is_bundled = false;  // It comes from a chart's crds/.

    Json object() const;
  };
  std::vector<Item> items{};         // by wave, then what others need first
  std::vector<std::string> files{};  // that it was made of
  bool secretive = false;            // secrets went into it, so they may be anywhere
  bool looked_up = false;            // a chart called `lookup`, so the same inputs may give another by now
  bool kustomizes_charts = false;    // it is no chart, although `files` has some: those of `helmCharts`

  struct Helm {
    std::string name{}, ns{};        // of Helm's release; empty: it is not a chart
    std::string description{};       // render::Rendered::release, as text
    bool has_secret_values = false;  // from a Secret or a file of SOPS

    bool is_same(const Helm& other) const { return name == other.name && ns == other.ns; }
  };
  Helm helm{};
  Json provenance{};                        // what a restore needs to render it again; not part of its id
  std::vector<std::string> missing_apis{};  // that a chart looked for in .Capabilities
  std::string doubt{};                      // render::Rendered::doubt

  // Invalid where a wave is no number. The first `bundled` objects come from a chart's crds/.
  static Result<Release> of(std::vector<Json> objects, size_t bundled = 0);
  // Drops the hooks and waves that the tool does not know. The order of the items stays, because the id depends on it.
  void interpret(const ToolRules& rules);
  bool has_chart_files() const;
  std::string encode() const;
  static Result<Release> decode(std::string_view text);
};

struct ReleaseStep {
  enum Kind { kWave, kHook, kClearHooks };  // the last: those before it have all succeeded
  Kind kind = kWave;
  std::vector<const Release::Item*> items{};
  bool restores = false;  // It is the wave of the BackupSchedules, before which nothing may start.
};

// `occasion`: "install", "upgrade", "rollback", "restore", or "delete", which has one empty wave between its hooks.
// A restore has only those install and upgrade hooks that run nothing and stay, such as a generated Secret.
std::vector<ReleaseStep> steps_of(const Release& release, const std::string& occasion, const ToolRules& rules = {});

const Release::Item* item_with_id(const Release& release, const ObjectId& id);  // Null if there is none.
bool has_moment(const Release::Item& item, std::string_view moment);
bool is_ordinary_job(const Release::Item& item);
bool runs_to_completion(const ObjectId& hook);
bool is_hook_of(const Release::Item& item, const std::string& event);  // before or after it
bool runs_at_install(const Release::Item& item);
bool runs_at_upgrade(const Release::Item& item);
// Whether it is a hook that runs nothing and stays, such as a ConfigMap or a database.
bool is_lasting_hook(const Release::Item& item, const ToolRules& rules);
// Whether creating an object of this kind again is known to repeat no action, such as a restore.
bool is_safe_to_recreate(const ObjectId& id);
// Whether the kind's name suggests such an action. A replaced site creates the lasting hooks of all other kinds.
bool starts_action(const ObjectId& id);
// Whether it is a lasting hook of a Kustomization that its step updates instead of replacing it. Flux knows no hooks
// there, so users expect such an object to exist, to keep its data, and to get its changes.
bool is_updated_in_place(const Release::Item& item, const std::string& occasion, const ToolRules& rules);
// Whether it is such an install hook, and this occasion has a step for it although it is no installation.
bool is_updated_install_hook(const Release::Item& item, const std::string& occasion, const ToolRules& rules);
// Whether its delete policy asks to remove the hook of an earlier run. That is the default.
bool hook_is_replaced(const Json& hook, const ToolRules& rules);
// Whether a hook is removed after it has ended that way.
bool hook_is_removed(const Json& hook, bool succeeded, const ToolRules& rules);

}  // namespace skerry::gitops
