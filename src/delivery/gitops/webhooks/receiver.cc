#include "delivery/gitops/webhooks/receiver.h"

#include <algorithm>

#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/notifications/references.h"
#include "delivery/gitops/webhooks/signature.h"
#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"

namespace skerry::gitops {
namespace {

std::string stored_webhook_token(const Json& secret) {
  return base64_decode(json::str(secret, {"data", "token"})).value_or("");
}

// Empty for the types that have no events.
std::string_view receiver_event_header(const std::string& type) {
  return type == "github"      ? "X-GitHub-Event"
         : type == "gitlab"    ? "X-Gitlab-Event"
         : type == "bitbucket" ? "X-Event-Key"
                               : "";
}

bool receiver_wants_event(const Json& spec, const http::Headers& headers) {
  const std::string_view header = receiver_event_header(json::str(spec, "type"));
  const std::vector<std::string> events = json::strings(json::find(spec, "events"));
  return header.empty() || events.empty() || std::ranges::any_of(events, [&](const std::string& event) {
           return http::equal_ignoring_case(event, headers.get(header));
         });
}

bool receiver_accepts(const Json& receiver, const Json& secret, const http::Request& request) {
  const std::string type = json::str(receiver, {"spec", "type"}), token = webhook_token(secret);
  if (token.empty() || !is_supported_receiver(type) || json::boolean(receiver, {"spec", "suspend"})) return false;
  if (!crypt::same_secret(receiver_path(receiver, secret), request.path)) return false;
  return type == "generic" || is_authentic_webhook(request.headers, request.body, token);
}

}  // namespace

std::string webhook_token(const Json& secret) { return std::string(trim(stored_webhook_token(secret))); }

bool is_supported_receiver(const std::string& type) {
  return type == "generic" || type == "generic-hmac" || !receiver_event_header(type).empty();
}

void note_ignored_receiver_fields(const Json& receiver, api::IgnoredFields& ignored) {
  const api::FieldPlace spec(ignored, json::find(receiver, "spec"), "spec");
  spec.only("type events resources secretRef interval suspend");
  notifications::note_ignored_references(receiver, spec["resources"]);
}

std::string receiver_path(const Json& receiver, const Json& secret) {
  const ObjectId id = ObjectId::of(receiver);
  return "/hook/" + crypt::sha256_hex(stored_webhook_token(secret) + id.name + id.ns);
}

Error webhook_refusal() {
  return Error(Reason::kUnauthorized, "no webhook has this path, or the signature does not match its token");
}

Result<std::string> find_receiver(client::Client& client, const http::Request& request) {
  const auto all = client.list(flux::find_kind("Receiver")->gvr());
  if (!all) return all.error().is(Reason::kNotFound) ? webhook_refusal() : all.error();
  for (const api::ObjectPtr& object : all->items) {
    const Json receiver = object->json();
    if (!crypt::same_secret(json::str(receiver, {"status", "webhookPath"}), request.path)) continue;
    const auto secret =
        client.get(api::kSecrets, object->meta().ns, json::str(receiver, {"spec", "secretRef", "name"}));
    if (secret && receiver_accepts(receiver, (*secret)->json(), request))
      return receiver_wants_event(json::find(receiver, "spec"), request.headers) ? object->key() : std::string();
  }
  return webhook_refusal();
}

Status trigger_receiver(client::Client& client, const std::string& key, const std::string& request) {
  const auto [ns, name] = api::split_key(key);
  const auto found = client.get(flux::find_kind("Receiver")->gvr(), ns, name);
  if (!found) return found.error().is(Reason::kNotFound) ? Status() : found.error();
  const Json receiver = (*found)->json();
  Json patch;
  patch["metadata"]["annotations"][flux::kRequestedAt] = request;
  const Json& resources = json::find(receiver, {"spec", "resources"});
  Status outcome;
  const auto succeeded = [&](const auto& result) {
    if (!result && !result.error().is(Reason::kNotFound)) outcome = result.error();
    return result.has_value();
  };
  for (const ForeignKind& kind : flux::kinds()) {
    if (!kind.translated) continue;
    const auto all = client.list(kind.gvr());
    if (!succeeded(all)) continue;
    for (const api::ObjectPtr& object : all->items)
      if (notifications::refers_to(receiver, resources, kind.kind, object->meta()))
        succeeded(client.patch(kind.gvr(), object->meta().ns, object->meta().name, api::PatchType::kMerge, patch));
  }
  return outcome;
}

}  // namespace skerry::gitops
