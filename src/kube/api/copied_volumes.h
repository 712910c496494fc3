// How a node reports which of its replicated volumes have a current copy in its node backup.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::api::estate {

// An annotation of the Node: the digests of those volumes, separated by commas. Older nodes do not set it.
inline constexpr const char* kCopiedVolumes = "skerry.io/copied-volumes";

// A path names its claim, which the readers of Nodes need not learn.
inline std::string volume_digest(std::string_view path) { return base64url_encode(crypt::sha256(path)).substr(0, 8); }

// The peers that the annotation kState names. It names none while the backup is behind.
inline std::vector<std::string> peers_in_state(std::string_view state) {
  constexpr std::string_view kKeptBy = "kept by ";
  std::vector<std::string> peers;
  if (!state.starts_with(kKeptBy)) return peers;
  for (const std::string_view peer : split(state.substr(0, state.find(", and backup ")).substr(kKeptBy.size()), ','))
    peers.emplace_back(trim(peer));
  return peers;
}

}  // namespace skerry::api::estate
