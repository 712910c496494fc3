#include "app/commands/installed_files.h"

#include <doctest/doctest.h>

#include "app/config/service_files.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

TEST_CASE("installed files: without a readable record, a marked file may have been edited") {
  const test_support::TempDir directory;
  const std::string record = directory / "installed.sha256";
  CHECK(InstalledFiles(record).author_of("/unit", kInstallMark) == InstalledFiles::Author::kSkerry);
  REQUIRE(os::write_file_atomic(record, ""));
  const test_support::Unreadable fault(record);
  CHECK(InstalledFiles(record).author_of("/unit", kInstallMark) == InstalledFiles::Author::kEditedByUser);
  CHECK_FALSE(InstalledFiles(record).forget_removed());
}

}  // namespace
}  // namespace skerry::app
