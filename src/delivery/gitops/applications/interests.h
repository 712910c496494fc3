// Interests: an Application is woken by a change of any object that its last pass has read. A collection is watched
// while somebody is interested in one of its objects. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "kube/client/add_on.h"
#include "lib/base/thread.h"

namespace skerry::gitops {

class Interests {
 public:
  using Wake = std::function<void(const std::string& application)>;
  Interests(client::AddOnContext& context, Wake wake) : context_(context), wake_(std::move(wake)) {}
  ~Interests() { stop(); }

  static constexpr char kAny[] = "*";  // as a key: all objects of the collection
  // Before the object is read. It need not exist.
  void note(const std::string& application, const api::Gvr& gvr, const std::string& key);
  // At the end of a pass: forgets what was not noted since the last call.
  void settle(const std::string& application);
  void stop();

 private:
  struct Collection {
    std::unique_ptr<client::Cache> cache;
    std::set<std::pair<std::string, std::string>> noted;  // object and Application
  };
  void changed(const api::Gvr& gvr, const std::string& key);  // no key: any

  client::AddOnContext& context_;
  const Wake wake_;
  Mutex mutex_;  // guards all below; not held while a cache ends, which waits for its handler
  std::map<api::Gvr, Collection> collections_;
  // By Application, then by collection and object: whether it was noted in this pass.
  std::map<std::string, std::map<std::pair<api::Gvr, std::string>, bool>> by_application_;
};

}  // namespace skerry::gitops
