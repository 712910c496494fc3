#include "ops/backup/namespaces/hooks.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "ops/backup/namespaces/objects.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

constexpr std::chrono::hours kLongestHook{4};
constexpr seconds kHookGraceAfterInterrupt{5};
constexpr size_t kHookOutputKept = 500, kLongestExecStatus = 1 << 20;

std::vector<std::string> hook_command(const std::string& text) {
  const Json list = json::parse_json(text).value_or(Json());
  const auto is_string = [](const Json& item) { return item.is_string(); };
  if (list.is_array() && !list.empty() && std::ranges::all_of(list, is_string)) return json::strings(list);
  return {text};
}

// A container that the pod does not have is not stopped: its hook fails.
bool is_container_stopped(const Json& pod, const std::string& name) {
  for (const Json& container : json::list_of(json::find(pod, "status"), "containerStatuses"))
    if (json::str(container, "name") == name) return !json::find(container, "state").contains("running");
  return !has_running_container(pod);
}

std::string title_of_hook(const BackupHook& hook) { return "the " + hook.phase + " hook of pod " + hook.pod; }

}  // namespace

std::optional<BackupHook> BackupHook::of_pod(const Json& pod, const std::string& phase) {
  std::string prefix = phase + ".";
  const auto field = [&](const char* name) {
    return json::str(json::find(pod, {"metadata", "annotations"}), prefix + "hook.backup.velero.io/" + name);
  };
  // Annotations without a phase are the older form of a pre hook.
  if (phase == "pre" && field("command").empty()) prefix.clear();
  if (field("command").empty()) return std::nullopt;
  BackupHook hook{.pod = name_of(pod),
                  .container = field("container"),
                  .phase = phase,
                  .command = hook_command(field("command")),
                  .may_fail = field("on-error") == "Continue"};
  const Json& containers = json::list_of(json::find(pod, "spec"), "containers");
  if (hook.container.empty() && !containers.empty()) hook.container = json::str(containers.front(), "name");
  if (const auto timeout = parse_duration(field("timeout")); timeout && timeout->count() > 0)
    hook.timeout = std::chrono::ceil<milliseconds>(std::min<std::chrono::nanoseconds>(*timeout, kLongestHook));
  return hook;
}

BackupHooks::~BackupHooks() {
  if (const Status done = run_post(); !done) options_.tell(done.error().message);
}

std::optional<BackupHook> BackupHooks::hook_to_run(const Json& pod, const std::string& phase) const {
  std::optional<BackupHook> hook = BackupHook::of_pod(pod, phase);
  if (!hook || is_holder(pod) || api::is_pod_terminal(pod) || api::is_pod_deleting(pod)) return std::nullopt;
  // Freezing the pods does the same job, and a process that waits for a frozen file system cannot be frozen.
  if (options_.freeze_limit.count() > 0 && ("/" + hook->command[0]).ends_with("/fsfreeze")) return std::nullopt;
  if (options_.hooks == HookPolicy::kWarn)
    options_.tell(title_of_hook(*hook) + " is skipped: set spec.runHooks of the BackupSchedule to true or false");
  else if (is_container_stopped(pod, hook->container))
    options_.tell(title_of_hook(*hook) + " is skipped, because its container is not running");
  else return hook;
  return std::nullopt;
}

Status BackupHooks::run_pre() {
  if (options_.hooks == HookPolicy::kSkip) return {};
  std::vector<std::pair<std::optional<BackupHook>, std::optional<BackupHook>>> pods;
  Status listed = cluster_.for_each(core_path(options_.ns, "/pods"), [&](const Json& pod) {
    pods.emplace_back(hook_to_run(pod, "pre"), hook_to_run(pod, "post"));
    return Status();
  });
  if (!listed && !listed.error().is(Reason::kForbidden)) return listed;
  if (!listed) options_.tell("no hooks are run, because you may not list pods");
  for (const auto& hooks : pods) {
    TRY(cluster_.goes_on());
    if (hooks.second) due_.push_back(*hooks.second);
    if (hooks.first) TRY(run(*hooks.first));
  }
  return {};
}

Status BackupHooks::run_post() {
  std::vector<std::string> failures;
  for (const BackupHook& hook : std::exchange(due_, {}))
    if (const Status done = run(hook); !done) failures.push_back(done.error().message);
  return failures.empty() ? Status() : internal_error(join(failures, "; "));
}

Status BackupHooks::run(const BackupHook& hook) {
  const Status done = exec(hook);
  if (done) return {};
  const std::string message = printable(title_of_hook(hook) + " failed: " + done.error().message);
  if (!hook.may_fail) return internal_error(message);
  options_.tell(message);
  return {};
}

Status BackupHooks::exec(const BackupHook& hook) {
  using Kind = http::ChannelEvent::Kind;
  const auto session = TRY(cluster_.exec_in(core_path(options_.ns, "/pods/" + hook.pod), hook.container, hook.command,
                                            {.out = true, .err = true}));
  std::string output, result;
  for (MonoTime end = cluster_.clock().mono() + hook.timeout; cluster_.clock().mono() < end;) {
    if (!cluster_.goes_on()) end = std::min<MonoTime>(end, cluster_.clock().mono() + kHookGraceAfterInterrupt);
    const http::ChannelEvent event = session->next(milliseconds(200));
    if (event.kind == Kind::kClosed) return internal_error("the connection to the node was lost");
    if (event.kind != Kind::kData) continue;
    if (event.channel == http::Channel::kStderr && options_.shows_hook_output) {
      output += event.bytes;
      output.erase(0, output.size() - std::min(output.size(), kHookOutputKept));
    }
    if (event.channel != http::Channel::kError) continue;
    if (result.size() < kLongestExecStatus) result += event.bytes;
    const auto status = json::parse_json(result);
    if (!status) continue;
    if (json::str(*status, "status") == "Success") return {};
    return internal_error(json::str(*status, "message") + (output.empty() ? "" : ": " + std::string(trim(output))));
  }
  TRY(cluster_.goes_on());
  return Error(Reason::kTimeout, "it did not finish within " + format_duration(hook.timeout));
}

}  // namespace skerry::backup
