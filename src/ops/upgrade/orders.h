// What a plan and a node tell each other, in two annotations of the Node. An order names a version and nothing else:
// where releases come from, and who has to sign them, only the machine's own settings say.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::upgrade {

inline constexpr const char* kOrderAnnotation = "skerry.io/upgrade";
inline constexpr const char* kReportAnnotation = "skerry.io/upgrade-state";

// "v0.2.0 ID fetch", "v0.2.0 ID go".
struct Order {
  std::string version{};  // empty: none
  std::string id{};       // a node tries each once
  bool go = false;        // else it only fetches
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

Order order_in(const Json& node);
Report report_in(const Json& node);
// Merge patches of the Node.
Json patch_for(const Order& order);
Json patch_for(const Report& report);

}  // namespace skerry::upgrade
