#include "app/config/k3s_files.h"

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

std::string k3s_files_record(const std::string& data_dir) { return data_dir + "/agent/k3s-files"; }

}  // namespace

K3sFiles recorded_k3s_files(const std::string& data_dir) {
  if (const auto text = os::read_file(k3s_files_record(data_dir), 64))
    return trim(*text) == "config" ? K3sFiles::kConfigInUse : K3sFiles::kAsFallback;
  for (const char* state : {"/server/tls", "/agent/identity.json", "/agent/mirror.db"})
    if (os::exists(data_dir + state)) return K3sFiles::kNever;
  return K3sFiles::kAsFallback;
}

Status record_k3s_files(const std::string& data_dir, K3sFiles use) {
  const std::string path = k3s_files_record(data_dir), text = use == K3sFiles::kConfigInUse ? "config\n" : "fallback\n";
  if (use == K3sFiles::kNever || os::read_file(path, 64).value_or("") == text) return {};
  return os::write_file_atomic(path, text, 0600);
}

bool holds_k3s_data(const std::string& data_dir) {
  return os::exists(data_dir + "/server/cred/passwd") || os::exists(data_dir + "/agent/client-kubelet.crt");
}

}  // namespace skerry::app
