#include "ops/enrollment/listing.h"

#include <set>

#include "delivery/fleet/hub/hub.h"
#include "ops/enrollment/places.h"

namespace skerry::enrollment {
namespace {

constexpr seconds kAsksWithin{60};

Json cached_site(client::AddOnContext& context, const std::string& name) {
  const api::ObjectPtr site = context.caches.of(fleet::sites_gvr()).get(name);
  return site ? site->json() : Json();
}

Json machine_row(const Json& machine, const Json& site, const fleet::Declarations& declarations) {
  const Place place = Place::of_machine(machine);
  Json row = json::find(machine, "spec");
  for (const char* internal : {"cluster", "entry", "supersedes"}) row.erase(internal);
  row["state"] = state_of_machine(machine, site);
  if (row["state"] != "Approved" && json::boolean(reported_node(site, place.node), "sealed")) row["sealed"] = true;
  const fleet::DeclaredMachine* entry = declarations.machine(place.site, place.node);
  if (row["state"] == "Unmanaged")
    row["message"] = "its node was restored from a snapshot, or the replaced machine has returned";
  else if (entry == nullptr) row["message"] = "Git does not declare it";
  else if (!entry->identifiers().empty() && !matches(*entry, row))
    row["message"] = "Git declares another machine: " + entry->identifiers();
  else if (entry->is_server != (row["role"] == "server"))
    row["message"] = "Git declares another role, which applies only to a new installation";
  return row;
}

Json vacant_row(const std::string& site_name, const fleet::DeclaredMachine& entry, const Json& site) {
  const bool has_joined = !reported_node(site, entry.name).is_null();
  return json::object_of("site", site_name, "node", entry.name, "role", entry.is_server ? "server" : "agent", "state",
                         has_joined ? "Unmanaged" : "Missing", "message",
                         has_joined ? "this node has joined without enrollment" : entry.identifiers());
}

}  // namespace

Result<Json> list_machines(client::AddOnContext& context, const fleet::Declarations& declarations,
                           Queue::Entries waiting, bool only_waiting) {
  Json rows = Json::array(), others = Json::array();
  if (only_waiting && waiting.empty()) return rows;
  const auto add_waiting = [&](Json row, const Queue::Entry& entry) {
    row.update(json::object_of("address", entry.address, "message", entry.message));
    rows.push_back(std::move(row));
  };
  const api::List machines = TRY(context.client.list(machines_gvr()));
  std::set<std::string> held;
  for (const api::ObjectPtr& object : machines.items) {
    const Json machine = object->json();
    const auto entry = waiting.find(json::str(machine, {"spec", "fingerprint"}));
    const bool has_asked = entry != waiting.end() && entry->second.is_approved;
    if (only_waiting && !has_asked) continue;
    held.insert(object->meta().name);
    Json row = machine_row(machine, cached_site(context, Place::of_machine(machine).site), declarations);
    if (has_asked && row["state"] == "Unmanaged" && context.clock.mono() - entry->second.seen < kAsksWithin)
      row["state"] = "Approved";
    if (has_asked && row["state"] != "Ready" && row["state"] != "Unmanaged") add_waiting(std::move(row), entry->second);
    else others.push_back(std::move(row));
    if (has_asked) waiting.erase(entry);
  }
  for (auto& [fingerprint, entry] : waiting) {
    entry.identifiers["state"] = entry.refused_key_hash.empty() ? "Pending" : "Refused";
    if (entry.identifiers.contains("locked")) entry.identifiers["state"] = "Locked";
    add_waiting(entry.identifiers, entry);
  }
  if (only_waiting) return rows;
  rows.insert(rows.end(), others.begin(), others.end());
  for (const auto& [name, site] : declarations.sites)
    for (const fleet::DeclaredMachine& entry : site.machines)
      if (!held.contains(Place{name, entry.name}.machine_name()))
        rows.push_back(vacant_row(name, entry, cached_site(context, name)));
  return rows;
}

}  // namespace skerry::enrollment
