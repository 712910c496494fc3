// Claims: what only one object may have: the addresses and node ports of Services, the pod ranges of nodes.
//
// Each is a key of the store, "/skerry/claims/address/10.43.0.5", whose value names the object that has it. It is
// written in the transaction that writes the object, on the condition that it is not there, and goes with what no
// longer needs it. So the store decides, however many servers write. What is here is its copy in memory, as current as
// the objects: good to choose what is free. Thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "control/registry/companion.h"
#include "kube/api/object.h"
#include "lib/base/guarded.h"
#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "lib/json/json.h"
#include "store/store/store.h"

namespace skerry::registry {

class Claims final : public Companion {
 public:
  static constexpr std::string_view kPrefix = "/skerry/claims/";
  // The keys without that prefix.
  static std::string of_address(const IpAddress& address);
  static std::string of_port(int port);

  static std::set<std::string> made_by(std::string_view collection, const Json& object);
  // Who makes it, as claims name him.
  static std::string owner(std::string_view collection, std::string_view key);

  // "" if it is free.
  std::string holder(const std::string& claim) const;

  // What the object takes and gives up. Invalid if that is more than a transaction holds, or if somebody else has it
  // and no other can be chosen.
  Status add_to(store::Transaction& transaction, const ObjectWrite& write) const override;

  // What the store holds, in order of revisions; null `value`: the claim has gone. Other keys are none of its business.
  void follow(std::string_view store_key, const Bytes& value);
  // All that `other` has followed, in place of its own.
  void take_over(Claims& other) { *tables_.lock() = std::move(*other.tables_.lock()); }
  // What has to be written, if nobody is faster, so that instead of the claims that are `there` in the store these are,
  // each with its holder.
  static std::vector<store::Operation> differences(const std::vector<store::Value>& there,
                                                   std::map<std::string, std::string> wanted);

 private:
  struct Tables {
    std::map<std::string, std::string> holders;
    std::map<std::string, std::set<std::string>> held;  // by holder
  };
  Status check_free(const store::Transaction& transaction) const;

  Guarded<Tables> tables_;
};

}  // namespace skerry::registry
