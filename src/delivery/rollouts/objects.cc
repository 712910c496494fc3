#include "delivery/rollouts/objects.h"

#include "control/controllers/object_util.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {

Result<api::ObjectPtr> get_named(client::Client& client, const api::Gvr& gvr, const std::string& ns,
                                 const std::string& name) {
  if (!is_dns_subdomain(name)) return invalid(in_quotes(name) + " is not a valid name for " + gvr.resource);
  auto found = client.get(gvr, ns, name);
  if (!found && found.error().is(Reason::kNotFound)) return invalid(found.error().message);
  return found;
}

Result<api::ObjectPtr> get_living(client::Client& client, const api::Gvr& gvr, const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  auto found = get_named(client, gvr, ns, name);
  if (found ? (*found)->meta().deleting : found.error().is(Reason::kInvalid)) return api::ObjectPtr();
  return found;
}

Result<std::vector<api::ObjectPtr>> list_owned(client::Client& client, const api::Gvr& gvr, const api::Meta& owner) {
  auto all = TRY(client.list(gvr, owner.ns)).items;
  std::erase_if(all, [&](auto& o) { return !o->meta().controller() || o->meta().controller()->uid != owner.uid; });
  return all;
}

Result<api::ObjectPtr> create_owned(client::Client& client, const api::Gvr& gvr, const char* kind,
                                    const std::string& name, Json object, const char* owner_kind,
                                    const api::Meta& owner) {
  object["apiVersion"] = gvr.api_version();
  object["kind"] = kind;
  object["metadata"]["name"] = name;
  object["metadata"]["ownerReferences"].push_back(controllers::controller_reference(kApiVersion, owner_kind, owner));
  api::Request request;
  request.verb = api::Verb::kCreate;
  request.gvr = gvr;
  request.ns = owner.ns;
  request.options.field_validation = "Strict";  // the definitions leave templates unchecked
  request.body = std::move(object);
  auto made = client.send(std::move(request));
  if (made) return made->object;
  for (const Reason reason : {Reason::kBadRequest, Reason::kForbidden, Reason::kAlreadyExists})
    if (made.error().is(reason)) return invalid(made.error().message);
  return made.error();
}

Status remove_object(client::Client& client, const api::Gvr& gvr, const api::Object& object) {
  api::Options options;
  options.precondition_uid = object.meta().uid;
  options.propagation_policy = "Background";
  return controllers::ignore_not_found(client.remove(gvr, object.meta().ns, object.meta().name, options));
}

Age Stamps::of(const std::string& key) {
  return [this, key](const std::string& what, const std::string& stamp) -> int64_t {
    const auto then = std::chrono::floor<seconds>(parse_rfc3339(stamp).value_or(WallTime()).time_since_epoch());
    return (*ages_.lock())[key].now_beside(what, stamp, clock_) - then.count();
  };
}

}  // namespace skerry::rollouts
