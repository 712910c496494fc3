// Supply: gets an image's layers the cheapest way: from this node's other images, from neighbours, as differences from
// the server, and only then from the registry. And gives neighbours what they may have. Thread-safe.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "kube/client/object_source.h"
#include "lib/base/guarded.h"
#include "node/images/offers.h"
#include "node/peers/neighbours.h"
#include "node/runtime/pace.h"
#include "node/runtime/pull.h"

namespace skerry::supply {

struct ApiServer {
  std::string url{};
  http::ClientTls tls{};
};

struct SupplyOptions {
  std::string node_name;
  uint64_t bytes_per_second = 0;  // of all that comes over the uplink; 0: no limit
  UplinkAllowance allowance{};
  // The URL of the server in use, which may make differences. Null: it is on this side of the uplink.
  std::function<std::string()> server{};
  http::ClientTls server_tls{};
  // Without `server`: the API server of this process, which serves the hub's images at a site. May be null.
  std::function<Result<ApiServer>()> own_server{};
};

class Supply final : public runtime::Puller {
 public:
  Supply(SupplyOptions options, const Clock& clock);

  void use_store(runtime::ImageStore& store) override { store_ = &store; }
  // Before the first pull, if images are shared. Both are there as long as anybody pulls.
  void share_with(neighbours::Neighbours& neighbours, client::ObjectSource& nodes);
  void renew(http::ClientTls server_tls) { memory_.lock()->server_tls = std::move(server_tls); }
  void stop() { pace_.stop(); }  // pulls end soon

  // The id of an image that is here means: what is missing of it, from neighbours.
  Result<runtime::ImageInfo> pull(const runtime::RegistryOptions& options, const std::string& reference,
                                  const std::vector<runtime::RegistryAuth>& auths, bool urgent) override;

  class SignatureSearch;
  runtime::ImageStore& store() const { return *store_; }

 private:
  struct Pull;
  struct Intent {
    std::string id;
    std::vector<std::string> keys;
    Coming state = Coming::kWanted;
  };
  struct Memory {
    http::ClientTls server_tls;
    std::list<Intent> intents{};
    // Until when a question is not put again: to the server about a registry, to a registry about a reference.
    std::map<std::string, MonoTime> answered{};
  };
  Status answer(const neighbours::Neighbours::Asked& asked, http::ResponseWriter& writer);
  Result<ApiServer> api_server();
  bool was_answered(const std::string& question);
  void note_answered(const std::string& question, seconds holds);

  const SupplyOptions options_;
  const Clock& clock_;
  runtime::Pace pace_;
  runtime::ImageStore* store_ = nullptr;
  neighbours::Neighbours* neighbours_ = nullptr;
  client::ObjectSource* nodes_ = nullptr;
  Guarded<Memory> memory_;
};

}  // namespace skerry::supply
