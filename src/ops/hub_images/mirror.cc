#include "ops/hub_images/mirror.h"

#include <algorithm>

#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"
#include "node/runtime/pull.h"

namespace skerry::hub_images {
namespace {

constexpr char kPinsMap[] = "hub-images", kUpkeepKey[] = "upkeep";
constexpr size_t kMostPins = 4000;  // They are one ConfigMap.
// The images of a commit that the hub is still taking are not among those of keep_only().
constexpr seconds kNewPinLifetime{6 * 3600};
constexpr seconds kRepairRetry{60}, kSignatureUpdateInterval{60};

}  // namespace

Status MirrorSettings::check() const {
  for (const std::string& prefix : prefixes) {
    const auto parsed = runtime::parse_reference(prefix + "/a/b");
    if (prefix != "*" && (!parsed || parsed->name() != prefix + "/a/b"))
      return Error(Reason::kBadRequest,
                   "hub-images: each value must be *, a registry, or a registry with a path, such as "
                   "registry.example.com/shop, not " +
                       in_quotes(prefix));
  }
  for (const std::string& architecture : architectures)
    if (architecture != "amd64" && architecture != "arm64" && architecture != "arm")
      return Error(Reason::kBadRequest,
                   "hub-image-architectures: each value must be amd64, arm64 or arm, not " + in_quotes(architecture));
  return {};
}

bool MirrorSettings::covers(const runtime::Reference& reference) const {
  const std::string name = reference.name() + "/";
  return std::ranges::any_of(prefixes, [&](const std::string& prefix) {
    // No registry has the images that are built into Skerry.
    return prefix == "*" ? reference.domain != "skerry.local" : name.starts_with(prefix + "/");
  });
}

Mirror::Mirror(client::AddOnContext& context, MirrorSettings settings)
    : context_(context),
      settings_(std::move(settings)),
      registries_(settings_.registries_file, settings_.registries),
      blobs_(context.server_dir + "/hub/images", settings_.architectures),
      upkeep_("hub-images", *this, context.executor) {}

void Mirror::start() {
  upkeep_.enqueue(kUpkeepKey);
  upkeep_.start();
}

void Mirror::stop() {
  cancel();
  upkeep_.stop();
}

void Mirror::cancel() {
  is_cancelled_ = true;
  pace_.stop();
}

Result<api::ImagePins> Mirror::pin(const std::set<std::string>& references) {
  api::ImagePins pins;
  for (const std::string& image : references) {
    const auto reference = runtime::parse_reference(image);
    if (!reference || !settings_.covers(*reference)) continue;
    const std::optional<std::string> known = known_digest(reference->str());
    const Result<std::string> digest = known ? Result<std::string>(*known) : add(reference->str(), *reference);
    if (!digest)
      return Error(Reason::kServiceUnavailable, "cannot fetch the image " + image + ": " + digest.error().message);
    pins[image] = *digest;
  }
  return pins;
}

std::optional<std::string> Mirror::known_digest(const std::string& image) {
  auto state = state_.lock();
  state->asked[image] = context_.clock.mono();
  if (!state->pins || !state->pins->contains(image)) return std::nullopt;
  return state->pins->at(image);
}

Result<std::string> Mirror::add(const std::string& image, const runtime::Reference& reference) {
  const MutexLock lock(changing_);
  api::ImagePins pins = TRY(load_pins());
  if (pins.contains(image)) return pins.at(image);
  if (pins.size() >= kMostPins)
    return Error(Reason::kRequestEntityTooLarge, "a hub keeps at most " + std::to_string(kMostPins) + " images");
  const std::string digest = TRY(download(reference));
  pins[image] = digest;
  TRY(save_pins(pins));
  state_.lock()->pins = std::move(pins);
  LOG_INFO("hub", "the image " << image << " is pinned to " << digest);
  return digest;
}

Result<api::ImagePins> Mirror::load_pins() {
  if (auto state = state_.lock(); state->pins) return *state->pins;
  const Json map = TRY(fleet::read_or_new(context_.client, api::kConfigMaps, kPinsMap));
  return state_.lock()->pins.emplace(api::stored_image_pins(map, api::kCurrentPins));
}

Status Mirror::save_pins(const api::ImagePins& pins) {
  Json map = TRY(fleet::read_or_new(context_.client, api::kConfigMaps, kPinsMap));
  api::store_image_pins(map, api::kCurrentPins, pins);
  return fleet::write_back(context_.client, api::kConfigMaps, map);
}

Result<std::string> Mirror::download(const runtime::Reference& reference) {
  const auto options = TRY(registries_.current());
  std::vector<std::string> failures;
  for (const oci::RegistryEndpoint& endpoint : runtime::endpoints_of(*options, reference)) {
    if (is_cancelled_) return Error(Reason::kServiceUnavailable, "the hub is stopping");
    http::ClientTls tls = TRY(oci::load_tls(endpoint.config.tls));
    runtime::RegistryClient registry(endpoint, runtime::credentials_at(endpoint, {}).front(), std::move(tls), &pace_);
    Result<std::string> digest = blobs_.add(registry, reference.selector());
    if (digest) return digest;
    failures.push_back(endpoint.host + ": " + digest.error().message);
  }
  return Error(Reason::kServiceUnavailable, join(failures, "; "));
}

Result<std::string> Mirror::signatures(const std::string& digest) {
  std::optional<Status> updated;
  {
    auto state = state_.lock();
    auto& updates = state->signature_updates;
    std::erase_if(updates,
                  [&](const auto& one) { return context_.clock.mono() - one.second.first > kSignatureUpdateInterval; });
    if (updates.contains(digest)) updated = updates.at(digest).second;
  }
  if (!updated) {
    updated = update_signatures(digest);
    if (!*updated) LOG_WARN("hub", "cannot fetch the signatures of " << digest << ": " << updated->error().message);
    state_.lock()->signature_updates[digest] = {context_.clock.mono(), *updated};
  }
  if (auto stored = blobs_.signatures(digest)) return stored;
  TRY(*updated);
  return std::string("[]");
}

Status Mirror::update_signatures(const std::string& digest) {
  const auto options = TRY(registries_.current());
  const api::ImagePins pins = state_.lock()->pins.value_or(api::ImagePins());
  Status outcome = Error(Reason::kNotFound, "no image is pinned to it"), updated = outcome;
  for (const auto& [image, pinned] : pins) {
    if (pinned != digest) continue;
    const runtime::Reference reference = TRY(runtime::parse_reference(image));
    for (const oci::RegistryEndpoint& endpoint : runtime::endpoints_of(*options, reference)) {
      if (is_cancelled_) return Error(Reason::kServiceUnavailable, "the hub is stopping");
      http::ClientTls tls = TRY(oci::load_tls(endpoint.config.tls));
      runtime::RegistryClient registry(endpoint, runtime::credentials_at(endpoint, {}).front(), std::move(tls), &pace_);
      // A mirror may have only some of them, and the hub does not know which keys a site trusts.
      if (endpoint.is_plain_fallback && updated) continue;
      updated = blobs_.update_signatures(registry, digest);
      if (!outcome) outcome = updated;
    }
  }
  return outcome;
}

void Mirror::keep_only(std::set<std::string> digests) {
  state_.lock()->kept = std::move(digests);
  upkeep_.enqueue(kUpkeepKey);
}

Result<client::Outcome> Mirror::reconcile(const client::Key& /*key*/) {
  client::Outcome outcome;
  for (const auto step : {&Mirror::verify, &Mirror::remove_unused, &Mirror::repair}) {
    const Status done = (this->*step)();
    if (done || is_cancelled_) continue;
    LOG_WARN("hub", "cannot maintain the stored images: " << done.error().message);
    outcome.requeue_after = kRepairRetry;
  }
  return outcome;
}

// Once after a start. It takes no lock, so that commits need not wait while all files are read.
Status Mirror::verify() {
  if (std::exchange(is_verified_, true)) return {};
  for (const std::string& digest : blobs_.digests())
    if (!is_cancelled_) TRY(blobs_.remove_if_damaged(digest));
  return {};
}

Status Mirror::remove_unused() {
  const MutexLock lock(changing_);
  api::ImagePins pins = TRY(load_pins());
  const size_t before = pins.size();
  {
    auto state = state_.lock();
    if (!state->kept) return {};
    const MonoTime now = context_.clock.mono();
    std::erase_if(state->asked, [&](const auto& asked) { return now - asked.second > kNewPinLifetime; });
    std::erase_if(
        pins, [&](const auto& pin) { return !state->kept->contains(pin.second) && !state->asked.contains(pin.first); });
    state->kept.reset();
    state->pins = pins;
  }
  if (pins.size() != before) TRY(save_pins(pins));
  std::set<std::string> images;
  for (const auto& [image, digest] : pins) images.insert(digest);
  return blobs_.keep_only(images);
}

// A complete image causes no request.
Status Mirror::repair() {
  const api::ImagePins pins = state_.lock()->pins.value_or(api::ImagePins());
  Status last;
  for (const auto& [image, digest] : pins) {
    runtime::Reference reference = TRY(runtime::parse_reference(image));
    reference.digest = digest;
    const MutexLock lock(changing_);
    if (const auto added = download(reference); !added) last = internal_error(image + ": " + added.error().message);
  }
  return last;
}

}  // namespace skerry::hub_images
