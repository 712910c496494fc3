#include "delivery/gitops/applications/release_store.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/box.h"
#include "lib/http/gzip.h"
#include "lib/os/files.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr char kReleaseKeyName[] = "skerry-gitops-key";
constexpr size_t kReleaseKeyBytes = 32, kLargestRelease = 32 << 20;

void keep_only_names(const std::string& folder, const std::vector<std::string>& kept) {
  for (const std::string& name : os::list_directory(folder).value_or(std::vector<std::string>()))
    if (std::find(kept.begin(), kept.end(), name) == kept.end()) (void)os::remove_tree(folder + name);
}

}  // namespace

ReleaseStore::ReleaseStore(client::AddOnContext& context)
    : context_(context), folder_(context.server_dir + "/gitops/releases/") {}

Status ReleaseStore::unlock() {
  auto key = key_.lock();
  if (!key->empty()) return {};
  auto secret = context_.client.get(api::kSecrets, kAdministratorsNamespace, kReleaseKeyName);
  if (!secret && secret.error().is(Reason::kNotFound)) {
    Json made;
    made["metadata"]["name"] = kReleaseKeyName;
    made["immutable"] = true;
    made["data"]["key"] = base64_encode(context_.random.bytes(kReleaseKeyBytes));
    secret = context_.client.create(api::kSecrets, kAdministratorsNamespace, std::move(made));
  }
  if (!secret) return secret.error();
  const std::string found = base64_decode(json::str((*secret)->json(), {"data", "key"})).value_or("");
  if (found.size() != kReleaseKeyBytes) return internal_error("the Secret " + (*secret)->key() + " holds no key");
  *key = found;
  return {};
}

std::string ReleaseStore::digest(std::string_view text) const {
  const std::string inner = tree::digest_of(text);
  return tree::digest_of(*key_.lock() + inner).substr(0, 32);
}

Result<std::string> ReleaseStore::save(const std::string& uid, const Release& release) {
  const Bytes text = make_bytes(release.encode());
  if (text->size() > kLargestRelease) return Error(Reason::kInvalid, "the objects total more than 32 MB");
  std::string objects = uid;
  for (const Release::Item& item : release.items) objects += tree::digest_of(item.text);
  const std::string id = digest(objects), key = *key_.lock();
  if (const auto kept = load(uid, id); kept && kept->encode() == *text) return id;
  const std::string sealed =
      TRY(crypt::seal(crypt::Method::kAesGcm, key, uid + id, http::gzip({&text, 1}), context_.random));
  if (!os::exists(folder_ + uid)) {
    TRY(os::make_dirs(folder_ + uid, 0700));
    TRY(os::sync_directory(folder_));
  }
  TRY(os::write_file_atomic(folder_ + uid + "/" + id, sealed, 0600));
  return id;
}

Result<Release> ReleaseStore::load(const std::string& uid, const std::string& id) const {
  if (!is_dns_label(id)) return Error(Reason::kNotFound, "no release");  // it comes from a status
  const std::string sealed = TRY(os::read_file(folder_ + uid + "/" + id)), key = *key_.lock();
  const Result<std::string> packed = crypt::unseal(crypt::Method::kAesGcm, key, uid + id, sealed);
  if (!packed) return Error(Reason::kInvalid, "the stored release is damaged, or was encrypted with another key");
  return Release::decode(TRY(http::gunzip(*packed, kLargestRelease)));
}

void ReleaseStore::keep_releases(const std::string& uid, const std::vector<std::string>& ids) {
  if (ids.empty()) (void)os::remove_tree(folder_ + uid);
  else keep_only_names(folder_ + uid + "/", ids);
}

void ReleaseStore::keep_applications(const std::vector<std::string>& uids) { keep_only_names(folder_, uids); }

}  // namespace skerry::gitops
