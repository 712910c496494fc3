// Mounter: volumes of the kind csi, by calls to their drivers.
#pragma once

#include <string>

#include "node/plugins/plugins.h"
#include "node/volumes/csi/attachments.h"
#include "node/volumes/csi/drivers.h"
#include "node/volumes/csi/plan.h"
#include "node/volumes/driver.h"

namespace skerry::agent::csi {

class Mounter final : public VolumeDriver {
 public:
  // Before mirror and plugins are started.
  Mounter(Surroundings node, Plugins& plugins);
  void stop();  // calls that wait for a driver end at once

  Result<ReadyVolume> set_up(const VolumeUse& use) override;
  Status expand(const VolumeUse& use, int64_t bytes) override;
  Status tear_down(const VolumeUse& use, bool last) override;
  bool stages() const override { return true; }
  Status unstage(const VolumeUse& use) override;

 private:
  Result<Json> options_of(const api::CsiVolume& volume) const;
  Result<Abilities> abilities_of(const std::string& driver) const;
  Result<Json> secrets_of(const VolumeUse& use, const char* reference) const;
  Result<Json> tokens_for(const VolumeUse& use, const Json& options) const;
  Status occupy(const Place& place, const api::CsiVolume& volume, const grpc::Method& method, const Json& request);
  Status vacate(const Place& place, const api::CsiVolume& volume, const grpc::Method& method, const Json& request);

  const Surroundings node_;
  Drivers drivers_;
  Attachments attachments_;
  Guarded<std::set<std::string>> staged_;  // paths, in this life of the agent
};

}  // namespace skerry::agent::csi
