#include "net/certificates/directory.h"

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/http/outbound.h"

namespace skerry::issuer {
namespace {

constexpr std::chrono::hours kToldTimeHolds{24};

http::ClientOptions options_for(const IssuerSettings& settings) {
  http::ClientOptions options = http::outbound_options({.proxy = settings.proxy});
  options.retries = false;  // Each request needs a new nonce, so Acme follows Retry-After itself.
  return options;
}

}  // namespace

Directory::Directory(const IssuerSettings& settings, client::Client& client, Board& board, const Clock& clock,
                     Board::Wait wait)
    : settings_(settings),
      client_(client),
      board_(board),
      clock_(clock),
      wait_(std::move(wait)),
      http_(options_for(settings)) {}

WallTime Directory::now() const {
  auto state = state_.lock();
  const auto since = clock_.mono() - state->told_at;
  return state->told && since < kToldTimeHolds ? *state->told + since : clock_.now();
}

Result<std::string> Directory::account_key() {
  const std::string name = kIssuersPrefix + settings_.name;
  std::lock_guard l(writing_);
  auto secret = client_.get(api::kSecrets, kIssuersNamespace, name);
  if (!secret && secret.error().is(Reason::kNotFound)) {
    Json fresh;
    fresh["metadata"]["name"] = name;
    fresh["data"]["tls.key"] = base64_encode(TRY(auth::make_private_key()));
    secret = client_.create(api::kSecrets, kIssuersNamespace, fresh);
  }
  return base64_decode(json::str(TRY(std::move(secret))->json(), {"data", "tls.key"})).value_or("");
}

Status Directory::with_ledger(const std::function<void(Ledger&)>& change) {
  const std::string name = kIssuersPrefix + settings_.name;
  std::lock_guard l(writing_);
  const auto there = client_.get(api::kConfigMaps, kIssuersNamespace, name);
  if (!there && !there.error().is(Reason::kNotFound)) return there.error();
  Json map = there ? (*there)->json() : Json();
  Ledger ledger = Ledger::read(json::str(map, {"data", "ledger"}), now());
  const std::string before = ledger.text();
  change(ledger);
  if (ledger.text() == before) return {};
  map["metadata"]["name"] = name;
  map["data"]["ledger"] = ledger.text();
  (void)TRY(there ? client_.update(api::kConfigMaps, kIssuersNamespace, map)
                  : client_.create(api::kConfigMaps, kIssuersNamespace, map));
  return {};
}

// One that is away is asked by one order for all, ever more seldom.
Status Directory::open(Acme& acme) {
  if (auto state = state_.lock(); clock_.mono() < state->away_until)
    return Error(Reason::kServiceUnavailable, state->why_away);
  http_.forget_connections();
  auto trusted = settings_.ca_file.empty() ? std::string() : auth::read_secret_file(settings_.ca_file);
  if (trusted) trusted = in_file(settings_.ca_file, decode_user_bytes(*trusted));
  if (trusted) http_.set_tls({.ca_pem = *trusted});
  const Status opened = trusted ? acme.open() : trusted.error();
  auto state = state_.lock();
  if (acme.time()) state->told = acme.time(), state->told_at = clock_.mono();
  if (opened) state->away.reset();
  else if (clock_.mono() >= state->away_until) state->away_until = clock_.mono() + state->away.next();
  if (!opened) state->why_away = opened.error().message;
  return opened;
}

Result<Directory::Outcome> Directory::obtain(const Ledger::Order& order, WallTime due) {
  Ledger::Hold hold;
  const auto held = [&] { return Outcome{.again = hold.time, .reason = "CertificateWaits", .why = hold.why}; };
  TRY(with_ledger([&](Ledger& ledger) { hold = ledger.hold(order, settings_.orders_per_week); }));
  if (hold.time.count() > 0) return held();

  const auto present = [&](const std::vector<Challenge>& challenges) -> Status {
    TRY(board_.set(order.ns, challenges));
    return board_.wait_for_nodes(challenges);
  };
  std::string key = TRY(account_key());
  Acme acme(settings_, std::move(key), {[this](auto& request) { return http_.send(request); }, wait_, present});
  if (const Status opened = open(acme); !opened) {
    const seconds pause(opened.error().retry_after_s);
    if (pause.count() > 0) TRY(with_ledger([&](Ledger& ledger) { ledger.pause(pause); }));
    const auto left = std::chrono::ceil<milliseconds>(state_.lock()->away_until - clock_.mono());
    return Outcome{.again = left, .reason = "IssuerAway", .why = opened.error().message};
  }
  if (now() < due) return Outcome{.again = std::chrono::ceil<milliseconds>(due - now())};

  // Written first: a server that ends in the middle of each order does not place one at each start.
  TRY(with_ledger([&](Ledger& ledger) {
    hold = ledger.hold(order, settings_.orders_per_week);
    if (hold.time.count() == 0) ledger.begin(order);
  }));
  if (hold.time.count() > 0) return held();
  auto pair = acme.order(order.hosts);
  // What fails here is mended by the next order; a certificate is not thrown away for it.
  (void)board_.set(order.ns, {});
  (void)with_ledger([&](Ledger& ledger) {
    const auto info = auth::parse_certificate(pair ? pair->cert_pem : "");
    if (info) ledger.succeeded(order, renewal_time(info->not_before, info->not_after));
    else ledger.failed(order, seconds(pair ? 0 : pair.error().retry_after_s));
    hold = ledger.hold(order, settings_.orders_per_week);
  });
  if (pair) return Outcome{.pair = std::move(*pair)};
  return Outcome{.again = hold.time, .reason = "CertificateFailed", .why = pair.error().message};
}

}  // namespace skerry::issuer
