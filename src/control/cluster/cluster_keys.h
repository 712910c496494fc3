// Cluster keys: the files of a server that make it the same cluster to its nodes, users and hub. A snapshot holds them
// all. Names are relative to the server's directory.
#pragma once

#include <string>
#include <string_view>

#include "control/cluster/sealed_files.h"
#include "kube/layout/layout.h"

namespace skerry::app {

// Below the server's directory; a line "SETTING RANGE" for each range that is not the default.
inline constexpr char kChosenRangesFile[] = "tls/ranges";

inline constexpr const char* kKeysFile = "encryption-config.json";

// Whether a file of a snapshot may be written to the server's directory.
bool is_cluster_key(std::string_view name);

// The content of the file with that name, or "".
std::string attached_text(const Files& files, std::string_view name);

enum class UnreadableKeys { kFail, kOmit };
Result<Files> read_cluster_keys(const Layout& layout, UnreadableKeys unreadable);

// Fails if a key that every cluster has is missing, or if a CA's key does not match its certificate.
Status check_cluster_keys(const Files& files);

// Those of `files` that this server has lost. A CA's key and certificate are returned together. Only names are
// compared, so `files` may be encrypted.
Files keys_missing_here(const Layout& layout, const Files& files);

// Whether `files` are from after a rotation that replaced the CAs that this server has.
bool has_later_cas(const Layout& layout, const Files& files);

}  // namespace skerry::app
