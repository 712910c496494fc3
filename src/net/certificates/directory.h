// Directory: one issuer that speaks ACME: its account, its ledger, and what time it has. Thread-safe; it blocks.
#pragma once

#include "lib/base/backoff.h"
#include "net/certificates/acme.h"
#include "net/certificates/board.h"
#include "net/certificates/ledger.h"

namespace skerry::issuer {

// The Secret with the key of an issuer, and the ConfigMap with its ledger.
inline constexpr char kIssuersNamespace[] = "kube-system", kIssuersPrefix[] = "skerry-issuer-";

class Directory {
 public:
  Directory(const IssuerSettings& settings, client::Client& client, Board& board, const Clock& clock, Board::Wait wait);
  void stop() { http_.stop(); }

  // The directory's, if it has told it lately: this machine's may be anything.
  WallTime now() const;

  struct Outcome {
    std::optional<auth::KeyPair> pair{};
    milliseconds again{0};  // without a pair: after this time
    const char* reason = "";
    std::string why{};  // empty: it was not due
  };
  // Not before `due`, by the directory's clock.
  Result<Outcome> obtain(const Ledger::Order& order, WallTime due);

 private:
  struct State {
    std::optional<WallTime> told{};
    MonoTime told_at{}, away_until{};
    Backoff away{seconds(1), seconds(600)};
    std::string why_away{};
  };
  Result<std::string> account_key();
  Status open(Acme& acme);
  Status with_ledger(const std::function<void(Ledger&)>& change);

  const IssuerSettings& settings_;
  client::Client& client_;
  Board& board_;
  const Clock& clock_;
  const Board::Wait wait_;
  http::Client http_;
  Guarded<State> state_;
  Mutex writing_;  // the ledger, and the account
};

}  // namespace skerry::issuer
