// ResourceClaims and their templates. Who may ask for an administrator's access: control/admission/device_access.cc.
#include "kube/api/formats.h"
#include "kube/api/validate/devices.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

using RequestNames = std::set<std::pair<std::string_view, std::string_view>>;  // with that of an alternative, or ""

RequestNames names_of_requests(const Spot& requests) {
  RequestNames names;
  for (const Spot& request : requests) {
    names.emplace(request["name"].text(), "");
    for (const Spot& choice : request["firstAvailable"]) names.emplace(request["name"].text(), choice["name"].text());
  }
  return names;
}

void check_request_reference(const Spot& reference, const RequestNames& names) {
  const auto parts = split(reference.text(), '/');
  if (parts.size() <= 2)
    for (std::string_view part : parts) reference.check(dns_label_problem, part);
  if (parts.size() > 2 || !names.contains({parts[0], parts.size() == 2 ? parts[1] : ""}))
    reference.invalid(
        "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'");
}

void check_request_references(const Spot& references, const RequestNames& names) {
  Texts seen;
  for (const Spot& reference : references.at_most(kMostDeviceItems)) {
    check_request_reference(reference, names);
    reference.unique(seen);
  }
}

void check_device_tolerations(const Spot& tolerations) {
  for (const Spot& toleration : tolerations.at_most(16)) {
    const Spot how = toleration["operator"], value = toleration["value"];
    toleration["key"].allow(qualified_name_problem);
    how.one_of("Equal Exists");
    if (how.is("Equal")) value.check(label_value_problem);
    if (how.is("Exists") && !value.empty()) value.invalid("must be empty for operator `Exists`");
    toleration["effect"].one_of(kDeviceEffects);
  }
}

void check_wanted_devices(const Spot& wanted) {
  const Spot mode = wanted["allocationMode"], count = wanted["count"];
  wanted["deviceClassName"].need(dns_subdomain_problem);
  check_device_selectors(wanted["selectors"]);
  mode.one_of("All ExactCount");
  if (mode.is("All") && count) count.invalid("must not be specified when allocationMode is 'All'");
  if (mode.is("ExactCount")) count.at_least(1, "must be greater than zero");
  check_device_tolerations(wanted["tolerations"]);
}

void check_device_request(const Spot& request) {
  const std::string one = "exactly one of `exactly` or `firstAvailable` is required";
  const Spot exactly = request["exactly"], choices = request["firstAvailable"];
  request["name"].check(dns_label_problem);
  if (exactly && choices) request.errors().invalid(request.path(), Json(), one + ", but multiple fields are set");
  if (exactly) check_wanted_devices(exactly);
  else if (!choices) request.required(one);
  choices.unique_by("name");
  for (const Spot& choice : choices.at_most(8)) {
    choice["name"].check(dns_label_problem);
    check_wanted_devices(choice);
  }
}

void check_device_constraint(const Spot& constraint) {
  const Spot attribute = constraint[constraint["matchAttribute"] ? "matchAttribute" : "distinctAttribute"];
  if (!attribute)
    return constraint.required(
        R"(exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set)");
  check_attribute_name(attribute, attribute.text());
  if (attribute.text().find('/') == std::string::npos)
    attribute.invalid("a fully qualified name must be a domain and a name separated by a slash");
}

void check_claimed_devices(const Spot& devices) {
  const Spot requests = devices["requests"].at_most(kMostDeviceItems);
  const RequestNames names = names_of_requests(devices["requests"]);
  requests.unique_by("name");
  constexpr size_t kLongestRequests = 128 << 10;  // their expressions are compiled, which may take 15 ms a kilobyte
  if (json::dump(requests.json()).size() > kLongestRequests)
    return requests.errors().too_long(requests.path(), kLongestRequests);
  for (const Spot& request : requests) check_device_request(request);
  for (const Spot& constraint : devices["constraints"].at_most(kMostDeviceItems)) {
    check_request_references(constraint["requests"], names);
    check_device_constraint(constraint);
  }
  for (const Spot& configuration : devices["config"].at_most(kMostDeviceItems)) {
    check_request_references(configuration["requests"], names);
    check_device_configuration(configuration);
  }
}

