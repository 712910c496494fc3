#include "delivery/fleet/site/crash_logs.h"

#include <set>

#include "delivery/fleet/protocol/report.h"
#include "delivery/gitops/applications/names.h"
#include "kube/health/pod_fault.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

// More lines than are reported, so that the filter sees the beginning of a private key whose end is reported.
constexpr char kCrashLogQuery[] = "?tailLines=100";

}  // namespace

std::vector<std::string> secrets_used_by(const Json& pod) {
  const Json& spec = json::find(pod, "spec");
  std::set<std::string> names;
  for (const char* list : {"initContainers", "containers"})
    for (const Json& container : json::list_of(spec, list)) {
      for (const Json& variable : json::list_of(container, "env"))
        names.insert(json::str(variable, {"valueFrom", "secretKeyRef", "name"}));
      for (const Json& source : json::list_of(container, "envFrom"))
        names.insert(json::str(source, {"secretRef", "name"}));
    }
  for (const Json& volume : json::list_of(spec, "volumes")) {
    names.insert(json::str(volume, {"secret", "secretName"}));
    for (const Json& source : json::list_of(json::find(volume, "projected"), "sources"))
      names.insert(json::str(source, {"secret", "name"}));
  }
  names.erase("");
  return {names.begin(), names.end()};
}

Result<std::vector<std::string>> read_crash_log(client::AddOnContext& context, const Json& pod,
                                                const LogFilter& filter) {
  std::vector<std::string> lines;
  const auto fault = health::pod_fault(pod, context.clock.now());
  if (!filter || !fault || fault->container.empty() || gitops::annotation_in(pod, "skerry.io/report-logs") == "false")
    return lines;

  const std::string ns = json::str(pod, {"metadata", "namespace"});
  Json secrets = Json::array();
  for (const std::string& name : secrets_used_by(pod)) {
    const auto secret = context.client.get(api::kSecrets, ns, name);
    if (secret) secrets.push_back((*secret)->json());
    else if (!secret.error().is(Reason::kNotFound)) return secret.error();
  }
  const std::string path = "/containerLogs/" + ns + "/" + json::str(pod, {"metadata", "name"}) + "/" +
                           fault->container + kCrashLogQuery + (fault->is_running ? "&previous=true" : "");
  const Json log = TRY(context.metrics.ask_nodes({{json::str(pod, {"spec", "nodeName"}), path}}).front());
  if (!log.is_string()) return internal_error("the node did not return a log");

  const std::string text = filter(log.get_ref<const std::string&>(), pod, secrets);
  for (const std::string_view line : split(text, '\n'))
    if (!trim(line).empty()) lines.push_back(short_line(trim(line)));
  if (lines.size() > kReportedLogLines) lines.erase(lines.begin(), lines.end() - kReportedLogLines);
  return lines;
}

}  // namespace skerry::fleet
