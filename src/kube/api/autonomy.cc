#include "kube/api/autonomy.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/pod_conditions.h"
#include "kube/api/toleration.h"
#include "kube/api/view.h"
#include "lib/base/duration.h"

namespace skerry::api {
namespace {

constexpr std::string_view kPromiseBegins = "Without its server the node stops this pod within ";

std::optional<seconds> whole_seconds(std::string_view text) {
  constexpr seconds kLongestAutonomy(1'000'000'000);  // some thirty years: a clock can count a few of them
  const auto time = parse_duration(text);
  if (!time || time->count() < 0) return {};
  return std::min(std::chrono::ceil<seconds>(*time), kLongestAutonomy);
}

}  // namespace

std::optional<Autonomy> parse_autonomy(std::string_view text) {
  if (text == "keep") return Autonomy{};
  if (const auto time = text == "evict" ? seconds(0) : whole_seconds(text)) return Autonomy{time};
  return {};
}

std::string autonomy_text(const Json& object) { return json::str(object, {"metadata", "annotations", kAutonomy}); }

std::optional<Autonomy> autonomy_of(const Json& pod, const Json& node) {
  if (const std::string own = autonomy_text(pod); !own.empty()) return parse_autonomy(own);
  const std::string text = autonomy_text(node);
  if (text.empty()) return {};
  Json taint;
  taint["key"] = kUnreachableTaint;
  taint["effect"] = "NoExecute";
  const Json* toleration = first_toleration(json::find(pod, {"spec", "tolerations"}), taint);
  const bool stays = toleration != nullptr && !json::find(*toleration, "tolerationSeconds").is_number_integer();
  return parse_autonomy(stays ? "keep" : text);
}

bool may_speak_of_autonomy(const Object& object) { return annotations_in(object).contains(kAutonomy); }

bool is_marked_disconnected(const Json& pod) {
  return json::str(find_condition(pod, "Ready"), "reason") == kNodeDisconnected;
}

std::string promise_message(seconds within) { return std::string(kPromiseBegins) + format_duration(within); }

std::optional<seconds> promise_in(const Json& pod_status) {
  for (const Json& condition : json::list_of(pod_status, "conditions")) {
    if (json::str(condition, "type") != kSelfFencing || json::str(condition, "status") != "True") continue;
    const std::string message = json::str(condition, "message");
    for (const Json& deadline : json::list_of(pod_status, "conditions"))
      if (json::str(deadline, "type") == kFencingDeadlineCondition && json::str(deadline, "message") == message)
        return whole_seconds(json::str(deadline, "reason"));
    // An older node publishes the deadline only in the message, and an older server reads it only there.
    if (message.starts_with(kPromiseBegins)) return whole_seconds(message.substr(kPromiseBegins.size()));
  }
  return {};
}

}  // namespace skerry::api
