#include "net/gateway/conditions.h"

namespace skerry::gateway {
namespace {

constexpr std::string_view kOwnConditions =
    " Accepted Programmed ResolvedRefs Conflicted PartiallyInvalid OverlappingTLSConfig "
    "InsecureFrontendValidationMode skerry.io/IgnoredFields ";
constexpr size_t kLongestMessage = 4000;  // it may quote what a tenant wrote, once for each parent

}  // namespace

Conditions::Conditions(const World& world, const Item& item, const Json& holder)
    : now_(world.now),
      generation_(json::integer(item.object, {"metadata", "generation"})),
      before_(json::list_of(holder, "conditions")) {
  for (const Json& condition : before_)
    if (kOwnConditions.find(" " + json::str(condition, "type") + " ") == std::string_view::npos)
      list_.push_back(condition);
}

void Conditions::set(const char* type, bool status, const std::string& reason, const std::string& message) {
  const Json wanted = type;
  const Json& before = json::entry_with(before_, "type", wanted);
  const char* word = status ? "True" : "False";
  Json& condition = list_.emplace_back();
  condition["type"] = type;
  condition["status"] = word;
  condition["reason"] = reason;
  condition["message"] = message.size() <= kLongestMessage ? message : "(message too long)";
  condition["observedGeneration"] = generation_;
  condition["lastTransitionTime"] =
      json::str(before, "status") == word ? json::str(before, "lastTransitionTime", now_) : now_;
}

void Conditions::unless(const char* type, const Fault& fault) {
  set(type, !fault, fault ? fault.reason : type, fault.message);
}

Relatives::Relatives(const Item& item, const char* list, const char* reference)
    : item_(item), list_(list), reference_(reference) {
  for (const Json& entry : json::list_of(item.status(), list))
    (json::str(entry, "controllerName") == kController ? had_ : others_).push_back(entry);
}

const Json& Relatives::before(const Json& reference) const { return json::entry_with(had_, reference_, reference); }

void Relatives::add(const Json& reference, const Conditions& conditions) {
  Json& entry = own_.emplace_back();
  entry[reference_] = reference;
  entry["controllerName"] = kController;
  entry["conditions"] = conditions.list();
}

// Where another controller has put its entries is not our matter: else the two would never stop writing.
Json Relatives::status() const {
  if (own_ == had_) return {};
  Json status = json::object_or_empty(item_.status());
  Json& all = status[list_] = others_;
  for (const Json& entry : own_) all.push_back(entry);
  return status;
}

}  // namespace skerry::gateway
