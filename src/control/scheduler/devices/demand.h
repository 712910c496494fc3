// DeviceDemand: what a ResourceClaim asks for, with its classes looked up and its selectors compiled.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kube/api/device_selector.h"

namespace skerry::scheduler {

// A request's `exactly`, or one of its `firstAvailable`.
struct DeviceWish {
  struct Selector {
    std::string origin;  // for errors: "class gpu: selector #0"
    api::DeviceSelector program;
  };
  std::string name;  // "request" or "request/subrequest"
  bool all = false, admin = false;
  int64_t count = 1;
  std::vector<Selector> selectors{};
  Json tolerations{}, capacity{}, class_config{};
};

struct DeviceConstraint {
  std::vector<std::string> requests;
  std::string attribute;
  bool distinct = false;  // or else the same
};

struct DeviceDemand {
  std::vector<std::vector<DeviceWish>> requests;  // of each, the first that can be had
  std::vector<DeviceConstraint> constraints;
  Json config;
};

// Keeps the selectors it has compiled, within a bound: most claims come from a few templates. Not thread-safe.
class DemandReader {
 public:
  using FindClass = std::function<Json(const std::string& name)>;  // a DeviceClass, or null
  Result<DeviceDemand> read(const Json& claim, const FindClass& find_class);

 private:
  Status add_selectors(DeviceWish& wish, const std::string& origin, const Json& holder);

  std::map<std::string, api::DeviceSelector> compiled_;
  size_t compiled_bytes_ = 0;
};

}  // namespace skerry::scheduler
