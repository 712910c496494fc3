// The child's side of isolated.h.
#include <sys/prctl.h>

#include <algorithm>
#include <new>

#include "delivery/helm/chart.h"
#include "delivery/render/channel.h"
#include "delivery/render/isolated.h"
#include "delivery/render/redaction.h"
#include "lib/base/small_blocks.h"
#include "lib/base/strings.h"
#include "lib/os/confinement.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

Result<Json> hear_server() {
  size_t room = SIZE_MAX;
  return Channel(STDIN_FILENO).receive(room);
}

Status tell_server(const Json& message) { return Channel(STDIN_FILENO).send(message); }

Result<Json> ask_server(const char* about, const std::vector<std::string>& words) {
  Json question;
  question["ask"] = about;
  question["words"] = words;
  TRY(tell_server(question));
  Json reply = TRY(hear_server());
  if (reply.contains("error")) return error_in(reply);
  return std::move(reply["value"]);
}

class ServersContents final : public tree::Contents {
 public:
  ServersContents(const std::vector<tree::File>& files, std::string remote) : remote_(std::move(remote)) {
    for (const tree::File& file : files) paths_[file.digest] = file.path;
  }
  Result<std::string> get(const tree::Digest& digest) const override {
    if (const auto known = kept_.find(digest); known != kept_.end()) return known->second;
    std::vector<std::string> words{paths_.at(digest)};
    if (!remote_.empty()) words.push_back(remote_);
    Json content = TRY(ask_server("file", words));
    std::string& text = content.get_ref<std::string&>();
    if (remote_.empty() && (read_bytes_ += text.size()) <= kKeptBytes) kept_[digest] = text;
    return std::move(text);
  }

 private:
  static constexpr size_t kKeptBytes = 2 << 20;  // for the later jobs of a session

  const std::string remote_;  // the index of a fetched tree; empty: the job's
  std::map<std::string, std::string> paths_;
  mutable std::map<tree::Digest, std::string> kept_;
  mutable size_t read_bytes_ = 0;
};

// Of the job, or of the answer to a fetch.
Result<tree::Tree> tree_of_job(const Json& job) {
  constexpr tree::Bounds kAny{SIZE_MAX, SIZE_MAX, UINT64_MAX};
  std::vector<tree::File> files = TRY(tree::parse_listing(json::str(job, "listing"), kAny));
  auto contents = std::make_shared<ServersContents>(files, json::str(job, "index"));
  return tree::Tree(std::move(files), std::move(contents));
}

Result<tree::Tree> fetch_by_server(const Remote& remote) {
  return tree_of_job(TRY(ask_server("remote", {remote.kind, remote.url, remote.name, remote.version})));
}

Recipe recipe_of_job(Json& job) {
  return {.path = json::str(job, "path"),
          .format = static_cast<Format>(json::integer(job, "format")),
          .target_namespace = json::str(job, "targetNamespace"),
          .variables = std::move(job["variables"]),
          .argo_cd = std::move(job["argoCD"]),
          .fleet = std::move(job["fleet"]),
          .owner = std::move(job["owner"]),
          .known_manifests = json::strings(job["knownManifests"]),
          .release_name = json::str(job, "releaseName"),
          .values_files = json::strings(job["valuesFiles"]),
          .values = std::move(job["values"]),
          .integer_values = json::strings(job["integerValues"]),
          .flux = std::move(job["flux"]),
          .only_reads = json::boolean(job, "onlyReads")};
}

Cluster cluster_of_job(const Json& job) {
  using Word = const std::string&;
  return {.age_keys = json::str(job, "ageKeys"),
          .keep_encrypted = json::boolean(job, "keepEncrypted"),
          .kube_version = json::str(job, "kubeVersion"),
          .api_versions = json::strings(json::find(job, "apiVersions")),
          .is_namespaced =
              [](Word api_version, Word kind) {
                return std::optional(ask_server("namespaced", {api_version, kind}).value_or(true) == true);
              },
          .lookup =
              [](Word api_version, Word kind, Word ns, Word name) {
                return ask_server("lookup", {api_version, kind, ns, name});
              },
          .release_revision = static_cast<int>(json::integer(job, "revision")),
          .seed = json::str(job, "seed"),
          .now = WallTime(WallTime::duration(json::integer(job, "now"))),
          .fetch = fetch_by_server,
          .describes_release = json::boolean(job, "describesRelease"),
          .note_missing_api = [](Word name) { (void)ask_server("missingApi", {name}); }};
}

Status tell_result(Rendered out) {
  for (size_t i = 0; i < out.objects.size(); ++i) {
    Json message;
    message["object"] = std::move(out.objects[i]);
    message["origin"] = out.origins[i];
    TRY(tell_server(message));
  }
  Json last;
  last["definitions"] = out.definitions;
  last["doubt"] = out.doubt;
  last["warnings"] = out.warnings;
  last["notes"] = out.notes;
  last["format"] = static_cast<int>(out.format);
  last["files"] = out.files;
  last["repeatable"] = out.repeatable;
  last["hasEncrypted"] = out.has_encrypted;
  last["release"] = std::move(out.release);
  return tell_server(last);
}

Status do_jobs(int argc, char** argv) {
  const auto memory = argc == 4 ? parse_int(argv[2]) : std::nullopt, time = memory ? parse_int(argv[3]) : std::nullopt;
  if (!time) return Error(Reason::kBadRequest, "its limits are missing");
  if (const Status confined = os::confine(static_cast<uint64_t>(*memory), seconds(*time)); !confined)
    return internal_error("the process that renders cannot be confined: " + confined.error().message);
  Json job = TRY(hear_server());
  const tree::Tree files = TRY(tree_of_job(job));
  job.erase("listing");
  helm::KnownDocuments documents;
  for (bool is_first = true;; is_first = false) {
    Cluster cluster = cluster_of_job(job);
    if (!is_first) cluster.known_documents = &documents;
    Result<Rendered> out = render(files, recipe_of_job(job), cluster);
    if (out) TRY(tell_result(std::move(*out)));
    else
      TRY(tell_server(
          error_message({out.error().reason, redact_secrets(out.error().message, json::strings(job["secrets"]))})));
    Result<Json> next = hear_server();
    if (!next) return {};
    job = std::move(*next);
  }
}

}  // namespace

// It ends by _exit(): what runs at exit, such as a sanitizer's search for leaks, needs calls that are forbidden.
void child_main(int argc, char** argv) {
  ::prctl(PR_SET_NAME, "skerry-render");
  std::set_new_handler([] { _exit(kExitOutOfMemory); });
  const SmallBlocks blocks;
  Status done;
  try {
    done = do_jobs(argc, argv);
  } catch (const std::bad_alloc&) {
    _exit(kExitOutOfMemory);
  } catch (const std::exception&) {  // its text may quote a secret
    done = internal_error("the process that renders has met an exception");
  }
  if (!done) (void)tell_server(error_message(done.error()));
  _exit(done ? 0 : 1);
}

}  // namespace skerry::render
