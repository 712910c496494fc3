// The filters that crun has compiled from the default seccomp profile, after shorten_seccomp_filter(). Thread-safe.
#pragma once

#include <map>
#include <string>

#include "lib/base/guarded.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::runtime {

class SeccompCache {
 public:
  // Puts the filter of this key into a container's OCI configuration. Returns false if there is none.
  bool apply(const std::string& key, Json& config) const;

  // `path` is the filter that crun has compiled. One that cannot be read or shortened is left out.
  void add(const std::string& key, const std::string& path);

 private:
  mutable Guarded<std::map<std::string, std::string>> filters_;  // in base64
};

// Undoes SeccompCache::apply(), for a configuration that another OCI runtime may read.
Status replace_cached_filter_by_profile(Json& config);

}  // namespace skerry::runtime
