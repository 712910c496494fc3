// What the servers of a cluster that has several tell their clients, so that those can change from one to another.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/strings.h"

namespace skerry::api {

// On the answers of a server that cannot reach the majority. With 503 it says that the request has not been begun.
inline constexpr const char* kCutOffHeader = "Skerry-Cut-Off";

// Of the EndpointSlice default/kubernetes, which all nodes mirror: "https://192.0.2.1:6443,https://[2001:db8::2]:6443".
// Unlike its endpoints it also names the servers that do not serve just now.
inline constexpr const char* kServersAnnotation = "skerry.io/servers";

// Whoever may write there cannot pass for a server without its certificate. He gets no name looked up, either.
inline std::vector<std::string> servers_in(std::string_view annotation) {
  constexpr size_t kMost = 16, kLongest = 64;
  constexpr std::string_view kScheme = "https://";
  std::vector<std::string> urls;
  for (std::string_view url : split(annotation.substr(0, kMost * kLongest), ','))
    if (url.starts_with(kScheme) && urls.size() < kMost &&
        url.find_first_not_of(url.substr(kScheme.size()).starts_with('[') ? "0123456789abcdef.:[]" : "0123456789.:",
                              kScheme.size()) == url.npos)
      urls.emplace_back(url);
  return urls;
}

}  // namespace skerry::api
