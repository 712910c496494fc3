// DnsCharter: checks the ConfigMaps with the settings of the cluster's DNS, skerry-dns (kube/api/dns_settings.h) and
// k3s's coredns-custom (kube/corefile/translate.h), and hands them to the nodes. Invalid ones get an event, and nodes
// keep theirs.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/part.h"

namespace skerry::controllers {

class DnsCharter final : public Part {
 public:
  explicit DnsCharter(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // Once for each revision of the ConfigMap.
  void warn(const api::Object& map, const char* reason, const std::vector<std::string>& messages);

  client::EventRecorder events_;
  std::map<std::string, int64_t> warned_;  // the last revision, by name and reason
};

}  // namespace skerry::controllers
