// What a pull gets from this node's other images and from neighbours.
#include <algorithm>

#include "lib/base/clock.h"
#include "lib/base/disk_info.h"
#include "lib/base/log.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/images/patch.h"
#include "node/images/pull.h"
#include "node/runtime/origins.h"

namespace skerry::supply {
namespace {

// For how long a neighbour's word is taken that he is pulling what this node wants.
constexpr seconds kLeastPatience{30}, kMostPatience{1800};
constexpr uint64_t kSlowLink = 20'000;  // bytes a second
// A neighbour who is slower than this, after a minute, keeps nobody from the registry.
constexpr uint64_t kSlowestLan = 100'000;

// No node can give itself these labels.
bool is_source(const api::ObjectPtr& node) {
  return node && (api::find_label(node->meta().labels, "node-role.kubernetes.io/control-plane") ||
                  api::find_label(node->meta().labels, "node-role.kubernetes.io/image-source"));
}

std::optional<WallTime> joined_at(const api::ObjectPtr& node) {
  return node ? parse_rfc3339(json::str(node->json(), {"metadata", "creationTimestamp"})) : std::nullopt;
}

// The boxes of one site are put up within a day.
bool is_newcomer(const api::ObjectPtr& node, const api::ObjectPtr& own) {
  const auto theirs = joined_at(node), ours = joined_at(own);
  return !theirs || !ours || *theirs > *ours + std::chrono::days(1);
}

}  // namespace

std::vector<std::string> Supply::Pull::proofs() const {
  std::vector<std::string> all;
  for (const std::string& key : keys) all.push_back(proof_of(key, supply.options_.node_name));
  return all;
}

void Supply::Pull::ask_neighbours(const char* field, const std::string& value, const std::vector<std::string>& layers) {
  offers.clear();
  offered_by.clear();
  if (!supply.neighbours_) return;
  Json question;
  question[field] = value;
  question["layers"] = layers;
  if (wants_blobs) question["blobs"] = true;
  question["proofs"] = proofs();
  for (const auto& answer : supply.neighbours_->ask_all({"images/offer", json::dump(question), seconds(10)})) {
    offers.push_back(read_offer(answer.from.name, answer.body));
    const api::ObjectPtr node = supply.nodes_->get(answer.from.name);
    offers.back().is_source = is_source(node);
    offers.back().is_newcomer = is_newcomer(node, supply.nodes_->get(supply.options_.node_name));
    offered_by.push_back(answer.from);
  }
}

// In a roll-out all nodes of a site want the same image in the same second. Each says so before it asks, so of two
// at least one hears of the other.
void Supply::Pull::wait_for_others(const std::string& id, const std::vector<std::string>& layers, uint64_t bytes) {
  const bool may_pull = supply.pace_.may_go_on(urgent).has_value();
  if (auto memory = supply.memory_.lock(); may_pull && !intent)
    intent = memory->intents.insert(memory->intents.end(), {id, {keys.back()}});
  const MonoTime until = supply.clock_.mono() + std::min(kMostPatience, kLeastPatience + seconds(bytes / kSlowLink));
  for (milliseconds pause(100);; pause = std::min<milliseconds>(2 * pause, seconds(2))) {
    ask_neighbours("id", id, layers);
    const bool other_first =
        std::ranges::any_of(offers, [&](const Offer& offer) { return goes_first(offer, supply.options_.node_name); });
    const bool all_near = std::ranges::all_of(layers, [&](const std::string& layer) { return is_near({}, layer); });
    if (!other_first || all_near || supply.clock_.mono() > until || !supply.pace_.sleep(pause)) break;
  }
  if (auto memory = supply.memory_.lock(); intent) (*intent)->state = Coming::kUnderWay;
}

bool Supply::Pull::is_near(const LayerFolders& own, const std::string& diff_id) const {
  return own.contains(diff_id) ||
         std::ranges::any_of(offers, [&](const Offer& offer) { return offer.layers.contains(diff_id); });
}

Result<std::string> Supply::Pull::fetch_near(const LayerFolders& own, const std::string& diff_id, uint64_t bound) {
  const Error none(Reason::kServiceUnavailable, "no peer provided layer " + diff_id);
  if (!is_near(own, diff_id)) return none;
  const std::string file = TRY(file_for(diff_id.substr(7)));
  if (const auto disk = disk_info(folder))
    bound = std::min<uint64_t>(bound, disk->available / 2);  // it is unpacked, too
  if (fill_file(file, bound, [&](const runtime::ByteSink& sink) { return give_layer(own, diff_id, sink); }))
    return file;
  Json question;
  question["layers"].push_back(diff_id);
  question["proofs"] = proofs();
  for (size_t i = 0; i < offers.size(); ++i) {
    if (!offers[i].layers.contains(diff_id)) continue;
    const auto from_neighbour = [&](const runtime::ByteSink& sink) -> Status {
      const MonoTime began = supply.clock_.mono();
      uint64_t got = 0;
      const auto unless_slow = [&](std::string_view bytes) -> Status {
        if (supply.clock_.mono() - began > seconds(60 + (got += bytes.size()) / kSlowestLan))
          return Error(Reason::kTimeout, "it is too slow");
        return sink(bytes);
      };
      TRY(supply.neighbours_->ask(offered_by[i], {"images/layer", json::dump(question)}, unless_slow));
      return {};
    };
    auto digest = fill_file(file, bound, from_neighbour);
    for (int turn = 0; turn < 60 && !digest && digest.error().code == 429 && supply.pace_.sleep(seconds(1)); ++turn)
      digest = fill_file(file, bound, from_neighbour);
    if (digest && *digest == diff_id) {
      LOG_INFO("images", "layer " << diff_id << " came from peer " << offers[i].node);
      return file;
    }
    LOG_WARN("images", "layer " << diff_id << " could not be fetched from peer " << offers[i].node << ": "
                                << (digest ? "it has the digest " + *digest : digest.error().message));
  }
  (void)os::remove_file(file);
  return none;
}

Result<runtime::ImageInfo> Supply::Pull::add_from_near(runtime::ImageStore::NewImage image) {
  const std::vector<std::string> ids = TRY(runtime::parse_image_config(image.config)).diff_ids;
  const LayerFolders own = Shelf(store, supply.options_.node_name, proofs()).layers();
  runtime::LayerFiles files;
  for (const size_t i : TRY(store.missing_layers(image.config))) files[i] = TRY(fetch_near(own, ids[i], UINT64_MAX));
  image.open_layer = [&](size_t i) -> Result<runtime::ByteSource> {
    if (!files.contains(i)) return Error(Reason::kServiceUnavailable, "a layer was removed during the pull");
    return runtime::file_source(files[i]);
  };
  return store.add(image);
}

Result<runtime::ImageInfo> Supply::Pull::take_offered() {
  const Offer& offer = offers[TRY(believed_offer(ref, offers))];
  if (offer.proof >= keys.size()) return Error(Reason::kInvalid, "peer " + offer.node + " sent an invalid response");
  if (!offer.blobs.empty()) return take_offered_artifact(offer);
  runtime::ImageStore::NewImage image;
  image.config = offer.config;
  image.owner = owners[offer.proof];
  if (ref.digest.empty()) image.tags.push_back(ref.tagged());
  if (!offer.digest.empty()) image.digests.push_back(ref.name() + "@" + offer.digest);
  runtime::ImageInfo info = TRY(add_from_near(std::move(image)));
  runtime::note_origin(store, info.id, keys[offer.proof], offer.manifests);
  LOG_INFO("images", ref.str() << " is what peer " << offer.node << " has under that name: " << info.id);
  return info;
}

Result<runtime::ImageInfo> Supply::Pull::mend(const runtime::ImageInfo& here) {
  keys = runtime::keys_of(store, here.id);
  keys.emplace_back(runtime::kOpenKey);
  runtime::ImageStore::NewImage image;
  image.config = TRY(config_text(store, here.id));
  image.size_bytes = here.size_bytes;
  if (!here.owners.empty()) image.owner = *here.owners.begin();  // it gets no new one
  const std::vector<std::string> ids = TRY(runtime::parse_image_config(image.config)).diff_ids;
  ask_neighbours("id", here.id, ids);
  if (offers.empty() && supply.neighbours_ && supply.neighbours_->search()) ask_neighbours("id", here.id, ids);
  return add_from_near(std::move(image));
}

}  // namespace skerry::supply
