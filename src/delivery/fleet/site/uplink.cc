#include "delivery/fleet/site/uplink.h"

#include <poll.h>
#include <sys/eventfd.h>

#include "delivery/fleet/layout/site_profile.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/site/inherited_hold.h"
#include "delivery/gitops/restore/restore_gaps.h"
#include "kube/auth/tokens.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::fleet {
namespace {

constexpr int kRefusedWaitsLonger = 10;  // each try costs a handshake
constexpr int kBeatsUntilRefetch = 3;
constexpr seconds kFailoverTime{20};
constexpr milliseconds kProbingRetryDelay{700}, kIdleRetryDelay{3000};  // at most, during a failover
constexpr seconds kReplicatedAckTimeout{20};

KeyHistory parse_key_history(const Result<std::string>& body) {
  return key_history_from_json(json::parse_json(body.value_or("")).value_or(Json()));
}

std::vector<std::string> valid_hub_urls(const Json& advertised) {
  std::vector<std::string> urls = json::strings(advertised);
  std::erase_if(urls, [](const std::string& url) { return url.size() > 300 || !parse_hub_urls(url); });
  urls.resize(std::min(urls.size(), kMaxHubUrls));
  return urls;
}

bool is_signalled(const os::Fd& event, milliseconds within = {}) {
  pollfd watched{event.get(), POLLIN, 0};
  return ::poll(&watched, 1, static_cast<int>(within.count())) > 0;
}

}  // namespace

// All that ends with a connection.
struct Uplink::Talk {
  Wire wire;
  std::vector<auth::JwtKey> keys{};
  Occasion occasion{};
  bool welcomed = false, refused = false;
  std::string report{}, rules{}, room{};  // digests of what the hub has
  Order order{};
  std::optional<Transfer> transfer{};
  std::string output{};
  MonoTime ends = MonoTime::max();
  std::optional<uint64_t> losses{};  // of the store, when the last transfer ended
};

Uplink::Uplink(client::AddOnContext& context, const SiteOptions& options, tree::Store& store, Handlers handlers)
    : client_(context.client),
      options_(options),
      folder_(context.server_dir + "/site"),
      store_(store),
      random_(context.random),
      bundles_(context, store),
      handlers_(std::move(handlers)),
      stop_(eventfd(0, EFD_CLOEXEC)),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      registration_(context.client, folder_, context.random),
      dialer_(options) {
  bundles_.restore();
  for (const auto& [name, make] : options.features) features_.push_back(make(context, *this));
}

void Uplink::start() {
  bundles_.start();
  for (const auto& feature : features_) feature->start();
  thread_ = Thread("hub link", [this] { run(); });
}

void Uplink::stop() {
  eventfd_write(stop_.get(), 1);
  thread_.join();
  bundles_.stop();
  for (const auto& feature : features_) feature->stop();
}

void Uplink::send(FrameType type, std::string_view body) {
  if (auto connection = connection_.lock(); *connection) (*connection)->output += encode_frame(type, body);
  eventfd_write(wake_.get(), 1);
}

Result<http::Transport> Uplink::dial(int stop_fd) {
  Connection current;
  if (auto connection = connection_.lock(); *connection) current = {(*connection)->address, (*connection)->authorities};
  if (current.authorities.empty()) return Error(Reason::kServiceUnavailable, "this site is not connected to its hub");
  return dial_hub(options_, current.address, current.authorities, stop_fd);
}

void Uplink::tell(std::string report, PlanFacts facts) {
  if (facts.rules.size() > SiteRules::kMaxBytes) facts.rules.clear();
  if (facts.room.size() > PlanFacts::kMaxRoomBytes) facts.room.clear();
  *news_.lock() = {std::move(report), std::move(facts)};
  bundles_.update_soon();
  eventfd_write(wake_.get(), 1);
}

void Uplink::note_link(const std::string& trouble) {
  if (std::exchange(trouble_.lock()->link, trouble) == trouble) return;
  if (trouble.empty()) LOG_INFO("site", "connected to " << options_.hub << " as " << options_.name);
  else LOG_WARN("site", options_.hub << ": " << trouble << ". This site keeps running its current applications");
  handlers_.trouble_changed();
}

