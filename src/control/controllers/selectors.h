// Selectors: which objects of one kind select a pod, kept from that kind's cache so that a changed pod finds them
// without reading every one.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/selector.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class Selectors {
 public:
  using Read = std::function<api::LabelSelector(const Json& object)>;
  explicit Selectors(Read read) : read_(std::move(read)) {}

  // A cache handler.
  void on_object(const api::ObjectPtr& before, const api::ObjectPtr& after);
  // Keys of the objects of that namespace whose selectors match the labels.
  std::vector<std::string> matching(const std::string& ns, const api::Labels& labels) const;
  // The same for a pod's cache handler: those that select it, or did.
  std::vector<std::string> matching(const api::ObjectPtr& before, const api::ObjectPtr& after) const;

 private:
  const Read read_;
  mutable Mutex mutex_;                                                            // guards all below
  std::map<std::string, std::map<std::string, api::LabelSelector>> by_namespace_;  // of those that select any
};

}  // namespace skerry::controllers
