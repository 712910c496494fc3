#include "ops/upgrade/orders.h"

#include "lib/base/strings.h"
#include "ops/upgrade/release.h"

namespace skerry::upgrade {
namespace {

constexpr size_t kLongestReport = 500;

Json annotating(const char* key, Json value) {
  Json patch;
  patch["metadata"]["annotations"][key] = std::move(value);
  return patch;
}

}  // namespace

Order order_in(const Json& node, const char* annotation) {
  const std::string text = json::str(node, {"metadata", "annotations", annotation});
  const auto words = split(text, ' ');
  if (words.size() != 3 || !is_plain_name(words[0]) || !is_plain_name(words[1])) return {};
  const bool reboot = words[2] == "reboot";
  return {std::string(words[0]), std::string(words[1]), words[2] == "go" || reboot, reboot, words[2] == "hold"};
}

Report report_in(const Json& node, const char* annotation) {
  const std::string text = json::str(node, {"metadata", "annotations", annotation}).substr(0, kLongestReport);
  const auto words = split(text, ' ');
  if (words.size() < 2) return {};
  return {std::string(words[0]), std::string(words[1]),
          std::string(trim(text.substr(words[0].size() + 1 + words[1].size())))};
}

Json patch_for(const Order& order, const char* annotation) {
  const char* step = order.reboot ? " reboot" : order.go ? " go" : order.hold ? " hold" : " fetch";
  return annotating(annotation, order.version.empty() ? Json() : Json(order.version + " " + order.id + step));
}

Json patch_for(const Report& report, const char* annotation) {
  const std::string text = report.id + " " + report.state + " " + report.message;
  return annotating(annotation, trim(std::string_view(text).substr(0, kLongestReport)));
}

}  // namespace skerry::upgrade
