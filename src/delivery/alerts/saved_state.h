// Keeps a dispatcher's state in a ConfigMap of kube-system, from which the next leader continues.
#pragma once

#include <string>

#include "delivery/alerts/dispatcher.h"
#include "kube/client/client.h"

namespace skerry::alerts {

// `receiver` is the AlertReceiver that owns the state, or null for the state of events.

// Missing or damaged state, or that of an earlier receiver with the same name, gives an empty dispatcher.
Result<Dispatcher> load_dispatcher(client::Client& client, const api::Object* receiver);
// `encoded` is a result of Dispatcher::encode().
Status save_dispatcher(client::Client& client, const api::Object* receiver, const std::string& encoded);

}  // namespace skerry::alerts
