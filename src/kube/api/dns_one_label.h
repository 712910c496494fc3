// A wildcard in `hosts` and `rewrites` of DnsSettings that stands for exactly one label.
#pragma once

#include <string_view>

namespace skerry::api {

// "_one-label.example.org" matches a.example.org and not a.b.example.org. It is a valid name, so that a node of an
// older version skips the rule instead of refusing all settings.
inline constexpr std::string_view kOneLabelPrefix = "_one-label.";

}  // namespace skerry::api
