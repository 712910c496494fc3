#include "node/join/credentials_keeper.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/os/files.h"
#include "node/join/renewal.h"

namespace skerry::app {
namespace {

constexpr seconds kBetweenTries{5}, kBetweenTriesLockedOut{30};

// To what the server says. Only a file is read again while this runs.
std::string locked_out_advice(const EnrollmentOptions& options) {
  const bool reads_file = options.token.text.empty() && !options.token.file.empty();
  return "the server no longer accepts this machine as node " + options.node_name() +
         "; its pods keep running. To join again, run `skerry token create` on the server for a new token: " +
         (reads_file ? "put it into " + options.token.file
                     : "put it into the setting token and restart skerry; pods keep running") +
         ". The server says: ";
}

milliseconds time_between_looks(seconds lifetime) {
  return lifetime.count() == 0 ? seconds(5) : std::clamp(lifetime / 8, seconds(1), seconds(5));
}

}  // namespace

std::string join_token(const EnrollmentOptions& options) {
  auto text = auth::read_token(options.token);
  if (!text) LOG_DEBUG("agent", "no token: " << text.error().message);  // a node that has joined needs none
  return text.value_or("");
}

Result<NodeIdentity> identity_to_start_with(const EnrollmentOptions& options, const Layout& layout, const Clock& clock,
                                            Random& random) {
  const bool has_joined = os::exists(layout.agent_dir() + "/identity.json");
  if (const auto token = auth::read_token(options.token);
      !has_joined && !token && token.error().is(Reason::kBadRequest))
    return token.error();
  return join_cluster(has_joined ? options.server : server_that_answers(options), join_token(options),
                      options.node_name(), layout, clock, random, {.tpm = options.tpm_device});
}

CredentialsKeeper::CredentialsKeeper(Parts parts, NodeIdentity identity)
    : parts_(std::move(parts)),
      identity_(std::move(identity)),
      upkeep_(
          parts_.clock, [this] { return look(), true; }, [this] { return is_wanted(); },
          time_between_looks(identity_.lifetime)),
      on_return_(parts_.uplink, [this] {
        is_back_ = true;
        upkeep_.look_now();
      }) {
  upkeep_.look_now();
}

bool CredentialsKeeper::is_wanted() const {
  const MonoTime now = parts_.clock.mono();
  if (!parts_.uplink.reachable()) return parts_.search.is_due(now);
  const std::string terms = parts_.uplink.node_terms();
  const bool other_terms = !terms.empty() && terms != terms_ && terms != identity_.terms;
  return now >= not_before_ && (now >= due_ || other_terms || is_back_ || parts_.uplink.refused() || parts_.outdated());
}

void CredentialsKeeper::look() {
  parts_.floor.keep();
  if (is_back_) parts_.search.server_is_back();
  if (!is_wanted()) return;
  if (!parts_.uplink.reachable()) {
    if (parts_.search.look(client_, identity_, parts_.clock.mono(), parts_.random)) {
      parts_.uplink.set_tls(parts_.search.tls(identity_));
      parts_.uplink.set_spare_servers(parts_.search.spares());
    }
    return client_.forget_connections();
  }
  is_back_ = false;
  terms_ = parts_.uplink.node_terms();
  const Status seen = see_to_certificates();
  locked_out_ = !seen && (seen.error().is(Reason::kUnauthorized) || seen.error().is(Reason::kForbidden));
  if (seen) return complaint_.clear();
  not_before_ = parts_.clock.mono() + (locked_out_ ? kBetweenTriesLockedOut : kBetweenTries);
  due_ = {};
  complain(seen.error());
}

Status CredentialsKeeper::see_to_certificates() {
  const std::string server = parts_.uplink.servers()[0];
  http::ClientTls tls = parts_.search.tls(identity_);
  tls.cert_pem = tls.key_pem = "";  // one that is refused would be a reason not to answer
  client_.set_tls(tls);
  const auto greeted = greet_server(client_, server);
  client_.forget_connections();
  const Greeting greeting = TRY(greeted);
  parts_.floor.learn(greeting.now);
  const std::string clock = clock_complaint(parts_.clock.now(), greeting.now);
  if (!std::exchange(clock_is_off_, !clock.empty()) && clock_is_off_) LOG_WARN("agent", clock);

  const WallTime ends = TRY(auth::parse_certificate(identity_.client.cert_pem)).not_after;
  seconds wait = identity::time_to_renewal({ends, identity_.lifetime, identity_.terms}, {greeting.now, greeting.terms});
  const std::string wish = renewal_wish_file(parts_.layout);
  if (wait.count() == 0 || parts_.uplink.refused() || parts_.outdated() || os::exists(wish)) {
    auto renewed = [&]() -> Result<NodeIdentity> {
      TRY(parts_.before_renewal(client_, server));
      return join_cluster(server, join_token(parts_.options), parts_.options.node_name(), parts_.layout, parts_.clock,
                          parts_.random, {true, parts_.options.tpm_device, tls.server_name});
    }();
    if (!renewed) parts_.renewal_failed();
    identity_ = TRY(std::move(renewed));
    parts_.uplink.set_tls(parts_.search.tls(identity_));
    parts_.renewed(identity_);
    not_before_ = parts_.clock.mono() + kBetweenTries;
    (void)os::remove_file(wish);
    wait = identity_.terms.empty() ? std::chrono::days(1) : identity_.lifetime / 2;
  }
  due_ = parts_.clock.mono() + wait;
  return {};
}

void CredentialsKeeper::complain(const Error& why) {
  if (std::exchange(complaint_, why.message) == why.message) return;
  if (locked_out_) LOG_ERROR("agent", locked_out_advice(parts_.options) << why.message);
  else if (parts_.uplink.reachable() && parts_.uplink.last_answer())
    LOG_WARN("agent", "cannot renew this node's certificates: " << why.message);
}

}  // namespace skerry::app
