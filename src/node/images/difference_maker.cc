#include "node/images/difference_maker.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/images/patch.h"
#include "node/runtime/registry_client.h"

namespace skerry::supply {
namespace {

constexpr size_t kLargestRequest = 64 << 10, kMostJobs = 1000, kMostJobsOfNode = 4, kPiece = 1 << 20;
constexpr auto kAnswerHolds = seconds(60);

Error no_difference(const std::string& why) { return Error(Reason::kInvalid, why); }

}  // namespace

size_t choose_base(const std::vector<runtime::Descriptor>& old_layers, const std::vector<size_t>& bases,
                   const std::vector<runtime::Descriptor>& new_layers, size_t wanted) {
  if (old_layers.size() == new_layers.size() && std::ranges::count(bases, wanted) > 0) return wanted;
  const uint64_t size = new_layers[wanted].size;
  return *std::ranges::min_element(
      bases, {}, [&](size_t i) { return std::max(size, old_layers[i].size) - std::min(size, old_layers[i].size); });
}

DifferenceMaker::DifferenceMaker(Options options, const Clock& clock)
    : options_(std::move(options)),
      work_(options_.directory + "/work"),
      registries_(options_.registries_file, options_.base),
      worker_(1, clock, "differences") {
  (void)os::remove_tree(work_);
}

DifferenceMaker::~DifferenceMaker() {
  pace_.stop();
  worker_.stop();
}

Status DifferenceMaker::serve(const std::string& node, const http::Request& request, http::ResponseWriter& writer) {
  if (request.method != "POST") return send_piece(request.path.substr(request.path.rfind('/') + 1), request, writer);
  if (request.body.size() > kLargestRequest) return no_difference("the request is too large");
  Json asked = TRY(json::parse_json(request.body));
  const runtime::Reference image = TRY(runtime::parse_reference(json::str(asked, "image")));
  if (std::ranges::count(options_.registries, image.domain) == 0)
    return Error(Reason::kForbidden, "the setting image-deltas does not name " + image.domain);
  const std::string id = crypt::sha256_digest(request.body);
  auto jobs = jobs_.lock();
  const MonoTime now = worker_.clock().mono();
  std::erase_if(*jobs, [&](const auto& job) { return job.second.outcome && now - job.second.ended > kAnswerHolds; });
  const auto known = jobs->find(id);
  if (known != jobs->end() && known->second.outcome)
    return writer.send(200, "application/json", json::dump(TRY(*known->second.outcome))), Status();
  if (known == jobs->end()) {
    const auto open =
        std::ranges::count_if(*jobs, [&](auto& job) { return job.second.node == node && !job.second.outcome; });
    if (jobs->size() >= kMostJobs || static_cast<size_t>(open) >= kMostJobsOfNode) return http::too_many_requests();
    jobs->emplace(id, Job{node});
    worker_.post([this, id, asked = std::move(asked)] {
      (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), 19);
      Result<Json> outcome = work(asked);
      (void)os::remove_tree(work_);
      auto all = jobs_.lock();
      (*all)[id].outcome = std::move(outcome);
      (*all)[id].ended = worker_.clock().mono();
    });
  }
  return writer.send(202, "application/json", std::string("{}")), Status();
}

// A difference lies in "<hash of repository, base and layer>=<of itself>"; it is empty where none is worth it.
std::string DifferenceMaker::cached(std::string_view part_of_name) const {
  if (const auto names = os::list_directory(options_.directory))
    for (const std::string& name : *names)
      if (name.find(part_of_name) != name.npos) return options_.directory + "/" + name;
  return "";
}

Status DifferenceMaker::send_piece(const std::string& digest, const http::Request& request,
                                   http::ResponseWriter& writer) {
  const os::Fd fd(runtime::is_digest(digest) ? open(cached("=" + digest.substr(7)).c_str(), O_RDONLY | O_CLOEXEC) : -1);
  std::string_view range = request.headers.get("Range");
  range = range.substr(0, range.find('-'));
  const int64_t from = range.starts_with("bytes=") ? parse_int(range.substr(6)).value_or(-1) : 0;
  std::string piece(kPiece, '\0');
  struct stat st;
  const ssize_t n = fd && fstat(fd.get(), &st) == 0 ? pread(fd.get(), piece.data(), piece.size(), from) : -1;
  if (n <= 0) return Error(Reason::kNotFound, "no such layer delta");
  piece.resize(static_cast<size_t>(n));
  writer.headers().set("Content-Range", "bytes " + std::to_string(from) + "-" + std::to_string(from + n - 1) + "/" +
                                            std::to_string(st.st_size));
  return writer.send(206, "application/octet-stream", std::move(piece)), Status();
}

Result<Json> DifferenceMaker::work(const Json& asked) {
  const Json& given = json::find(asked, "auth");
  const runtime::RegistryAuth auth{json::str(given, "username"), json::str(given, "password"),
                                   json::str(given, "identityToken"), json::str(given, "registryToken")};
  const runtime::Reference image = TRY(runtime::parse_reference(json::str(asked, "image")));
  Result<Json> outcome = no_difference("the registry has no endpoint");
  for (runtime::RegistryEndpoint& endpoint : runtime::endpoints_of(*TRY(registries_.current()), image)) {
    endpoint.config.tls.cert_file = endpoint.config.tls.key_file = "";  // this server's own credentials
    runtime::RegistryClient registry(endpoint,
                                     endpoint.host == json::str(asked, "host") ? auth : runtime::RegistryAuth(),
                                     TRY(runtime::load_tls(endpoint.config.tls)), &pace_);
    outcome = work_at(registry, asked);
    if (outcome || outcome.error().is(Reason::kInvalid)) return outcome;
  }
  return no_difference(outcome.error().message);  // the registry's refusal is not this server's
}

