// Filters: what a route, or one of its backends, does to requests and answers. Values; decide.h applies them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/regex.h"
#include "lib/http/headers.h"

namespace skerry::ingress {

using TargetId = size_t;  // in Table::targets
// A backend that is not to be had: its share is answered with 500. As a mirror it gets nothing.
inline constexpr TargetId kNoTarget = SIZE_MAX;

// Says yes to exactly `part` of any `whole` requests in a row. Only the proxy's thread asks.
struct Fraction {
  int64_t part = 0, whole = 100;
  mutable int64_t credit = 0;
  bool next() const;
};

// Where copies go.
struct Mirror {
  TargetId target = 0;
  Fraction share{};
  std::shared_ptr<const Regex> only{};  // searched in "METHOD PATH"

  bool takes(const std::string& method, const std::string& path) const {
    return (!only || only->search(method + " " + path)) && share.next();
  }
};

// Names and values may be anything: those that are unfit for a header, and those of the framing, are passed over.
struct HeaderEdits {
  http::Headers set{}, add{};
  std::vector<std::string> remove{};

  bool empty() const { return set.size() + add.size() + remove.size() == 0; }
};

struct NewPath {
  enum class Of { kNothing, kAll, kPrefix } of = Of::kNothing;  // kPrefix: what a route of kSegments has matched
  std::string text{};
};

// What is empty or 0 stays as in the request; but with a scheme the port is that scheme's.
struct Redirect {
  int status = 302;
  std::string scheme{}, host{};
  uint16_t port = 0;
  NewPath path{};
};

// The Gateway API's, with its lists as they are written: "*" may stand in any, and in the host of an origin.
struct CorsFilter {
  std::vector<std::string> origins{}, methods{}, headers{}, exposed{};
  bool credentials = false;
  int64_t max_age_s = 5;
};

struct Filters {
  HeaderEdits request{}, response{};
  std::optional<Redirect> redirect{};
  std::string host{};  // what pods are told; empty: what the client said
  NewPath path{};
  std::vector<Mirror> mirrors{};
  std::optional<CorsFilter> cors{};
};
using FiltersPtr = std::shared_ptr<const Filters>;  // null: none

}  // namespace skerry::ingress
