// Reading and writing what Rollouts and AnalysisRuns name and own.
//
// They read from the server, which is in this process, and never from a cache: no step is taken for done by an old
// state.
#pragma once

#include <map>

#include "control/controllers/ages.h"
#include "delivery/rollouts/kinds.h"
#include "kube/client/client.h"
#include "lib/base/guarded.h"

namespace skerry::rollouts {

// Invalid if it is not there.
Result<api::ObjectPtr> get_named(client::Client& client, const api::Gvr& gvr, const std::string& ns,
                                 const std::string& name);
// Null if it is gone or going.
Result<api::ObjectPtr> get_living(client::Client& client, const api::Gvr& gvr, const std::string& key);
Result<std::vector<api::ObjectPtr>> list_owned(client::Client& client, const api::Gvr& gvr, const api::Meta& owner);
// Invalid if it is refused for what it is, or another has its name.
Result<api::ObjectPtr> create_owned(client::Client& client, const api::Gvr& gvr, const char* kind,
                                    const std::string& name, Json object, const char* owner_kind,
                                    const api::Meta& owner);
// That very one, and what it owns.
Status remove_object(client::Client& client, const api::Gvr& gvr, const api::Object& object);

// The ages of the time stamps of many objects. Thread-safe.
class Stamps {
 public:
  explicit Stamps(const Clock& clock) : clock_(clock) {}
  Age of(const std::string& key);
  void forget(const std::string& key) { ages_.lock()->erase(key); }

 private:
  const Clock& clock_;
  Guarded<std::map<std::string, controllers::Ages>> ages_;
};

}  // namespace skerry::rollouts
