#include "node/runtime/image_signatures.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "lib/crypto/sha256.h"
#include "lib/os/checked_file.h"
#include "node/runtime/manifest.h"
#include "node/runtime/origins.h"

namespace skerry::runtime {
namespace {

constexpr char kSignaturesFile[] = "signatures";
constexpr size_t kLongestChain = 5;

// Returns the last manifest if each of the others lists the next.
Result<Manifest> end_of_chain(const ManifestChain& chain) {
  const Error broken(Reason::kInvalid, "the manifests do not form a chain");
  if (chain.empty() || chain.size() > kLongestChain) return broken;
  for (size_t i = 0; i + 1 < chain.size(); ++i) {
    const Manifest index = TRY(parse_manifest(chain[i]));
    if (std::ranges::count(index.entries, crypt::sha256_digest(chain[i + 1]), &Descriptor::digest) == 0) return broken;
  }
  return parse_manifest(chain.back());
}

}  // namespace

std::set<std::string> ImageSignatures::digests() const {
  std::set<std::string> all;
  for (const ManifestChain& chain : chains)
    for (const std::string& manifest : chain) all.insert(crypt::sha256_digest(manifest));
  return all;
}

bool chain_leads_to(const ManifestChain& chain, const std::string& id) {
  const auto last = end_of_chain(chain);
  return last && !last->is_artifact && last->config.digest == id;
}

ImageSignatures load_signatures(const ImageStore& store, const std::string& id) {
  ImageSignatures stored;
  const std::string directory = origins_of(store, id);
  for (const std::string& name : os::list_directory(directory).value_or(std::vector<std::string>())) {
    const std::string digest = "sha256:" + name;
    if (!is_digest(digest)) continue;
    ManifestChain chain = manifests_of(store, id, digest);
    const auto last = end_of_chain(chain);
    if (last && crypt::sha256_digest(chain[0]) == digest && (last->is_artifact || last->config.digest == id))
      stored.chains.push_back(std::move(chain));
  }
  const std::string text = os::read_checked(directory + kSignaturesFile).value_or("");
  stored.signatures = oci::signatures_from_json(json::parse_json(text).value_or(Json()));
  return stored;
}

Status save_signatures(const ImageStore& store, const std::string& id, const ImageSignatures& more) {
  const std::string directory = origins_of(store, id);
  TRY(os::make_dirs(directory, 0700));
  const os::Fd lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  while (::flock(lock.get(), LOCK_EX) != 0)
    if (errno != EINTR) return errno_error("lock " + directory, errno);

  ImageSignatures stored = load_signatures(store, id);
  for (const ManifestChain& chain : more.chains) {
    if (chain.empty() || std::ranges::count(stored.chains, chain) > 0) continue;
    TRY(os::write_file_atomic(directory + crypt::sha256_hex(chain[0]), json::dump(chain), 0600));
    stored.chains.push_back(chain);
  }
  const std::set<std::string> digests = stored.digests();
  oci::Signatures merged;
  for (const oci::Signature& signature : more.signatures)
    if (signature.covers(digests)) oci::add_signatures(merged, {signature});
  oci::add_signatures(merged, stored.signatures);
  if (std::ranges::is_permutation(merged, stored.signatures)) return {};
  TRY(os::write_checked(directory + kSignaturesFile, json::dump(oci::signatures_to_json(merged)), 0600));
  if (::utimensat(lock.get(), "..", nullptr, 0) != 0) return errno_error("touch the parent of " + directory, errno);
  return {};
}

}  // namespace skerry::runtime
