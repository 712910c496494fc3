// ListStreams: sends large lists as fast as their clients read them, without a thread for each.
//
// A list reserves its memory before the first byte, or is refused with 429. A few workers then produce the bodies in
// small steps, round-robin by client. A list that fails later is aborted, so that the client cannot take it for
// complete.
#pragma once

#include <memory>

#include "control/apiserver/asker.h"
#include "control/apiserver/media.h"
#include "control/registry/list_snapshot.h"
#include "control/registry/registry.h"
#include "kube/api/table.h"
#include "lib/base/clock.h"
#include "lib/http/server.h"
#include "lib/http/workers.h"

namespace skerry::apiserver {

struct LargeList {
  api::ResourcePtr row;
  std::shared_ptr<const api::List> metadata;  // without items
  std::shared_ptr<registry::ListSnapshot> snapshot;
  Form form;
  api::TableOptions table;
};

class ListStreams {
 public:
  // `memory_bytes`: what the process may use.
  ListStreams(registry::Registry& registry, const Clock& clock, uint64_t memory_bytes);

  // Larger lists are streamed.
  size_t max_whole_bytes() const { return max_whole_bytes_; }
  // Answers with 200 and returns before the body is sent. After an Error nothing has been answered.
  Status start(const http::Request& request, http::ResponseWriter& writer, const Asker& asker, LargeList list);
  // After the HTTP server has stopped.
  void stop() { workers_.stop(); }

 private:
  class Session;

  const registry::Registry& registry_;
  const Clock& clock_;
  const size_t max_whole_bytes_;
  http::Workers workers_;
};

}  // namespace skerry::apiserver
