#include "delivery/fleet/hub/rules_shelf.h"

#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/http/gzip.h"
#include "lib/os/files.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {
namespace {

constexpr size_t kShelfBytes = 96 << 20;
constexpr char kRulesSecretType[] = "skerry.io/site-rules";
constexpr std::string_view kRulesSecretPrefix = "skerry-hub-rules-";

std::string rules_secret(const std::string& digest) { return std::string(kRulesSecretPrefix) + digest; }

size_t bytes_of_rules(const SiteRules& rules) {
  size_t bytes = sizeof rules + rules.text.size() + rules.kube_version.size();
  for (const std::string& kind : rules.api_versions) bytes += sizeof kind + kind.size();
  return bytes;
}

}  // namespace

Result<RulesShelf::Rules> RulesShelf::shelve(std::string text) {
  text.shrink_to_fit();
  const Rules rules = TRY(SiteRules::parse(std::move(text)));
  if (by_digest_.emplace(rules->digest, rules).second) bytes_ += bytes_of_rules(*rules);
  return rules;
}

Result<RulesShelf::Rules> RulesShelf::put(std::string text) {
  if (Rules known = find(tree::digest_of(text))) return known;
  if (bytes_ > kShelfBytes) sweep();
  if (bytes_ > kShelfBytes)
    return Error(Reason::kTooManyRequests, "the hub's limit for the policies of sites is reached");
  const Rules rules = TRY(shelve(std::move(text)));
  if (os::make_dirs(directory_, 0700))
    (void)os::write_file_atomic(directory_ + "/" + rules->digest, rules->text, 0600, os::Durability::kProcess);
  return rules;
}

Result<std::string> RulesShelf::read(const std::string& digest) const {
  auto text = os::read_file(directory_ + "/" + digest, SiteRules::kMaxBytes);
  if (shared_ == nullptr || (text && tree::digest_of(*text) == digest)) return text;
  const Json secret = TRY(shared_->get(api::kSecrets, kSharedNamespace, rules_secret(digest)))->json();
  return http::gunzip(secret_value(secret, "gzip"), SiteRules::kMaxBytes);
}

Status RulesShelf::share(const SiteRules& rules) {
  if (shared_ == nullptr || known_shared_.lock()->contains(rules.digest)) return {};
  Json secret;
  secret["type"] = kRulesSecretType;
  secret["metadata"]["name"] = rules_secret(rules.digest);
  set_secret_value(secret, "gzip", pack(rules.text));
  Status created = write_back(*shared_, api::kSecrets, secret);
  if (!created && !created.error().is(Reason::kAlreadyExists)) return created;
  known_shared_.lock()->insert(rules.digest);
  return {};
}

Status RulesShelf::remove_shared_except(const std::set<std::string>& digests) {
  if (shared_ == nullptr) return {};
  api::Options of_type;
  of_type.field_selector = std::string("type=") + kRulesSecretType;
  const api::List secrets = TRY(shared_->list(api::kSecrets, kSharedNamespace, of_type));
  for (const api::ObjectPtr& secret : secrets.items) {
    const std::string& name = secret->meta().name;
    const std::string digest = name.substr(name.rfind('-') + 1);
    if (digests.contains(digest)) continue;
    TRY(shared_->remove(api::kSecrets, kSharedNamespace, name));
    known_shared_.lock()->erase(digest);
  }
  return {};
}

RulesShelf::Rules RulesShelf::find(const std::string& digest) {
  if (const auto known = by_digest_.find(digest); known != by_digest_.end()) return known->second;
  if (!tree::is_digest(digest)) return nullptr;
  auto text = read(digest);
  if (!text || tree::digest_of(*text) != digest) return nullptr;
  const auto rules = shelve(std::move(*text));
  return rules ? *rules : nullptr;
}

void RulesShelf::sweep() {
  std::erase_if(by_digest_, [](const auto& entry) { return entry.second.use_count() == 1; });
  bytes_ = 0;
  for (const auto& [digest, rules] : by_digest_) bytes_ += bytes_of_rules(*rules);
  if (const auto names = os::list_directory(directory_))
    for (const std::string& name : *names)
      if (!by_digest_.contains(name)) (void)os::remove_file(directory_ + "/" + name);
}

}  // namespace skerry::fleet
