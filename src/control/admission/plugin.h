// Admission: small plugins that complete a write that is authorised, and judge what would be stored.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/apply/managed_texts.h"
#include "kube/api/request.h"
#include "kube/api/resource.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::admission {

class Plugin;

// One write at one of the two moments (Plugin).
struct Attempt {
  const api::Request& request;  // without its body
  const api::Resource& row;     // what the request addresses
  api::Verb operation;          // kCreate, kUpdate (also for patches), kDelete; kOther: a connection (Chain::connect)
  const Json* object;    // what was sent, or what would be stored; or the body of a subresource (Binding, Eviction,
                         // Scale, TokenRequest, PodExecOptions); null for a deletion
  const Json* existing;  // what is stored; null for a creation
  std::vector<std::string> warnings;
  api::ManagedTexts managed{};                       // of `existing` and `object`, which are without them
  std::map<std::string, std::string> annotations{};  // for the audit log: "pod-security.kubernetes.io/exempt"

  // By then the whole request must be done, however often it is tried: for those who ask somebody else.
  MonoTime due = MonoTime::max();

  // Where a webhook or a policy has changed what others saw before, all complete the object once more.
  bool again = false;                                      // asks for that
  int round = 0;                                           // 1: that is now
  std::map<const Plugin*, std::shared_ptr<void>> notes{};  // what they remember from the first round

  // Of this resource itself, not of a subresource.
  bool is(const api::Gvr& gvr) const {
    return request.subresource.empty() && request.gvr.group == gvr.group && request.gvr.resource == gvr.resource;
  }
  bool creates(const api::Gvr& gvr) const { return operation == api::Verb::kCreate && is(gvr); }
  // Of the request, or the object's; what it begins with where it is still to be generated.
  std::string name() const;
};

class Plugin {
 public:
  virtual ~Plugin() = default;
  virtual std::string_view name() const = 0;
  // Either may refuse with an Error, which the client sees as it is. Called by many threads at once, perhaps several
  // times for one request.
  //
  // mutate() completes what was sent, decoded and defaulted: `object` is the Attempt's. What is created has no uid yet,
  // nor a name that is generated. Not called for deletions.
  virtual Status mutate(Attempt&, Json& /*object*/) { return {}; }
  // Judges what would be written, when all is in it and the kind's own rules hold.
  virtual Status validate(Attempt&) { return {}; }
  // Does it look at connections, too (exec, attach, portforward, proxy)?
  virtual bool sees_connections() const { return false; }
};

class Chain {
 public:
  void add(std::unique_ptr<Plugin> plugin) { plugins_.push_back(std::move(plugin)); }
  Status mutate(Attempt& attempt, Json& object) const;
  Status validate(Attempt& attempt) const;
  // Both for a connection. `options`: what is asked of it, the Attempt's object.
  Status connect(Attempt& attempt, Json& options) const;

 private:
  std::vector<std::unique_ptr<Plugin>> plugins_;
};

// How plugins read objects as they are now. Null / empty where there is none.
struct Reader {
  std::function<api::ObjectPtr(const api::Gvr&, const std::string& ns, const std::string& name)> find;
  std::function<std::vector<api::ObjectPtr>(const api::Gvr&, const std::string& ns)> list;
  // find(), which waits for what is not there yet, at most so long.
  std::function<api::ObjectPtr(const api::Gvr&, const std::string& ns, const std::string& name,
                               std::chrono::nanoseconds time)>
      await = nullptr;
};

// `pods "x" is forbidden: <why>`, with details.
Error refuse(const Attempt& attempt, const std::string& why);

}  // namespace skerry::admission
