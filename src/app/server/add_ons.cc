#include "app/server/add_ons.h"

#include <algorithm>

#include "app/server/definitions.h"
#include "control/apiserver/usage/measurements.h"
#include "kube/api/custom_kind.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/url.h"

namespace skerry::app {
namespace {

constexpr seconds kAddOnsAgain{5};
constexpr auto kAddOnsLead = apiserver::LocalClient::When::kWhileLeading;
// A definition whose names another one has taken is never served: the server is ready without it.
constexpr seconds kAddOnsPatience{20};

bool serves_version(const api::Object& definition, const std::string& version) {
  const Json value = definition.json();
  return std::ranges::any_of(json::list_of(json::find(value, "spec"), "versions"), [&](const Json& one) {
    return json::str(one, "name") == version && json::boolean(one, "served");
  });
}

}  // namespace

std::vector<AddOnRow> enabled_add_ons(const Options& options, const Layout& layout,
                                      const std::function<Json()>& probe_datastore, const departure::Probes& probes) {
  if (options.flag("disable-controller-manager")) return {};
  auto rows = add_on_table(options, layout, probe_datastore, probes);
  std::erase_if(rows, [&](auto& row) { return std::ranges::count(options.list("disable"), row.name) > 0; });
  return rows;
}

struct AddOns::Running {
  Running(AddOns& all, const std::string& name)
      : executor(8, all.prompt_.clock(), name),
        client(all.pipeline_, all.prompt_, apiserver::component_identity("system:skerry-" + name), kAddOnsLead),
        caches(client, all.prompt_),
        context{.client = client,
                .as_user =
                    [&all](api::UserInfo user) {
                      return std::make_unique<apiserver::LocalClient>(all.pipeline_, all.prompt_, std::move(user),
                                                                      kAddOnsLead);
                    },
                .caches = caches,
                .executor = executor,
                .prompt = all.prompt_,
                .clock = all.prompt_.clock(),
                .random = all.random_,
                .catalog = all.catalog_,
                .server_dir = all.options_.server_dir,
                .metrics = apiserver::metric_sources(all.pipeline_),
                .store_usage = all.options_.store_usage} {
    context.pod_behind = [&all](auto& ns, auto& service, auto& port) -> Result<std::string> {
      const auto pod = TRY(all.options_.endpoints.choose(ns, service, port));
      return url_host(pod.host) + ":" + std::to_string(pod.port);
    };
  }
  ~Running() {
    if (add_on) add_on->stop();
    caches.stop();
    executor.stop();
  }

