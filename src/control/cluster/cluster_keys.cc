#include "control/cluster/cluster_keys.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "control/cluster/cluster_identity.h"
#include "control/cluster/server_tokens.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr std::string_view kKeysOutsideTls[] = {"token",         "server-token",        kKeysFile,          "site/key",
                                                "site/hub.json", "site/hub-state.json", "site/machine.json"};
constexpr size_t kLargestKeyFile = 1 << 20;

bool is_outside_tls(std::string_view name) { return std::ranges::count(kKeysOutsideTls, name) > 0; }

// NotFound if there is no such file.
Result<store::AttachedFile> read_key_file(const Layout& layout, const std::string& name) {
  const std::string path = layout.server_dir() + "/" + name;
  struct stat st {};
  if (::stat(path.c_str(), &st) != 0 && errno != ENOENT) return errno_error("stat " + path, errno);
  if (!S_ISREG(st.st_mode)) return Error(Reason::kNotFound, "there is no file " + path);
  std::string content = TRY(os::read_checked(path, kLargestKeyFile));
  return store::AttachedFile{name, static_cast<unsigned>(st.st_mode & 0777), std::move(content)};
}

// "tls/server-ca" for "tls/server-ca.key" and "tls/server-ca.crt". Empty for other files, and for the certificates that
// a server issues to itself.
std::string key_pair_of(const std::string& name) {
  if (!name.ends_with(".key") && !name.ends_with(".crt")) return "";
  const std::string stem = name.substr(0, name.rfind('.'));
  const bool is_leaf =
      std::ranges::any_of(auth::kLeafNames, [&](const char* leaf) { return stem == std::string("tls/") + leaf; });
  return is_leaf ? "" : stem;
}

}  // namespace

bool is_cluster_key(std::string_view name) {
  if (!name.starts_with("tls/")) return is_outside_tls(name);
  name.remove_prefix(4);
  const bool is_temporary = name.find(".tmp") != name.npos;
  return !name.empty() && !name.starts_with('.') && name.find('/') == name.npos && !is_temporary;
}

std::string attached_text(const Files& files, std::string_view name) {
  const auto found = std::ranges::find_if(files, [&](auto& f) { return f.name == name; });
  return found == files.end() ? "" : found->content;
}

Result<Files> read_cluster_keys(const Layout& layout, UnreadableKeys unreadable) {
  const auto is_fatal = [&](const Error& error) {
    return unreadable == UnreadableKeys::kFail && !error.is(Reason::kNotFound);
  };
  std::vector<std::string> names(std::begin(kKeysOutsideTls), std::end(kKeysOutsideTls));
  const auto in_tls = os::list_directory(layout.server_dir() + "/tls");
  if (!in_tls && is_fatal(in_tls.error())) return in_tls.error();
  if (in_tls)
    for (const std::string& name : *in_tls)
      if (is_cluster_key("tls/" + name)) names.push_back("tls/" + name);
  Files files;
  for (const std::string& name : names) {
    auto file = read_key_file(layout, name);
    if (file) files.push_back(std::move(*file));
    else if (is_fatal(file.error())) return file.error();
  }
  return files;
}

Status check_cluster_keys(const Files& files) {
  for (const std::string name : kEssentialKeys)
    if (attached_text(files, "tls/" + name).empty()) return Error(Reason::kGone, "tls/" + name + " is missing");
  // The next start writes all CAs of a pending rotation.
  if (!attached_text(files, std::string("tls/") + auth::kPendingFile).empty()) return {};
  for (const std::string name : auth::kAuthorityNames) {
    auth::KeyPair pair;
    pair.cert_pem = attached_text(files, "tls/" + name + ".crt");
    pair.key_pem = attached_text(files, "tls/" + name + ".key");
    if (!pair.cert_pem.empty() && !auth::Authority::from_pem(std::move(pair)))
      return Error(Reason::kGone, "tls/" + name + ".key does not match its certificate");
  }
  return {};
}

Files keys_missing_here(const Layout& layout, const Files& files) {
  const auto is_lost = [&](const std::string& name) {
    if (attached_text(files, name).empty()) return false;
    const Result<std::string> own = read_replaceable_secret(layout.server_dir() + "/" + name);
    const bool is_pem = attached_text(files, name).starts_with("-----BEGIN ");
    return own && (is_pem ? !own->contains("-----BEGIN ") : trim(*own).empty() || own->contains('\0'));
  };
  Files missing;
  for (const store::AttachedFile& file : files) {
    if (!is_cluster_key(file.name)) continue;
    const std::string pair = key_pair_of(file.name);
    const bool stands_alone = is_outside_tls(file.name) || file.name == kChosenRangesFile;
    if (stands_alone ? is_lost(file.name) : !pair.empty() && (is_lost(pair + ".key") || is_lost(pair + ".crt")))
      missing.push_back(file);
  }
  return missing;
}

bool has_later_cas(const Layout& layout, const Files& files) {
  const Json rotations = json::parse_json(attached_text(files, "tls/rotations.json")).value_or(Json());
  const auto own = read_key_file(layout, "tls/server-ca.crt");
  return own && std::ranges::count(json::strings(json::find(rotations, {"server-ca", "earlier"})), own->content) > 0;
}

}  // namespace skerry::app
