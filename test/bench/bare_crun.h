// The peer of the benchmark `pods`: Debian's crun, without anything around it.
#pragma once

#include <string>
#include <vector>

#include "lib/base/testing/temp_dir.h"

namespace skerry::bench {

// Runs `sleep` from the busybox image with the configuration that `crun spec` writes, which has a new network
// namespace. The constructor moves the calling thread into a mount namespace of its own, so only that thread may use
// the object.
class BareCrun {
 public:
  // Unpacks crun into $TEST_TOOLS if it is not there. That needs the network, which a test's namespace lacks.
  static void fetch();

  BareCrun();

  // The seconds that `crun run --detach` takes. The container is then deleted, which is not counted.
  double time_start(bool with_cgroups);

 private:
  void run(const std::vector<std::string>& arguments) const;

  test_support::TempDir directory_;
  std::string library_path_;
  int containers_ = 0;
};

}  // namespace skerry::bench
