// From where a tree comes, and fetching it from there.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/tree/store.h"

namespace skerry::oci {
struct RegistryOptions;
}

namespace skerry::source {

// A tree, and what its origin calls it.
struct Snapshot {
  tree::Tree tree{};
  // "main@sha1:<commit>", "sha1:<commit>", "1.2.0@sha256:<manifest or chart>", "sha256:<archive>"
  std::string revision{};
  std::string message{};  // a commit's first line
  std::string signer{};   // the fingerprint of the key by which it was verified
  std::string author{};
  std::optional<WallTime> time{};  // when it was made, if the origin says so
};

using Secret = std::map<std::string, std::string>;  // a Secret's data, decoded

struct Origin {
  enum class Kind { kGit, kOci, kArchive, kChart };
  Kind kind = Kind::kGit;
  std::string url{};
  // Which revision: the first of these that is set. None: git's HEAD, the tag "latest", a chart's highest release.
  std::string pin{};         // a commit; the "sha256:..." of a manifest or an archive
  std::string ref{};         // git: "refs/pull/7/head", or the name of a branch or tag; OCI: a tag
  std::string semver{};      // the highest tag or chart version in this range
  std::string chart{};       // its name in the repository at `url`; empty: `url` is the chart (oci://, or an archive)
  std::string media_type{};  // of the OCI layer; empty: the first. "text/plain" for an archive: one plain file

  // username, password, bearerToken, ca.crt, tls.crt, tls.key, .dockerconfigjson, identity, known_hosts, proxy
  Secret credentials{};
  bool plain_http = false;        // oci:// without TLS
  bool skip_tls_verify = false;   // believe any certificate
  bool pass_credentials = false;  // also to the other host on which a repository's index says that a chart is

  // What one of `keys` (OpenPGP, SSH) must have signed. For oci://, the commit is the manifest, and keys are cosign's.
  bool verify_commit = false, verify_tag = false;
  Secret keys{};
  bool submodules = false;  // Git: the tree includes them, recursively
};

// What makes the next fetch from the same origin cheap. Nothing is wrong without it.
struct Memo {
  std::string revision{};                 // fetched last
  std::string etag{};                     // of the archive or index that led to it
  std::function<tree::Tree()> objects{};  // git's; may be null
  Error failure{};                        // of the last fetch: a commit that was refused is not downloaded again
};

struct Fetched {
  std::optional<Snapshot> snapshot{};  // none: still the memo's revision
  std::string etag{};
  tree::Tree objects{};
};

struct Limits {
  milliseconds timeout{600000};
  tree::Bounds bounds{};
  // May this host be asked, at this numeric address? Also after redirects. Null: any.
  std::function<Status(const std::string& host, const std::string& address)> may_reach{};
  // The address of a host that the system's resolver does not know, such as a Service; else empty. May be null.
  std::function<Result<std::string>(const std::string& host)> locate{};
  std::function<bool()> cancelled{};  // asked about once a second; may be null
  // The mirrors, credentials and CAs of registries.yaml, for oci://. Null: none.
  std::function<Result<std::shared_ptr<const oci::RegistryOptions>>()> registries{};
  // Replaces may_reach for a submodule on another server, because a file chose that address. Null: may_reach applies.
  decltype(may_reach) submodule_may_reach{};
};

inline constexpr int kSignatureRefused = 412;  // Error::code

// Blocks. The trees are the store's. A chart's has Chart.yaml at its top. Errors: BadRequest (the origin makes no
// sense), Unauthorized, Forbidden (may_reach; signatures), NotFound, Invalid (what came), RequestEntityTooLarge, and
// the network's.
Result<Fetched> fetch(const Origin& origin, tree::Store& store, const Memo& memo = {}, const Limits& limits = {});

}  // namespace skerry::source
