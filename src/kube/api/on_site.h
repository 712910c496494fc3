// The book of a node: the one ConfigMap through which it and the server speak of changes on site (src/ops/local_api).
#pragma once

#include <string>
#include <string_view>

namespace skerry::api::on_site {

// "true" as an annotation of a Node: it wants a book. As a label given with --node-label, "true" or "false" decides
// whether it does.
inline constexpr const char* kWanted = "skerry.io/on-site";

inline constexpr const char* kBookNamespace = "kube-node-lease";
inline constexpr std::string_view kBookPrefix = "on-site.";
inline std::string book_name(const std::string& node) { return std::string(kBookPrefix) + node; }

// The only key of its data that the node may write.
inline constexpr const char* kChanges = "changes";
inline constexpr size_t kMostBytesOfChanges = 200 << 10;

}  // namespace skerry::api::on_site
