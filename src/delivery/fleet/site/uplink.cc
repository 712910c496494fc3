#include "delivery/fleet/site/uplink.h"

#include <poll.h>
#include <sys/eventfd.h>

#include "delivery/fleet/layout/site_profile.h"
#include "delivery/fleet/protocol/report.h"
#include "kube/auth/tokens.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::fleet {
namespace {

constexpr int kRefusedWaitsLonger = 10;  // each try costs a handshake
constexpr int kBeatsUntilRefetch = 3;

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
  bool welcomed = false;
  std::string report{}, rules{}, room{};  // digests of what the hub has
  Order order{};
  std::optional<Transfer> transfer{};
  std::string output{};
  MonoTime ends = MonoTime::max();
};

Uplink::Uplink(client::AddOnContext& context, const SiteOptions& options, tree::Store& store, Handlers handlers)
    : options_(options),
      folder_(context.server_dir + "/site"),
      store_(store),
      random_(context.random),
      handlers_(std::move(handlers)),
      stop_(eventfd(0, EFD_CLOEXEC)),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  for (const auto& [name, make] : options.features) features_.push_back(make(context, *this));
}

void Uplink::start() {
  for (const auto& feature : features_) feature->start();
  thread_ = Thread("hub link", [this] { run(); });
}

void Uplink::stop() {
  eventfd_write(stop_.get(), 1);
  thread_.join();
  for (const auto& feature : features_) feature->stop();
}

void Uplink::send(FrameType type, std::string_view body) {
  if (auto connection = connection_.lock(); *connection) (*connection)->output += encode_frame(type, body);
  eventfd_write(wake_.get(), 1);
}

Result<http::Transport> Uplink::dial(int stop_fd) {
  std::string authority;
  if (auto connection = connection_.lock(); *connection) authority = (*connection)->authority;
  if (authority.empty()) return Error(Reason::kServiceUnavailable, "this site is not connected to its hub");
  return Wire::dial(options_, authority, stop_fd);
}

void Uplink::tell(std::string report, PlanFacts facts) {
  if (facts.rules.size() > SiteRules::kMaxBytes) facts.rules.clear();
  if (facts.room.size() > PlanFacts::kMaxRoomBytes) facts.room.clear();
  *news_.lock() = {std::move(report), std::move(facts)};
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
    const bool refused = !ended && ended.error().is(Reason::kForbidden);
    const auto most = static_cast<uint64_t>(backoff.next().count()) * (refused ? kRefusedWaitsLonger : 1);
    // By chance, as all sites of a hub lose it in the same moment.
    if (is_signalled(stop_, milliseconds(random_.below(most)))) return;
  }
}

// The one that it has, unless the token is that of another hub.
Result<Json> Uplink::hub_card(const std::string& pin) {
  const std::string file = folder_ + "/hub.json";
  if (const auto kept = os::read_file(file); kept && (pin.empty() || tree::digest_of(*kept) == pin))
    return json::parse_json(*kept);
  if (pin.empty()) return Error(Reason::kForbidden, "this site has not registered, and has no hub-token");
  Wire stranger = TRY(Wire::connect(options_, "", stop_.get()));
  const auto card = stranger.get("/card");
  if (!card && !card.error().is(Reason::kForbidden)) return card.error();
  if (!card || tree::digest_of(*card) != pin)
    return Error(
        Reason::kForbidden,
        "the server at that address is not the hub that issued the token, or the port is not its port for sites");
  TRY(os::make_dirs(folder_, 0700));
  TRY(os::write_file_atomic(file, *card, 0600));
  return json::parse_json(*card);
}

Status Uplink::visit() {
  auth::JoinToken token;
  if (!options_.token.empty()) token = TRY(auth::JoinToken::parse(options_.token));
  const Json card = TRY(hub_card(token.ca_hash));
  const std::string authority = json::str(card, "authority");
  if (authority.empty()) return Error(Reason::kForbidden, folder_ + "/hub.json is damaged");
  // Another for each hub, so that one that it has left cannot pass for it at the next.
  const std::string key = tree::digest_of(authority + TRY(auth::load_or_create_secret(folder_ + "/key", "", random_)));

  Wire wire = TRY(Wire::connect(options_, authority, stop_.get()));
  Talk talk{std::move(wire), auth::JwtKey::from_key_set(card), {options_.name, hex_encode(random_.bytes(16))}};
  const http::Headers headers{
      {"Site-Key", key}, {"Site-Token", token.secret}, {"Connection", "Upgrade"}, {"Upgrade", kProtocol}};
  std::vector<std::string> features;
  for (const auto& [name, make] : options_.features) features.push_back(name);
  TRY(talk.wire.get("/visit?site=" + options_.name + "&features=" + join(features, ",") +
                        "&nonce=" + talk.occasion.nonce + "&heartbeat=" + std::to_string(options_.heartbeat.count()) +
                        "&timeZone=" + url_encode(options_.time_zone) + "&location=" + url_encode(options_.location),
                    headers));
  *connection_.lock() = Connection{authority};
  Status ended = converse(talk);
  connection_.lock()->reset();
  if (talk.welcomed)
    for (const auto& feature : features_) feature->disconnected();
  return ended;
}

Status Uplink::converse(Talk& talk) {
  const SystemClock clock;
  while (!is_signalled(stop_) && clock.mono() < talk.ends) {
    if (eventfd_t told; eventfd_read(wake_.get(), &told) == 0 && talk.welcomed) add_news(talk);
    talk.output += std::exchange((*connection_.lock())->output, {});
    if (talk.output.empty() && clock.mono() >= talk.wire.last_sent() + options_.heartbeat)
      talk.output = encode_frame(FrameType::kBeat);
    TRY(talk.wire.send(std::exchange(talk.output, {})));
    const auto frame = TRY(talk.wire.receive(talk.wire.last_sent() + options_.heartbeat, wake_.get()));
    if (frame) TRY(hear(talk, *frame));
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
  if (frame.type == FrameType::kRefusal)
    return Error(Reason::kServiceUnavailable, "the hub says: " + short_line(frame.body));
  if (frame.type == FrameType::kWelcome) {
    const Json has = TRY(json::parse_json(frame.body));
    talk.rules = json::str(has, "rules");
    talk.room = json::str(has, "room");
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
  TRY(handlers_.ordered(talk.order, &whole));
  TRY(os::remove_tree(parts));
  return store_.collect();  // only here, where no transfer is half done
}

}  // namespace skerry::fleet