// `old` may be from a release that had no defaults for it.
void keep_device_spec(FieldErrors& errors, const Json& object, Json old, void (*set_defaults)(Json&)) {
  set_defaults(old);
  validate_immutable(errors, "spec", json::find(object, "spec"), json::find(old, "spec"));
}

Json device_identity(const Spot& device) {
  Json identity;
  for (const char* key : {"driver", "pool", "device", "shareID"}) identity[key] = device[key].text();
  return identity;
}

void check_device_identity(const Spot& device) {
  check_driver_name(device["driver"]);
  check_pool_name(device["pool"]);
  device["device"].check(dns_label_problem);
  if (const Spot share = device["shareID"]; share && (share.text().size() != 36 || !has_format("uuid", share.text()) ||
                                                      share.text() != to_lower(share.text())))
    share.invalid("must be a lowercase UUID in 8-4-4-4-12 format");
}

void check_device_allocation(const Spot& allocation, const RequestNames& names) {
  for (const Spot& result : allocation["devices.results"].at_most(kMostDeviceItems)) {
    check_request_reference(result["request"], names);
    check_device_identity(result);
    check_binding_conditions(result);
  }
  for (const Spot& configuration : allocation["devices.config"].at_most(2 * kMostDeviceItems)) {
    if (configuration["source"].need()) configuration["source"].one_of("FromClaim FromClass");
    check_request_references(configuration["requests"], names);
    check_device_configuration(configuration);
  }
  if (const Spot selector = allocation["nodeSelector"]) check_node_selector(selector, false);
}

void check_device_network(const Spot& network) {
  network["interfaceName"].no_longer_than(256);
  network["hardwareAddress"].no_longer_than(128);
  Texts seen;
  for (const Spot& address : network["ips"].at_most(16)) {
    const auto range = IpRange::parse(address.text());
    if (!range || address.text().find('/') == std::string::npos)
      address.invalid("must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)");
    else if (range->str() != address.text())
      address.invalid("must be in canonical form (" + in_quotes(range->str()) + ")");
    address.unique(seen);
  }
}

void check_device_use(const Spot& claim) {
  const Spot status = claim["status"], users = status["reservedFor"].at_most(256);
  users.unique_by("uid");
  for (const Spot& user : users) user.need_all("resource name uid");
  if (!users.empty() && !status["allocation"]) users.forbidden("may not be specified when `allocated` is not set");
  std::set<Json> allocated, seen;
  for (const Spot& result : status["allocation.devices.results"]) allocated.insert(device_identity(result));
  for (const Spot& device : status["devices"]) {
    const Json identity = device_identity(device);
    check_device_identity(device);
    if (!allocated.contains(identity))
      claim.errors().invalid(device.path(), identity, "must be an allocated device in the claim");
    if (!seen.insert(identity).second) claim.errors().duplicate(device.path(), identity);
    device["conditions"].at_most(8).apply(validate_conditions);
    if (device["data"]) check_driver_data(device["data"]);
    check_device_network(device["networkData"]);
  }
}

}  // namespace

void validate_device_claim(FieldErrors& errors, const Json& object, const Json* old) {
  if (old != nullptr) return keep_device_spec(errors, object, *old, default_device_claim);
  check_claimed_devices(Spot(errors, "spec.devices", json::find(object, {"spec", "devices"})));
}

void validate_device_claim_template(FieldErrors& errors, const Json& object, const Json* old) {
  if (old != nullptr) keep_device_spec(errors, object, *old, default_device_claim_template);
  tell_new_faults(errors, object, old, [](const Spot& any) {
    check_template_metadata(any["spec.metadata"]);
    check_claimed_devices(any["spec.spec.devices"]);
  });
}

void validate_device_claim_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_device_use);
  const Spot claim(errors, "", object), was(errors, "", old), allocation = claim["status.allocation"];
  if (allocation && was["status.allocation"]) allocation.immutable(was["status.allocation"]);
  else check_device_allocation(allocation, names_of_requests(claim["spec.devices.requests"]));
  if (!claim["metadata.deletionTimestamp"]) return;
  const Spot users = claim["status.reservedFor"];
  const Texts known = was["status.reservedFor"].texts("uid");
  for (const Spot& user : users)
    if (!known.contains(user["uid"].text()))
      return users.forbidden(
          "new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set");
}

}  // namespace skerry::api