Result<Json> DifferenceMaker::work_at(runtime::RegistryClient& registry, const Json& asked) {
  const std::string architecture = json::str(asked, "architecture"), layer = json::str(asked, "layer");
  const runtime::Resolved is =
      TRY(runtime::resolve(registry, TRY(runtime::parse_reference(json::str(asked, "image"))), architecture));
  const runtime::Resolved was =  // in the same repository, whatever it says
      TRY(runtime::resolve(registry, TRY(runtime::parse_reference(json::str(asked, "from"))), architecture));
  const auto new_ids = TRY(runtime::parse_image_config(is.config)).diff_ids;
  const auto old_ids = TRY(runtime::parse_image_config(was.config)).diff_ids;
  const auto offered = json::strings(json::find(asked, "bases"));
  std::vector<size_t> bases;
  for (size_t i = 0; i < old_ids.size(); ++i)
    if (std::ranges::count(offered, old_ids[i]) > 0) bases.push_back(i);
  const auto wanted = static_cast<size_t>(std::ranges::find(new_ids, layer) - new_ids.begin());
  if (wanted == new_ids.size() || bases.empty())
    return no_difference("the requested layers do not belong to these images");
  const size_t base = choose_base(was.manifest.layers, bases, is.manifest.layers, wanted);

  // By the repository too: anybody can name another's layers in a configuration of his own.
  const std::string repository = TRY(runtime::parse_reference(json::str(asked, "image"))).name();
  const std::string pair = crypt::sha256_digest(repository + " " + old_ids[base] + " " + layer).substr(7) + "=";
  std::string file = cached(pair);
  if (!file.empty() && crypt::sha256_of_file(file).value_or("") != "sha256:" + file.substr(file.rfind('=') + 1))
    (void)os::remove_file(std::exchange(file, ""));
  if (file.empty()) {
    TRY(os::make_dirs(work_, 0700));
    TRY(fetch_tar(registry, was.manifest.layers[base], old_ids[base], work_ + "/old"));
    TRY(fetch_tar(registry, is.manifest.layers[wanted], layer, work_ + "/new"));
    const uint64_t worth = std::min(is.manifest.layers[wanted].size / 10 * 9, options_.cache_bytes);
    auto digest = fill_file(work_ + "/patch", worth, [&](const runtime::ByteSink& sink) {
      return make_patch(work_ + "/old", work_ + "/new", [&](std::string_view bytes) -> Status {
        TRY(pace_.may_go_on(true));
        return sink(bytes);
      });
    });
    if (!digest && digest.error().is(Reason::kRequestEntityTooLarge))
      digest = fill_file(work_ + "/patch", 0, [](const runtime::ByteSink&) { return Status(); });
    file = options_.directory + "/" + pair + TRY(digest).substr(7);
    TRY(os::rename_file(work_ + "/patch", file));
    LOG_INFO("images", "built a delta for layer " << layer << " of " << json::str(asked, "image"));
  }
  (void)utimensat(AT_FDCWD, file.c_str(), nullptr, 0);
  trim_cache();
  struct stat st;
  if (stat(file.c_str(), &st) != 0 || st.st_size == 0)
    return no_difference("the delta would be about as large as the layer");
  Json answer;
  answer["base"] = old_ids[base];
  answer["digest"] = "sha256:" + file.substr(file.rfind('=') + 1);
  answer["size"] = st.st_size;
  return answer;
}

Status DifferenceMaker::fetch_tar(runtime::RegistryClient& registry, const runtime::Descriptor& layer,
                                  const std::string& diff_id, const std::string& file) {
  if (layer.size > kLargestPatched) return no_difference("the layer is too large");
  const std::string blob = work_ + "/blob";
  TRY(os::remove_file(blob));
  TRY(runtime::check_room(work_, 2 * layer.size));
  TRY(registry.download(layer.digest, layer.size, blob));
  const std::string digest = TRY(fill_file(file, kLargestPatched, [&](const runtime::ByteSink& sink) -> Status {
    TRY(runtime::decompress_layer(runtime::file_source(blob), work_, sink));
    return {};
  }));
  if (digest != diff_id) return no_difference("layer " + layer.digest + " does not match the digest in its image");
  return os::remove_file(blob);
}

// Those that were asked for least lately go.
void DifferenceMaker::trim_cache() {
  std::multimap<int64_t, std::pair<std::string, uint64_t>, std::greater<>> newest_first;
  struct stat st;
  for (const std::string& name : os::list_directory(options_.directory).value_or(std::vector<std::string>()))
    if (const std::string file = options_.directory + "/" + name; stat(file.c_str(), &st) == 0 && S_ISREG(st.st_mode))
      newest_first.emplace(st.st_mtime, std::pair(file, static_cast<uint64_t>(st.st_size)));
  uint64_t total = 0;
  for (const auto& [time, file] : newest_first)
    if ((total += std::max<uint64_t>(file.second, kPiece)) > options_.cache_bytes) (void)os::remove_file(file.first);
}

}  // namespace skerry::supply
