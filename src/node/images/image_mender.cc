#include "node/images/image_mender.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "lib/base/log.h"
#include "node/images/image_volumes.h"
#include "node/images/images.h"
#include "node/runtime/reference.h"

namespace skerry::agent {
namespace {

constexpr auto kPodsStartFirst = seconds(2);  // after a boot they need the disk more
constexpr int kTellDamageEvery = 8;           // tries; events are forgotten after an hour

// Not those that were told to stop.
bool may_be_from_damage(const runtime::ContainerInfo& c) {
  return c.state == runtime::ContainerState::kExited && c.exit_code != 0 && c.exit_code != 137 && c.exit_code != 143 &&
         c.reason != "Unknown";
}

}  // namespace

void ImageMender::saw(const std::vector<runtime::ContainerInfo>& containers) {
  for (const runtime::ContainerInfo& c : containers) {
    if (c.state != runtime::ContainerState::kRunning && !may_be_from_damage(c)) continue;
    note(c.config.image_ref, false);
    bool failed = false;
    if (may_be_from_damage(c)) {
      std::lock_guard l(mutex_);
      WallTime& last = images_[c.config.image_ref].last_failure;
      // A clock that was set back must not hide failures for long.
      failed = c.finished_at > last || last > parts_.pulls.clock().now();
      if (failed) last = std::min(c.finished_at, parts_.pulls.clock().now());
    }
    if (failed) note(c.config.image_ref, true);
    for (const runtime::Mount& mount : c.config.mounts)
      if (!mount.image.empty())
        if (const auto image = parts_.runtime.find_image(mount.image); image && *image) note((*image)->id, failed);
  }
}

void ImageMender::note(const std::string& image_id, bool failed) {
  const MonoTime now = parts_.pulls.clock().mono();
  std::lock_guard l(mutex_);
  const auto [entry, first] = images_.try_emplace(image_id);
  Watched& image = entry->second;
  if (failed && image.damage.empty() && !image.again) {
    if (now - image.calm_until > std::chrono::hours(24)) image.suspicions.reset();
    image.again = true;
    image.due = std::max({now, image.calm_until, image.due.value_or(now)});
    image.calm_until = *image.due + image.suspicions.next();
  } else if (first) {
    image.due = now + kPodsStartFirst;
  } else {
    return;
  }
  plan_locked();
}

bool ImageMender::is_outdated(const std::string& container_id) const {
  std::lock_guard l(mutex_);
  return outdated_.contains(container_id);
}

void ImageMender::plan_locked() {
  std::optional<MonoTime> next;
  for (const auto& [id, image] : images_)
    if (image.due && (!next || *image.due < *next)) next = image.due;
  if (looking_ || !next || stopped_) return;
  if (timer_) parts_.pulls.cancel(timer_);
  const auto wait = std::chrono::ceil<milliseconds>(*next - parts_.pulls.clock().mono());
  timer_ = parts_.pulls.post_after(std::max(wait, milliseconds(0)), [this] { look(); });
}

void ImageMender::look() {
  std::unique_lock l(mutex_);
  if (looking_) return;
  const MonoTime now = parts_.pulls.clock().mono();
  const auto next = std::ranges::find_if(images_, [&](auto& e) { return e.second.due && *e.second.due <= now; });
  if (next == images_.end()) return plan_locked();
  looking_ = true;
  const std::string id = next->first;
  next->second.due.reset();
  Watched image = next->second;
  next->second.again = false;
  const bool is_last = std::ranges::none_of(images_, [&](auto& e) { return e.second.due && *e.second.due <= now; });
  l.unlock();

  mend(id, image);
  if (is_last) forget_removed_images();
  std::set<std::string> outdated = parts_.runtime.containers_of_replaced_layers();

  l.lock();
  looking_ = false;
  Watched& kept = images_[id];  // a failure may have been noted meanwhile
  kept.damage = image.damage;
  kept.fetches = image.fetches;
  if (image.due) kept.due = image.due;
  const bool news = !std::ranges::includes(outdated_, outdated);
  outdated_ = std::move(outdated);
  plan_locked();
  l.unlock();
  if (news) parts_.wake_pods();
}

void ImageMender::forget_removed_images() {
  std::unique_lock l(mutex_);
  std::vector<std::string> ids;
  for (const auto& [id, image] : images_) ids.push_back(id);
  l.unlock();
  std::erase_if(ids, [&](const std::string& id) {
    const auto found = parts_.runtime.find_image(id);
    return !found || found->has_value();
  });
  l.lock();
  std::erase_if(images_,
                [&](const auto& one) { return !one.second.due && std::ranges::binary_search(ids, one.first); });
}

void ImageMender::mend(const std::string& id, Watched& image) {
  const auto find_damage = [&](bool again) {
    return parts_.runtime.find_image_damage(id, again, [this] { return stopped_.load(); });
  };
  if (image.damage.empty()) {
    auto found = find_damage(image.again);
    if (!found && !found.error().is(Reason::kNotFound) && !stopped_)
      LOG_WARN("images", "image " << id << " could not be checked: " << found.error().message);
    if (!found || found->empty()) return;
    image.damage = std::move(*found);
    LOG_ERROR("images", "image " << id << " is damaged: " << image.damage);
  }
  const auto info = parts_.runtime.find_image(id);
  const std::vector<Json> users = users_of(id);
  if (!info || !*info) return image.damage.clear();
  const std::string name = (*info)->repo_tags.empty() ? id : (*info)->repo_tags.front();
  const std::string what = "Image \"" + name + "\" on this node's disk ";

  Status fetched = fetch(**info, users);
  // Somebody may have imported it, or another image with that layer. It is not read at each try for that.
  const bool tells = image.fetches.failures() % kTellDamageEvery == 0;
  if (fetched || (tells && image.fetches.failures() > 0) || !parts_.runtime.containers_of_replaced_layers().empty()) {
    const auto left = find_damage(false);
    if (left && left->empty()) fetched = {};
    else if (fetched) fetched = left ? internal_error("it is damaged again: " + *left) : left.error();
  }
  if (fetched) {
    LOG_INFO("images", "image " << name << " is repaired");
    for (const Json& pod : users)
      parts_.tell(pod, "Normal", "ImageMended", what + "was damaged (" + image.damage + ") and has been replaced");
    image.damage.clear();
    image.fetches.reset();
    return;
  }
  if (tells) {
    const std::string message = what + "is damaged (" + image.damage +
                                ") and stays in use, as it cannot be fetched again yet: " + fetched.error().message;
    LOG_WARN("images", message);
    for (const Json& pod : users) parts_.tell(pod, "Warning", "ImageDamaged", message);
  }
  image.due = parts_.pulls.clock().mono() + image.fetches.next();
}

// Never by a tag: that may lead to another image by now, and an imported one's to a stranger's.
Status ImageMender::fetch(const runtime::ImageInfo& image, const std::vector<Json>& users) {
  for (const std::string& archive : parts_.archives_with(image.id))
    if (parts_.runtime.import_images(archive)) return {};
  Error last;
  std::vector<std::string> references = image.repo_digests.empty() ? std::vector{image.id} : image.repo_digests;
  // The store keeps a URL without its credentials, which only the pods have.
  for (const Json& pod : users)
    for (const Json& user : image_users(pod)) {
      const std::string url = json::str(user, "image");
      if (!runtime::is_url_image(url) || std::ranges::count(references, url) > 0) continue;
      if (const auto named = parts_.runtime.find_image(url); named && *named && (*named)->id == image.id)
        references.insert(references.begin(), url);
    }
  for (const std::string& reference : references) {
    std::vector<runtime::RegistryAuth> auths;
    std::set<std::string> secrets;
    for (const Json& pod : users)
      for (const Json& named : json::list_of(json::find(pod, "spec"), "imagePullSecrets")) {
        const auto secret =
            parts_.lookup({api::kSecrets, json::str(pod, {"metadata", "namespace"}), json::str(named, "name")});
        if (!secret || !secrets.insert((*secret)->key()).second) continue;
        for (runtime::RegistryAuth& auth : registry_auths(reference, (*secret)->json())) {
          auth.owner = (*secret)->key();
          auths.push_back(std::move(auth));
        }
      }
    const auto pulled = parts_.runtime.pull_image(reference, auths);
    if (pulled) return {};
    last = pulled.error();
  }
  return last;
}

std::vector<Json> ImageMender::users_of(const std::string& id) const {
  std::vector<Json> users = parts_.pods();
  std::erase_if(users, [&](const Json& pod) {
    for (const auto& c : parts_.runtime.pod_containers(json::str(pod, {"metadata", "uid"})))
      if (c.config.image_ref == id) return false;
    for (const Json& user : api::is_pod_terminal(pod) ? std::vector<Json>() : image_users(pod))
      if (const auto image = parts_.runtime.find_image(json::str(user, "image")); image && *image && (*image)->id == id)
        return false;
    return true;
  });
  return users;
}

}  // namespace skerry::agent
