// ReferencePublisher: on the server, resolves what Ingresses refer to and writes it to the Secret that nodes read. It
// watches a kind from the first time that an Ingress needs it. For one thread at a time.
#pragma once

#include <set>

#include "kube/client/add_on.h"
#include "lib/base/guarded.h"
#include "net/ingress/translate.h"

namespace skerry::ingress {

class ReferencePublisher {
 public:
  // `changed` is called from any thread when an object that was read has changed.
  ReferencePublisher(client::AddOnContext& context, std::function<void()> changed);

  // Returns what the translation reports. After an error, what was published before stays.
  Result<std::set<Remark>> publish(const std::vector<Json>& ingresses, const Owners& owners);
  void stop();

 private:
  void note_change(const api::Gvr& gvr, const api::ObjectPtr& before, const api::ObjectPtr& after);
  void watch(const api::Gvr& gvr, const std::string& key);
  Json find(const api::Gvr& gvr, const std::string& key);
  std::vector<std::string> keys(const api::Gvr& gvr);
  Status write(const Json& published);

  client::AddOnContext& context_;
  const std::function<void()> changed_;
  Guarded<std::set<std::pair<std::string, std::string>>> read_;  // resource and key; an empty key stands for all
  Status failure_;                                               // of a read during publish()
  std::map<api::Gvr, std::unique_ptr<client::Cache>> watches_;
};

}  // namespace skerry::ingress
