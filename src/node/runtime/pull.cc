#include "node/runtime/pull.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/error_cause.h"
#include "lib/base/for_all.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"
#include "node/runtime/manifest.h"
#include "node/runtime/origins.h"
#include "node/runtime/pace.h"
#include "node/runtime/pull_causes.h"
#include "node/runtime/registry_client.h"
#include "node/runtime/unpack_bounds.h"
#include "node/runtime/url_download.h"

namespace skerry::runtime {

namespace {

Error prefixed(Error error, const std::string& prefix) {
  error.message = prefix + error.message;
  return error;
}

RegistryAuth configured_auth(const RegistryEndpoint& endpoint) {
  const oci::Credentials& auth = endpoint.config.auth;
  return {auth.username, auth.password, auth.identity_token, auth.registry_token};
}

bool is_outage(const Error& error) { return error.is(Reason::kTooManyRequests) || oci::is_unavailable(error); }

// The node uses a stored image while its registry is unavailable, for those whose credentials once got it. Returns the
// refusal that takes this right away from the caller, if there was one. `refusals` are by owner.
std::optional<Error> refusal_of_stored(const std::optional<ImageInfo>& stored, const std::vector<RegistryAuth>& auths,
                                       const std::map<std::string, Error>& refusals) {
  std::optional<Error> refusal;
  if (!stored) return refusal;
  for (const std::string& owner : stored->owners) {
    if (const auto refused = refusals.find(owner); refused != refusals.end()) refusal = refused->second;
    else if (owner.empty() || std::ranges::count(auths, owner, &RegistryAuth::owner) > 0) return std::nullopt;
  }
  return refusal;
}

// Layers by a few threads; the first failure stops the rest from starting.
Status download_layers(RegistryClient& registry, ImageStore& store, const std::vector<Descriptor>& layers,
                       int parallel) {
  Guarded<Status> result;
  const SystemClock clock;
  Executor helpers(static_cast<size_t>(std::max(1, parallel)) - 1, clock, "pull");
  for_all(helpers, layers.size(), [&](size_t i) {
    if (!*result.lock()) return;
    const Status done =
        registry.download(layers[i].digest, layers[i].size, store.partial_path(layers[i].digest), layers[i].urls);
    if (auto first = result.lock(); *first) *first = done;
  });
  return *result.lock();
}

struct PullAttempt {
  const Reference& ref;
  const RegistryEndpoint& endpoint;
  const RegistryAuth& auth;
  const PullWays& ways;
  int parallel;
};

// Records that the registry has served an image of the store under this name, to these credentials. Fails if the image
// is incomplete.
Result<ImageInfo> confirm_stored(ImageStore& store, const ImageInfo& stored, const PullAttempt& at) {
  ImageStore::NewImage image;
  image.owner = at.auth.owner;
  image.config = TRY(config_text(store, stored.id));
  image.size_bytes = stored.size_bytes;
  if (at.ref.digest.empty()) image.tags.push_back(at.ref.tagged());
  const Error incomplete(Reason::kNotFound, "a layer is missing");
  if (!TRY(store.missing_layers(image.config)).empty()) return incomplete;
  image.open_layer = [&](size_t) -> Result<ByteSource> { return incomplete; };
  ImageInfo info = TRY(store.add(image));
  note_origin(store, info.id, key_of(at.ref, at.auth, at.endpoint.config.tls.cert_file), {});
  return info;
}

// Asks with HEAD whether the image is in the store already. None: it must be pulled.
Result<std::optional<ImageInfo>> find_unchanged(ImageStore& store, RegistryClient& registry, const PullAttempt& at) {
  std::optional<ImageInfo> unchanged;
  if (!store.find(at.ref.str())) return unchanged;
  const auto digest = registry.digest_of(at.ref.selector());
  if (!digest) return prefixed(digest.error(), "failed to resolve reference \"" + at.ref.str() + "\": ");
  if (const auto stored = digest->empty() ? std::nullopt : store.find(at.ref.name() + "@" + *digest))
    if (auto confirmed = confirm_stored(store, *stored, at)) unchanged = std::move(*confirmed);
  return unchanged;
}

// The owner of what came from a URL with a user or a query. No Secret has this key.
constexpr const char* kUrlCredentialsOwner = "url";

Result<ImageInfo> download_artifact(ImageStore& store, NewArtifact artifact, const PullWays& ways,
                                    const std::function<Status(const ArtifactBlob&, const std::string&)>& download) {
  artifact.fetch = [&](const ArtifactBlob& blob) -> Result<std::string> {
    if (auto other = ways.blob_otherwise ? ways.blob_otherwise(artifact, blob) : std::nullopt) return std::move(*other);
    std::string file = store.partial_path(blob.digest);
    TRY(download(blob, file));
    return file;
  };
  return add_artifact(store, artifact);
}

Result<ImageInfo> pull_url(ImageStore& store, const RegistryOptions& options, const std::string& reference,
                           const PullWays& ways) {
  const UrlImage image = TRY(parse_url_image(reference));
  if (const auto stored = store.find(reference))
    if (const auto missing = store.missing_layers(config_text(store, stored->id).value_or(""));
        missing && missing->empty())
      return *stored;
  const NewArtifact artifact{.blobs = {image.blob},
                             .digests = {image.name},
                             .owner = image.key == kOpenKey ? "" : kUrlCredentialsOwner,
                             .key = image.key};
  return download_artifact(store, artifact, ways, [&](const ArtifactBlob&, const std::string& file) {
    return download_url(image, options, file, ways.pace, ways.urgent);
  });
}

Result<ImageInfo> pull_artifact(ImageStore& store, RegistryClient& registry, const PullAttempt& at,
                                const Resolved& resolved) {
  NewArtifact artifact{.blobs = TRY(artifact_blobs(resolved.manifest)),
                       .digests = {at.ref.name() + "@" + crypt::sha256_digest(resolved.manifests[0])},
                       .owner = at.auth.owner,
                       .key = key_of(at.ref, at.auth, at.endpoint.config.tls.cert_file),
                       .manifests = resolved.manifests};
  if (at.ref.digest.empty()) artifact.tags.push_back(at.ref.tagged());
  return download_artifact(store, artifact, at.ways, [&](const ArtifactBlob& blob, const std::string& file) -> Status {
    const uint64_t present = os::tree_size(file).value_or(0);
    TRY(check_room(store.directory(), blob.size - std::min(present, blob.size)));
    return registry.download(blob.digest, blob.size, file);
  });
}

// The URL's credentials are not kept. If it had any, it is enough that its server is there.
bool is_at_its_url(const RegistryOptions& options, const UrlImage& url, const ImageInfo& image) {
  const auto status = probe_url(url, options);
  return status && (*status == 200 || (*status < 500 && !image.owners.contains("")));
}

Result<ImageInfo> pull_from(ImageStore& store, RegistryClient& registry, const PullAttempt& at) {
  if (auto unchanged = TRY(find_unchanged(store, registry, at))) return std::move(*unchanged);
  const Reference& ref = at.ref;
  const Resolved resolved = TRY(resolve(registry, ref));
  const Manifest& manifest = resolved.manifest;
  if (manifest.is_artifact) return pull_artifact(store, registry, at, resolved);
  ImageStore::NewImage image;
  image.owner = at.auth.owner;
  image.config = resolved.config;
  image.size_bytes = manifest.config.size;
  for (const Descriptor& layer : manifest.layers) image.size_bytes += layer.size;
  if (!ref.tag.empty() && ref.digest.empty()) image.tags.push_back(ref.tagged());
  image.digests.push_back(ref.name() + "@" + crypt::sha256_digest(resolved.manifests[0]));
  LayerFiles others;
  if (at.ways.otherwise) others = TRY(at.ways.otherwise(resolved, at.endpoint, at.auth));
  std::vector<Descriptor> wanted;
  for (size_t i : TRY(store.missing_layers(image.config)))
    if (!others.contains(i)) wanted.push_back(manifest.layers[i]);
  uint64_t needed = 0;
  for (const Descriptor& layer : wanted) {
    struct stat st;
    const uint64_t have =
        stat(store.partial_path(layer.digest).c_str(), &st) == 0 ? static_cast<uint64_t>(st.st_size) : 0;
    needed += 2 * layer.size - std::min(have, layer.size);  // as it comes, and at least once more when it is unpacked
  }
  TRY(check_room(store.directory(), needed));
  TRY(download_layers(registry, store, wanted, at.parallel));
  // Another image's removal may take a layer away between missing_layers() and add(): then it is fetched here.
  image.open_layer = [&](size_t i) -> Result<ByteSource> {
    if (others.contains(i)) return file_source(others[i]);
    const Descriptor& layer = manifest.layers[i];
    std::string file = store.partial_path(layer.digest);
    if (!os::exists(file) || std::ranges::count(wanted, layer.digest, &Descriptor::digest) == 0)
      TRY(registry.download(layer.digest, layer.size, file, layer.urls));
    return file_source(file);
  };
  auto info = store.add(image);
  if (info) note_origin(store, info->id, key_of(ref, at.auth, at.endpoint.config.tls.cert_file), resolved.manifests);
  for (const auto& other : others) (void)os::remove_file(store.partial_path(manifest.layers[other.first].digest));
  // Kept after a failure other than of the bytes themselves, so that the next pull need not fetch them again.
  auto disk = disk_info(store.directory());
  bool full = disk && disk->available < disk_reserve(disk->total);
  if (info || full || info.error().is(Reason::kInvalid))
    for (const Descriptor& layer : wanted) (void)os::remove_file(store.partial_path(layer.digest));
  return info;
}

}  // namespace

Result<Resolved> resolve(RegistryClient& registry, const Reference& ref, std::string_view architecture) {
  const std::string name = ref.str();
  auto top = registry.manifest(ref.selector());
  if (!top) {
    std::string what = top.error().is(Reason::kNotFound) ? name + ": " : "";
    const Error error = prefixed(top.error(), "failed to resolve reference \"" + name + "\": " + what);
    return error.is(Reason::kNotFound) ? with_cause(error, kManifestUnknown) : error;
  }
  Resolved out;
  out.manifests.push_back(top->text);
  out.manifest = TRY(parse_manifest(top->text, top->media_type));
  for (int depth = 0; out.manifest.is_index; ++depth) {
    if (depth > 3) return Error(Reason::kInvalid, "indexes nested too deep");
    Descriptor chosen = TRY(select_platform(out.manifest, architecture));
    auto text = TRY(registry.manifest(chosen.digest));
    out.manifest = TRY(parse_manifest(text.text, text.media_type));
    out.manifests.push_back(std::move(text.text));
  }
  if (out.manifest.is_artifact) return out;
  out.config = TRY(registry.blob(out.manifest.config.digest, 16 << 20));
  if (TRY(parse_image_config(out.config)).diff_ids.size() > out.manifest.layers.size())
    return Error(Reason::kInvalid, "the manifest has fewer layers than the image's configuration");
  return out;
}

std::vector<RegistryAuth> credentials_at(const RegistryEndpoint& endpoint, const std::vector<RegistryAuth>& auths) {
  return oci::credentials_to_try(endpoint, auths, configured_auth(endpoint));
}

Result<ImageInfo> pull_image(ImageStore& store, const RegistryOptions& options, const std::string& reference,
                             const std::vector<RegistryAuth>& auths, const PullWays& ways) {
  if (is_url_image(reference)) {
    auto info = pull_url(store, options, reference, ways);
    if (info || waits_for_uplink(info.error())) return info;
    return prefixed(info.error(), "failed to download and unpack \"" + image_to_show(reference) + "\": ");
  }
  auto parsed = parse_reference(reference);
  if (!parsed) return prefixed(parsed.error(), "failed to parse reference \"" + reference + "\": ");
  const Reference& ref = *parsed;
  Error last;
  std::string before;  // what went wrong at the endpoints before the last
  std::map<std::string, Error> refusals;
  std::optional<Error> mirror_outage;
  const char* earlier_cause = nullptr;
  std::optional<int> shortest_wait_s;  // Of the endpoints that had an outage.
  const auto endpoints = endpoints_of(options, ref);
  for (size_t i = 0; i < endpoints.size(); ++i) {
    const RegistryEndpoint& endpoint = endpoints[i];
    auto attempt = [&]() -> Result<ImageInfo> {
      http::ClientTls tls = TRY(load_tls(endpoint.config.tls));
      Result<ImageInfo> info = Error();
      for (const RegistryAuth& auth : credentials_at(endpoint, auths)) {
        RegistryClient registry(endpoint, auth, tls, ways.pace, ways.urgent);
        info = pull_from(store, registry, {ref, endpoint, auth, ways, options.parallel_downloads});
        if (info || !oci::is_refusal(info.error())) break;
        // Mirrors also answer 401 for repositories that they do not have, which says nothing about a public image.
        if (!endpoint.is_mirror || !auth.owner.empty()) refusals[auth.owner] = info.error();
      }
      return info;
    };
    auto info = attempt();
    if (info || waits_for_uplink(info.error())) return info;
    last = info.error();
    if (endpoint.is_mirror && is_outage(last) && !mirror_outage) mirror_outage = last;
    if (is_outage(last)) shortest_wait_s = std::min(shortest_wait_s.value_or(last.retry_after_s), last.retry_after_s);
    const bool was_answered = last.code != 0 || !is_outage(last);
    if (i + 1 == endpoints.size() || (endpoints[i + 1].is_plain_fallback && was_answered)) break;
    LOG_WARN("images", "pull of " << reference << " from " << endpoint.base << ": " << last.message);
    before += "; before, " + endpoint.host + ": " + last.message;
    // A registry without TLS is configured as its own first endpoint, and the attempt with TLS then fails.
    if (has_cause(last, kManifestUnknown))
      earlier_cause = endpoint.is_mirror ? kManifestUnknownToMirror : kManifestUnknown;
  }
  last.message += before;
  if (earlier_cause != nullptr && oci::is_unavailable(last)) last = with_cause(last, earlier_cause);
  const std::optional<ImageInfo> stored = store.find(ref.str());
  const auto refusal = refusal_of_stored(stored, auths, refusals);
  // The registry does not know an image that only its mirror has. It says so with 404, or to anonymous clients with
  // 401.
  const RegistryEndpoint& registry = endpoints.back();
  const bool is_anonymous = auths.empty() && registry.config.auth.empty() && registry.config.tls.cert_file.empty();
  const bool is_unknown = last.is(Reason::kNotFound) ? !refusal : oci::is_refusal(last) && is_anonymous;
  if (stored && mirror_outage && !registry.is_mirror && is_unknown) {
    mirror_outage->message = last.message;
    last = *mirror_outage;
  } else if (refusal && !oci::is_refusal(last)) {
    last = Error(refusal->reason, refusal->message + "; then: " + last.message);
  }
  last.retry_after_s = shortest_wait_s.value_or(0);
  return prefixed(last, "failed to pull and unpack image \"" + ref.str() + "\": ");
}

Result<ImageInfo> pull_image_from(ImageStore& store, RegistryClient& registry, const RegistryEndpoint& endpoint,
                                  const Reference& reference, const PullWays& ways, int parallel_downloads) {
  return pull_from(store, registry, {reference, endpoint, RegistryAuth(), ways, parallel_downloads});
}

bool is_in_a_registry(const RegistryOptions& options, const ImageInfo& image) {
  for (const std::string& name : image.repo_digests) {
    if (const auto url = parse_url_image(name); url && is_at_its_url(options, *url, image)) return true;
    const auto ref = parse_reference(name);
    if (!ref) continue;
    for (const RegistryEndpoint& endpoint : endpoints_of(options, *ref)) {
      const auto tls = load_tls(endpoint.config.tls);
      if (!tls) continue;
      RegistryClient registry(endpoint, configured_auth(endpoint), *tls);
      Result<std::string> found = registry.digest_of(ref->selector());
      if (found && found->empty())
        if (const auto manifest = registry.manifest(ref->selector()); !manifest) found = manifest.error();
      if (found) return true;
      const bool locked = oci::is_refusal(found.error());
      if (locked && !image.owners.contains("")) return true;
    }
  }
  return false;
}

}  // namespace skerry::runtime
