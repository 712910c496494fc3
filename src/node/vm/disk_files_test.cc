#include "node/vm/disk_files.h"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"

namespace skerry::vm {
namespace {

struct Volume {
  test_support::TempDir directory;
  DiskVolume volume{.path = directory.path(), .capacity = 100 << 20};

  std::string path(const std::string& name) const { return volume.path + "/" + name; }
  void create(const std::string& name, const std::string& format, const std::vector<std::string>& options = {}) const {
    std::vector<std::string> command = {"qemu-img", "create", "-q", "-f", format, path(name), "8M"};
    command.insert(command.begin() + 2, options.begin(), options.end());
    REQUIRE(os::run_tool(command));
  }
  bool is_refused_as(const std::string& cause) const {
    const auto disk = open_disk(volume);
    return !disk && disk.error().message.find(cause) != std::string::npos;
  }
};

TEST_CASE_FIXTURE(Volume, "disks: the one disk file of a volume is found, whatever format its name suggests") {
  REQUIRE(os::make_dirs(path("lost+found")));
  CHECK_FALSE(*open_disk(volume));
  REQUIRE(os::write_file_atomic(path("README"), std::string(600, 'x')));
  CHECK(is_refused_as("no file named"));
  create("cloud,format=raw.IMG", "qcow2");
  const auto disk = open_disk(volume);
  REQUIRE((disk && *disk));
  CHECK((*disk)->file.format == DiskFormat::kQcow2);
  CHECK((*disk)->virtual_size == 8 << 20);
  create("second.raw", "raw");
  CHECK(is_refused_as("several"));
}

TEST_CASE_FIXTURE(Volume, "disks: a file that leads elsewhere, or that QEMU would misread, is refused") {
  SUBCASE("a backing file") {
    create("disk.img", "qcow2", {"-u", "-b", "/usr/bin/true", "-F", "raw"});
    CHECK(is_refused_as("backing file"));
  }
  SUBCASE("a data file") {
    create("disk.img", "qcow2", {"-o", "data_file=" + path("data")});
    CHECK(is_refused_as("external data file"));
  }
  SUBCASE("a link") {
    REQUIRE(symlink("/usr/bin/true", path("disk.img").c_str()) == 0);
    CHECK(is_refused_as("symbolic link"));
  }
  SUBCASE("a FIFO") {
    REQUIRE(mkfifo(path("disk.img").c_str(), 0600) == 0);
    CHECK(is_refused_as("not a regular file"));
  }
  SUBCASE("other formats") {
    for (const char* format : {"vmdk", "vdi", "vhdx", "vpc", "qcow"}) {
      create("disk.img", format);
      CHECK_MESSAGE(is_refused_as("Convert it"), format);
    }
  }
}

TEST_CASE_FIXTURE(Volume, "disks: a blank disk stays raw, whatever the guest writes to its first sector") {
  REQUIRE(create_blank_disk(volume));
  CHECK((*open_disk(volume))->virtual_size == 95 << 20);
  uint64_t ignored = 0;
  REQUIRE(os::write_existing(path("disk.raw"), empty_qcow2(1 << 20, ignored)));
  const auto disk = open_disk(volume);
  REQUIRE((disk && *disk));
  CHECK((*disk)->file.format == DiskFormat::kRaw);
}

TEST_CASE_FIXTURE(Volume, "disks: no blank disk takes the place of an import that a power failure has ended") {
  create(kImportDraftName, "raw");
  CHECK_FALSE(create_blank_disk(volume));
  CHECK_FALSE(os::exists(path("disk.raw")));
}

TEST_CASE_FIXTURE(Volume, "disks: the copy of a raw image stays raw too") {
  const Volume image;
  image.create("disk.img", "raw");
  REQUIRE(copy_disk_into(volume, **open_disk({.path = image.volume.path, .read_only = true})));
  CHECK(os::exists(path("disk.raw")));
}

TEST_CASE_FIXTURE(Volume, "disks: qemu-img finds no fault in an overlay of any size") {
  for (const uint64_t size : {uint64_t{513}, uint64_t{3} << 30, uint64_t{1} << 46}) {
    const std::string overlay = path(std::to_string(size));
    REQUIRE(create_overlay(overlay, size));
    CHECK_MESSAGE(os::run_tool({"qemu-img", "check", "-f", "qcow2", overlay}), size);
  }
}

}  // namespace
}  // namespace skerry::vm
