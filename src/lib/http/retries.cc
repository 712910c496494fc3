#include "lib/http/retries.h"

#include "lib/base/thread.h"
#include "lib/http/retry_after.h"

namespace skerry::http {

Result<ClientResponse> send_with_retries(ClientRequest request, const Client::OnHead& on_head,
                                         const Client::OnChunk& on_chunk, const SendOnce& send_once,
                                         const std::function<Status()>& may_go_on) {
  constexpr milliseconds kWaitStep{100}, kLeastForAttempt{1000};
  const SystemClock clock;
  const bool has_timeout = request.timeout.count() > 0;
  const MonoTime deadline = has_timeout ? clock.mono() + request.timeout : MonoTime::max();
  for (seconds wait_left{10};;) {
    seconds delay{0};
    const Client::OnHead on_any_head = [&](const ClientResponse& head) {
      const seconds asked = head.status == 429 || head.status == 503 ? retry_after(head.headers) : seconds(0);
      if (asked <= wait_left && clock.mono() + asked + kLeastForAttempt < deadline) delay = asked;
      return delay.count() == 0 && (!on_head || on_head(head));
    };
    Result<ClientResponse> response = send_once(request, on_any_head, on_chunk);
    if (delay.count() == 0) return response;
    wait_left -= delay;
    for (const MonoTime end = clock.mono() + delay; clock.mono() < end; sleep_for(kWaitStep)) TRY(may_go_on());
    if (has_timeout) request.timeout = std::max(kWaitStep, std::chrono::ceil<milliseconds>(deadline - clock.mono()));
  }
}

}  // namespace skerry::http
