// Report: the changes to a site's inventory, as the body of a kInventory frame. Pure.
//
// The body is gzip of lines. The first is {"base", "version", "truncated", "holdSeconds"}. Each of the others is
// "+pods OBJECT" or "-pods NAMESPACE/NAME". Lines are parsed one by one, which bounds the parser's memory.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "delivery/inventory/kinds.h"

namespace skerry::inventory {

// The name of the feature, and the member of the hub's welcome that has the version that the hub stores.
inline constexpr char kFeatureName[] = "inventory";
inline constexpr size_t kMaxPackedBytes = 256 << 10, kMaxUnpackedBytes = 6 << 20, kMaxChanges = 15'000;

using Objects = std::map<std::string, std::string>;  // compact objects by key_of()

struct Report {
  std::string base{};                        // the version that it changes; "" replaces everything
  std::string version{};                     // of the result; opaque to the hub
  bool truncated = false;                    // the site has left objects out
  int64_t hold_s = 0;                        // the site's budget allows no further report for this long
  std::map<const Kind*, Objects> changes{};  // an empty object is a removal

  std::string encode() const;
  static Result<Report> parse(std::string_view body);
};

// Applies changes to the objects of one kind, which are lines in the order of their keys. Fails if the result exceeds
// the kind's limits.
Result<std::string> apply_changes(const Kind& kind, std::string_view lines, const Objects& changes);

}  // namespace skerry::inventory
