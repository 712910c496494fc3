#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

constexpr size_t kReportedName = 64, kReportedText = 240, kReportedTroubles = 3, kReportedNodes = 5;

void copy_report_texts(const Json& from, Json& to, std::initializer_list<const char*> keys, size_t most) {
  for (const char* key : keys)
    if (std::string text = short_line(json::str(from, key), most); !text.empty()) to[key] = std::move(text);
}

Json report_counts(const Json& from, const char* part) {
  Json counts;
  for (const char* key : {"total", part}) counts[key] = std::clamp<int64_t>(json::integer(from, key), 0, 1000000);
  return counts;
}

void copy_report_list(const Json& from, Json& to, const char* list, std::initializer_list<const char*> keys,
                      size_t most) {
  for (const Json& item : json::list_of(from, list)) {
    if (most-- == 0) break;
    Json copy = Json::object();
    for (const char* key : keys) {
      if (std::string_view(key) == "ready") copy[key] = json::boolean(item, key);
      else copy_report_texts(item, copy, {key}, std::string_view(key) == "message" ? kReportedText : kReportedName);
    }
    to[list].push_back(std::move(copy));
  }
}

}  // namespace

std::string short_line(std::string_view text, size_t most) {
  std::string line(text.substr(0, most));
  for (char& c : line)
    if (c < ' ' || c > '~') c = c == '\n' ? ' ' : '?';
  return line;
}

Json bounded_report(const Json& said) {
  Json report;
  const std::string health = json::str(said, "health");
  report["health"] = health == kSiteHealthy || health == kSiteDegraded ? health : kSiteProgressing;
  copy_report_texts(said, report, {"tree", "revision", "version"}, kReportedName);
  copy_report_texts(said, report, {"held", "waiting", "problem"}, kReportedText);
  const Json& applications = json::find(said, "applications");
  report["applications"] = report_counts(applications, "healthy");
  copy_report_list(applications, report["applications"], "others", {"name", "state", "message"}, kReportedTroubles);
  report["pods"] = report_counts(json::find(said, "pods"), "ready");
  copy_report_list(said, report, "nodes", {"name", "ready"}, kReportedNodes);
  copy_report_list(said, report, "troubles", {"namespace", "name", "reason"}, kReportedTroubles);
  return report;
}

}  // namespace skerry::fleet
