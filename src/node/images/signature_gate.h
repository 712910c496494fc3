// SignatureGate enforces the ImageSignaturePolicies before each start of a container, on the image that will run.
//
// A check reads only the mirror and the image store, so it works offline. If the stored signatures are not enough, a
// search for more runs on the pool of image pulls. While there are policies, the gate also fetches the signatures of
// the images of existing pods, which would otherwise be unable to restart offline after a change of the policies.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/client/events.h"
#include "lib/base/backoff.h"
#include "lib/base/guarded.h"
#include "node/images/images.h"
#include "node/images/signature_rules.h"
#include "node/images/supply.h"

namespace skerry::agent {

class SignatureGate {
 public:
  struct Parts {
    runtime::Runtime& runtime;
    supply::Supply& supply;
    Mirror& mirror;
    MirrorStore& store;
    client::EventRecorder& events;
    Executor& pulls;
    std::string registries_file;
    runtime::RegistryOptions registries;
  };
  // Create it before the mirror starts, and destroy it after the mirror and `pulls` have stopped.
  explicit SignatureGate(Parts parts);

  struct Request {
    const Json& pod;
    const Json& user;  // This is a container or an image volume (image_volumes.h).
    const runtime::ImageInfo& image;
    bool is_restart = false;
    std::function<void()> wake;  // It is called when another check may have another result.
  };
  // Returns kReady, kPulling during the first search, or kFailed.
  Images::Answer check(const Request& request);

 private:
  // Pods share a search only if they have the same pull secrets.
  struct SearchKey {
    std::string reference;
    std::set<std::string> owners{};
    bool may_pull = false, urgent = false;
    auto operator<=>(const SearchKey&) const = default;
  };
  struct Search {
    bool is_running = false, has_failed = false;
    uint64_t generation = 0;  // The last search was for this generation of the policies.
    Backoff backoff{seconds(2), seconds(300)};
    MonoTime due{};
    std::string error;
    std::set<std::string> reported;  // These pods, by UID, have an event since the last search.
  };
  struct Policies {
    SignaturePolicies list{};
    int64_t revision = 0;
    uint64_t generation = 0;  // It counts the changes in this process.
  };
  struct State {
    std::shared_ptr<const Policies> policies = std::make_shared<Policies>();
    std::map<SearchKey, Search> searches;
    std::map<std::string, std::function<void()>> waiters;  // The key is the pod's UID.
  };

  std::shared_ptr<const Policies> policies() { return state_.lock()->policies; }
  uint64_t set_marker(const Json& marker);
  void wake_waiters();
  SignaturePolicies applying(const std::string& reference, const runtime::ImageInfo& image);
  Status verify(const std::string& reference, const runtime::ImageInfo& image);
  Images::Answer refuse(const Request& request, const Error& refusal);
  void search(const SearchKey& key, const std::vector<runtime::RegistryAuth>& auths);
  // With `for_all_keys`, it searches even if the image is accepted, so that the removal of a key needs no network.
  Status fetch(const std::string& reference, const std::vector<runtime::RegistryAuth>& auths,
               bool for_all_keys = false);
  Status verify_stored(const std::string& reference);
  void prefetch(uint64_t generation, Backoff backoff, int round);
  void record_refusal(const Json& pod, const std::string& message);

  const Parts parts_;
  oci::RegistriesFile registries_;
  Guarded<State> state_;
};

}  // namespace skerry::agent
