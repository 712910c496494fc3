#include "ops/support/gather.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/clock.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"

namespace skerry::support {
namespace {

constexpr seconds kGatherPatience{15};

// Kinds of other people's are left out: nobody knows what their status holds.
constexpr std::pair<const char*, const char*> kGatheredKinds[] = {
    {"/api/v1/",
     "nodes secrets configmaps namespaces pods services events persistentvolumes persistentvolumeclaims "
     "resourcequotas"},
    {"/apis/apps/v1/", "deployments replicasets statefulsets daemonsets"},
    {"/apis/batch/v1/", "jobs cronjobs"},
    {"/apis/autoscaling/v2/", "horizontalpodautoscalers"},
    {"/apis/policy/v1/", "poddisruptionbudgets"},
    {"/apis/discovery.k8s.io/v1/", "endpointslices"},
    {"/apis/networking.k8s.io/v1/", "ingresses"},
    {"/apis/storage.k8s.io/v1/", "storageclasses volumeattachments"},
    {"/apis/admissionregistration.k8s.io/v1/", "validatingwebhookconfigurations mutatingwebhookconfigurations"},
    {"/apis/helm.cattle.io/v1/", "helmcharts helmchartconfigs"},
    {"/apis/skerry.io/v1/", "sources applications fleets sites"},
    {"/apis/argoproj.io/v1alpha1/", "rollouts"},
};

Result<http::ClientResponse> ask_api(http::Client& client, const std::string& url) {
  return client.send({.url = url, .timeout = kGatherPatience, .max_body_bytes = 64 << 20});
}

// False: it was refused.
Result<bool> gather_kind(Bundle& bundle, http::Client& client, const std::string& url, const std::string& resource) {
  std::string next;
  do {
    const auto answer = TRY(ask_api(client, url + resource + "?limit=30&continue=" + url_encode(next)));
    if (answer.status != 200) {
      bundle.note_missing(resource, "answered " + std::to_string(answer.status));
      return false;
    }
    const Json list = TRY(json::parse_json(answer.body));
    for (const Json& object : json::list_of(list, "items"))
      if (!bundle.add_object(resource, object) && resource != "secrets") return true;
    next = json::str(list, {"metadata", "continue"});
  } while (!next.empty());
  return true;
}

}  // namespace

Result<bool> gather_api(Bundle& bundle, http::Client& client, const std::string& base_url) {
  for (const std::string page : {"version", "readyz", "metrics"}) {
    auto answer = TRY(ask_api(client, base_url + "/" + page + "?verbose"));
    if (answer.status / 100 != 4) bundle.add_text("server/" + page + ".txt", std::move(answer.body));
  }
  bool knows_secrets = false;
  for (const auto& [path, resources] : kGatheredKinds)
    for (const std::string_view resource : split(resources, ' ')) {
      const bool whole = TRY(gather_kind(bundle, client, base_url + path, std::string(resource)));
      if (resource == "secrets") knows_secrets = whole;
    }
  return knows_secrets;
}

void gather_machine(Bundle& bundle) {
  for (const std::string path : {"/etc/os-release", "/etc/resolv.conf", "/proc/version", "/proc/uptime",
                                 "/proc/loadavg", "/proc/meminfo", "/proc/cgroups", "/proc/mounts", "/proc/diskstats",
                                 "/proc/net/dev", "/proc/pressure/cpu", "/proc/pressure/io", "/proc/pressure/memory"})
    bundle.add_text("machine" + path, os::read_file(path, 1 << 20));
  bundle.add_text("machine/disks.txt", output_of({"df", "-h"}));
  bundle.add_text("machine/addresses.txt", output_of({"ip", "address"}));
  bundle.add_text("machine/routes.txt", output_of({"ip", "route"}));
  bundle.add_text("machine/kernel.txt", output_of({"dmesg", "--level=emerg,alert,crit,err,warn"}));
  // Without their arguments.
  bundle.add_text("machine/processes.txt", output_of({"ps", "-eo", "pid,ppid,stat,rss,time,comm"}));
}

Result<std::string> end_of_file(const std::string& path, size_t bytes) {
  const os::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (file.get() < 0) return errno_error(path, errno);
  const off_t from = std::max<off_t>(0, ::lseek(file.get(), 0, SEEK_END) - static_cast<off_t>(bytes));
  std::string text(bytes, 0);
  const ssize_t got = ::pread(file.get(), text.data(), bytes, from);
  if (got < 0) return errno_error(path, errno);
  text.resize(text.rfind('\n', got) + 1);
  return from == 0 ? text : text.substr(text.find('\n') + 1);
}

Result<std::string> output_of(const std::vector<std::string>& argv) {
  const std::string text = TRY(os::ask_tool(argv, kGatherPatience)).output;
  return text.substr(0, text.rfind('\n') + 1);
}

}  // namespace skerry::support
