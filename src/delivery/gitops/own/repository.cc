#include "delivery/gitops/own/repository.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/own/chore.h"
#include "lib/base/strings.h"
#include "lib/os/user_file.h"

namespace skerry::gitops {
namespace {

constexpr size_t kLargestKeyFile = 512 << 10;

Result<std::string> read_key_file(const std::string& file) {
  auto text = os::read_user_bytes(file, kLargestKeyFile);
  return text ? std::move(text) : internal_error(text.error().message);  // a NotFound would be tried again in silence
}

Status add_key_file(Json& secret, const char* key, const std::string& file) {
  if (!file.empty()) secret["data"][key] = base64_encode(TRY(read_key_file(file)));
  return {};
}

Result<Json> repository_credentials(const RepositorySettings& settings) {
  Json secret;
  TRY(add_key_file(secret, "identity", settings.ssh_key_file));
  TRY(add_key_file(secret, "known_hosts", settings.known_hosts_file));
  TRY(add_key_file(secret, "ca.crt", settings.ca_file));
  if (settings.token_file.empty()) return secret;
  const std::string text = TRY(read_key_file(settings.token_file));
  const std::string token = TRY(in_file(settings.token_file, decode_user_secret(text)));
  const size_t colon = token.find(':');
  const bool with_user = colon != std::string_view::npos;
  secret["data"]["username"] = base64_encode(with_user ? token.substr(0, colon) : "git");
  secret["data"]["password"] = base64_encode(with_user ? token.substr(colon + 1) : token);
  return secret;
}

// A Source that exists keeps its setting: new files, or a submodule that cannot be fetched, must not come with an
// upgrade.
Status choose_submodules(client::Client& client, Json& git) {
  const auto stored = client.get(sources_gvr(), kAdministratorsNamespace, "gitops");
  if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
  if (!stored || json::boolean((*stored)->json(), {"spec", "git", "submodules"})) git["submodules"] = true;
  return {};
}

Status write_repository(client::Client& client, const RepositorySettings& settings) {
  Json source, application, signers, age;
  Json& origin = source["spec"][settings.origin()];
  origin["url"] = settings.url;
  if (const std::string& ref = settings.ref; !ref.empty()) {
    const bool commit = ref.size() >= 40 && ref.find_first_not_of("0123456789abcdef") == std::string::npos;
    origin[ref.starts_with("sha256:")   ? "digest"
           : settings.origin() == "oci" ? "tag"
           : commit                     ? "commit"
                                        : "ref"] = ref;
  }
  if (settings.origin() == "git") TRY(choose_submodules(client, origin));
  source["spec"]["interval"] = settings.interval;
  application["spec"]["source"] = "gitops";
  application["spec"]["path"] = settings.path;
  application["spec"]["targetNamespace"] = "default";

  const auto keep = [&](const char* name, const Json& secret, Json& reference) {
    reference = name;
    return apply_own(client, api::kSecrets, "Secret", name, secret);
  };
  const Json credentials = TRY(repository_credentials(settings));
  TRY(add_key_file(signers, settings.origin() == "oci" ? "cosign.pub" : "keys", settings.signers_file));
  TRY(add_key_file(age, "age.agekey", settings.age_key_file));
  if (!credentials.is_null()) TRY(keep("gitops-credentials", credentials, source["spec"]["secretRef"]["name"]));
  if (!signers.is_null()) TRY(keep("gitops-signers", signers, origin["verify"]["secretRef"]["name"]));
  if (!age.is_null()) TRY(keep("gitops-age", age, application["spec"]["decryption"]["secretName"]));
  TRY(apply_own(client, sources_gvr(), "Source", "gitops", std::move(source)));
  if (settings.only_source) return {};
  return apply_own(client, applications_gvr(), "Application", "gitops", std::move(application));
}

}  // namespace

std::string RepositorySettings::origin() const {
  if (url.starts_with("oci://")) return "oci";
  const std::string file = url.substr(0, url.find('?'));
  return file.ends_with(".tar.gz") || file.ends_with(".tgz") || file.ends_with(".tar") ? "archive" : "git";
}

Guest follow_repository(RepositorySettings settings) {
  return [settings = std::move(settings)](client::AddOnContext& context,
                                          Sources&) -> Result<std::unique_ptr<client::AddOn>> {
    return std::make_unique<Chore>(context.executor, "--gitops",
                                   [&context, settings] { return write_repository(context.client, settings); });
  };
}

}  // namespace skerry::gitops
