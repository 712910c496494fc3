// Images: gets the image that a container is about to start from: pull policies, pull secrets, back-off, and one pull
// at a time per image however many pods want it.
//
// "Always" (also what no tag or ":latest" means) asks the registry whether there is a newer image. If it cannot be
// reached, the image that is here serves, as a node must start after a power cut without its network; but only pods
// that could have pulled it: it came without credentials, or with a pull secret that the pod names, too.
//
// A pull that has to wait for cheap hours or a new budget has not failed: the container says what it waits for.
//
// Pulls run on a pool and tell the pod when they are done; everything else answers at once. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "node/runtime/runtime.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

// Credentials in pull secrets (kubernetes.io/dockerconfigjson and dockercfg) that fit the image's registry.
std::vector<runtime::RegistryAuth> registry_auths(const std::string& image, const Json& secret);
// The registry's host of a reference as Docker writes them: "docker.io" where none is named.
std::string registry_of(const std::string& image);
// "IfNotPresent", "Always", "Never"; the default depends on the tag.
std::string pull_policy(const Json& container);

class Images {
 public:
  struct Answer {
    enum class State { kReady, kPulling, kFailed } state = State::kPulling;
    runtime::ImageInfo image;
    std::string reason, message;  // kFailed: ErrImagePull, ImagePullBackOff, ErrImageNeverPull, InvalidImageName
    std::chrono::milliseconds retry_after{0};
    std::optional<Error> pull_error;  // ErrImagePull and ImagePullBackOff have it
  };
  // An event about one container of a pod: type, reason, message.
  using Tell = std::function<void(const std::string& type, const std::string& reason, const std::string& message)>;

  Images(runtime::Runtime& runtime, Executor& pool, const Clock& clock,
         std::function<void(const std::string& pod_uid)> changed);

  // The image for starting `container` the `attempt`-th time. Ready only once per pull with policy Always.
  Answer ensure(const Json& pod, const Json& container, uint32_t attempt, const Lookup& lookup, const Tell& tell);
  // The container has been created; its next start asks anew.
  void used(const std::string& pod_uid, const std::string& container);
  void forget_pod(const std::string& pod_uid);

 private:
  struct Want {  // one container waiting for a pull, or for back-off after one
    std::string image;
    std::set<std::string> owners;
    uint32_t attempt = 0;
    bool pulling = false, pulled = false, failed = false;
    bool told_backoff = false;
    MonoTime backoff_event_at{};  // not at each pass of the pod: every event is a write
    std::string error_reason, error;
    Error pull_error;     // if `failed`
    MonoTime retry_at{};  // The registry has asked for no pull before this.
    Tell tell;
    MonoTime asked_at{};
    std::optional<MonoTime> waits_until;  // for the uplink's allowance; `error` says why
    bool urgent = false;
  };
  // Pods with other pull secrets have pulls of their own: what one may see is not for all.
  struct Pull {
    std::string image;
    std::set<std::string> owners;  // of `auths`
    bool urgent = false;
    auto operator<=>(const Pull&) const = default;
  };
  void pull(const Pull& what, const std::vector<runtime::RegistryAuth>& auths);
  bool may_use_kept(const Pull& what);

  runtime::Runtime& runtime_;
  Executor& pool_;
  const Clock& clock_;
  std::function<void(const std::string&)> changed_;
  Mutex mutex_;                                                // guards all below
  std::map<std::pair<std::string, std::string>, Want> wants_;  // by pod uid and container
  std::set<Pull> pulling_;
  // Images on disk that the registry has refused to these owners since it last served them. An outage or a rate limit
  // does not lift a refusal.
  std::set<std::pair<std::string, std::set<std::string>>> refused_;
  struct Silence {
    MonoTime since;
    Error why;
  };
  std::map<std::string, Silence> silent_;        // registries that could not be reached the last time
  Backoffs backoff_{seconds(10), seconds(300)};  // by pod uid + image
};

}  // namespace skerry::agent
