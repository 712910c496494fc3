// Small phrases that findings and commands are made of.
#pragma once

#include <string>

#include "kube/health/cause.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::status {

// Quotes `text` if a shell would interpret it.
std::string shell_word(const std::string& text);
// "NAMESPACE/NAME", or "NAME" for a cluster-scoped object.
std::string object_name(const Json& object);
// "-n NAMESPACE NAME", or "NAME".
std::string object_arguments(const Json& object);
// " for 5m", or empty if `timestamp` is not an RFC 3339 time in the past.
std::string for_how_long(const std::string& timestamp, WallTime now);
std::string for_how_long(const health::Cause& cause, WallTime now);
// "2/3 nodes ready"
std::string ratio(size_t part, size_t total, const std::string& what);

}  // namespace skerry::status
