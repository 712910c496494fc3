// RemoteApis: the groups and versions that servers behind this one answer for, as APIServices say, and what these
// servers have told of them. Thread-safe; the committing thread feeds it.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/api_service.h"
#include "kube/api/parsed_object.h"
#include "lib/base/guarded.h"
#include "lib/base/metric_set.h"

namespace skerry::apiserver {

// What such a server says of itself.
struct RemoteDocuments {
  Json resources;            // APIResourceList; null: it has not answered yet
  std::string openapi_v2{};  // "paths" and "definitions" of this group and version, as JSON text; empty: none
  std::string openapi_v3{};  // the hash of its document; empty: it has none
};

struct RemoteApiState {
  api::RemoteApi api;
  std::shared_ptr<const RemoteDocuments> documents;  // never null
};
using RemoteApiPtr = std::shared_ptr<const RemoteApiState>;

class RemoteApis {
 public:
  // An APIService as it is now; null: there is none of that name. One for a built-in group and version changes nothing:
  // this server goes on to answer.
  void set(std::string_view name, const api::ParsedObject& api_service);
  void learn(std::string_view name, RemoteDocuments documents);

  bool empty() const { return count_ == 0; }
  RemoteApiPtr find(std::string_view group, std::string_view version) const;  // null: this server answers
  std::vector<RemoteApiPtr> all() const;                                      // by name
  api::RemoteKinds kinds() const;
  // Names of the APIServices that lead to a Service.
  std::vector<std::string> behind(std::string_view ns, std::string_view service) const;

  // An APIService that was available has failed its check. `reason` is that of the condition.
  void record_outage(std::string_view name, std::string_view reason);
  void write_metrics(Exposition& out);

 private:
  std::atomic<size_t> count_{0};                                   // most clusters have none, and each request asks
  Guarded<std::map<std::string, RemoteApiPtr, std::less<>>> all_;  // by the APIService's name
  MetricSet outages_;
};

// Does this change of an APIService say anything else than its status about a server behind it?
bool leads_elsewhere(const api::ObjectPtr& before, const api::ObjectPtr& after);

}  // namespace skerry::apiserver
