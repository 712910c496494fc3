#include "ops/enrollment/missing_machines.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/protocol/report.h"
#include "ops/enrollment/places.h"

namespace skerry::enrollment {
namespace {

constexpr char kMachineMissing[] = "MachineMissing";

// For a Site, or a Machine, whose name is SITE.NODE.
std::string site_name_of(const api::Object& object) {
  return object.meta().name.substr(0, object.meta().name.find('.'));
}

}  // namespace

MissingMachines::MissingMachines(client::AddOnContext& context)
    : sites_(context.caches.of(fleet::sites_gvr())),
      machines_(context.caches.of(machines_gvr())),
      controller_("missing-machines", *this, context.executor) {
  machines_.add_index("site", [](const api::Object& machine) { return std::vector{site_name_of(machine)}; });
  for (client::Cache* cache : {&sites_, &machines_})
    cache->add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      controller_.enqueue(site_name_of(*(after ? after : before)));
    });
}

void MissingMachines::follow(const fleet::DeclarationsPtr& declarations) {
  if (std::exchange(*declarations_.lock(), declarations) == declarations) return;
  for (const api::ObjectPtr& site : sites_.all()) controller_.enqueue(site->meta().name);
}

void MissingMachines::connected(const fleet::VisitPtr& visit) {
  auto entries = entries_.lock();
  Entry& entry = (*entries)[visit->occasion.site];
  entry.visit = visit;
  visit->faults[kMachineMissing] = entry.fault;
}

void MissingMachines::publish() {
  auto entries = entries_.lock();
  for (auto& [name, entry] : *entries)
    if (std::exchange(entry.has_changed, false))
      if (const fleet::VisitPtr visit = entry.visit.lock()) visit->faults[kMachineMissing] = entry.fault;
}

Result<client::Outcome> MissingMachines::reconcile(const client::Key& name) {
  const fleet::DeclarationsPtr declarations = *declarations_.lock();
  const fleet::DeclaredSite* declared = declarations ? declarations->site(name) : nullptr;
  const api::ObjectPtr site = sites_.get(name);
  std::string fault;
  if (site && declared != nullptr && !declared->machines.empty()) {
    std::vector<Json> machines;
    for (const api::ObjectPtr& machine : machines_.by_index("site", name)) machines.push_back(machine->json());
    fault = fleet::short_line(describe_missing(*declared, site->json(), machines));
  }
  auto entries = entries_.lock();
  Entry& entry = (*entries)[name];
  entry.has_changed |= std::exchange(entry.fault, fault) != fault;
  if (!site && entry.visit.expired()) entries->erase(name);
  return client::Outcome{};
}

}  // namespace skerry::enrollment
