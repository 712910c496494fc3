// Reads and checks an AlertReceiver and its Secret. Pure.
#pragma once

#include <string>

#include "delivery/alerts/dispatcher.h"
#include "kube/api/gvr.h"
#include "lib/http/client.h"

namespace skerry::alerts {

inline api::Gvr receivers_gvr() { return {"skerry.io", "v1", "alertreceivers"}; }

enum class ReceiverType { kWebhook, kAlertmanager };

struct ReceiverSettings {
  std::string name{};
  ReceiverType type = ReceiverType::kWebhook;
  Routing routing{};
  LabelMap labels{};  // added to every alert
  bool send_resolved = true;
  milliseconds timeout{0};
};

// Where notifications are posted. Any part of it may be a secret, except `origin`.
struct Endpoint {
  std::string url{}, origin{};
  std::string authorization{};
  http::ClientOptions client{};
};

Result<ReceiverSettings> parse_receiver(const Json& receiver);
// `secret` is null if the receiver names none. Errors never quote a value.
Result<Endpoint> parse_endpoint(const Json& receiver, const Json& secret);

}  // namespace skerry::alerts
