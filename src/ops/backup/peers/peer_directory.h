// How a node serves its backup directory on the kubelet API, as the LAN peer of a PeerRepository.
//
// A request is a POST whose query has `op` and these parameters:
//
//   list      name (a prefix)        returns a JSON object with the size of each object
//   read      name, offset, bytes
//   write     draft, offset          the body is the part
//   publish   draft, name
//   discard   draft
//   remove    name
//
// The response has the status 200, so that a missing node or route cannot pass for a missing object. Its first line
// is kPeerSuccess, which the result follows, or a Status object.
#pragma once

#include <string>
#include <string_view>

#include "lib/http/headers.h"

namespace skerry::backup {

inline constexpr char kPeerDirectoryPath[] = "/backup-directory";
inline constexpr std::string_view kPeerSuccess = "ok\n";
inline constexpr size_t kLargestPeerPart = 1 << 20;

// Returns the body of the response. Thread-safe.
std::string serve_peer_directory(const std::string& root, const http::Query& query, std::string_view body);

}  // namespace skerry::backup
