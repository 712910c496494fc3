// The rights that the owner of a token needs for a request to the kubelet API. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::agent {

struct RequiredAccess {
  std::string verb;
  std::vector<std::string> subresources;  // Of nodes. Any one of them is enough.
};

// `path` has the decoded, non-empty segments by which the request is routed.
RequiredAccess required_access(std::string_view method, std::span<const std::string> path);

}  // namespace skerry::agent
