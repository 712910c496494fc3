#include "node/pods/network_file_writer.h"

#include "lib/base/checksum.h"
#include "lib/base/strings.h"
#include "lib/resolver/host_files.h"
#include "node/common/files.h"
#include "node/pods/network_files.h"

namespace skerry::agent {

Status write_network_files(const PodSync& sync) {
  const AgentOptions& options = sync.deps.options;
  const std::string directory = sync.deps.volumes.pod_directory(sync.uid());
  TRY(make_directories(directory, 0750));
  const auto text_of = [](const std::string& path) { return read_file(path, 1 << 20).value_or(std::string()); };
  const std::string record = directory + "/network-files.json", sandbox = sync.seen.sandbox->id;
  Json written = json::parse_json(text_of(record)).value_or(Json());
  if (json::str(written, "sandbox") != sandbox) written = {{"sandbox", sandbox}};
  const auto write = [&](const std::string& name, const std::string& text) -> Status {
    const std::string path = directory + "/" + name;
    if (written.contains(name)) {
      const std::string present = text_of(path);
      if (!present.empty() && present != text && written[name] != crc_of(present)) return {};
    }
    written[name] = crc_of(text);
    return write_file_in_place(path, text);
  };

  TRY(write("hosts", render_hosts(sync.pod, sync.facts.pod_ips, options.cluster_domain, text_of("/etc/hosts"))));
  // A host that has lost its lease has no name servers. The last ones are more likely to work than none.
  const std::string of_host = text_of(options.resolv_conf);
  if (!written.contains("resolv.conf") || !resolver::ResolvConf::parse(of_host).servers.empty())
    written["hostResolvConf"] = base64_encode(of_host);
  if (written.contains("hostResolvConf"))  // Earlier versions did not record it.
    TRY(write("resolv.conf", render_resolv_conf(sync.pod, {options.cluster_dns, options.cluster_domain},
                                                base64_decode(json::str(written, "hostResolvConf")).value_or(""))));
  const bool host_network = json::boolean(sync.pod, {"spec", "hostNetwork"});
  TRY(write("hostname", (host_network ? options.hostname : pod_hostname(sync.pod, options.cluster_domain)) + "\n"));
  (void)write_file_in_place(record, json::dump(written));  // A full disk must not keep an adopted pod from restarting.
  return {};
}

}  // namespace skerry::agent
