// Origins: how a hub reaches what its repository refers to. Thread-safe.
#pragma once

#include <string>

#include "delivery/gitops/expansion/fetch_request.h"
#include "delivery/gitops/sources/sources.h"

namespace skerry::fleet {

class Origins {
 public:
  virtual ~Origins() = default;

  // Whether the origin names the hub's own repository and branch, so that the commit itself answers for it.
  enum class Own { kNo, kSameFiles, kOtherSubmodules };
  virtual Result<Own> is_own(const source::Origin& origin, const tree::Tree& commit) = 0;

  // Whether it names any revision of that repository.
  virtual Result<bool> is_own_repository(const source::Origin& origin) = 0;

  struct Attempt {
    Result<source::Fetched> fetched;
    bool had_credentials = false;
  };
  // Blocks. There is no snapshot if the origin still has the revision `known`.
  virtual Attempt fetch(const gitops::FetchRequest& request, const std::string& known) = 0;
};

// The hub's credentials are bound to URLs (gitops/sources/remote_origin.h). A repository cannot name one of its
// Secrets, or whoever can push could have that sent to any host.
class HubOrigins final : public Origins {
 public:
  HubOrigins(client::Client& client, gitops::Sources& sources) : client_(client), sources_(sources) {}

  Result<Own> is_own(const source::Origin& origin, const tree::Tree& commit) override;
  Result<bool> is_own_repository(const source::Origin& origin) override;
  Attempt fetch(const gitops::FetchRequest& request, const std::string& known) override;

 private:
  Result<Json> fleet_source();
  Status add_credentials(source::Origin& origin);

  client::Client& client_;
  gitops::Sources& sources_;
};

}  // namespace skerry::fleet
