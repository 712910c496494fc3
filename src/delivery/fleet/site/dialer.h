// HubDialer: connects a site to whichever hub answers first. For one thread at a time.
//
// It tries the configured URLs, each address of their names, and then the URLs that the hub has advertised. A dead
// machine answers nothing, so the attempts overlap, as in Happy Eyeballs (RFC 8305).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "delivery/fleet/site/registration.h"
#include "delivery/fleet/site/site.h"

namespace skerry::fleet {

inline constexpr size_t kMaxHubUrls = 8;  // configured ones, and learned ones

// Checks the setting `hub`, and splits it at its commas.
Result<std::vector<std::string>> parse_hub_urls(std::string_view text);

struct HubAddress {
  std::string url{};
  std::string ip{};  // one of several addresses of the URL's host, or empty
  bool operator==(const HubAddress&) const = default;
};

// Opens one TLS connection. Without `authorities` the server is not verified. Any thread.
Result<http::Transport> dial_hub(const SiteOptions& options, const HubAddress& address, const std::string& authorities,
                                 int stop_fd);

class HubDialer {
 public:
  struct Connected {
    http::Transport transport;
    HubAddress address;
  };

  explicit HubDialer(const SiteOptions& options) : options_(options) {}

  // Verifies the server if `hub` has a trusted card.
  Result<Connected> dial(const KnownHub& hub, int stop_fd);
  // An address that answered the last dial() with a certificate that the site does not trust.
  const std::optional<HubAddress>& untrusted() const { return untrusted_; }
  // Makes it the last to be tried, until a hub has accepted the site.
  void note_failure(const HubAddress& address);
  void note_success() { failed_.clear(); }
  // How long the last successful attempt took.
  milliseconds connect_time() const { return connect_time_; }

 private:
  static constexpr seconds kHangingTimeout{5};
  std::vector<HubAddress> candidates(const KnownHub& hub) const;

  const SiteOptions& options_;
  std::vector<HubAddress> failed_;  // the latest last
  std::optional<HubAddress> untrusted_;
  milliseconds connect_time_{0};
  milliseconds hanging_timeout_ = kHangingTimeout;
};

}  // namespace skerry::fleet
