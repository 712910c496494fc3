#include "delivery/fleet/site/dialer.h"

#include <netdb.h>
#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <list>

#include "delivery/fleet/site/wire.h"
#include "lib/base/error_cause.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/http/outbound.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMaxHubAddresses = 16;
constexpr size_t kAttemptsPerAddress = 4;  // at once; a load balancer may pass some of them to a dead hub
constexpr milliseconds kShortestStagger{300}, kLongestStagger{10000};
// While attempts hang, addresses are tried again for this long, which covers an election.
constexpr seconds kRetryWhileHanging{15};

Result<std::string> proxy_for_hub(const SiteOptions& options, const std::string& url) {
  if (!options.proxy.empty()) return http::normalize_proxy(options.proxy);
  return http::select_proxy(http::kOutboundProxy, url).value_or("");
}

std::vector<std::string> resolve_hub_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  std::vector<std::string> ips;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return ips;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    os::SocketAddress address;
    std::memcpy(address.get(), entry->ai_addr, std::min<size_t>(entry->ai_addrlen, sizeof(sockaddr_in6)));
    ips.push_back(address.ip().str());
  }
  ::freeaddrinfo(found);
  return ips;
}

// Attempts that run at once, each on a thread. The destructor cancels them.
class DialRace {
 public:
  struct Attempt {
    size_t candidate = 0;
    Result<http::Transport> result = Error();
    milliseconds duration{0};
    std::atomic<bool> done{false};
    Thread thread;
  };

  DialRace() = default;
  DialRace(const DialRace&) = delete;
  ~DialRace() { eventfd_write(cancel_.get(), 1); }

  void start(size_t candidate, std::function<Result<http::Transport>(int stop_fd)> dial) {
    Attempt& attempt = attempts_.emplace_back();
    attempt.candidate = candidate;
    attempt.thread = Thread("hub dial", [this, &attempt, dial = std::move(dial)] {
      const MonoTime began = SystemClock().mono();
      attempt.result = dial(cancel_.get());
      attempt.duration = std::chrono::ceil<milliseconds>(SystemClock().mono() - began);
      attempt.done = true;
      eventfd_write(finished_.get(), 1);
    });
  }
  bool empty() const { return attempts_.empty(); }
  size_t running(size_t candidate) const {
    return static_cast<size_t>(std::ranges::count(attempts_, candidate, &Attempt::candidate));
  }

  // Waits until an attempt ends, and returns those that have. Returns nothing if `stop_fd` is readable.
  std::optional<std::list<Attempt>> wait(milliseconds timeout, int stop_fd) {
    pollfd watched[] = {{stop_fd, POLLIN, 0}, {finished_.get(), POLLIN, 0}};
    ::poll(watched, 2, static_cast<int>(timeout.count()));
    if (watched[0].revents != 0) return std::nullopt;
    eventfd_t count = 0;
    eventfd_read(finished_.get(), &count);
    std::list<Attempt> ended;
    for (auto next = attempts_.begin(); next != attempts_.end();)
      if (const auto attempt = next++; attempt->done) ended.splice(ended.end(), attempts_, attempt);
    return ended;
  }

 private:
  const os::Fd cancel_{eventfd(0, EFD_CLOEXEC)}, finished_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::list<Attempt> attempts_;  // last, because its threads use the descriptors
};

Error combine_dial_errors(const std::map<size_t, Error>& errors) {
  std::vector<std::string> messages;
  for (const auto& [candidate, error] : errors)
    if (messages.size() < 3 && std::ranges::count(messages, error.message) == 0) messages.push_back(error.message);
  return {errors.begin()->second.reason, join(messages, "; ")};
}

}  // namespace

Result<std::vector<std::string>> parse_hub_urls(std::string_view text) {
  std::vector<std::string> urls;
  for (const std::string_view part : split(text, ',')) {
    const auto url = http::parse_url(trim(part));
    if (!url || !url->tls || url->target != "/" || !url->user_info.empty())
      return Error(Reason::kBadRequest, "it must be the hub's URL, such as https://HOST:7443");
    urls.emplace_back(trim(part));
  }
  if (urls.size() > kMaxHubUrls)
    return Error(Reason::kBadRequest, "it can have at most " + std::to_string(kMaxHubUrls) + " URLs");
  return urls;
}

