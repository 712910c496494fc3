#include "node/images/supply.h"

#include <algorithm>

#include "lib/base/log.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/images/pull.h"
#include "node/images/signature_search.h"
#include "node/runtime/origins.h"

namespace skerry::supply {
namespace {

constexpr uint64_t kSmallestDiffed = 32 << 10;  // asking for a difference costs some 10 kB
constexpr seconds kBetweenLooksWhileClosed{1800};

}  // namespace

Supply::Supply(SupplyOptions options, const Clock& clock)
    : options_(std::move(options)),
      clock_(clock),
      pace_(options_.bytes_per_second, options_.allowance),
      memory_(Memory{options_.server_tls}) {}

void Supply::share_with(neighbours::Neighbours& neighbours, client::ObjectSource& nodes) {
  neighbours_ = &neighbours;
  nodes_ = &nodes;
  neighbours.serve("images", [this](const auto& asked, http::ResponseWriter& writer) { return answer(asked, writer); });
}

Status Supply::answer(const neighbours::Neighbours::Asked& asked, http::ResponseWriter& writer) {
  if (asked.request.body.size() > 64 << 10) return Error(Reason::kRequestEntityTooLarge, "the request is too large");
  const Json question = TRY(json::parse_json(asked.request.body));
  const Shelf shelf(*store_, asked.node, json::strings(json::find(question, "proofs")));
  if (asked.what == "signatures") {
    const Json signatures = TRY(signatures_for_peer(*store_, shelf, json::str(question, "id")));
    writer.send(200, "application/json", json::dump(signatures));
    return {};
  }
  if (asked.what == "offer") {
    Coming coming = Coming::kNo;  // first: an image that is no longer coming is on the shelf
    for (const Intent& intent : memory_.with([](Memory& memory) { return memory.intents; }))
      if (intent.id == json::str(question, "id") && shelf.proof_for(intent.keys))
        coming = std::max(coming, intent.state);
    Json offer = shelf.offer(question);
    if (coming != Coming::kNo) offer["coming"] = coming == Coming::kWanted ? "wanted" : "under way";
    return writer.send(200, "application/json", json::dump(offer)), Status();
  }
  const auto wanted = json::strings(json::find(question, "layers"));
  LayerFolders layers = shelf.layers();
  if (asked.what != "layer" || wanted.size() != 1) return Error(Reason::kNotFound, "no such layer");
  if (!layers.contains(wanted[0])) {
    const auto blob = std::make_shared<os::Fd>(TRY(shelf.open_blob(wanted[0])));
    return neighbours_->stream(writer, [blob](const neighbours::Sink& sink) -> Status {
      const runtime::ByteSource source = runtime::descriptor_source(blob->get());
      for (std::string_view piece; !(piece = TRY(source())).empty();) TRY(sink(piece));
      return {};
    });
  }
  return neighbours_->stream(writer, [layers = std::move(layers), layer = wanted[0]](const neighbours::Sink& sink) {
    return give_layer(layers, layer, sink);
  });
}

bool Supply::was_answered(const std::string& question) {
  auto memory = memory_.lock();
  std::erase_if(memory->answered, [&](const auto& one) { return one.second < clock_.mono(); });
  return memory->answered.contains(question);
}

void Supply::note_answered(const std::string& question, seconds holds) {
  memory_.lock()->answered[question] = clock_.mono() + holds;
}

Result<runtime::ImageInfo> Supply::pull(const runtime::RegistryOptions& options, const std::string& reference,
                                        const std::vector<runtime::RegistryAuth>& auths, bool urgent) {
  Pull pull(*this, urgent);
  if (const auto here = runtime::is_digest(reference) && auths.empty() ? store_->find(reference) : std::nullopt)
    return pull.mend(*here);
  if (runtime::is_url_image(reference)) return pull.run_url(options, reference);
  const auto parsed = runtime::parse_reference(reference);
  if (!parsed) return runtime::pull_image(*store_, options, reference, auths);  // says what is wrong
  pull.ref = *parsed;
  auto image = pull.run(options, auths);
  if (image)
    for (const std::string& patch : pull.patches) (void)os::remove_file(patch);
  return image;
}

Supply::Pull::~Pull() {
  if (intent) supply.memory_.lock()->intents.erase(*intent);
  if (!folder.empty()) (void)os::remove_tree(folder);
}

Result<std::string> Supply::Pull::file_for(const std::string& name) {
  if (folder.empty()) folder = TRY(store.make_temporary_directory());
  return folder + "/" + name;
}

Result<runtime::ImageInfo> Supply::Pull::run(const runtime::RegistryOptions& options,
                                             const std::vector<runtime::RegistryAuth>& auths) {
  keys.emplace_back(runtime::kOpenKey);
  owners.emplace_back();
  for (const runtime::RegistryEndpoint& endpoint : runtime::endpoints_of(options, ref))
    for (const runtime::RegistryAuth& auth : runtime::credentials_at(endpoint, auths)) {
      keys.push_back(runtime::key_of(ref, auth, endpoint.config.tls.cert_file));
      owners.push_back(auth.owner);
    }
  // What this node has under a name, only the registry replaces.
  const std::optional<runtime::ImageInfo> here = store.find(ref.str());
  if (here && !ref.digest.empty() && std::ranges::any_of(owners, [&](auto& one) { return here->owners.contains(one); }))
    if (!TRY(store.missing_layers(config_text(store, here->id).value_or("{}"))).empty())
      if (auto mended = Pull(supply, urgent).mend(*here)) return mended;
  const Status allowed = supply.pace_.may_go_on(urgent);
  if (!here && (!ref.digest.empty() || !allowed)) {
    ask_neighbours("reference", ref.str());
    if (auto image = take_offered()) return image;
  }
  if (!allowed) {
    // A few kilobytes from the registry may confirm what one neighbour says.
    const bool offered = std::ranges::any_of(offers, &Offer::has_image_for_tag);
    if (!offered || supply.was_answered(ref.str())) return allowed.error();
    supply.note_answered(ref.str(), kBetweenLooksWhileClosed);
  }
  bool resolved = false;
  const auto otherwise = [&](const auto& image, const auto& endpoint, const auto& auth) {
    resolved = true;
    return before_download(image, endpoint, auth);
  };
  const auto blob_otherwise = [&](const auto& artifact, const auto& blob) {
    resolved = true;
    return blob_from_neighbours(artifact, blob);
  };
  auto image = from_hub_or_registry(options, auths, {&supply.pace_, urgent, otherwise, blob_otherwise});
  if (image || resolved || here) return image;
  // A registry that refuses has the last word on what came from it with credentials.
  const Error& why = image.error();
  if (!why.is(Reason::kServiceUnavailable) && !why.is(Reason::kTimeout) && !why.is(Reason::kTooManyRequests))
    keys.resize(1);
  ask_neighbours("reference", ref.str());
  auto offered = take_offered();
  if (!offered && supply.neighbours_ && supply.neighbours_->search()) {
    ask_neighbours("reference", ref.str());
    offered = take_offered();
  }
  if (offered) LOG_INFO("images", "the registry did not provide " << ref.str() << ": " << why.message);
  if (!offered && !offered.error().is(Reason::kNotFound)) image.error().message += "; " + offered.error().message;
  return offered ? offered : image;
}

Result<runtime::LayerFiles> Supply::Pull::before_download(const runtime::Resolved& resolved,
                                                          const runtime::RegistryEndpoint& endpoint,
                                                          const runtime::RegistryAuth& auth) {
  runtime::LayerFiles files;
  const std::vector<size_t> missing = TRY(store.missing_layers(resolved.config));
  if (missing.empty()) return files;
  const std::vector<std::string> ids = TRY(runtime::parse_image_config(resolved.config)).diff_ids;
  // Those alone that the registry has just accepted.
  keys = {std::string(runtime::kOpenKey), runtime::key_of(ref, auth, endpoint.config.tls.cert_file)};
  const LayerFolders own = Shelf(store, supply.options_.node_name, proofs()).layers();
  std::vector<std::string> wanted;
  uint64_t bytes = 0;
  for (const size_t i : missing)
    if (!own.contains(ids[i])) {
      wanted.push_back(ids[i]);
      bytes += resolved.manifest.layers[i].size;
    }
  if (!wanted.empty()) wait_for_others(crypt::sha256_digest(resolved.config), wanted, bytes);
  // Nothing is copied for a pull that will have to wait anyway.
  if (!std::ranges::all_of(wanted, [&](const std::string& id) { return is_near(own, id); }))
    TRY(supply.pace_.may_go_on(urgent));
  const runtime::UnpackLimits limits;
  for (const size_t i : missing) {
    const uint64_t size = resolved.manifest.layers[i].size;
    auto file = fetch_near(own, ids[i], std::max(limits.small, limits.ratio * size));
    if (!file && size >= kSmallestDiffed && supply.options_.server) {
      file = fetch_difference(resolved, i, endpoint, auth);
      if (!file && runtime::waits_for_uplink(file.error())) return file.error();
      if (!file && !file.error().is(Reason::kNotFound))
        LOG_INFO("images", "no delta for layer " << ids[i] << " of " << ref.str() << ": " << file.error().message);
    }
    if (file) files[i] = *file;
  }
  return files;
}

}  // namespace skerry::supply
