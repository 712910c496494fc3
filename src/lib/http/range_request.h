// The HTTP side of a resumable download. os::PartialFile stores what arrives.
#pragma once

#include <cstdint>
#include <string>

#include "lib/http/client.h"

namespace skerry::http {

// Makes `request` ask for the content from `offset` on. It asks for no encoding, because ranges count encoded bytes,
// and drops the overall timeout, because a slow link may need hours. The stall timeout still applies.
inline ClientRequest resume_from(ClientRequest request, uint64_t offset) {
  request.timeout = {};
  request.headers.set("Accept-Encoding", "identity");
  if (offset > 0) request.headers.set("Range", "bytes=" + std::to_string(offset) + "-");
  return request;
}

// Whether the body starts at the requested offset. A server may ignore the range and send everything instead.
inline bool is_resumed(const ClientResponse& head) { return head.status == 206; }
// Whether the body is the content, resumed or whole.
inline bool has_download_body(const ClientResponse& head) { return head.status == 200 || is_resumed(head); }

}  // namespace skerry::http
