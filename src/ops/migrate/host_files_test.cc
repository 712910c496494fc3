#include "ops/migrate/host_files.h"

#include <doctest/doctest.h>

#include <filesystem>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"
#include "lib/os/links.h"

namespace skerry::migrate {
namespace {

struct TestHostFiles {
  TestHostFiles() {
    write("k3s/storage/pvc-1/data");
    write("kubelet/pods/uid/volumes/kubernetes.io~empty-dir/scratch/data");
  }

  void write(const std::string& path) const {
    REQUIRE(os::make_dirs(std::filesystem::path(root + path).parent_path()));
    REQUIRE(os::write_file_atomic(root + path, "x", 0644, os::Durability::kProcess));
  }
  bool has(const std::string& path) const { return os::exists(root + path); }

  test_support::TempDir dir;
  const std::string root = os::real_path(dir.path()) + "/";
  Record record{.role = Role::kAgent,
                .k3s_dir = root + "k3s",
                .settings = json::object_of("data-dir", root + "skerry", "kubelet-dir", root + "kubelet")};
};

TEST_CASE_FIXTURE(TestHostFiles, "migrate: volumes move to Skerry and back with their current data, also twice") {
  REQUIRE(os::make_dirs(root + "skerry"));
  record.storage = plan_storage_move(record.k3s_dir, root + "skerry");
  REQUIRE(move_volumes_to_k3s(record));
  for (int i = 0; i < 2; ++i) REQUIRE(move_volumes_to_skerry(record));
  CHECK(has("k3s/storage/pvc-1/data"));
  write("skerry/storage/pvc-1/new");
  write("skerry/agent/pods/uid/volumes/scratch/new");
  for (int i = 0; i < 2; ++i) REQUIRE(move_volumes_to_k3s(record));
  CHECK(!has("skerry/storage"));
  for (const std::string name : {"data", "new"}) {
    CHECK(has("k3s/storage/pvc-1/" + name));
    CHECK(has("kubelet/pods/uid/volumes/kubernetes.io~empty-dir/scratch/" + name));
  }
}

TEST_CASE_FIXTURE(TestHostFiles, "migrate: an emptyDir moves between file systems, also after an interrupted copy") {
  const std::string other = "/dev/shm/" + std::filesystem::path(dir.path()).filename().string();
  const std::string volumes = other + "/agent/pods/uid/volumes/";
  record.settings["data-dir"] = other;
  REQUIRE(os::make_dirs(volumes + "scratch..partial/incomplete"));
  CHECK(move_volumes_to_skerry(record));
  CHECK(os::list_directory(volumes).value_or(std::vector<std::string>()) == std::vector<std::string>{"scratch"});
  CHECK(os::list_directory(volumes + "scratch").value_or(std::vector<std::string>()) ==
        std::vector<std::string>{"data"});
  CHECK(os::write_file_atomic(volumes + "scratch/new", "x"));
  CHECK(move_volumes_to_k3s(record));
  CHECK(os::remove_tree(other));
  for (const std::string name : {"data", "new"})
    CHECK(has("kubelet/pods/uid/volumes/kubernetes.io~empty-dir/scratch/" + name));
}

TEST_CASE_FIXTURE(TestHostFiles, "migrate: volumes that were moved to another disk return to k3s by a link") {
  const std::string other = "/dev/shm/" + std::filesystem::path(dir.path()).filename().string();
  REQUIRE(os::make_dirs(root + "skerry"));
  record.storage = plan_storage_move(record.k3s_dir, root + "skerry");
  REQUIRE(move_volumes_to_skerry(record));
  std::filesystem::copy(root + "skerry", other, std::filesystem::copy_options::recursive);
  std::filesystem::remove_all(root + "skerry");
  std::filesystem::create_directory_symlink(other, root + "skerry");
  for (int i = 0; i < 2; ++i) CHECK(move_volumes_to_k3s(record));
  CHECK(has("k3s/storage/pvc-1/data"));
  CHECK(os::remove_tree(other));
}

TEST_CASE_FIXTURE(TestHostFiles, "migrate: an emptyDir that cannot be examined is not left behind") {
  REQUIRE(os::rename_file(root + "kubelet/pods", root + "kubelet/pods.k3s"));
  {
    const test_support::Unreadable fault(root + "kubelet/pods.k3s/uid/volumes");
    CHECK_FALSE(move_volumes_to_skerry(record));
  }
  REQUIRE(move_volumes_to_skerry(record));
  CHECK(has("skerry/agent/pods/uid/volumes/scratch/data"));
}

TEST_CASE_FIXTURE(TestHostFiles, "migrate: a storage directory that is a link stays, and no directory is overwritten") {
  write("skerry/storage/earlier");
  CHECK(plan_storage_move(record.k3s_dir, root + "skerry").to == root + "skerry-storage");
  REQUIRE(os::rename_file(root + "k3s/storage", root + "disk"));
  std::filesystem::create_directory_symlink(root + "disk", root + "k3s/storage");
  record.storage = plan_storage_move(record.k3s_dir, root + "skerry");
  CHECK(record.storage.to == root + "disk");
  REQUIRE(move_volumes_to_skerry(record));
  REQUIRE(move_volumes_to_k3s(record));
  CHECK(has("disk/pvc-1/data"));
  CHECK(has("k3s/storage/pvc-1/data"));
}

TEST_CASE_FIXTURE(TestHostFiles, "migrate: finishing keeps volumes, the user's files and what the settings name") {
  for (const char* path :
       {"k3s/server/db/state.db", "k3s/server/tls/service.key", "k3s/server/audit.yaml", "k3s/server/tls/root-ca.key",
        "k3s/data/shop/orders", "k3s/data/cni/multus", "k3s/server/db/snapshots/1"})
    write(path);
  record.settings["encryption-provider-config"] = root + "k3s/server/tls/service.key";
  write("k3s/server/token");
  write("config.yaml.d/own.yaml");
  REQUIRE(os::write_file_atomic(root + "config.yaml.d/own.yaml", "token-file: " + root + "k3s/server/token"));
  {
    const test_support::Unreadable fault(root + "config.yaml.d/own.yaml");
    CHECK_FALSE(remove_k3s_data(record, root + "config.yaml"));
  }
  REQUIRE(remove_k3s_data(record, root + "config.yaml"));
  CHECK(has("k3s/server/token"));
  CHECK(!has("k3s/server/db/state.db"));
  for (const char* path :
       {"k3s/storage/pvc-1/data", "k3s/server/tls/service.key", "k3s/server/audit.yaml", "k3s/server/tls/root-ca.key",
        "k3s/data/shop/orders", "k3s/data/cni/multus", "k3s/server/db/snapshots/1"})
    CHECK(has(path));
}

}  // namespace
}  // namespace skerry::migrate