  Executor executor;
  apiserver::LocalClient client;
  client::CacheSet caches;
  client::AddOnContext context;
  std::unique_ptr<client::AddOn> add_on;
  bool started = false;
};

struct AddOns::Slot {
  const AddOnRow* row = nullptr;
  std::vector<api::Gvr> kinds{};  // those that are not somebody else's
  std::vector<api::ObjectPtr> installed{};
  std::string outdated{};                       // why one of them stays as an older Skerry left it
  std::unique_ptr<client::CacheSet> lookout{};  // for the first object
  std::unique_ptr<Running> running{};
  std::unique_ptr<client::Cache> settings_watch{};
  std::string stored_settings{};
};

AddOns::AddOns(const AddOnOptions& options, apiserver::Pipeline& pipeline, const api::Catalog& catalog,
               Executor& prompt, Random& random)
    : options_(options),
      pipeline_(pipeline),
      catalog_(catalog),
      prompt_(prompt),
      random_(random),
      began_(prompt.clock().mono()),
      executor_(1, prompt.clock(), "add-ons"),
      client_(pipeline, prompt, apiserver::component_identity("system:skerry-server"), kAddOnsLead),
      definitions_(client_, prompt, api::kCustomResourceDefinitions),
      queue_("add-ons", *this, executor_) {
  for (const AddOnRow& row : options.rows) slots_.push_back({.row = &row, .kinds = row.kinds});
  uninstalled_.emplace(client_, prompt, [this] { queue_.enqueue("all"); });
  definitions_.add_handler([this](auto& before, auto& after) {
    const auto wakes = [&](const AddOnRow& row) { return after && row.wakes_for_crd && row.wakes_for_crd(*after); };
    if (find_definition((after ? after : before)->meta().name) || std::ranges::any_of(options_.rows, wakes))
      queue_.enqueue("all");
  });
}

AddOns::~AddOns() { stop(); }

void AddOns::start() {
  queue_.enqueue("all");
  definitions_.on_synced([this] { queue_.start(); });
  definitions_.start();
}

void AddOns::stop() {
  definitions_.stop();
  queue_.stop();
  executor_.stop();
  uninstalled_.reset();
  for (auto slot = slots_.rbegin(); slot != slots_.rend(); ++slot) {
    slot->settings_watch.reset();
    end(*slot);
  }
}

std::string AddOns::metrics() const {
  std::string all;
  auto at_work = at_work_.lock();
  for (const client::AddOn* add_on : *at_work) all += add_on->metrics();
  return all;
}

Result<client::Outcome> AddOns::reconcile(const client::Key&) {
  std::string trouble;
  std::map<std::string, api::ObjectPtr> installed;
  bool waits = false, reclaims_soon = false;
  for (Slot& slot : slots_) {
    const Result<bool> settled = settle(slot);
    if (const Result<bool> soon = reclaim(slot)) reclaims_soon |= *soon;
    else trouble += slot.row->name + ": " + soon.error().message + ". ";
    if (settled) waits |= !*settled;
    else trouble += slot.row->name + ": " + settled.error().message + ". ";
    if (!slot.outdated.empty()) trouble += slot.outdated + ". ";
    for (const auto& definition : slot.installed) installed[definition->meta().name] = definition;
  }
  uninstalled_->settle();
  if (Status granted = grant_access(client_, installed); !granted) trouble += granted.error().message + ". ";
  if (waits && !ready_ && prompt_.clock().mono() - began_ > kAddOnsPatience) {
    trouble += "Not all of their kinds are served: see the conditions of the CustomResourceDefinitions. ";
    waits = false;
  }
  if (!trouble.empty() && trouble != trouble_ && !is_shutting_down()) LOG_WARN("add-ons", trouble << "Retrying");
  trouble_ = trouble;
  if (!waits) ready_ = true;
  if (reclaims_soon) return client::Outcome{seconds(1)};
  if (!trouble.empty()) return client::Outcome{kAddOnsAgain};
  // No event tells when the new schema of a replaced CRD is served.
  return client::Outcome{ready_ && !waits ? seconds(0) : kAddOnsAgain};
}

// Not from the cache, which may not show yet what was written a moment ago.
api::ObjectPtr AddOns::in_cluster(std::string_view definition) {
  return client_.get(api::kCustomResourceDefinitions, "", definition).value_or(nullptr);
}

Result<bool> AddOns::reclaim(const Slot& slot) {
  bool soon = false;
  if (slot.kinds == slot.row->kinds) return soon;
  for (const api::Gvr& kind : slot.row->kinds) {
    const auto definition = find_definition(kind.group_resource());
    const api::ObjectPtr there = definition ? in_cluster(definition->name) : nullptr;
    if (!there || how_installed(*definition, there.get()) != Installed::kByAnother) continue;
    const auto left_over = TRY(uninstalled_->is_left_over(*there));
    soon |= left_over == UninstalledCharts::LeftOver::kSoon;
    if (left_over != UninstalledCharts::LeftOver::kYes) continue;
    TRY(reclaim_definition(client_, *definition, *there));
    LOG_INFO("add-ons", definition->name << " was left by an uninstalled chart: the built-in CRD replaces it");
  }
  return soon;
}

void AddOns::leave_to_others(Slot& slot) {
  std::vector<api::Gvr> kinds = slot.row->kinds;
  std::string taken;
  for (const api::Gvr& kind : slot.row->kinds) {
    const auto definition = find_definition(kind.group_resource());
    const api::ObjectPtr there = definition ? in_cluster(definition->name) : nullptr;
    if (!there || how_installed(*definition, there.get()) != Installed::kByAnother) continue;
    const bool any = slot.row->any_definition;
    if (any && serves_version(*there, kind.version)) continue;
    taken = definition->name;
    std::erase_if(kinds, [&](const api::Gvr& one) { return any ? one == kind : one.group == kind.group; });
  }
  if (kinds == slot.kinds) return;
  end(slot);
  slot.kinds = std::move(kinds);
  if (!taken.empty())
    LOG_INFO("add-ons", "another installation has defined "
                            << taken
                            << (slot.row->any_definition ? " without the version that Skerry reads: it is left alone"
                                                         : ": the kinds of its group are left alone"));
}

Result<bool> AddOns::install(Slot& slot) {
  slot.installed.clear();
  slot.outdated.clear();
  bool schemas_are_served = true;
  for (const api::Gvr& kind : slot.kinds) {
    const auto definition = find_definition(kind.group_resource());
    if (!definition) continue;
    api::ObjectPtr there = in_cluster(definition->name);
    if (!there || how_installed(*definition, there.get()) == Installed::kOutdated) {
      const auto written = install_definition(client_, *definition, there.get());
      if (written) there = *written;
      else if (there) slot.outdated = std::string(definition->name) + ": " + written.error().message;
      else return written.error();
    }
    slot.installed.push_back(there);
    // After an upgrade, the previous schema would drop the new fields of what a controller writes.
    if (const auto row = catalog_.find(kind); row && row->custom)
      schemas_are_served &= api::definition_of(*row)->meta().generation >= there->meta().generation;
  }
  return schemas_are_served &&
         std::ranges::all_of(slot.kinds, [&](const api::Gvr& kind) { return catalog_.find(kind) != nullptr; });
}

Result<bool> AddOns::settle(Slot& slot) {
  leave_to_others(slot);
  if (!TRY(install(slot))) return false;
  if (slot.row->prepare) TRY(slot.row->prepare(client_, prompt_.clock()));
  if (!slot.row->make) return true;
  if (slot.row->stored_settings) TRY(follow_stored_settings(slot));
  if (!slot.running) {
    if (!is_wanted(slot)) return true;
    TRY(make(slot));
  }
  Running& running = *slot.running;
  if (!running.started && running.caches.synced()) {
    running.started = true;
    running.add_on->start();
    at_work_.lock()->push_back(running.add_on.get());
  }
  return running.started;
}

Status AddOns::follow_stored_settings(Slot& slot) {
  const std::string& name = slot.row->settings_secret;
  if (!slot.settings_watch) {
    slot.settings_watch = std::make_unique<client::Cache>(
        client_, prompt_, api::kSecrets, client::CacheOptions{"kube-system", "", "metadata.name=" + name});
    slot.settings_watch->add_handler([this](auto&, auto&) { queue_.enqueue("all"); });
    slot.settings_watch->start();
  }
  const auto secret = client_.get(api::kSecrets, "kube-system", name);
  if (!secret && !secret.error().is(Reason::kNotFound)) return secret.error();
  const std::string settings = secret ? slot.row->stored_settings(**secret) : "";
  if (std::exchange(slot.stored_settings, settings) != settings) end(slot);
  return {};
}

bool AddOns::is_wanted(Slot& slot) {
  if (slot.row->at_once || !slot.stored_settings.empty()) return true;
  if (slot.row->wakes_for_crd)
    for (const api::ObjectPtr& crd : definitions_.all())
      if (slot.row->wakes_for_crd(*crd)) return true;
  if (slot.row->has_leftovers && slot.kinds == slot.row->kinds && slot.row->has_leftovers(client_)) return true;
  const auto& wakes = slot.row->wakes;
  std::vector<api::Gvr> kinds = slot.kinds;
  if (wakes) kinds.resize(std::min(kinds.size(), slot.row->waking_kinds));
  if (!slot.lookout) {
    slot.lookout = std::make_unique<client::CacheSet>(client_, prompt_);
    for (const api::Gvr& kind : kinds)
      slot.lookout->of(kind).add_handler([this, row = slot.row](auto&, auto& after) {
        if (row->prepare || !row->wakes || (after && row->wakes(*after))) queue_.enqueue("all");
      });
    slot.lookout->start();
  }
  for (const api::Gvr& kind : kinds)
    for (const api::ObjectPtr& object : slot.lookout->of(kind).all())
      if (!wakes || wakes(*object)) return true;
  return false;
}

Status AddOns::make(Slot& slot) {
  auto running = std::make_unique<Running>(*this, slot.row->name);
  running->context.kinds = slot.kinds;
  running->add_on = TRY(slot.row->make(running->context));
  running->caches.start();
  running->caches.on_synced([this] { queue_.enqueue("all"); });
  slot.running = std::move(running);
  slot.lookout.reset();
  return {};
}

void AddOns::end(Slot& slot) {
  if (slot.running) std::erase(*at_work_.lock(), slot.running->add_on.get());
  slot.running.reset();
  slot.lookout.reset();
}

}  // namespace skerry::app
