#include "ops/enrollment/approver.h"

#include <algorithm>

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/restored.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"
#include "ops/enrollment/hub_key.h"

namespace skerry::enrollment {
namespace {

constexpr char kByGit[] = "Git";
constexpr char kTokenAnnotation[] = "skerry.io/enrollment-token";

std::string replace_command(const Json& identifiers, const Place& place) {
  return "`skerry hub machines replace " + json::str(identifiers, "fingerprint") + " " + place.str() + "`";
}

Error place_is_taken(const Json& identifiers, const Place& place) {
  return {Reason::kConflict, "another installation holds " + place.str() + ". To give it up, switch it off and run " +
                                 replace_command(identifiers, place)};
}

}  // namespace

Status keep_running_holders(client::Client& client, const fleet::DeclaredSite& declared, const Json& site,
                            const std::vector<Json>& machines) {
  for (const Json& machine : machines) {
    const auto entry =
        std::ranges::find(declared.machines, Place::of_machine(machine).node, &fleet::DeclaredMachine::name);
    if (entry == declared.machines.end() || json::str(machine, {"spec", "entry"}) == entry->identifiers()) continue;
    if (const std::string state = state_of_machine(machine, site); state != "Ready" && state != "Enrolled") continue;
    Json holder = machine;
    holder["spec"]["entry"] = entry->identifiers();
    TRY(client.update(machines_gvr(), "", std::move(holder)));
  }
  return {};
}

Result<Approver::Occupancy> Approver::occupancy_of(const Place& place) {
  Occupancy occupancy;
  occupancy.site = TRY(records_.site(place.site));
  if (json::boolean(occupancy.site, {"spec", "revoked"}))
    return Error(Reason::kForbidden, "the site " + place.site + " is revoked");
  occupancy.holder = TRY(records_.holder(place));
  occupancy.is_taken = !occupancy.holder.is_null() || !reported_node(occupancy.site, place.node).is_null();
  return occupancy;
}

Result<Json> Approver::find_or_approve(const fleet::DeclaringCommits& commits, const Json& identifiers,
                                       const std::string& token) {
  Json machine = TRY(records_.machine_with(json::str(identifiers, "fingerprint")));
  if (machine.is_null()) return approve_by_git(commits, identifiers, token);
  const Json& spec = json::find(machine, "spec");
  const Place place = Place::of_machine(machine);
  if (spec.contains("tpm") && json::str(spec, "tpm") != json::str(identifiers, "tpm"))
    return Error(Reason::kForbidden, "it has the key of " + place.str() + " without its TPM, so it may be a clone");
  // Until a machine has its assignment, Git or the deletion of its token can take its approval back.
  const fleet::DeclaredMachine* entry = commits.newest->machine(place.site, place.node);
  const bool is_declared =
      entry != nullptr && matches(*entry, spec) && entry->is_server == (json::str(spec, "role") == "server");
  if (spec.contains("cluster") || json::str(spec, "approvedBy") != kByGit) return machine;
  const std::string token_id = json::str(machine, {"metadata", "annotations", kTokenAnnotation});
  const bool has_lost_token =
      !token_id.empty() &&
      TRY(read_object(client_, api::kSecrets, fleet::SiteToken::secret_name(token_id), fleet::kSharedNamespace))
          .is_null();
  if (is_declared && !has_lost_token) return machine;
  TRY(records_.remove(place));
  return approve_by_git(commits, identifiers, token);
}

Result<Json> Approver::approve_by_git(const fleet::DeclaringCommits& commits, const Json& identifiers,
                                      const std::string& token) {
  const fleet::Declarations& declarations = *commits.newest;
  const Place place = TRY(declared_place(declarations, identifiers));
  const fleet::DeclaredMachine& entry = *declarations.machine(place.site, place.node);
  const std::string fingerprint = json::str(identifiers, "fingerprint");
  TRY(fleet::check_not_restored(client_));  // A deleted token may be back.
  fleet::SiteToken used;
  if (needs_token(entry)) used = TRY(valid_token(token, place, fingerprint));
  const Occupancy occupancy = TRY(occupancy_of(place));
  if (occupancy.is_taken) TRY(check_git_may_replace(entry, place, occupancy, identifiers));
  if (occupancy.is_taken && commits.is_stopped) return place_is_taken(identifiers, place);
  if (used.limits.uses) {
    --*used.limits.uses;
    used.unfinished = fingerprint;
    TRY(client_.update(api::kSecrets, fleet::kSharedNamespace, used.to_secret()));
  }
  return record(declarations, identifiers,
                {place, entry.is_server ? "server" : "agent", occupancy.is_taken, kByGit, used.limits.id}, occupancy);
}

// Only a change of the entry replaces a machine. The same hardware with a blank disk may have failed to mount its data.
Status Approver::check_git_may_replace(const fleet::DeclaredMachine& entry, const Place& place, Occupancy occupancy,
                                       const Json& identifiers) {
  const Json& held = json::find(occupancy.holder, "spec");
  const bool is_outdated = held.contains("cluster") && !is_in_cluster(occupancy.holder, occupancy.site);
  if (held.is_null() || is_outdated || matches(entry, held) || json::str(held, "entry") == entry.identifiers())
    return place_is_taken(identifiers, place);
  if (!may_be_running(occupancy.site, occupancy.holder, place.node)) return {};
  // From now on it takes a user's decision. Otherwise the next outage of the uplink would give the place away.
  occupancy.holder["spec"]["entry"] = entry.identifiers();
  TRY(records_.save(occupancy.holder));
  return place_is_taken(identifiers, place);
}

Result<fleet::SiteToken> Approver::valid_token(const std::string& text, const Place& place,
                                               const std::string& fingerprint) {
  const std::string match = "it matches " + place.str() + ", but ";
  if (text.empty())
    return Error(Reason::kUnauthorized,
                 match + "a serial number or MAC address approves only a machine with an enrollment token");
  const Error invalid(Reason::kUnauthorized, match + "its enrollment token does not exist, has expired or is used up");
  const auto parsed = auth::LimitedTokenText::parse(text);
  if (!parsed) return invalid;
  auto token = fleet::SiteToken::from_secret(
      TRY(fleet::read_or_new(client_, api::kSecrets, fleet::SiteToken::secret_name(parsed->id))));
  if (!token || token->site != fleet::SiteToken::kForEnrollment) return invalid;
  if (token->limits.uses && token->unfinished == fingerprint) ++*token->limits.uses;
  if (!token->limits.accepts(parsed->secret, clock_.now())) return invalid;
  return std::move(*token);
}

Result<Place> Approver::complete_place(const fleet::Declarations& declarations, const Json& identifiers, Place place) {
  if (place.site.empty()) {
    auto declared = declared_place(declarations, identifiers);
    if (!declared)
      return Error(Reason::kBadRequest, "name the machine's place as SITE/NODE, because " + declared.error().message);
    return declared;
  }
  const fleet::DeclaredSite* site = declarations.site(place.site);
  const size_t count = site == nullptr ? 0 : site->machines.size();
  if (place.node.empty() && count > 1)
    return Error(Reason::kBadRequest, place.site + " has several machines. Name the place as SITE/NODE");
  if (place.node.empty()) place.node = count == 1 ? site->machines.front().name : place.site;
  if (!is_dns_label(place.site) || !is_dns_label(place.node))
    return Error(Reason::kBadRequest, "the names of a site and a node must be at most 63 of a-z, 0-9 and '-', not " +
                                          in_quotes(place.str()));
  return place;
}

Result<Json> Approver::approve(const fleet::Declarations& declarations, const Json& identifiers, Decision decision) {
  if (const Json own = TRY(records_.machine_with(json::str(identifiers, "fingerprint"))); !own.is_null())
    return Error(Reason::kConflict,
                 "it is already approved. To take that back, run `kubectl delete machines.skerry.io " +
                     Place::of_machine(own).machine_name() + "`");
  const Place& place = decision.place = TRY(complete_place(declarations, identifiers, decision.place));
  const Occupancy occupancy = TRY(occupancy_of(place));
  if (occupancy.is_taken && !decision.replaces) return place_is_taken(identifiers, place);
  if (!occupancy.is_taken && decision.replaces)
    return Error(Reason::kNotFound, "the hub knows of no machine at " + place.str());
  if (may_be_running(occupancy.site, occupancy.holder, place.node))
    return Error(Reason::kConflict,
                 "the machine at " + place.str() + " still runs. Switch it off, and wait until the hub shows that");
  if (const fleet::DeclaredMachine* entry = declarations.machine(place.site, place.node);
      entry != nullptr && decision.role.empty())
    decision.role = entry->is_server ? "server" : "agent";
  if (decision.role.empty()) decision.role = json::str(occupancy.holder, {"spec", "role"}, "server");
  if (decision.role != "server" && decision.role != "agent")
    return Error(Reason::kBadRequest, "role must be server or agent");
  if (occupancy.site.is_null() && declarations.site(place.site) == nullptr)
    TRY(client_.create(fleet::sites_gvr(), "", new_site(place.site)));
  return record(declarations, identifiers, decision, occupancy);
}

Status Approver::readmit(const std::string& name, const std::string& key_hash, const std::string& hub_key_id) {
  Json site = TRY(occupancy_of({name, name})).site;
  if (may_be_connected(site))
    return Error(Reason::kConflict,
                 "another cluster is connected as " + name + ". Switch it off, and wait until the hub shows that");
  if (json::str(site, {"metadata", "annotations", fleet::kRevokedKeyAnnotation}).find(key_hash) != std::string::npos)
    return Error(Reason::kForbidden,
                 "it was revoked. If you have it back, first run `kubectl annotate sites.skerry.io " + name + " " +
                     fleet::kRevokedKeyAnnotation + "-`");
  const bool is_new = site.is_null();
  if (is_new) site = new_site(name);
  site["spec"]["keyHash"] = key_hash;
  site["metadata"]["annotations"][kHubKeyAnnotation] = hub_key_id;
  TRY(is_new ? client_.create(fleet::sites_gvr(), "", site) : client_.update(fleet::sites_gvr(), "", site));
  return {};
}

Result<Json> Approver::record(const fleet::Declarations& declarations, const Json& identifiers,
                              const Decision& decision, const Occupancy& occupancy) {
  const Place& place = decision.place;
  Json spec = identifiers;
  spec.update(json::object_of("site", place.site, "node", place.node, "role", decision.role, "approvedBy",
                              decision.user, "approvedAt", format_rfc3339(clock_.now())));
  if (const fleet::DeclaredMachine* entry = declarations.machine(place.site, place.node))
    spec["entry"] = entry->identifiers();
  if (decision.replaces) {
    spec["replaces"] = true;
    const bool was_in_cluster =
        is_in_cluster(occupancy.holder, occupancy.site) || !reported_node(occupancy.site, place.node).is_null();
    if (was_in_cluster) spec["supersedes"] = json::str(occupancy.site, {"spec", "keyHash"});
  }
  Json machine = occupancy.holder;
  if (machine.is_null())
    machine = json::object_of("apiVersion", "skerry.io/v1", "kind", "Machine", "metadata",
                              json::object_of("name", place.machine_name()));
  machine["spec"] = std::move(spec);
  machine["metadata"]["annotations"][kTokenAnnotation] = decision.token_id;
  machine = TRY(records_.save(machine));
  LOG_INFO("hub", decision.user << " approved the machine " << json::str(identifiers, "fingerprint")
                                << (decision.replaces ? " to replace " : " as ") << place.str());
  return machine;
}

}  // namespace skerry::enrollment
