#include "ops/enrollment/site_faults.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/protocol/report.h"
#include "ops/enrollment/approver.h"
#include "ops/enrollment/hub_key.h"
#include "ops/enrollment/places.h"

namespace skerry::enrollment {
namespace {

std::string describe_lost_key(const Json& site, const std::vector<Json>& machines, const std::string& key_id) {
  const auto fault = [](const std::string& resource, const Json& object) {
    return "the hub has lost its recovery keys and passphrases. Give it new passphrases, and run `kubectl annotate " +
           resource + ".skerry.io " + json::str(object, {"metadata", "name"}) + " " + kHubKeyAnnotation + "-`";
  };
  if (key_id.empty()) return "";
  for (const Json& machine : machines)
    if (has_other_hub_key(machine, key_id)) return fault("machines", machine);
  return has_other_hub_key(site, key_id) ? fault("sites", site) : "";
}

// For a Site, or a Machine, whose name is SITE.NODE.
std::string site_name_of(const api::Object& object) {
  return object.meta().name.substr(0, object.meta().name.find('.'));
}

}  // namespace

SiteFaults::SiteFaults(client::AddOnContext& context)
    : context_(context),
      sites_(context.caches.of(fleet::sites_gvr())),
      machines_(context.caches.of(machines_gvr())),
      controller_("site-faults", *this, context.executor) {
  machines_.add_index("site", [](const api::Object& machine) { return std::vector{site_name_of(machine)}; });
  for (client::Cache* cache : {&sites_, &machines_})
    cache->add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      controller_.enqueue(site_name_of(*(after ? after : before)));
    });
}

void SiteFaults::follow(const fleet::DeclarationsPtr& declarations) {
  if (std::exchange(*declarations_.lock(), declarations) == declarations) return;
  for (const api::ObjectPtr& site : sites_.all()) controller_.enqueue(site->meta().name);
}

void SiteFaults::follow_key(const std::string& id) {
  if (std::exchange(*key_id_.lock(), id) == id) return;
  for (const api::ObjectPtr& site : sites_.all()) controller_.enqueue(site->meta().name);
}

void SiteFaults::follow_passphrase(const std::string& site, const std::string& id) {
  if (std::exchange((*entries_.lock())[site].passphrase_id, id).empty()) controller_.enqueue(site);
}

void SiteFaults::connected(const fleet::VisitPtr& visit) {
  auto entries = entries_.lock();
  Entry& entry = (*entries)[visit->occasion.site];
  entry.visit = visit;
  entry.passphrase_id.clear();
  for (const auto& [reason, fault] : entry.faults) visit->faults[reason] = fault;
}

void SiteFaults::publish() {
  auto entries = entries_.lock();
  for (auto& [name, entry] : *entries)
    if (std::exchange(entry.has_changed, false))
      if (const fleet::VisitPtr visit = entry.visit.lock())
        for (const auto& [reason, fault] : entry.faults) visit->faults[reason] = fault;
}

// The mark outlasts the server that has reported the passphrase, because later servers take it over.
Status SiteFaults::check_passphrase(const Json& site) {
  const std::string name = json::str(site, {"metadata", "name"});
  const std::string key_id = *key_id_.lock();
  std::string reported;
  {
    auto entries = entries_.lock();
    const Entry& entry = (*entries)[name];
    if (!entry.visit.expired() && entry.verified != std::pair(entry.passphrase_id, key_id))
      reported = entry.passphrase_id;
  }
  if (reported.empty() || has_other_hub_key(site, key_id)) return {};
  const Result<std::string> derived = passphrase_of(context_, name);
  if (!derived) return derived.error().is(Reason::kGone) ? Status() : derived.error();
  if (passphrase_id(*derived) == reported) {
    (*entries_.lock())[name].verified = {reported, key_id};
    return {};
  }
  Json mark;
  mark["metadata"]["annotations"][kHubKeyAnnotation] = kUnknownHubKey;
  mark["metadata"]["resourceVersion"] = json::find(site, {"metadata", "resourceVersion"});
  TRY(context_.client.patch(fleet::sites_gvr(), "", name, api::PatchType::kMerge, std::move(mark)));
  return {};
}

Result<client::Outcome> SiteFaults::reconcile(const client::Key& name) {
  const fleet::DeclarationsPtr declarations = *declarations_.lock();
  const fleet::DeclaredSite* declared = declarations ? declarations->site(name) : nullptr;
  const api::ObjectPtr site = sites_.get(name);
  std::vector<Json> machines;
  for (const api::ObjectPtr& machine : machines_.by_index("site", name)) machines.push_back(machine->json());
  const Json stored = site ? site->json() : Json();
  const bool has_places = site && declared != nullptr && !declared->machines.empty();
  const std::map<std::string, std::string> faults{
      {"MachineMissing", has_places ? fleet::short_line(describe_missing(*declared, stored, machines)) : ""},
      {"BackupKeyLost", describe_lost_key(stored, machines, *key_id_.lock())}};
  {
    auto entries = entries_.lock();
    Entry& entry = (*entries)[name];
    entry.has_changed |= std::exchange(entry.faults, faults) != faults;
    if (!site && entry.visit.expired()) entries->erase(name);
  }
  // A failed write must hide neither a fault nor the other write.
  const Status checked = site ? check_passphrase(stored) : Status();
  if (has_places) TRY(keep_running_holders(context_.client, *declared, stored, machines));
  TRY(checked);
  return client::Outcome{};
}

}  // namespace skerry::enrollment
