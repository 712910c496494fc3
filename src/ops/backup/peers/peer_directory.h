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

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

#include "lib/http/headers.h"
#include "lib/http/server.h"

namespace skerry::backup {

inline constexpr char kPeerDirectoryPath[] = "/backup-directory";
inline constexpr std::string_view kPeerSuccess = "ok\n";
inline constexpr size_t kLargestPeerPart = 1 << 20;

class PeerDirectory {
 public:
  explicit PeerDirectory(std::string root) : root_(std::move(root)) {}
  // Returns the body of the response. Thread-safe.
  std::string serve(const http::Query& query, std::string_view body);

 private:
  const std::string root_;
  std::atomic<int> running_{0};
};

std::function<Status(const http::Request&, http::ResponseWriter&)> peer_directory_handler(const std::string& root);

}  // namespace skerry::backup
