// Reads the entries of the timeline that a user may see.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "kube/api/request.h"
#include "lib/http/headers.h"
#include "ops/history/store.h"

namespace skerry::history {

// Reads a parameter that is an RFC 3339 time, or a duration before `now`. Returns `fallback` if it is absent.
Result<Stamp> time_parameter(const http::Query& query, const std::string& name, Stamp now, Stamp fallback);
std::string format_stamp(Stamp stamp);

// A request to read `resource`, such as "deployments.apps": a get if there is a name, or else a list.
api::Request read_request(const std::string& resource, const std::string& ns, const std::string& name = "");

struct TimelineQuery {
  Stamp since = 0, until = kEndOfTime;
  Subject subject{};             // only its namespace is set unless one object is wanted
  std::set<RecordType> types{};  // empty for all
  size_t limit = 1000;
};
Result<TimelineQuery> parse_timeline_query(const http::Query& query, Stamp now);

// Returns {"entries", "truncated"} with the latest matching entries, oldest first.
Result<Json> read_timeline(Store& store, const TimelineQuery& query,
                           const std::function<bool(api::Request)>& is_allowed);

}  // namespace skerry::history
