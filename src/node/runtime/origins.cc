#include "node/runtime/origins.h"

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/json/json.h"
#include "lib/os/files.h"

namespace skerry::runtime {

std::string origins_of(const ImageStore& store, const std::string& id) {
  return store.directory() + "/origins/" + id.substr(7) + "/";
}

std::string key_of(const Reference& reference, const RegistryAuth& auth, const std::string& client_certificate_file) {
  std::string secret;
  for (const std::string* part : {&auth.username, &auth.password, &auth.identity_token, &auth.registry_token})
    secret += base64_encode(*part) + " ";
  if (!client_certificate_file.empty()) secret += os::read_file(client_certificate_file).value_or("?");
  return trim(secret).empty() ? std::string(kOpenKey) : crypt::sha256_digest(reference.name() + " " + secret).substr(7);
}

void note_origin(const ImageStore& store, const std::string& id, std::string_view key,
                 const std::vector<std::string>& manifests) {
  const std::string folder = origins_of(store, id);
  Status noted = os::make_dirs(folder, 0700);
  const auto note = [&](const std::string& name, const std::string& text) {
    if (noted && !os::exists(folder + name)) noted = os::write_file_atomic(folder + name, text, 0600);
  };
  if (!manifests.empty()) note(crypt::sha256_digest(manifests[0]).substr(7), json::dump(manifests));
  note("key-" + std::string(key), "");
  if (!noted) LOG_WARN("images", "peers will not get image " << id << ": " << noted.error().message);
}

std::vector<std::string> keys_of(const ImageStore& store, const std::string& id) {
  std::vector<std::string> keys;
  if (const auto names = os::list_directory(origins_of(store, id)))
    for (const std::string& name : *names)
      if (name.starts_with("key-") && name.find('.') == name.npos) keys.push_back(name.substr(4));
  return keys;
}

std::vector<std::string> manifests_of(const ImageStore& store, const std::string& id, const std::string& digest) {
  const std::string text = os::read_file(origins_of(store, id) + digest.substr(7)).value_or("");
  return json::strings(json::parse_json(text).value_or(Json()));
}

Result<std::string> config_text(const ImageStore& store, const std::string& id) {
  (void)store.config(id);  // mends what can be mended
  std::string text = TRY(os::read_file(store.directory() + "/blobs/sha256/" + id.substr(7), 16 << 20));
  if (crypt::sha256_digest(text) != id) return internal_error("the configuration of image " + id + " is damaged");
  return text;
}

}  // namespace skerry::runtime
