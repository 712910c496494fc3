#include "delivery/gitops/notifications/status.h"

#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/notifications/references.h"
#include "delivery/gitops/notifications/requests.h"
#include "delivery/gitops/webhooks/receiver.h"
#include "lib/base/strings.h"

namespace skerry::gitops::notifications {
namespace {

Status check_type(const Json& object) {
  const std::string kind = json::str(object, "kind"), type = json::str(object, {"spec", "type"});
  if (kind == "Provider") return check_provider_type(type);
  if (kind == "Alert" || is_supported_receiver(type)) return {};
  return Error(Reason::kInvalid, "Skerry does not support the Receiver type " + in_quotes(type));
}

Result<Json> referred_object(const Json& holder, const std::string& field, const api::Gvr& gvr, Lookup& lookup) {
  const std::string name = json::str(holder, {"spec", field, "name"});
  Json found;
  if (is_dns_subdomain(name)) found = TRY(lookup.get(gvr, ObjectId::of(holder).ns, name));
  if (found.is_null()) return Error(Reason::kNotFound, "spec." + field + ": " + in_quotes(name) + " does not exist");
  return found;
}

Status check_provider(const Json& provider, Lookup& lookup) {
  const std::string ns = ObjectId::of(provider).ns;
  TRY(read_provider(provider, [&](const std::string& name) { return lookup.get(api::kSecrets, ns, name); }));
  return {};
}

Status check_alert(const Json& alert, Lookup& lookup) {
  const Json provider = TRY(referred_object(alert, "providerRef", flux::find_kind("Provider")->gvr(), lookup));
  if (const Status valid = check_provider(provider, lookup); !valid)
    return Error(valid.error().reason, ObjectId::of(provider).text() + ": " + valid.error().message);
  return check_alert_patterns(alert);
}

Status add_webhook_path(const Json& receiver, Lookup& lookup, Json& status) {
  const Json secret = TRY(referred_object(receiver, "secretRef", api::kSecrets, lookup));
  if (webhook_token(secret).empty()) return Error(Reason::kInvalid, "spec.secretRef: the Secret has no key token");
  status["webhookPath"] = receiver_path(receiver, secret);
  return {};
}

}  // namespace

void note_ignored_fields(const Json& object, api::IgnoredFields& ignored) {
  const std::string kind = json::str(object, "kind");
  const api::FieldPlace spec(ignored, json::find(object, "spec"), "spec");
  if (const Status supported = check_type(object); !supported) {
    ignored.add("spec.type", supported.error().message);
  } else if (kind == "Receiver") {
    note_ignored_receiver_fields(object, ignored);
  } else if (kind == "Provider") {
    spec.only("type address channel username timeout interval proxy secretRef certSecretRef proxySecretRef suspend");
  } else {
    spec.only("providerRef eventSources eventSeverity eventMetadata inclusionList exclusionList summary suspend");
    spec["eventSeverity"].one_of("info error");
    note_ignored_references(object, spec["eventSources"]);
  }
}

Json notification_status(const Json& object, Lookup& lookup, WallTime now) {
  Json status = json::object_of("observedGeneration", json::integer(object, {"metadata", "generation"}));
  if (const Status supported = check_type(object); !supported) {
    set_foreign_condition(status, object, "Unsupported", "True", "UnsupportedType", supported.error().message, now);
    return status;
  }
  const std::string kind = json::str(object, "kind");
  const Status valid = kind == "Alert"      ? check_alert(object, lookup)
                       : kind == "Provider" ? check_provider(object, lookup)
                                            : add_webhook_path(object, lookup, status);
  const char* message = kind == "Receiver"
                            ? "servers that have gitops-webhook-address accept requests at its webhookPath"
                            : "its configuration is valid";
  // Ready is never False. That would fail the Kustomization of the object, and stop a rollout for a notification.
  if (valid) set_foreign_condition(status, object, "Ready", "True", "Succeeded", message, now);
  else set_foreign_condition(status, object, "Invalid", "True", "ValidationFailed", valid.error().message, now);
  api::IgnoredFields ignored;
  note_ignored_fields(object, ignored);
  if (!ignored.empty())
    set_foreign_condition(status, object, "IgnoredFields", "True", "UnsupportedValue", join(ignored.list(), "; "), now);
  return status;
}

}  // namespace skerry::gitops::notifications
