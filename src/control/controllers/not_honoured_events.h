// NotHonouredEvents: an object on which nothing acts, or a field that is not honoured, looks like any other once the
// Warning at its creation is forgotten. One event on it says so for as long as it is there.
#pragma once

#include <map>
#include <string>

#include "control/controllers/ages.h"
#include "control/controllers/part.h"

namespace skerry::controllers {

class NotHonouredEvents final : public Part {
 public:
  explicit NotHonouredEvents(Context& context);
  Result<Outcome> reconcile(const Key& key) override;  // "networkpolicies.networking.k8s.io|namespace/name"

 private:
  std::map<std::string, api::ResourcePtr, std::less<>> rows_;
  Ages told_;  // since when an object's event is as it is; one key is reconciled at a time
};

// The event for an object; the same name for the same object and text. Null if there is nothing to say.
Json not_honoured_event(const api::Resource& row, const api::Object& object, const std::string& now);

}  // namespace skerry::controllers
