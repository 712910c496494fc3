#include "node/runtime/url_image.h"

#include <algorithm>
#include <array>

#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/crypto/sha256.h"
#include "lib/http/redirects.h"
#include "node/runtime/origins.h"
#include "node/runtime/reference.h"

namespace skerry::runtime {
namespace {

constexpr size_t kMaxImageUrl = 4096;

struct FileExtension {
  std::string_view text;
  ArtifactBlob::Format format;
};
// The first match applies.
constexpr auto kFileExtensions = std::to_array<FileExtension>({
    {"tar", ArtifactBlob::kTar},
    {"tar.gz", ArtifactBlob::kTar},
    {"tgz", ArtifactBlob::kTar},
    {"tar.zst", ArtifactBlob::kTar},
    {"tzst", ArtifactBlob::kTar},
    {"tar.bz2", ArtifactBlob::kTar},
    {"tbz2", ArtifactBlob::kTar},
    {"zip", ArtifactBlob::kZip},
    {"gz", ArtifactBlob::kCompressedFile},
    {"zst", ArtifactBlob::kCompressedFile},
    {"bz2", ArtifactBlob::kCompressedFile},
});

Error invalid_url(std::string why) { return {Reason::kInvalid, std::move(why)}; }

// Removes the first parameter of this name, and returns its decoded value.
std::string take_parameter(std::vector<std::string>& parameters, const std::string& name) {
  const auto found = std::ranges::find_if(parameters, [&](auto& one) { return one.starts_with(name + "="); });
  if (found == parameters.end()) return "";
  const std::string value = found->substr(name.size() + 1);
  parameters.erase(found);
  return url_decode(value).value_or(value);
}

Result<std::string> digest_of_checksum(std::string_view checksum) {
  if (checksum.empty()) return invalid_url("the URL has no checksum: append @sha256: and the output of sha256sum");
  const std::string digest = (checksum.find(':') == std::string_view::npos ? "sha256:" : "") + to_lower(checksum);
  if (!is_digest(digest)) return invalid_url("the checksum of a URL must be sha256: and 64 hexadecimal digits");
  return digest;
}

// `archive` is Nomad's parameter: "false", or an extension that replaces that of the file.
Result<ArtifactBlob> blob_of_url(const std::string& path, const std::string& archive) {
  const std::string last = path.substr(path.rfind('/') + 1);
  // Google Cloud Storage and GitLab encode the slashes of a file's path.
  const std::string decoded = url_decode(last).value_or(last);
  ArtifactBlob blob{.name = decoded.substr(decoded.rfind('/') + 1)};
  const bool is_chosen = !archive.empty() && !parse_bool(archive).has_value();
  const std::string file = to_lower(blob.name);
  const std::string judged = is_chosen ? "." + archive : parse_bool(archive).value_or(true) ? file : "";
  if (judged.ends_with(".xz") || judged.ends_with(".txz"))
    return invalid_url("xz is not supported: use gzip, zstd or bzip2, or keep the file as it is with ?archive=false");
  const auto* const extension = std::ranges::find_if(kFileExtensions, [&](const FileExtension& one) {
    return is_chosen ? archive == one.text : judged.ends_with("." + std::string(one.text));
  });
  if (extension != kFileExtensions.end()) {
    blob.format = extension->format;
    if (blob.format != ArtifactBlob::kCompressedFile) return ArtifactBlob{.format = blob.format};
    if (file.ends_with("." + std::string(extension->text))) blob.name.resize(file.size() - extension->text.size() - 1);
  } else if (is_chosen) {
    return invalid_url("the URL's parameter archive must be false or a format such as tar.gz, zip or gz");
  }
  if (TRY(artifact_path(blob.name)).empty()) return invalid_url("the URL's path does not end in a file name");
  return blob;
}

}  // namespace

Result<UrlImage> parse_url_image(std::string_view text) {
  if (text.size() > kMaxImageUrl) return invalid_url("the URL is longer than 4096 characters");
  std::string checksum;
  if (const size_t at = text.rfind("@sha256:"); at != std::string_view::npos) {
    checksum = text.substr(at + 1);
    text = text.substr(0, at);
  }
  const bool is_printable = std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c < 127; });
  const auto url = is_url_image(text) && is_printable ? Url::parse(text) : std::nullopt;
  if (!url) return invalid_url("the URL is malformed, or has characters that must be percent-encoded");
  std::vector<std::string> parameters;
  if (url->query.size() > 1)
    for (const std::string_view parameter : split(std::string_view(url->query).substr(1), '&'))
      parameters.emplace_back(parameter);
  if (checksum.empty()) checksum = take_parameter(parameters, "checksum");
  const std::string digest = TRY(digest_of_checksum(checksum));
  const std::string archive = take_parameter(parameters, "archive"), query = join(parameters, "&");
  const std::string location = url->scheme + "://" + url->authority() + url->path;

  UrlImage image;
  image.blob = TRY(blob_of_url(url->path, archive));
  image.blob.digest = digest;
  image.url = location + (query.empty() ? "" : "?" + query);
  image.name = location + (archive.empty() ? "" : "?archive=" + archive) + "@" + digest;
  if (const std::string& user = url->user_info; !user.empty()) {
    const char* no_password = user.find(':') == std::string::npos ? ":" : "";
    image.authorization = "Basic " + base64_encode(url_decode(user).value_or(user) + no_password);
  }
  const bool is_open = query.empty() && image.authorization.empty();
  image.key = is_open ? std::string(kOpenKey) : crypt::sha256_hex(image.url + " " + image.authorization);
  return image;
}

Status check_image_name(std::string_view text) {
  if (is_url_image(text)) (void)TRY(parse_url_image(text));
  else (void)TRY(parse_reference(text));
  return {};
}

std::string image_to_show(const std::string& text) {
  if (!is_url_image(text)) return text;
  const auto image = parse_url_image(text);
  return image ? image->name : http::url_to_show(text.substr(0, text.rfind("@sha256:")));
}

}  // namespace skerry::runtime