// If the host's proxy does not reach the hub, the direct route is tried: nobody can repair a site that is cut off.
Result<http::Transport> dial_hub(const SiteOptions& options, const HubAddress& address, const std::string& authorities,
                                 int stop_fd) {
  const milliseconds timeout = std::min(3 * options.heartbeat, Wire::kPatience);
  http::UrlParts url = TRY(http::parse_url(address.url));
  if (!address.ip.empty()) url.host = address.ip;
  http::ClientOptions client{.tls = {.ca_pem = authorities, .insecure = authorities.empty(), .server_name = kHubName}};
  client.proxy = TRY(proxy_for_hub(options, address.url));
  auto first = http::dial(client, url, timeout, stop_fd);
  if (first || client.proxy.empty() || !options.proxy.empty()) return first;
  const std::string failure =
      "through the proxy " + http::without_credentials(std::exchange(client.proxy, "")) + ": " + first.error().message;
  auto direct = http::dial(client, url, timeout, stop_fd);
  if (direct) LOG_WARN("fleet", "connected to the hub directly; add it to NO_PROXY. It is unreachable " << failure);
  else direct.error().message += "; " + failure;
  if (!direct && has_cause(first.error(), kUntrustedCertificate))
    return with_cause(direct.error(), kUntrustedCertificate);
  return direct;
}

std::vector<HubAddress> HubDialer::candidates(const KnownHub& hub) const {
  std::vector<std::string> urls = parse_hub_urls(options_.hub).value_or(std::vector<std::string>{options_.hub});
  for (const std::string& url : hub.addresses)
    if (std::ranges::count(urls, url) == 0) urls.push_back(url);
  std::vector<HubAddress> addresses;
  for (const std::string& url : urls) {
    // A proxy resolves the name itself.
    const auto parts = http::parse_url(url);
    const bool is_direct = parts && proxy_for_hub(options_, url).value_or("").empty();
    std::vector<std::string> ips = is_direct ? resolve_hub_host(parts->host) : std::vector<std::string>();
    if (ips.size() < 2) ips = {""};
    for (const std::string& ip : ips)
      if (addresses.size() < kMaxHubAddresses) addresses.push_back({url, ip});
  }
  for (const HubAddress& failed : failed_)
    std::stable_partition(addresses.begin(), addresses.end(),
                          [&](const HubAddress& address) { return address != failed; });
  return addresses;
}

void HubDialer::note_failure(const HubAddress& address) {
  std::erase(failed_, address);
  failed_.push_back(address);
  if (failed_.size() > kMaxHubAddresses) failed_.erase(failed_.begin());
}

Result<HubDialer::Connected> HubDialer::dial(const KnownHub& hub, int stop_fd) {
  const SystemClock clock;
  const std::vector<HubAddress> addresses = candidates(hub);
  const std::string authorities = hub.trusted.authorities();
  const milliseconds stagger = std::clamp(2 * connect_time_, kShortestStagger, kLongestStagger);
  const MonoTime retries_end = clock.mono() + (hub.is_replicated ? kRetryWhileHanging : seconds(0));
  untrusted_.reset();

  std::map<size_t, Error> errors;
  DialRace race;
  MonoTime next_start = clock.mono();
  for (size_t turn = 0; turn < addresses.size() || !race.empty();) {
    const bool may_start = turn < addresses.size() || (clock.mono() < retries_end && !untrusted_);
    // An address that refused may have recovered, so one that hangs must not hold up the next round for long.
    if (!may_start && !errors.empty() && clock.mono() > next_start + hanging_timeout_) {
      hanging_timeout_ *= 2;  // It may also be a slow link.
      break;
    }
    if (may_start && clock.mono() >= next_start) {
      const size_t candidate = turn++ % addresses.size();
      if (race.running(candidate) < kAttemptsPerAddress)
        race.start(candidate, [&, candidate](int cancel_fd) {
          return dial_hub(options_, addresses[candidate], authorities, cancel_fd);
        });
      next_start = clock.mono() + stagger;
    }
    const auto until_next = std::chrono::ceil<milliseconds>(next_start - clock.mono());
    auto ended = race.wait(may_start ? std::max(until_next, milliseconds(0)) : milliseconds(1000), stop_fd);
    if (!ended) return Error(Reason::kServiceUnavailable, "this server is stopping");
    for (DialRace::Attempt& attempt : *ended) {
      const HubAddress& address = addresses[attempt.candidate];
      if (attempt.result) {
        connect_time_ = attempt.duration;
        hanging_timeout_ = kHangingTimeout + 2 * connect_time_;
        return Connected{std::move(*attempt.result), address};
      }
      if (has_cause(attempt.result.error(), kUntrustedCertificate)) untrusted_ = address;
      errors.insert_or_assign(attempt.candidate, attempt.result.error());
      if (turn < addresses.size()) next_start = clock.mono();
    }
  }
  return combine_dial_errors(errors);
}

}  // namespace skerry::fleet
