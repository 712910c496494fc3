// Applicant: a new machine asks the hub for its assignment (README.md). It blocks, and belongs to one thread.
#pragma once

#include <optional>
#include <string>

#include "delivery/fleet/site/dialer.h"
#include "delivery/fleet/site/wire.h"
#include "ops/enrollment/facts.h"

namespace skerry::enrollment {

struct Assignment {
  std::string site{}, node{};
  bool is_server = false;
  bool creates_cluster = false, is_ha = false;  // for the site's first server
  std::string server{}, token{};                // for the others
  bool replaces = false;
  std::string passphrase{}, snapshot_passphrase{}, voucher{};  // for servers (hub_key.h)
  Json settings{}, secrets{};
};

struct Answer {
  std::optional<Assignment> assignment{};
  std::string waiting{};  // why there is none yet
  bool is_approved = false;
  std::string recovery_key{};  // for an approved machine that seals, or is locked
};

class Applicant {
 public:
  struct Settings {
    std::string hub{}, proxy{}, ca_hash{}, token{};
    std::string tpm{};  // the device, or empty
  };

  Applicant(const Settings& settings, std::string machine_key);

  // `facts` needs only those of the hardware, and any problem.
  Result<Answer> ask(Facts facts);
  std::string fingerprint() const;
  const fleet::KnownHub& hub() const { return hub_; }

 private:
  Status fetch_hub_keys();
  Result<Json> exchange(Facts facts);
  Result<Json> post(const Facts& facts);
  Result<std::string> unseal(const Json& message, const char* purpose) const;
  Result<Assignment> open_assignment(const Json& answer) const;

  const Settings settings_;
  const std::string key_;
  const fleet::SiteOptions link_;
  fleet::HubDialer dialer_{link_};
  fleet::KnownHub hub_;
  std::string pinned_card_, proof_;
  Result<identity::Endorsement> tpm_ = identity::Endorsement();
};

// Whether a site with these settings would reach that hub.
Status probe_hub(const std::string& urls, const std::string& proxy, const fleet::KnownHub& hub, int stop_fd);

}  // namespace skerry::enrollment
