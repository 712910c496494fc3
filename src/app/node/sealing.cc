#include "app/node/sealing.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "app/config/layout_settings.h"
#include "control/cluster/datastore.h"
#include "control/cluster/secrets_encryption.h"
#include "lib/os/checked_file.h"
#include "ops/disk_key/secret_files.h"

namespace skerry::app {
namespace {

// Beside the run directory, write-kubeconfig-mode can let other users read it.
std::string kubeconfig_in_memory(const Layout& layout) {
  struct stat own {};
  struct stat parent {};
  const bool is_mount_point = ::stat(layout.run_dir.c_str(), &own) == 0 &&
                              ::stat(std::filesystem::path(layout.run_dir).parent_path().c_str(), &parent) == 0 &&
                              own.st_dev != parent.st_dev;
  return layout.run_dir + (is_mount_point ? "/kubeconfig" : ".kubeconfig");
}

bool links_to_memory(const Layout& layout, const std::string& path) {
  std::error_code no_link;
  return std::filesystem::read_symlink(path, no_link) == kubeconfig_in_memory(layout);
}

bool has_plain_datastore(const Options& options, const Layout& layout) {
  if (!os::exists(state_file(layout)) || !options.text("encryption-provider-config").empty()) return false;
  const auto keys = crypt::Keyring::parse(os::read_checked(encryption_file(layout)).value_or(""));
  return !keys || keys->key_for("/registry/secrets/default/any") == nullptr;
}

}  // namespace

disk_key::KeyStore disk_key_store(const Options& options) {
  const Layout layout = layout_of(options);
  return {layout.data_dir, layout.run_dir, options.text("tpm")};
}

std::string sealing_fault(const Options& options) {
  const Layout layout = layout_of(options);
  if (!disk_key::encrypts_secret_files(layout.data_dir) || options.text("tpm") == "off") return "";
  const disk_key::KeyStore store = disk_key_store(options);
  if (const std::string fault = store.tpm_fault(); !fault.empty())
    return "its TPM cannot be used, so it may be locked after its next boot: " + fault;
  if (!store.has_run_dir_in_memory()) return "its run-dir is not a tmpfs, so Secrets are written to its disk";
  return has_plain_datastore(options, layout)
             ? "its cluster has no secrets encryption, so its datastore reveals Secrets"
             : "";
}

Result<std::string> place_kubeconfig(const Layout& layout, const std::string& path) {
  std::string target = kubeconfig_in_memory(layout);
  if (!disk_key::encrypts_secret_files(layout.data_dir) || path == target) return path;
  if (links_to_memory(layout, path)) return target;
  TRY(os::remove_file(path));
  if (::symlink(target.c_str(), path.c_str()) != 0) return errno_error("create the link " + path, errno);
  return target;
}

Status remove_kubeconfig_in_memory(const Layout& layout, const std::string& path) {
  if (!links_to_memory(layout, path)) return {};
  TRY(os::remove_file(kubeconfig_in_memory(layout)));
  return os::remove_file(path);
}

}  // namespace skerry::app
