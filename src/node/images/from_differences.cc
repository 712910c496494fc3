// What a pull gets from the server as differences (difference_maker.h).
#include <sys/stat.h>

#include <algorithm>

#include "lib/base/log.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/images/difference_maker.h"
#include "node/images/patch.h"
#include "node/images/pull.h"
#include "node/runtime/registry_client.h"

namespace skerry::supply {
namespace {

constexpr seconds kServerMayWork{600}, kRefusalHolds{3600}, kSilenceHolds{30};

struct Predecessor {
  std::string reference;
  LayerFolders layers;  // that the new image has not
};

// The image of the same repository that has most layers in common with the new one; of several, the last that came.
Predecessor predecessor_of(const runtime::ImageStore& store, const runtime::Reference& ref,
                           const std::vector<std::string>& new_layers) {
  Predecessor best;
  std::pair<size_t, int64_t> best_rank;
  for (runtime::ImageInfo& image : store.list()) {
    std::vector<std::string>& names = image.repo_digests;
    names.insert(names.end(), image.repo_tags.begin(), image.repo_tags.end());  // an archive may have told no digest
    const auto name = std::ranges::find_if(names, [&](const std::string& one) {
      return runtime::parse_reference(one).value_or(runtime::Reference()).name() == ref.name();
    });
    struct stat st;
    if (name == names.end() || stat((store.directory() + "/blobs/sha256/" + image.id.substr(7)).c_str(), &st) != 0)
      continue;
    LayerFolders layers = layers_to_give(store, image.id);
    std::pair<size_t, int64_t> rank(0, int64_t{st.st_mtim.tv_sec} * 1000 + st.st_mtim.tv_nsec / 1'000'000);
    for (const std::string& layer : new_layers) rank.first += layers.erase(layer);
    if (layers.empty() || (!best.layers.empty() && rank < best_rank)) continue;
    best = {*name, std::move(layers)};
    best_rank = rank;
  }
  return best;
}

}  // namespace

Result<Json> Supply::Pull::ask_server(const std::string& server, const http::ClientTls& tls, const Json& question) {
  http::ClientOptions options;
  options.tls = tls;
  http::Client client(options);
  http::ClientRequest request;
  request.method = "POST";
  request.url = server + std::string(kDifferencesPath);
  request.body = make_bytes(json::dump(question));
  request.max_body_bytes = 64 << 10;
  const MonoTime until = supply.clock_.mono() + kServerMayWork;
  Result<http::ClientResponse> answer = Error();
  supply.pace_.enter(client);
  for (milliseconds pause(200);; pause = std::min<milliseconds>(pause * 3 / 2, seconds(15))) {
    answer = client.send(request);
    supply.pace_.took(request.body->size());
    if (!answer || answer->status != 202 || supply.clock_.mono() > until || !supply.pace_.sleep(pause)) break;
  }
  supply.pace_.leave(client);
  // Most servers make none, and a node is not to spend its uplink on hearing that.
  const int status = answer ? answer->status : 0;
  if (status == 403 || status == 404 || status == 405) supply.note_answered(ref.domain, kRefusalHolds);
  if (status == 0 || status == 202) supply.note_answered(ref.domain, kSilenceHolds);
  const Json body = json::parse_json(TRY(answer).body).value_or(Json());
  if (status != 200) return internal_error("the server says: " + json::str(body, "message", std::to_string(status)));
  return body;
}

Result<std::string> Supply::Pull::fetch_difference(const runtime::Resolved& resolved, size_t layer,
                                                   const runtime::RegistryEndpoint& endpoint,
                                                   const runtime::RegistryAuth& auth) {
  const std::vector<std::string> ids = TRY(runtime::parse_image_config(resolved.config)).diff_ids;
  const Predecessor old = supply.was_answered(ref.domain) ? Predecessor() : predecessor_of(store, ref, ids);
  if (old.layers.empty()) return Error(Reason::kNotFound, "no delta can be requested for this layer");
  TRY(supply.pace_.may_go_on(urgent));
  Json question;
  question["image"] = ref.name() + "@" + crypt::sha256_digest(resolved.manifests[0]);
  question["layer"] = ids[layer];
  question["from"] = old.reference;
  for (const auto& base : old.layers) question["bases"].push_back(base.first);
  question["architecture"] = runtime::machine_architecture();
  question["host"] = endpoint.host;
  Json& credentials = question["auth"];
  credentials["username"] = auth.username;
  credentials["password"] = auth.password;
  credentials["identityToken"] = auth.identity_token;
  credentials["registryToken"] = auth.registry_token;
  const std::string server = supply.options_.server();
  const http::ClientTls tls = supply.memory_.lock()->server_tls;
  const Json answer = TRY(ask_server(server, tls, question));

  const std::string digest = json::str(answer, "digest");
  const auto size = static_cast<uint64_t>(json::integer(answer, "size"));
  const runtime::Descriptor& whole = resolved.manifest.layers[layer];
  struct stat st;
  const uint64_t begun = stat(store.partial_path(whole.digest).c_str(), &st) == 0 ? st.st_size : 0;
  if (!runtime::is_digest(digest) || size > whole.size || size + begun > whole.size)
    return internal_error("the delta is larger than the rest of the layer");
  const std::string patch = store.partial_path(digest), base = TRY(file_for("base")),
                    file = TRY(file_for(ids[layer].substr(7)));
  patches.push_back(patch);
  TRY(runtime::check_room(store.directory(), size));
  const runtime::RegistryEndpoint at_server{server + "/v1-skerry", "differences", "", "", {}};
  TRY(runtime::RegistryClient(at_server, {}, tls, &supply.pace_, urgent, /*proxy=*/"").download(digest, size, patch));
  TRY(fill_file(base, kLargestPatched, [&](const runtime::ByteSink& sink) {
    return give_layer(old.layers, json::str(answer, "base"), sink);
  }));
  const Status applied = apply_patch(base, patch, file, ids[layer]);
  (void)os::remove_file(base);
  if (!applied) (void)os::remove_file(file);
  TRY(applied);
  LOG_INFO("images",
           "layer " << ids[layer] << " was downloaded as a delta of " << size << " bytes instead of " << whole.size);
  return file;
}

}  // namespace skerry::supply
