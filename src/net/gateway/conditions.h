// Conditions: a list of metav1.Condition, written anew. Those of other controllers stay, and so does the time of one
// whose status has not changed.
#pragma once

#include "net/gateway/world.h"

namespace skerry::gateway {

class Conditions {
 public:
  // `holder` had them until now: the status of `item`, or a part of it.
  Conditions(const World& world, const Item& item, const Json& holder);

  void set(const char* type, bool status, const std::string& reason, const std::string& message = "");
  // True, with its type as the reason, unless there is a fault.
  void unless(const char* type, const Fault& fault);
  const Json& list() const { return list_; }

 private:
  const std::string& now_;
  const int64_t generation_;
  const Json& before_;
  Json list_ = Json::array();
};

// The parents of a route, or the ancestors of a policy: a list in which each controller has entries of its own.
class Relatives {
 public:
  Relatives(const Item& item, const char* list, const char* reference);

  const Json& before(const Json& reference) const;  // Skerry's entry, or null
  void add(const Json& reference, const Conditions& conditions);
  Json status() const;  // null: it is as it was

 private:
  const Item& item_;
  const char *list_, *reference_;
  Json others_ = Json::array(), had_ = Json::array(), own_ = Json::array();
};

}  // namespace skerry::gateway
