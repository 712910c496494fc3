#include "node/images/images.h"

#include <algorithm>
#include <utility>

#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/oci/credentials.h"
#include "lib/oci/repository.h"
#include "node/runtime/pace.h"
#include "node/runtime/reference.h"
#include "node/runtime/url_image.h"
#include "node/sync/urgent.h"

namespace skerry::agent {
namespace {

constexpr auto kBackoffEventPeriod = seconds(10);
constexpr auto kTimeToLook = seconds(15);  // a pull that asks again does not change the status for so long
constexpr auto kSilence = seconds(30);     // not every container of a node that starts waits for the same time-out

bool is_rate_limited(const Error& e) { return e.is(Reason::kTooManyRequests) && !runtime::waits_for_uplink(e); }

std::string took(std::chrono::nanoseconds d) { return format_duration(std::chrono::floor<milliseconds>(d)); }

}  // namespace

std::string registry_of(const std::string& image) {
  auto slash = image.find('/');
  if (slash == std::string::npos) return "docker.io";
  std::string first = image.substr(0, slash);
  if (first.find('.') == std::string::npos && first.find(':') == std::string::npos && first != "localhost")
    return "docker.io";
  return oci::registry_of_key(first);
}

std::vector<runtime::RegistryAuth> registry_auths(const std::string& image, const Json& secret) {
  std::vector<runtime::RegistryAuth> out;
  const auto data = [&](const char* key) { return base64_decode(json::str(secret, {"data", key})).value_or(""); };
  for (const oci::Credentials& found :
       oci::credentials_in_docker_config(data(".dockerconfigjson"), data(".dockercfg"), registry_of(image)))
    out.push_back({found.username, found.password, found.identity_token, found.registry_token});
  return out;
}

std::string pull_policy(const Json& container) {
  const std::string image = json::str(container, "image"), given = json::str(container, "imagePullPolicy");
  if (runtime::is_url_image(image) && given != "Never") return "IfNotPresent";  // Its checksum fixes the content.
  if (!given.empty()) return given;
  if (image.find('@') != std::string::npos) return "IfNotPresent";
  auto colon = image.rfind(':'), slash = image.rfind('/');
  bool tagged = colon != std::string::npos && (slash == std::string::npos || colon > slash);
  return !tagged || image.substr(colon) == ":latest" ? "Always" : "IfNotPresent";
}

Images::Images(runtime::Runtime& runtime, Executor& pool, const Clock& clock,
               std::function<void(const std::string&)> changed)
    : runtime_(runtime), pool_(pool), clock_(clock), changed_(std::move(changed)) {}

Images::Answer Images::ensure(const Json& pod, const Json& container, uint32_t attempt, const Lookup& lookup,
                              const Tell& tell) {
  const std::string uid = json::str(pod, {"metadata", "uid"}), name = json::str(container, "name");
  const std::string image = json::str(container, "image"), policy = pull_policy(container);
  const std::string shown = runtime::image_to_show(image);
  const MonoTime now = clock_.mono();
  Answer answer;
  auto failed = [&](std::string reason, std::string message, std::chrono::milliseconds retry) {
    answer.state = Answer::State::kFailed;
    answer.reason = std::move(reason);
    answer.message = std::move(message);
    answer.retry_after = retry;
    return answer;
  };
  const Status parsed = runtime::check_image_name(image);
  auto present = parsed ? runtime_.find_image(image) : Result<std::optional<runtime::ImageInfo>>(parsed.error());
  std::unique_lock l(mutex_);
  Want& want = wants_[{uid, name}];
  const bool fresh = want.image != image || want.attempt != attempt;
  if (fresh) {
    std::string last_error = want.image == image ? want.error : "";
    want = Want{};
    want.image = image;
    want.attempt = attempt;
    want.error = last_error;
  }
  if (!present && (present.error().is(Reason::kBadRequest) || present.error().is(Reason::kInvalid))) {
    std::string message = "Failed to apply default image tag \"" + shown + "\": couldn't parse image name \"" + shown +
                          "\": " + present.error().message;
    if (runtime::is_url_image(image)) message = "Invalid image URL \"" + shown + "\": " + present.error().message;
    if (fresh) {
      tell("Warning", "InspectFailed", message);
      tell("Warning", "Failed", "Error: InvalidImageName");
    }
    return failed("InvalidImageName", message, seconds(10));
  }
  const bool there = present && present->has_value();
  const auto waits = [&] {
    const auto left = std::chrono::ceil<milliseconds>(*want.waits_until - now);
    return failed(want.error_reason, want.error, left);
  };
  if (want.pulling) return want.waits_until && now < *want.waits_until ? waits() : answer;  // kPulling
  if (there && (want.pulled || policy != "Always")) {
    if (!want.pulled && fresh)
      tell("Normal", "Pulled",
           "Container image \"" + shown + "\" already present on machine and can be accessed by the pod");
    want.pulled = true;
    answer.state = Answer::State::kReady;
    answer.image = **present;
    return answer;
  }
  if (policy == "Never") {
    std::string message = "Container image \"" + shown + "\" is not present with pull policy of Never";
    if (fresh) {
      tell("Warning", "ErrImageNeverPull", message);
      tell("Warning", "Failed", "Error: ErrImageNeverPull");
    }
    return failed("ErrImageNeverPull", message, seconds(10));
  }
  if (want.waits_until && now < *want.waits_until && want.urgent == is_urgent(pod)) return waits();
  const std::string backoff_key = uid + "/" + image;
  const milliseconds left =
      std::max(backoff_.left(backoff_key, now), std::chrono::ceil<milliseconds>(want.retry_at - now));
  if (want.failed && left.count() > 0) {
    answer.pull_error = want.pull_error;
    // The failure itself is told once, with its own reason; after that the pod waits.
    if (!want.told_backoff) {
      want.told_backoff = true;
      return failed(want.error_reason, want.error, std::min(left, milliseconds(1500)));
    }
    if (want.backoff_event_at == MonoTime{} || now - want.backoff_event_at >= kBackoffEventPeriod) {
      want.backoff_event_at = now;
      tell("Normal", "BackOff", "Back-off pulling image \"" + shown + "\"");
      tell("Warning", "Failed", "Error: ImagePullBackOff");
    }
    return failed("ImagePullBackOff",
                  "Back-off pulling image \"" + shown + "\": " + want.error_reason + ": " + want.error, left);
  }
  std::vector<runtime::RegistryAuth> auths;
  want.owners.clear();
  for (auto& ref : json::array_or_empty(json::find(pod, {"spec", "imagePullSecrets"}))) {
    const std::string secret = json::str(ref, "name");
    if (secret.empty()) continue;
    auto object = lookup({api::kSecrets, json::str(pod, {"metadata", "namespace"}), secret});
    if (!object && object.error().is(Reason::kServiceUnavailable)) return answer;  // its arrival wakes the pod
    if (object)
      for (auto& a : registry_auths(image, (*object)->json())) {
        a.owner = (*object)->key();
        want.owners.insert(a.owner);
        auths.push_back(std::move(a));
      }
    else
      tell(
          "Warning", "FailedToRetrieveImagePullSecret",
          "Unable to retrieve some image pull secrets (" + secret + "); attempting to pull the image may not succeed.");
  }
  want.pulling = true;
  want.tell = tell;
  want.asked_at = now;
  want.urgent = is_urgent(pod);
  if (want.waits_until) {
    want.waits_until = now + kTimeToLook;
    waits();
  } else {
    tell("Normal", "Pulling", "Pulling image \"" + shown + "\"");
  }
  if (Pull what{image, want.owners, want.urgent}; pulling_.insert(what).second) {
    l.unlock();
    pool_.post([this, what, auths = std::move(auths)] { pull(what, auths); });
  }
  return answer;
}

bool Images::may_use_kept(const Pull& what) {
  auto kept = runtime_.find_image(what.image);
  if (!kept || !*kept) return false;
  if (std::lock_guard l(mutex_); refused_.contains({what.image, what.owners})) return false;
  const auto& owners = (*kept)->owners;
  return owners.contains("") ||
         std::any_of(what.owners.begin(), what.owners.end(), [&](auto& owner) { return owners.contains(owner); });
}

void Images::pull(const Pull& what, const std::vector<runtime::RegistryAuth>& auths) {
  const std::string& image = what.image;
  const std::string shown = runtime::image_to_show(image);
  const MonoTime began = clock_.mono();
  Result<runtime::ImageInfo> result = Error();
  bool ask = true;
  if (may_use_kept(what)) {
    std::lock_guard l(mutex_);
    if (auto it = silent_.find(registry_of(image)); it != silent_.end() && began - it->second.since < kSilence) {
      result = it->second.why;
      ask = false;
    }
  }
  if (ask) result = what.urgent ? runtime_.pull_image(image, auths) : runtime_.pull_image_if_allowed(image, auths);
  const bool waits = !result && runtime::waits_for_uplink(result.error());
  const bool away = !result && oci::is_unavailable(result.error()),
             limited = !result && is_rate_limited(result.error());
  const bool kept = (away || limited || waits) && may_use_kept(what);
  const bool refused = !result && oci::is_refusal(result.error());
  const bool revoked = refused && may_use_kept(what);
  const MonoTime now = clock_.mono();
  std::vector<std::string> woken;
  {
    std::lock_guard l(mutex_);
    pulling_.erase(what);
    if (revoked) refused_.insert({image, what.owners});
    else if (result) refused_.erase({image, what.owners});
    if (!away) silent_.erase(registry_of(image));
    else if (ask) silent_[registry_of(image)] = {now, result.error()};
    for (auto& [id, want] : wants_) {
      if (!want.pulling || want.image != image || want.owners != what.owners || want.urgent != what.urgent) continue;
      const bool waited = std::exchange(want.waits_until, std::nullopt).has_value();
      want.pulling = false;
      woken.push_back(id.first);
      const std::string backoff_key = id.first + "/" + image;
      if (result || kept) {
        want.pulled = true;
        want.failed = false;
        want.error.clear();
        backoff_.reset(backoff_key);
      }
      if (result) {
        want.tell("Normal", "Pulled",
                  "Successfully pulled image \"" + shown + "\" in " + took(now - began) + " (" +
                      took(now - want.asked_at) +
                      " including waiting). Image size: " + std::to_string(result->size_bytes) + " bytes.");
      } else if (kept) {
        want.tell("Warning", "RegistryUnreachable",
                  "Container image \"" + shown +
                      "\" is the one already present on machine, there may be a newer one: " + result.error().message);
      } else if (waits) {
        want.waits_until = now + seconds(result.error().retry_after_s);
        want.error_reason = result.error().details->kind;
        want.error = result.error().message;
        want.failed = false;
        if (!waited) want.tell("Normal", want.error_reason, "Image \"" + shown + "\": " + want.error);
      } else {
        const bool bad_name = !runtime::check_image_name(image);
        want.error_reason = bad_name ? "InvalidImageName" : "ErrImagePull";
        want.error = result.error().message;
        want.pull_error = result.error();
        want.failed = true;
        want.told_backoff = false;
        backoff_.next(backoff_key, now);
        constexpr seconds kLongestWait{300};  // A mirror or a peer may have the image by then.
        want.retry_at = now + std::min(seconds(result.error().retry_after_s), kLongestWait);
        want.tell("Warning", "Failed", "Failed to pull image \"" + shown + "\": " + want.error);
        want.tell("Warning", "Failed", "Error: " + want.error_reason);
      }
      want.tell = nullptr;
    }
  }
  for (auto& uid : woken) changed_(uid);
}

void Images::used(const std::string& pod_uid, const std::string& container) {
  std::lock_guard l(mutex_);
  wants_.erase({pod_uid, container});
}

void Images::forget_pod(const std::string& pod_uid) {
  std::lock_guard l(mutex_);
  std::erase_if(wants_, [&](auto& w) { return w.first.first == pod_uid; });
}

}  // namespace skerry::agent
