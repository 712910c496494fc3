// UnfinishedWrite: a write over HTTP that is decided, and is answered when the store has committed it. Its thread can
// take the next request meanwhile, so concurrent writes use one or two threads instead of one each.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "control/apiserver/asker.h"
#include "control/apiserver/media.h"
#include "control/registry/decided_write.h"
#include "kube/api/resource.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

struct UnfinishedWrite {
  std::optional<registry::DecidedWrite> write{};
  api::ResourcePtr row{};  // of the response; null if that is of another kind
  Form form{};
  std::shared_ptr<const Asker> asker{};  // Its memory stays reserved.
};

// Whether the response is quick enough to render on a thread that does so for many requests.
inline bool is_quick_to_render(const Form& form) { return form.as == Form::As::kObject && !form.is_indented(); }

// Commits the write and answers, perhaps on another thread, and tells `answered` the status code. If somebody else has
// changed the object meanwhile, the handler gets the request again instead. That repeats admission, and only the second
// run counts in the metrics.
void finish_write(UnfinishedWrite unfinished, http::ResponseWriter& writer, std::function<void(int code)> answered);

}  // namespace skerry::apiserver
