#include "kube/client/urgent_request.h"

#include <algorithm>
#include <cassert>
#include <chrono>

#include "kube/client/server_away.h"
#include "lib/base/shutdown.h"
#include "lib/base/thread.h"

namespace skerry::client {
namespace {

// An attempt sends nothing while the link is down.
constexpr milliseconds kUrgentRetryPause{50};

}  // namespace

Result<api::Response> send_urgently(Client& client, api::Request request, const Clock& clock, milliseconds limit) {
  assert(!request.name.empty());
  const MonoTime deadline = clock.mono() + limit;
  for (;; sleep_for(kUrgentRetryPause)) {
    request.options.timeout_s = std::max<int64_t>(1, std::chrono::ceil<seconds>(deadline - clock.mono()).count());
    auto response = client.send(request);
    if (response || !try_later(response.error()) || response.error().is(Reason::kUnauthorized) || is_shutting_down() ||
        clock.mono() + kUrgentRetryPause >= deadline)
      return response;
  }
}

}  // namespace skerry::client
