// DnsCharter: checks the ConfigMap with the settings of the cluster's DNS, and hands those that are right to the nodes
// (api/dns_settings.h). Wrong ones get an event, and what nodes have stays.
#pragma once

#include <string>

#include "controllers/part.h"

namespace skerry::controllers {

class DnsCharter final : public Part {
 public:
  explicit DnsCharter(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  client::EventRecorder events_;
  int64_t refused_ = 0;  // the revision that was told so last
};

}  // namespace skerry::controllers
