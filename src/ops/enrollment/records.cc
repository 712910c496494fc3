#include "ops/enrollment/records.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/replication/secret_data.h"

namespace skerry::enrollment {

Result<Json> read_object(client::Client& client, const api::Gvr& gvr, const std::string& name, const std::string& ns) {
  const auto found = client.get(gvr, ns, name);
  if (!found && found.error().is(Reason::kNotFound)) return Json();
  return TRY(found)->json();
}

Result<Json> Records::site(const std::string& name) { return read_object(client_, fleet::sites_gvr(), name); }

Result<Json> Records::holder(const Place& place) { return read_object(client_, machines_gvr(), place.machine_name()); }

Status Records::load() {
  if (places_) return {};
  const api::List machines = TRY(client_.list(machines_gvr()));
  places_.emplace();
  for (const api::ObjectPtr& object : machines.items) {
    const Json machine = object->json();
    (*places_)[json::str(machine, {"spec", "fingerprint"})] = Place::of_machine(machine);
  }
  return {};
}

Result<Json> Records::machine_with(const std::string& fingerprint) {
  TRY(load());
  const auto place = places_->find(fingerprint);
  if (place == places_->end()) return Json();
  Json machine = TRY(holder(place->second));
  return json::str(machine, {"spec", "fingerprint"}) == fingerprint ? machine : Json();
}

Result<std::vector<Json>> Records::machines_of(const std::string& site) {
  const api::List all = TRY(client_.list(machines_gvr()));
  std::vector<Json> machines;
  for (const api::ObjectPtr& machine : all.items)
    if (machine->meta().name.starts_with(site + ".")) machines.push_back(machine->json());
  return machines;
}

Result<Json> Records::save(const Json& machine) {
  TRY(load());
  (*places_)[json::str(machine, {"spec", "fingerprint"})] =
      Place::of_machine(machine);  // A write that fails may have been stored.
  return TRY(fleet::is_stored_object(machine) ? client_.update(machines_gvr(), "", machine)
                                              : client_.create(machines_gvr(), "", machine))
      ->json();
}

Status Records::remove(const Place& place) { return client_.remove(machines_gvr(), "", place.machine_name()); }

}  // namespace skerry::enrollment