void Uplink::run() {
  const milliseconds longest = std::min(options_.heartbeat, kHeartbeat);
  Backoff backoff(longest / 4, longest);
  while (true) {
    const MonoTime began = SystemClock().mono();
    const Status ended = visit();
    if (is_signalled(stop_)) return;
    if (!ended) note_link(ended.error().message);
    if (SystemClock().mono() - began > longest) backoff.reset();
    // By chance, as all sites of a hub lose it in the same moment.
    const auto most = static_cast<uint64_t>(retry_delay(ended, backoff).count());
    if (is_signalled(stop_, milliseconds(random_.below(most)))) return;
  }
}

milliseconds Uplink::retry_delay(const Status& ended, Backoff& backoff) {
  if (!ended && ended.error().is(Reason::kForbidden)) return backoff.next() * kRefusedWaitsLonger;
  if (SystemClock().mono() > fails_over_until_) return backoff.next();
  return std::min<milliseconds>(prober_.is_on() ? kProbingRetryDelay : kIdleRetryDelay, options_.heartbeat);
}

Wire Uplink::open_wire(http::Transport transport) const {
  milliseconds timeout = std::min(3 * options_.heartbeat, Wire::kPatience);
  if (registration_.hub().is_replicated)
    timeout = std::min(timeout, kReplicatedAckTimeout + 4 * dialer_.connect_time());
  Wire wire(std::move(transport), stop_.get());
  wire.set_ack_timeout(timeout);
  return wire;
}

// The connection is not verified. The token's pin proves the card, and the card proves those that follow it.
Status Uplink::fetch_pinned_card(const std::string& pin) {
  if (pin.empty()) return Error(Reason::kForbidden, "this site has not registered, and has no hub-token");
  HubDialer::Connected connected = TRY(dialer_.dial({}, stop_.get()));
  Wire wire = open_wire(std::move(connected.transport));
  const auto current = wire.get("/card");
  if (!current && !current.error().is(Reason::kForbidden)) {
    dialer_.note_failure(connected.address);
    return current.error();
  }
  const bool is_current = current && tree::digest_of(*current) == pin;
  if (is_current && registration_.first_card().empty()) return registration_.take_pinned_card(*current, {});
  // Without the history, a token from after a rotation would look like that of another hub.
  const auto body = wire.get(kKeyHistoryPath);
  const KeyHistory history = parse_key_history(body);
  if (is_current && !body && json::parse_json(*current).value_or(Json()).contains("previous")) return body.error();
  if (is_current) return registration_.take_pinned_card(*current, history);
  for (const KeyRecord& record : history)
    if (tree::digest_of(record.card) == pin) return registration_.take_pinned_card(record.card, history);
  dialer_.note_failure(connected.address);
  return Error(
      Reason::kForbidden,
      "the server at that address is not the hub that issued the token, or the port is not its port for sites");
}

// NotFound unless the hub has rotated its keys, and the site now trusts the new ones.
Status Uplink::fetch_key_history(const HubAddress& address) {
  Wire wire = open_wire(TRY(dial_hub(options_, address, "", stop_.get())));
  KnownHub hub = registration_.hub();
  hub.trusted = follow_key_history(hub.trusted, parse_key_history(wire.get(kKeyHistoryPath)));
  if (hub.trusted.current == registration_.hub().trusted.current) return Error(Reason::kNotFound, "no later keys");
  LOG_INFO("site", "the hub has rotated its keys; this site now trusts " << hub.trusted.ids());
  return registration_.update(std::move(hub));
}

Result<HubDialer::Connected> Uplink::connect() {
  if (registration_.hub().trusted.authorities().empty())
    return Error(Reason::kForbidden, folder_ + "/hub.json is damaged");
  auto connected = dialer_.dial(registration_.hub(), stop_.get());
  if (connected || !dialer_.untrusted() || !fetch_key_history(*dialer_.untrusted())) return connected;
  return dialer_.dial(registration_.hub(), stop_.get());
}

