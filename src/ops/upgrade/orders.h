// What a plan and a node tell each other, in two annotations of the Node. An order names a version and nothing else:
// where releases come from, and who has to sign them, only the machine's own settings say.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::upgrade {

inline constexpr const char* kOrderAnnotation = "skerry.io/upgrade";
inline constexpr const char* kReportAnnotation = "skerry.io/upgrade-state";
// The operating system has its own annotations, so that no earlier version takes them for an upgrade of Skerry.
inline constexpr const char* kOsOrderAnnotation = "skerry.io/os-update";
inline constexpr const char* kOsReportAnnotation = "skerry.io/os-update-state";

// "v0.2.0 ID fetch", "v0.2.0 ID go", "v0.2.0 ID hold", and for the operating system then "v0.2.0 ID reboot".
struct Order {
  std::string version{};  // empty: none
  std::string id{};       // a node tries each once
  bool go = false;        // else it only fetches
  bool reboot = false;    // implies `go`
  bool hold = false;      // It went away in its turn. It keeps the turn, but must not begin when it returns.
  bool operator==(const Order&) const = default;
};

// "ID STATE message".
struct Report {
  std::string id{};
  std::string state{};  // "Fetching", "Fetched", or the name of a Phase
  std::string message{};
  bool operator==(const Report&) const = default;
};
inline constexpr const char* kFetching = "Fetching";
inline constexpr const char* kFetched = "Fetched";

Order order_in(const Json& node, const char* annotation = kOrderAnnotation);
Report report_in(const Json& node, const char* annotation = kReportAnnotation);
// Merge patches of the Node.
Json patch_for(const Order& order, const char* annotation = kOrderAnnotation);
Json patch_for(const Report& report, const char* annotation = kReportAnnotation);

}  // namespace skerry::upgrade
