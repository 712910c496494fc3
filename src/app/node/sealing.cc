#include "app/node/sealing.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <thread>

#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "control/cluster/datastore.h"
#include "control/cluster/secrets_encryption.h"
#include "kube/api/sealing.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "lib/os/checked_file.h"
#include "lib/os/mounts.h"
#include "lib/os/signals.h"
#include "ops/disk_key/secret_files.h"

namespace skerry::app {
namespace {

// Beside the run directory, write-kubeconfig-mode can let other users read it.
std::string kubeconfig_in_memory(const Layout& layout) {
  return layout.run_dir + (os::is_mount_point(layout.run_dir) ? "/kubeconfig" : ".kubeconfig");
}

bool links_to_memory(const Layout& layout, const std::string& path) {
  std::error_code no_link;
  return std::filesystem::read_symlink(path, no_link) == kubeconfig_in_memory(layout);
}

// Why Secrets reach the disk although its keys are sealed.
std::string leak_of(const Options& options, const Layout& layout) {
  if (!disk_key::is_in_memory(layout.run_dir)) return "its run-dir is not a tmpfs, so Secrets are written to its disk";
  if (!os::exists(state_file(layout)) || os::exists(layout.trouble_file())) return "";  // No server stores Secrets.
  const std::string own_keys = options.text("encryption-provider-config");
  if (!own_keys.empty() && !disk_key::is_in_memory(own_keys))
    return "its encryption-provider-config is not on a tmpfs, so the keys of its Secrets are on a disk";
  const auto keys =
      crypt::Keyring::parse(os::read_checked(own_keys.empty() ? encryption_file(layout) : own_keys).value_or(""));
  if (keys && keys->key_for("/registry/secrets/default/any") != nullptr) return "";
  return "its cluster has no secrets encryption, so its datastore reveals Secrets";
}

bool has_tpm(const Options& options) { return options.text("tpm") != "off" && os::exists(options.text("tpm")); }

}  // namespace

disk_key::KeyStore disk_key_store(const Options& options) {
  const Layout layout = layout_of(options);
  return {layout.data_dir, layout.run_dir, options.text("tpm")};
}

std::map<std::string, std::string> sealing_annotations(const Options& options) {
  const Layout layout = layout_of(options);
  const bool encrypts = disk_key::encrypts_secret_files(layout.data_dir);
  if (!encrypts && options.source("node-name") != kFromHub) return {};
  const disk_key::KeyStore store = disk_key_store(options);
  const std::string tpm = store.tpm_fault();
  std::string leak;
  if (encrypts && options.text("tpm") != "off") {
    leak = leak_of(options, layout);
    if (!leak.empty()) store.note_exposure();
  } else if (has_tpm(options)) {
    leak = "it could not use its TPM when it enrolled";
  }
  return {{api::kSealed, encrypts && leak.empty() && !store.was_exposed() ? "true" : "false"},
          {api::kSealingFault, tpm.empty() ? leak : api::kUnusableTpm + tpm}};
}

void retry_sealing(const Options& options) {
  const disk_key::KeyStore store = disk_key_store(options);
  if (store.tpm_fault().empty()) return;
  os::block_signals();
  std::thread([store] {
    Backoff pause(seconds(5), seconds(300));
    do sleep_for(pause.next());
    while (!store.reseal());
    LOG_INFO("disk", "the disk key is sealed again; restarting to report that");
    request_restart();
  }).detach();
}

Status check_restore_is_sealed(const Options& options) {
  const Layout layout = layout_of(options);
  const bool enrolls = !options.text("enroll").empty() || os::exists(layout.data_dir + "/machine");
  if (!enrolls || !has_tpm(options) || os::exists(layout.server_dir() + "/tls") ||
      disk_key::encrypts_secret_files(layout.data_dir))
    return {};
  return Error(Reason::kConflict,
               "this machine seals its keys only after the hub has approved it. Let it run until it is "
               "Approved, or pass --tpm off to restore them unsealed");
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
