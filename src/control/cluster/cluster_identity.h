// The cluster's identity: the uid of its namespace kube-system, made once, at the first start. The store has it, a file
// beside the certificates repeats it, and nodes remember it (node/sync/mirror_guard.h). A server whose store and
// certificates are not of one cluster would be a new cluster that its nodes and users take for the old one.
#pragma once

#include <string>

#include "lib/base/result.h"

namespace skerry::app {

// Files beside the certificates that a cluster of any version has, and that a server must never generate again.
inline constexpr const char* kEssentialKeys[] = {"server-ca.crt", "server-ca.key", "client-ca.crt", "client-ca.key",
                                                 "service.key"};

struct IdentityParts {
  std::string certificates;       // as the file beside them says; "" if there is none
  bool has_certificates = false;  // older versions have written no file
  std::string store;              // "" if it is empty
  std::string missing_key{};      // the first of kEssentialKeys that is missing
  Status read{};                  // An error if the file or the certificates may exist, but cannot be read.
};
// Pure: Gone, saying what is missing, unless the parts are of one cluster or all are new.
Status check_identity(const IdentityParts& parts);

// `tls_dir`: where the certificates are.
IdentityParts read_identity(const std::string& tls_dir, std::string in_store);
// Of a store's file or a snapshot; "" if the namespace kube-system is encrypted or missing.
Result<std::string> identity_in_store(const std::string& path);
Status write_identity(const std::string& tls_dir, const std::string& identity);

}  // namespace skerry::app
