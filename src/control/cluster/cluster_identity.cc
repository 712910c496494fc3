#include "control/cluster/cluster_identity.h"

#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "store/store/plain_copy.h"

namespace skerry::app {
namespace {
std::string identity_file(const std::string& tls_dir) { return tls_dir + "/cluster-id"; }
}  // namespace

Status check_identity(const IdentityParts& parts) {
  if (parts.store.empty()) {
    if (!parts.read)
      return Error(Reason::kGone, "the store is empty, but this server has had a cluster: its objects were lost (" +
                                      parts.read.error().message + ")");
    // The file is written last: without it, a first start may have ended between the certificates and the first object.
    if (parts.certificates.empty()) return {};
    return Error(Reason::kGone, "the store is empty, but this server has the certificates of cluster " +
                                    parts.certificates + ": its objects were lost");
  }
  if (!parts.has_certificates)
    return Error(Reason::kGone,
                 "the store belongs to cluster " + parts.store +
                     ", but its certificates were lost: with new ones no node and no user could reach it");
  if (!parts.missing_key.empty())
    return Error(Reason::kGone, "the store belongs to cluster " + parts.store + ", but tls/" + parts.missing_key +
                                    " was lost: with a new key, existing certificates or tokens would be refused");
  if (parts.certificates.empty() || parts.certificates == parts.store) return {};
  return Error(Reason::kGone, "the store belongs to cluster " + parts.store +
                                  ", but the certificates belong to cluster " + parts.certificates);
}

IdentityParts read_identity(const std::string& tls_dir, std::string in_store) {
  IdentityParts parts;
  parts.store = std::move(in_store);
  const auto may_exist = [&](const char* name) {
    const Result<bool> is_present = os::is_present(tls_dir + "/" + name);
    if (!is_present) parts.read = is_present.error();
    return is_present.value_or(true);
  };
  parts.has_certificates = may_exist("server-ca.crt");
  for (const char* name : kEssentialKeys)
    if (parts.missing_key.empty() && !may_exist(name)) parts.missing_key = name;
  if (const auto text = os::read_checked(identity_file(tls_dir), 256)) parts.certificates = trim(*text);
  else if (!text.error().is(Reason::kNotFound)) parts.read = text.error();
  return parts;
}

Result<std::string> identity_in_store(const std::string& path) {
  std::string identity;
  TRY(store::read_store(path, [&](std::string_view key, int64_t, std::string_view value) -> Status {
    if (key == "/registry/namespaces/kube-system")
      identity = json::str(json::parse_json(value).value_or(Json()), {"metadata", "uid"});
    return {};
  }));
  return identity;
}

Status write_identity(const std::string& tls_dir, const std::string& identity) {
  return os::write_checked(identity_file(tls_dir), identity + "\n", 0600);
}

}  // namespace skerry::app