Status Uplink::visit() {
  auth::JoinToken token;
  if (!options_.token.empty()) token = TRY(auth::JoinToken::parse(options_.token));
  TRY(registration_.load());
  if (!registration_.accepts_pin(token.ca_hash)) TRY(fetch_pinned_card(token.ca_hash));
  HubDialer::Connected connected = TRY(connect());
  dialer_.note_failure(connected.address);  // unless the hub there welcomes the site

  const TrustedCards trusted = registration_.hub().trusted;
  Talk talk{open_wire(std::move(connected.transport)),
            trusted.signing_keys(),
            {options_.name, hex_encode(random_.bytes(16))}};
  const http::Headers headers{{"Site-Key", registration_.site_key()},
                              {"Site-Token", token.secret},
                              {"Connection", "Upgrade"},
                              {"Upgrade", kProtocol}};
  std::vector<std::string> features;
  for (const auto& [name, make] : options_.features) features.push_back(name);
  TRY(talk.wire.get("/visit?site=" + options_.name + "&features=" + join(features, ",") + "&keys=" + trusted.ids() +
                        "&run=" + run_ + "&nonce=" + talk.occasion.nonce +
                        "&heartbeat=" + std::to_string(options_.heartbeat.count()) +
                        "&timeZone=" + url_encode(options_.time_zone) + "&location=" + url_encode(options_.location),
                    headers));
  *connection_.lock() = Connection{connected.address, trusted.authorities()};
  Status ended = converse(talk);
  connection_.lock()->reset();
  if (!talk.welcomed) return ended;
  for (const auto& feature : features_) feature->disconnected();
  if (registration_.hub().is_replicated && !talk.refused) fails_over_until_ = SystemClock().mono() + kFailoverTime;
  return ended;
}

// The welcome has all parts, and later frames have those that changed.
void Uplink::take_hub_state(Talk& talk, const Json& state) {
  KnownHub hub = registration_.hub();
  if (!talk.welcomed || state.contains("addresses")) {
    hub.addresses = valid_hub_urls(json::find(state, "addresses"));
    hub.is_replicated = json::boolean(state, "replicated");
  }
  if (!talk.welcomed || state.contains("probe")) prober_.set_on(json::boolean(state, "probe"));
  hub.trusted = follow_key_history(hub.trusted, key_history_from_json(json::find(state, "keys")));
  const bool has_new_keys = hub.trusted != registration_.hub().trusted;
  if (has_new_keys) {
    talk.keys = hub.trusted.signing_keys();
    (*connection_.lock())->authorities = hub.trusted.authorities();
  }
  if (Status stored = registration_.update(std::move(hub)); !stored)
    LOG_WARN("site", "cannot store the hub's keys and addresses: " << stored.error().message);
  else if (has_new_keys) talk.output += encode_frame(FrameType::kTrustedKeys, registration_.hub().trusted.ids());
}

Status Uplink::converse(Talk& talk) {
  const SystemClock clock;
  while (!is_signalled(stop_) && clock.mono() < talk.ends) {
    if (eventfd_t told; eventfd_read(wake_.get(), &told) == 0 && talk.welcomed) add_news(talk);
    talk.output += std::exchange((*connection_.lock())->output, {});
    if (talk.welcomed && prober_.take_probe(talk.wire.last_heard(), clock.mono()))
      talk.output += encode_frame(FrameType::kProbe);
    if (talk.output.empty() && clock.mono() >= talk.wire.last_sent() + options_.heartbeat)
      talk.output = encode_frame(FrameType::kBeat);
    TRY(talk.wire.send(std::exchange(talk.output, {})));
    // The next connection fetches the files that were found damaged.
    if (!talk.transfer && talk.losses && *talk.losses != store_.losses())
      talk.ends = std::min(talk.ends, clock.mono() + options_.heartbeat);
    MonoTime until = talk.wire.last_sent() + options_.heartbeat;
    if (talk.welcomed) until = std::min(until, prober_.next_check(talk.wire.last_heard(), clock.mono()));
    const auto frame = TRY(talk.wire.receive(until, wake_.get()));
    if (frame) TRY(hear(talk, *frame));
    else if (talk.welcomed && prober_.has_timed_out(talk.wire.last_heard(), talk.wire.silence(), clock.mono()))
      return Error(Reason::kTimeout, "the hub does not answer");
    else if ((!talk.welcomed || talk.transfer) && clock.mono() > talk.wire.last_heard() + Wire::kPatience)
      return Error(Reason::kTimeout, "the hub does not answer");
  }
  return {};
}

