// Flux's Receiver: a webhook with its own path and token, which asks the objects that it lists to reconcile.
#pragma once

#include <string>

#include "kube/api/ignored_fields.h"
#include "kube/client/client.h"
#include "lib/http/server.h"

namespace skerry::gitops {

// The key `token` of a Secret, without surrounding white space. Empty if there is none.
std::string webhook_token(const Json& secret);

bool is_supported_receiver(const std::string& type);
void note_ignored_receiver_fields(const Json& receiver, api::IgnoredFields& ignored);
// The same path as in Flux, so that the URL at the Git host stays valid.
std::string receiver_path(const Json& receiver, const Json& secret);

// Returns the key of the Receiver that accepts the request, or "" if that Receiver does not want the event.
Result<std::string> find_receiver(client::Client& client, const http::Request& request);
// Sets the annotation requestedAt of its resources to `request`.
Status trigger_receiver(client::Client& client, const std::string& key, const std::string& request);

// The one answer for an unknown path, a missing Secret and a wrong signature, so that a client cannot tell them apart.
Error webhook_refusal();

}  // namespace skerry::gitops
