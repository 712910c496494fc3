// WireGuardKeys: a node's private key, in a file, and the change to its next one.
//
// The device has one key at a time, and the other nodes know only the one that the Node object shows. So a new key is
// first written down, then shown, and used only from then on: a node that cannot reach its server changes nothing.
// Not thread-safe.
#pragma once

#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::network {

class WireGuardKeys {
 public:
  explicit WireGuardKeys(const std::string& state_dir);

  // `shown`: the public key that the Node has. Gives the one that it is to get, which is a new one if the Node has
  // none of ours or `renew` says so; empty: all is well.
  Result<std::string> agree(const std::string& shown, bool renew);
  const std::string& in_use() const { return key_; }  // private; empty: none was ever shown
  WallTime made() const;

 private:
  const std::string path_, next_path_;
  std::string key_, next_;
};

}  // namespace skerry::network
