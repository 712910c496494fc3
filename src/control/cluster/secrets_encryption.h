// SecretsEncryption: the keys with which this server's Secrets are encrypted on its disk, changed while it runs.
//
// They are its own (`secrets-encryption`, "<data-dir>/server/encryption-config.json"), or those of a file that somebody
// else looks after (`encryption-provider-config`). A key is on the disk before anything is encrypted with it. Whenever
// keys have changed, and after each start, what is still written otherwise is written anew in the background.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "control/cluster/cluster_options.h"
#include "kube/layout/layout.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/base/random.h"
#include "lib/crypto/keyring.h"
#include "lib/json/json.h"
#include "store/store/cipher.h"
#include "store/store/store.h"

namespace skerry::app {

// Of its own keys. It is there from when Secrets were first encrypted with them.
std::string encryption_file(const Layout& layout);

class SecretsEncryption final : public store::Cipher {
 public:
  // Makes keys where they are wanted and there are none. ServiceUnavailable where a file cannot be read (yet).
  static Result<std::unique_ptr<SecretsEncryption>> open(const ClusterOptions& options, const Layout& layout,
                                                         Random& random);

  Result<Bytes> seal(std::string_view key, const Bytes& value) const override;
  Result<Bytes> open(std::string_view key, const Bytes& written) const override;
  bool is_stale(std::string_view key, std::string_view written) const override;
  bool is_plain(std::string_view written) const override { return !crypt::Keyring::is_sealed(written); }
  std::vector<std::string> prefixes() const override;

  // Both outlive this; the executor ends first.
  void start(store::Store& store, Executor& executor);

  // Before start(). `ask` is given the text of other keys of its own before they are kept, and may refuse.
  void before_change(std::function<Status(const std::string&)> ask) { before_change_ = std::move(ask); }

  // What `skerry secrets-encrypt WORD` asks for; its answer is what status() says then.
  Result<Json> carry_out(const std::string& word);
  Json status() const;

 private:
  struct State {
    std::shared_ptr<const crypt::Keyring> ring = std::make_shared<crypt::Keyring>();
    std::vector<std::shared_ptr<const crypt::Keyring>> before;  // until nothing can need them any more
    int64_t changes = 0, settled = -1;                          // settled: the change that everything is written by
    std::string trouble;                                        // why it is not, if it does not just take time
    std::vector<std::string> unencrypted;                       // see reseal_earlier_copies()
  };
  SecretsEncryption(std::string file, bool own, Random& random) : file_(std::move(file)), own_(own), random_(random) {}
  std::shared_ptr<const crypt::Keyring> ring() const { return state_.lock()->ring; }
  Result<crypt::Keyring> read() const;
  void take(crypt::Keyring ring);
  void write_anew();
  void write_anew_when_in_touch();

  const std::string file_;
  const bool own_;
  Layout layout_;
  std::string snapshot_dir_;
  Random& random_;
  Guarded<State> state_;
  Mutex changing_;  // one word at a time
  std::function<Status(const std::string&)> before_change_;
  store::Store* store_ = nullptr;
  Executor* executor_ = nullptr;
};

}  // namespace skerry::app
