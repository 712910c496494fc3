// What server and nodes agree on about boxes that can be swapped (docs/edge/node-replacement.md, src/ops/replace).
#pragma once

#include <string>
#include <string_view>

namespace skerry::api::estate {

// Annotations of a Node. The first changes whenever there is a new holding for it; in the second it says how its estate
// is kept.
inline constexpr const char* kEnabled = "skerry.io/swap";
inline constexpr const char* kState = "skerry.io/estate";

// "true", as a parameter of a class of local-path and as an annotation of the volumes that are made for it.
inline constexpr const char* kReplicated = "skerry.io/replicated";

// Where the server is asked by boxes that have no certificate, and where nodes are by their neighbours.
inline constexpr const char* kServerPath = "/v1-skerry/swap";
inline constexpr const char* kNodePath = "/estate";

// Secrets in kube-system. The node may read the first, and not the second.
inline std::string holding_secret(std::string_view node) { return std::string(node) + ".estate.skerry"; }
inline std::string seed_secret(std::string_view node) { return std::string(node) + ".swap.skerry"; }

}  // namespace skerry::api::estate
