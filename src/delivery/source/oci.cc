// Artifacts and charts from registries.
#include <algorithm>

#include "delivery/source/commit_summary.h"
#include "delivery/source/spool.h"
#include "delivery/source/web.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/json/json.h"
#include "lib/oci/repository.h"
#include "lib/oci/signature_download.h"
#include "lib/tree/builder.h"
#include "lib/tree/tar.h"

namespace skerry::source {

namespace {

using oci::Repository;

// Tags cannot have the '+' of a version, and have '_' in its place.
std::string with_replaced(std::string text, char from, char to) {
  std::replace(text.begin(), text.end(), from, to);
  return text;
}

Result<std::string> highest_tag(Repository& repository, const std::string& range) {
  HighestVersion highest = TRY(HighestVersion::in(range));
  std::string best;
  TRY(repository.for_each_tag([&](const std::string& tag) {
    if (highest.offer(with_replaced(tag, '_', '+'))) best = tag;
  }));
  if (best.empty()) return Error(Reason::kNotFound, "no tag is in the range " + range);
  return best;
}

// Returns the digest that what went to the sink must have.
Result<std::string> get_layer(Repository& repository, const Json& layer, Sink sink) {
  std::string digest = json::str(layer, "digest");
  if (!oci::is_sha256_digest(digest)) return Error(Reason::kInvalid, "a layer has no SHA-256 digest");
  TRY(repository.read_blob(digest, 0, {.add = std::move(sink)}));
  return digest;
}

// The name of the file that the layer is, as `oras push` makes them; empty for an archive.
std::string file_name_of(const Json& layer) {
  const std::string title = json::str(layer, {"annotations", "org.opencontainers.image.title"});
  const bool packed =
      json::str(layer, "mediaType").ends_with("gzip") || title.ends_with(".tar") || title.ends_with("gz");
  return packed ? "" : title;
}

Result<tree::Tree> layers_as_files(const Job& job, Repository& repository, const Json& layers) {
  tree::Builder builder(&job.store, job.limits.bounds);
  for (const Json& layer : layers) {
    const std::string name = file_name_of(layer);
    if (name.empty()) return Error(Reason::kInvalid, "the artifact has both files and archives: choose by mediaType");
    std::string content;
    const Sink gather = [&](std::string_view bytes) {
      return content.append(bytes).size() > job.limits.bounds.file_bytes ? builder.count(name, content.size())
                                                                         : Status();
    };
    const std::string digest = TRY(get_layer(repository, layer, gather));
    if (digest != "sha256:" + tree::digest_of(content))
      return Error(Reason::kInvalid, "the downloaded layer " + digest + " is damaged");
    TRY(builder.add(clean_path(name), std::move(content)));
  }
  return builder.finish();
}

Result<tree::Tree> unpack_artifact(const Job& job, Repository& repository, const Json& manifest,
                                   const std::string& media_type) {
  Json layers = Json::array();
  for (const Json& layer : json::list_of(manifest, "layers"))
    if (media_type.empty() || json::str(layer, "mediaType") == media_type) layers.push_back(layer);
  if (layers.empty())
    return Error(Reason::kInvalid, "the artifact has no layer" + (media_type.empty() ? "" : " of type " + media_type));
  if (!file_name_of(layers[0]).empty()) return layers_as_files(job, repository, layers);
  Spool spool(job);
  const std::string digest = TRY(get_layer(repository, layers[0], spool.sink()));
  TRY(spool.digest(digest));
  return tree::from_tar(spool.fd(), job.store, job.limits.bounds);
}

// What to fetch: the first of pin, tag and semver that is set.
struct Artifact {
  std::string registry, path;
  std::string pin, tag, semver, media_type;
};

Result<Artifact> artifact_of(const Origin& wanted) {
  const auto url = Url::parse(wanted.url);
  if (!url || url->scheme != "oci" || url->path.size() < 2)
    return Error(Reason::kBadRequest, in_quotes(url_to_show(wanted.url)) + " is not oci://host/repository");
  std::string_view digest_in_url = std::string_view(url->path).substr(1), tag_in_url = take_until(digest_in_url, '@');
  const std::string path = clean_path(take_until(tag_in_url, ':'));
  Artifact artifact{.registry = oci::registry_of_key(url->authority()),
                    .path = path,
                    .pin = wanted.pin.empty() ? std::string(digest_in_url) : wanted.pin,
                    .tag = wanted.ref.empty() ? std::string(tag_in_url) : wanted.ref,
                    .semver = wanted.semver,
                    .media_type = wanted.media_type};
  if (artifact.registry == "docker.io" && path.find('/') == path.npos) artifact.path = "library/" + path;
  if (artifact.tag.empty() && artifact.semver.empty()) artifact.tag = "latest";
  if (!artifact.pin.empty() && !oci::is_sha256_digest(artifact.pin))
    return Error(Reason::kBadRequest, in_quotes(one_line(artifact.pin)) + " is not a valid digest");
  return artifact;
}

Result<std::string> tag_of(const Job& job, Repository& repository, const Artifact& artifact) {
  if (!artifact.tag.empty()) return artifact.tag;
  // An exact version that has been found once needs no list of tags.
  const std::string exact = with_replaced(artifact.semver, '+', '_');
  if (split(exact, '.').size() >= 3 && job.memo.revision.starts_with(exact + "@")) return exact;
  return highest_tag(repository, artifact.semver);
}

// The reason is not Forbidden, which would make the caller try other credentials.
Error signature_refusal(const std::string& digest, const std::string& why) {
  Error error(Reason::kInvalid, "cannot verify the signature of " + digest + ": " + why);
  error.code = kSignatureRefused;
  return error;
}

bool is_signature_refusal(const Error& error) { return error.is(Reason::kInvalid) && error.code == kSignatureRefused; }

Result<std::string> signer_of_manifest(Repository& repository, const std::string& digest, const Secret& files) {
  if (files.empty()) return signature_refusal(digest, "the Secret has no entry whose name ends in .pub");
  std::vector<oci::SigningKey> keys;
  for (const auto& [name, text] : files) {
    const auto parsed = oci::SigningKey::parse(text);
    if (!parsed) return signature_refusal(digest, name + ": " + parsed.error().message);
    keys.insert(keys.end(), parsed->begin(), parsed->end());
  }
  const oci::Signatures signatures = TRY(oci::download_signatures(repository, {digest}));
  auto signer = oci::verify_signatures(signatures, {digest}, keys);
  if (!signer) return signature_refusal(digest, signer.error().message);
  return signer;
}

Result<Fetched> fetch_from(const Job& job, Repository& repository, const Artifact& artifact) {
  std::string selector = artifact.pin, prefix;  // of the revision, before the digest
  if (selector.empty()) {
    const std::string tag = TRY(tag_of(job, repository, artifact));
    selector = url_encode(with_replaced(tag, '+', '_'));
    prefix = one_line(tag) + "@";
    if (job.memo.revision.starts_with(prefix) && prefix + TRY(repository.digest_of(selector)) == job.memo.revision)
      return Fetched{};
  }
  const Repository::Manifest found = TRY(repository.manifest(selector));
  const std::string revision = prefix + found.digest;
  if (revision == job.memo.revision) return Fetched{};
  std::string signer;
  if (job.origin.verify_commit) signer = TRY(signer_of_manifest(repository, found.digest, job.origin.keys));
  const Json manifest = json::parse_json(found.text).value_or(Json());
  const tree::Tree files = TRY(unpack_artifact(job, repository, manifest, artifact.media_type));
  const auto annotation = [&](const std::string& name) {
    return printable_line(json::str(manifest, {"annotations", "org.opencontainers.image." + name}));
  };
  return Fetched{Snapshot{.tree = files,
                          .revision = revision,
                          .message = annotation("revision"),
                          .signer = signer,
                          .author = annotation("authors"),
                          .time = parse_rfc3339(annotation("created"))}};
}

std::vector<oci::Credentials> credentials_of_job(const Job& job, const std::string& registry) {
  auto found =
      oci::credentials_in_docker_config(job.credential(".dockerconfigjson"), job.credential(".dockercfg"), registry);
  const std::string authorization = Web(job).authorization();
  if (!found.empty() || authorization.empty()) return found;
  std::string_view value = authorization;
  if (take_until(value, ' ') == "Bearer") return {{.registry_token = std::string(value)}};
  const std::string both = base64_decode(value).value_or(":");
  return {{.username = both.substr(0, both.find(':')), .password = both.substr(both.find(':') + 1)}};
}

Result<Fetched> fetch_at(const Job& job, const oci::RegistryEndpoint& endpoint, const Artifact& artifact) {
  Web web(job, /*waits_if_busy=*/!endpoint.is_mirror);
  const http::ClientTls tls = TRY(oci::load_tls(endpoint.config.tls));
  const auto send = [&](const http::ClientRequest& request, bool foreign, const auto& on_head, const auto& on_chunk) {
    return web.exchange(request, tls, foreign, on_head, on_chunk);
  };
  const std::vector<oci::Credentials> own = credentials_of_job(job, artifact.registry);
  std::vector<oci::Credentials> candidates = oci::credentials_to_try(endpoint, own, endpoint.config.auth);
  // A public artifact does not depend on whether the credentials in registries.yaml are still valid.
  if (own.empty() && !endpoint.config.auth.empty()) candidates.emplace_back();
  Result<Fetched> fetched = Error();
  for (const oci::Credentials& credentials : candidates) {
    Repository repository(endpoint, credentials, {.send = send, .untrusted = true});
    fetched = fetch_from(job, repository, artifact);
    if (fetched || !oci::is_refusal(fetched.error())) break;
  }
  return fetched;
}

// For fetch(), Forbidden means that the namespace may not reach the host, and a code stands for a refused signature.
Error as_error_of_fetch(Error error) {
  if (error.code == 403) error.reason = Reason::kUnauthorized;
  if (error.is(Reason::kTooManyRequests)) error.reason = Reason::kServiceUnavailable;
  error.code = 0;
  return error;
}

}  // namespace

Result<Fetched> fetch_oci(const Job& job, const Origin& wanted) {
  const Artifact artifact = TRY(artifact_of(wanted));
  if (!artifact.pin.empty() && artifact.pin == job.memo.revision) return Fetched{};
  oci::RegistryOptions options;
  if (job.limits.registries) options = *TRY(job.limits.registries());
  options.loopback_is_plain = false;  // as in Helm and Flux, only plainHTTP turns TLS off
  if (job.origin.plain_http) options.plain_http.insert(artifact.registry);
  Error last;
  bool is_refused = false;
  for (const oci::RegistryEndpoint& endpoint : oci::endpoints_of(options, artifact.registry, artifact.path)) {
    auto fetched = fetch_at(job, endpoint, artifact);
    if (fetched) return fetched;
    const std::string before = last.message.empty() ? "" : "; before, " + last.message;
    is_refused = is_refused || is_signature_refusal(fetched.error());
    last = as_error_of_fetch(fetched.error());
    last.message = one_line(endpoint.host + "/" + endpoint.repository) + ": " + last.message + before;
  }
  if (is_refused) {
    last.reason = Reason::kForbidden;
    last.code = kSignatureRefused;
  }
  return last;
}

}  // namespace skerry::source
