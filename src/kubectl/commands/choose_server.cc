#include "kubectl/commands/choose_server.h"

#include "kube/api/servers.h"

namespace skerry::kubectl {

std::vector<std::string> all_servers(const kubeconfig::RestConfig& config) {
  std::vector<std::string> all{config.server};
  for (const std::string& other : config.other_servers)
    if (other != config.server) all.push_back(other);
  return all;
}

std::string choose_server(http::Client& client, const std::vector<std::string>& servers, const std::string& fallback) {
  if (servers.size() < 2) return fallback;
  // Quickly, as on a LAN; and if that finds nobody, as over a slow link.
  for (const std::chrono::seconds patience : {std::chrono::seconds(1), kSilentServer}) {
    std::string cut_off;
    for (const std::string& server : servers) {
      http::ClientRequest question;
      question.url = server + "/version";
      question.connect_timeout = question.timeout = patience;
      question.silence_timeout = kSilentServer;  // what follows will use its connection
      const auto answer = client.send(question);
      if (answer && !answer->headers.has(api::kCutOffHeader)) return server;
      if (answer && cut_off.empty()) cut_off = server;
    }
    if (!cut_off.empty()) return cut_off;
  }
  return fallback;
}

}  // namespace skerry::kubectl
