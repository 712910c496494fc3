#include "node/runtime/embedded_programs.h"

#include <doctest/doctest.h>
#include <sys/mount.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"

namespace skerry::runtime {
namespace {

TEST_CASE("embedded programs: a node starts after an upgrade that cannot write them, unless crun is damaged") {
  const test_support::TempDir data, run;
  if (!os::mount_at("tmpfs", data.path(), "tmpfs", 0, "")) {
    MESSAGE("skipped: it cannot mount a tmpfs");
    return;
  }
  const auto install = [&] { return install_embedded_programs(data.path(), run.path()); };
  const EmbeddedPrograms programs = install().value();
  CHECK(programs.shim == data / "bin/skerry-shim");
  const auto change_on_read_only_disk = [&](const std::string& name) {
    CHECK(os::mount_at("", data.path(), "", MS_REMOUNT, ""));
    CHECK(os::write_file_atomic(data / name, "other"));
    CHECK(os::mount_at("", data.path(), "", MS_REMOUNT | MS_RDONLY, ""));
  };
  change_on_read_only_disk("bin/skerry-shim.version");
  CHECK(install().value().shim.empty());
  change_on_read_only_disk("bin/crun.version");
  CHECK(install());
  change_on_read_only_disk("bin/crun");
  CHECK_FALSE(install());
  CHECK(os::unmount(data.path()));
}

}  // namespace
}  // namespace skerry::runtime