void Uplink::add_news(Talk& talk) {
  auto news = news_.lock();
  const auto add = [&](FrameType type, const std::string& text, std::string& has) {
    const tree::Digest digest = tree::digest_of(text);
    if (!text.empty() && std::exchange(has, digest) != digest)
      talk.output += encode_frame(type, type == FrameType::kReport ? text : pack(text));
  };
  add(FrameType::kRules, news->facts.rules, talk.rules);
  add(FrameType::kRoom, news->facts.room, talk.room);
  add(FrameType::kReport, news->report, talk.report);
}

Status Uplink::hear(Talk& talk, const Frame& frame) {
  if (frame.type == FrameType::kRefusal) {
    talk.refused = true;
    return Error(Reason::kServiceUnavailable, "the hub says: " + short_line(frame.body));
  }
  if (frame.type == FrameType::kProbeReply) return {};
  if (frame.type == FrameType::kHubState) {
    take_hub_state(talk, TRY(json::parse_json(frame.body)));
    return {};
  }
  if (frame.type == FrameType::kWelcome) {
    const Json has = TRY(json::parse_json(frame.body));
    if (!store_.root("taken")) {
      TRY(inherit_hold(client_, json::find(has, "hold")));
      TRY(gitops::inherit_lost_claims(client_, json::strings(json::find(has, "namespacesWithoutBackups")),
                                      json::strings(json::find(has, "namespacesWithBackups")),
                                      json::find(has, "backupTimes"), json::boolean(has, "hasUnlistedClaims")));
    }
    talk.rules = json::str(has, "rules");
    talk.room = json::str(has, "room");
    prober_.connected(json::str(has, "term"), dialer_.connect_time());
    dialer_.note_success();
    take_hub_state(talk, has);
    talk.welcomed = true;
    add_news(talk);
    note_link("");
    for (const auto& feature : features_) feature->connected(has);
    return {};
  }
  if (frame.type == FrameType::kOrder) {
    ++talk.occasion.sequence;
    talk.order = TRY(verify_order(frame.body, talk.occasion, talk.keys));
  } else if (frame.type != FrameType::kChunk || !talk.transfer) {
    for (const auto& feature : features_) feature->receive(frame);
    return {};
  }
  const Status fetched = fetch(talk, frame);
  if (fetched && talk.transfer) return {};
  // After a failure the connection stays a while, so that the hub hears of it. The next one tries again.
  talk.transfer.reset();
  talk.losses = store_.losses();
  talk.ends = fetched ? MonoTime::max() : SystemClock().mono() + kBeatsUntilRefetch * options_.heartbeat;
  trouble_.lock()->fetching = fetched ? "" : "fetching " + talk.order.revision + ": " + fetched.error().message;
  handlers_.trouble_changed();
  return {};
}

Status Uplink::fetch(Talk& talk, const Frame& frame) {
  const std::string parts = folder_ + "/parts";
  if (frame.type == FrameType::kOrder) {
    talk.transfer.reset();
    TRY(handlers_.ordered(talk.order, nullptr));
    bundles_.update_soon();
    if (talk.order.tree.empty()) return {};
    talk.transfer.emplace(store_, parts, talk.order);
  } else {
    TRY(talk.transfer->take(frame.body));
  }
  std::vector<Want> wants = TRY(talk.transfer->wants());
  for (Want& want : wants) {
    want.order = talk.occasion.sequence;
    talk.output += encode_frame(FrameType::kWant, want.encode());
  }
  if (!talk.transfer->is_done()) return {};
  const tree::Tree whole = talk.transfer->tree();
  talk.transfer.reset();
  TRY(bundles_.add(talk.order, whole, [&] { return handlers_.ordered(talk.order, &whole); }));
  bundles_.update_soon();
  TRY(os::remove_tree(parts));
  return store_.collect();  // only here, where no transfer is half done
}

}  // namespace skerry::fleet
