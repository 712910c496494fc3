#include "node/pods/lifecycle_hook.h"

#include <algorithm>

#include "lib/base/shutdown.h"
#include "node/pods/http_action.h"

namespace skerry::agent {
namespace {

HookResult run_http_hook(const Json& http_get, const ProbeTarget& target, std::chrono::milliseconds timeout) {
  auto action = make_http_action(http_get, target, HttpPurpose::kHook);
  if (!action) return {.failed = true};
  const auto sent = send_http_action(*action, timeout, target.cancel);
  if (sent || !sent.error().message.ends_with(kPlainResponseToTls)) return {.failed = !sent};
  // Kubernetes once ignored the scheme of hooks, so manifests name HTTPS for plain servers.
  action->scheme = "http";
  action->headers.remove("Authorization");
  if (!send_http_action(*action, timeout, target.cancel)) return {.failed = true};
  return {.http_fallback =
              "request to HTTPS lifecycle hook " + action->authority + " got HTTP response, retry with HTTP succeeded"};
}

HookResult run_blocking_hook(runtime::Runtime& runtime, const Json& handler, const ProbeTarget& target,
                             std::chrono::milliseconds timeout) {
  if (const Json& exec = json::find(handler, "exec"); exec.is_object()) {
    const ProbeResult result = run_command(runtime, json::strings(json::find(exec, "command")), target, timeout);
    return {.failed = result.kind != ProbeResult::Kind::kSuccess};
  }
  if (const Json& get = json::find(handler, "httpGet"); get.is_object()) return run_http_hook(get, target, timeout);
  return {};
}

}  // namespace

void run_hook(runtime::Runtime& runtime, Executor& pool, const Json& handler, const ProbeTarget& target,
              std::chrono::milliseconds timeout, std::function<void(const HookResult&)> done) {
  if (const Json& sleep = json::find(handler, "sleep"); sleep.is_object()) {
    const seconds asked(std::min<int64_t>(json::integer(sleep, "seconds"), INT32_MAX));
    pool.post_after(std::min<std::chrono::milliseconds>(asked, timeout), [done = std::move(done)] { done({}); });
    return;
  }
  pool.post([&runtime, handler, container = probe_context(target.container), id = target.container_id,
             ip = target.pod_ip, cancel = target.cancel, timeout, done = std::move(done)] {
    const HookResult result = run_blocking_hook(runtime, handler, {id, ip, container, cancel}, timeout);
    if (!result.failed || !is_shutting_down()) done(result);  // a cancelled hook must not kill its container
  });
}

}  // namespace skerry::agent
