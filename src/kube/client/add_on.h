// AddOn: a part of the leading server that costs nothing until it is used: it is made when the first object of its
// kinds appears, or a setting asks for it (app/server/add_on_table.cc), and ends with the server's lead.
//
// Its life: the constructor, which adds handlers and indexes to the caches; the caches are started; start(), once they
// are filled; stop(); the caches and the executor stop; the destructor. stop() may come without start().
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "kube/api/catalog.h"
#include "kube/api/metrics.h"
#include "kube/client/cache_set.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/random.h"

namespace skerry::client {

// It outlives the add-on, and so does all that it refers to.
struct AddOnContext {
  Client& client;  // may do anything, as "system:skerry-NAME"
  // A client with no more rights than that user. Cheap; any thread.
  std::function<std::unique_ptr<Client>(api::UserInfo)> as_user;
  CacheSet& caches;    // the add-on's own; their objects are the server's, not copies
  Executor& executor;  // its own, up to eight threads, which may wait for disk and network: stop() ends such waits
  Executor& prompt;    // shared, for what never waits: further caches
  const Clock& clock;
  Random& random;
  const api::Catalog& catalog;
  std::string server_dir;         // "server" in the data directory; it exists
  std::vector<api::Gvr> kinds{};  // its own, but for those that somebody else has defined
  api::MetricSources metrics{};
  // "address:port" of a ready pod behind a Service's port: never an address that is not a pod's.
  std::function<Result<std::string>(const std::string& ns, const std::string& service, const std::string& port)>
      pod_behind{};
  std::function<double()> store_usage{};  // as a share of store-limit; cheap
};

class AddOn {
 public:
  virtual ~AddOn() = default;
  virtual void start() = 0;  // must not wait for long
  virtual void stop() = 0;
  virtual std::string metrics() const { return ""; }  // Prometheus text; any thread
};

// Who a service account is, for as_user.
inline api::UserInfo service_account_identity(const std::string& ns, const std::string& name) {
  api::UserInfo user;
  user.name = "system:serviceaccount:" + ns + ":" + name;
  user.groups = {"system:serviceaccounts", "system:serviceaccounts:" + ns, "system:authenticated"};
  return user;
}

}  // namespace skerry::client
