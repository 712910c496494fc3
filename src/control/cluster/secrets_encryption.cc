#include "control/cluster/secrets_encryption.h"

#include "control/cluster/earlier_copies.h"
#include "control/cluster/encryption_keys.h"
#include "lib/base/log.h"
#include "lib/os/checked_file.h"
#include "lib/os/file_cipher.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"

namespace skerry::app {
namespace {

constexpr std::chrono::minutes kTryRewritingAgain{5};

}  // namespace

std::string encryption_file(const Layout& layout) { return layout.server_dir() + "/encryption-config.json"; }

Result<std::unique_ptr<SecretsEncryption>> SecretsEncryption::open(const ClusterOptions& options, const Layout& layout,
                                                                   Random& random) {
  const std::string given = options.encryption_provider_config;
  std::unique_ptr<SecretsEncryption> made(
      new SecretsEncryption(given.empty() ? encryption_file(layout) : given, given.empty(), random));
  made->layout_ = layout;
  made->snapshot_dir_ =
      options.snapshots.directory.empty() ? layout.server_dir() + "/snapshots" : options.snapshots.directory;
  if (made->own_ && !TRY(os::is_present(made->file_))) {
    if (!options.secrets_encryption) return made;
    const crypt::Keyring first(std::vector<crypt::Rule>{first_keys(random)});
    TRY(os::write_checked(made->file_, first.text(), 0600));
  }
  made->take(TRY(made->read()));
  return made;
}

Result<crypt::Keyring> SecretsEncryption::read() const {
  auto text = os::read_checked(file_, 1 << 20);
  if (!text)
    return Error(Reason::kServiceUnavailable, "cannot read the encryption keys of Secrets: " + text.error().message);
  auto ring = crypt::Keyring::parse(*text);
  if (!ring) return Error(Reason::kServiceUnavailable, file_ + ": " + ring.error().message);
  return ring;
}

void SecretsEncryption::take(crypt::Keyring ring) {
  auto state = state_.lock();
  state->before.push_back(std::exchange(state->ring, std::make_shared<const crypt::Keyring>(std::move(ring))));
  ++state->changes;
}

Result<Bytes> SecretsEncryption::seal(std::string_view path, const Bytes& value) const {
  const auto now = ring();
  const crypt::Key* key = now->key_for(path);
  if (key == nullptr) return value;
  return make_bytes(TRY(now->seal(*key, path, *value, random_)));
}

Result<Bytes> SecretsEncryption::open(std::string_view path, const Bytes& written) const {
  if (!crypt::Keyring::is_sealed(*written)) return written;
  auto text = ring()->unseal(path, *written);
  if (!text) {
    const auto earlier = state_.lock()->before;
    for (auto it = earlier.begin(); it != earlier.end() && !text; ++it)
      if (auto found = (*it)->unseal(path, *written)) text = std::move(found);
  }
  if (text) return make_bytes(std::move(*text));
  return Error(text.error().reason, text.error().message + ". Its keys were in " + file_ + ": put that file back");
}

bool SecretsEncryption::is_stale(std::string_view path, std::string_view written) const {
  return ring()->is_stale(path, written);
}

std::vector<std::string> SecretsEncryption::prefixes() const { return ring()->prefixes(); }

void SecretsEncryption::start(store::Store& store, Executor& executor) {
  store_ = &store;
  executor_ = &executor;
  if (!ring()->rules().empty()) executor.post([this] { write_anew(); });
}

void SecretsEncryption::write_anew() {
  const int64_t change = state_.lock()->changes;
  const auto done = [this]() -> Result<std::vector<std::string>> {
    TRY(store_->reseal());
    return reseal_earlier_copies(layout_, snapshot_dir_, *this);
  }();
  auto state = state_.lock();
  if (state->changes != change) return;  // whoever has changed them has posted this, too
  state->trouble = done ? "" : done.error().message;
  if (done) {
    state->settled = change;
    state->unencrypted = *done;
    state->before.clear();
    return;
  }
  if (store_->out_of_touch_since()) return write_anew_when_in_touch();  // a member cuts its log only with a majority
  LOG_WARN("server", "cannot re-encrypt all Secrets: " << done.error().message);
  executor_->post_after(kTryRewritingAgain, [this] { write_anew(); });
}

void SecretsEncryption::write_anew_when_in_touch() {
  executor_->post_after(std::chrono::seconds(1),
                        [this] { store_->out_of_touch_since() ? write_anew_when_in_touch() : write_anew(); });
}

Result<Json> SecretsEncryption::carry_out(const std::string& word) {
  std::lock_guard one_at_a_time(changing_);
  if (word == "disable" && os::cipher_for(encryption_file(layout_)) != nullptr)
    return Error(Reason::kConflict, "this machine is sealed to its TPM, so its Secrets must stay encrypted");
  if (word == "reencrypt") {
    if (own_ && ring()->rules().empty()) return Error(Reason::kConflict, "encryption is disabled");
    take(TRY(read()));
  } else {
    if (!own_)
      return Error(Reason::kConflict, "the encryption keys come from " + file_ +
                                          ": change them there, then run `skerry secrets-encrypt reencrypt`");
    const auto now = ring();
    const bool settled = [&] {
      auto state = state_.lock();
      return state->settled == state->changes;
    }();
    crypt::Rule rule = now->rules().empty() ? crypt::Rule{{"secrets"}, {crypt::Key()}} : now->rules()[0];
    rule = TRY(change_keys(word, std::move(rule), settled, random_));
    crypt::Keyring next(std::vector<crypt::Rule>{std::move(rule)});
    if (before_change_) TRY(before_change_(next.text()));
    TRY(os::write_checked(file_, next.text(), 0600));
    LOG_INFO("server", "secrets-encrypt " << word);
    take(std::move(next));
  }
  executor_->post([this] { write_anew(); });
  return status();
}

Json SecretsEncryption::status() const {
  auto state = state_.lock();
  Json out = {{"file", file_}, {"enabled", false}, {"keys", Json::array()}};
  const bool settled = state->settled == state->changes;
  if (state->ring->rules().empty()) return out;
  const crypt::Rule& rule = state->ring->rules()[0];
  out["enabled"] = is_enabled(rule);
  out["resources"] = rule.resources;
  out["stage"] = !settled ? "reencrypt_active" : own_ && next_key(rule) ? "prepare" : "reencrypt_finished";
  if (!state->trouble.empty()) out["trouble"] = state->trouble;
  for (const std::string& path : state->unencrypted)
    if (is_enabled(rule) && os::exists(path)) out["unencrypted"].push_back(path);
  for (const crypt::Key& key : rule.keys)
    if (key.method != crypt::Method::kNone)
      out["keys"].push_back({{"type", method_name(key.method)}, {"name", key.name}, {"active", &key == &rule.keys[0]}});
  return out;
}

}  // namespace skerry::app
