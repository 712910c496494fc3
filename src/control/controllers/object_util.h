// Small things every controller does with objects.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "kube/api/selector.h"
#include "kube/client/client.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// metav1.OwnerReference with controller and blockOwnerDeletion true.
Json controller_reference(std::string_view api_version, std::string_view kind, const api::Meta& owner);

// status.conditions: replaces the one of that type; lastTransitionTime stays where the status stays. True if
// anything but a time changed.
bool set_condition(Json& conditions, std::string_view type, std::string_view status, std::string_view reason,
                   std::string_view message, const std::string& now);
void remove_condition(Json& conditions, std::string_view type);

// metadata.annotations[key], empty if absent.
std::string annotation(const Json& object, std::string_view key);
bool has_finalizer(const Json& object, std::string_view name);
// Unix seconds of a time field, or nothing.
std::optional<int64_t> time_s(const Json& object, std::initializer_list<std::string_view> keys);

// Forbidden because the namespace is going away: nothing to do and nothing to say.
bool is_namespace_terminating(const Error& error);
// NotFound counts as success.
Status ignore_not_found(Status status);

// A LabelSelector; one that cannot be read selects nothing.
api::LabelSelector selector_or_none(const Json& selector);
// The same of an owner's spec.selector.
api::LabelSelector selector_of(const Json& owner);

// A status as Kubernetes has it: without members that are 0 or empty, but for those in `always`.
Json trimmed_status(Json status, std::initializer_list<std::string_view> always);
// Writes the trimmed status if it says anything else than the object's. That the object is gone is no error.
Status write_status(client::Client& client, const api::Gvr& gvr, Json object, Json status,
                    std::initializer_list<std::string_view> always);

// Kubernetes' safe encoding of a 32-bit FNV-1a hash of `text`: letters and digits that spell no words.
std::string safe_hash(std::string_view text);
// That of a value as text. `collisions`: how often another value was found to have its hash; each gives a new one.
std::string hash_of(const Json& value, int64_t collisions);

}  // namespace skerry::controllers
