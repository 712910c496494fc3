// Selectors: which objects of one kind select a pod, kept from that kind's cache so that a changed pod finds them
// without reading every one.
//
// Each selector is filed under one label that it requires, the one under which the fewest others were filed. So a pod
// is compared only with the selectors that are filed under its labels, and with those that require no single value.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/selector.h"
#include "kube/client/cache.h"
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

  // The pods that match `selector`, which is that of the object `key`. `pods` has index_by_label().
  std::vector<api::ObjectPtr> selected(const client::Cache& pods, const std::string& key,
                                       const api::LabelSelector& selector) const;

 private:
  std::string choose_place(const std::string& ns, const api::LabelSelector& selector) const;

  const Read read_;
  mutable Mutex mutex_;  // guards all below
  // A place is a label_key(), or else the namespace. Objects that select nothing are left out.
  std::unordered_map<std::string, std::map<std::string, api::LabelSelector>> by_place_;  // then by the object's key
  std::unordered_map<std::string, std::string> places_;                                  // by the object's key
};

}  // namespace skerry::controllers
