#include "delivery/render/isolated.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>

#include "delivery/render/channel.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/os/process.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

constexpr size_t kHeaviestQuestion = 8192, kLongestOrigin = 1024, kMostRemotes = 200;

// However its rendering ends, none is left behind.
class ChildProcess {
 public:
  explicit ChildProcess(pid_t pid) : pid_(pid) {}
  ChildProcess(const ChildProcess&) = delete;
  ~ChildProcess() { end(); }

  // The exit code: its own, if it has ended by itself.
  int end() {
    if (pid_ == 0) return -1;
    ::kill(pid_, SIGKILL);
    return os::wait_for(std::exchange(pid_, 0)).value_or(-1);
  }

 private:
  pid_t pid_;
};

Json job_message(const Recipe& recipe, const Cluster& cluster, const std::vector<std::string>& secrets) {
  Json job;
  job["onlyReads"] = recipe.only_reads;
  job["path"] = recipe.path;
  job["format"] = static_cast<int>(recipe.format);
  job["targetNamespace"] = recipe.target_namespace;
  job["variables"] = recipe.variables;
  job["argoCD"] = recipe.argo_cd;
  job["fleet"] = recipe.fleet;
  job["owner"] = recipe.owner;
  job["knownManifests"] = recipe.known_manifests;
  job["releaseName"] = recipe.release_name;
  job["valuesFiles"] = recipe.values_files;
  job["values"] = recipe.values;
  job["integerValues"] = recipe.integer_values;
  job["flux"] = recipe.flux;
  job["ageKeys"] = cluster.age_keys;
  job["keepEncrypted"] = cluster.keep_encrypted;
  job["kubeVersion"] = cluster.kube_version;
  job["apiVersions"] = cluster.api_versions;
  job["revision"] = cluster.release_revision;
  job["seed"] = cluster.seed;
  job["now"] = cluster.now.time_since_epoch().count();
  job["describesRelease"] = cluster.describes_release;
  job["secrets"] = secrets;
  return job;
}

// Files go by their path: by digest it could ask for those of other trees in the same store.
// `remotes`: the trees that were fetched for it, which it names by their index.
Result<Json> answer_to(const Json& question, const tree::Tree& files, const Cluster& cluster,
                       std::vector<tree::Tree>& remotes) {
  if (weight_of(question) > kHeaviestQuestion) return Error(Reason::kInvalid, "a name is too long");
  const std::string about = json::str(question, "ask");
  const std::vector<std::string> words = json::strings(json::find(question, "words"));
  if (about == "file" && words.size() == 1) return Json(TRY(files.read(words[0])));
  if (about == "file" && words.size() == 2)
    if (const int64_t index = parse_int(words[1]).value_or(-1); index >= 0 && index < std::ssize(remotes))
      return Json(TRY(remotes[static_cast<size_t>(index)].read(words[0])));
  if (about == "remote" && words.size() == 4) {
    if (!cluster.fetch) return Error(Reason::kInvalid, "it is not in the Source, and nothing can be fetched here");
    if (remotes.size() == kMostRemotes) return Error(Reason::kInvalid, "one rendering can fetch at most 200 times");
    remotes.push_back(TRY(cluster.fetch({words[0], words[1], words[2], words[3]})));
    return Json{{"index", std::to_string(remotes.size() - 1)}, {"listing", remotes.back().listing()}};
  }
  if (about == "lookup" && words.size() == 4)
    return cluster.lookup ? cluster.lookup(words[0], words[1], words[2], words[3]) : Json::object();
  if (about == "missingApi" && words.size() == 1) {
    cluster.note_missing_api(words[0]);
    return Json(true);
  }
  if (about == "namespaced" && words.size() == 2)
    return Json(!cluster.is_namespaced || cluster.is_namespaced(words[0], words[1]).value_or(true));
  return Error(Reason::kBadRequest, "there is no such question");
}

// Answers its questions and gathers its objects into `out`. Gives its last message.
Result<Json> attend(Channel& child, const tree::Tree& files, const Cluster& cluster, size_t room, Rendered& out) {
  std::vector<tree::Tree> remotes;
  for (;;) {
    const size_t room_before = room;
    Json message = TRY(child.receive(room));
    if (message.contains("ask")) {
      room = room_before;  // it is not kept
      Result<Json> answer = answer_to(message, files, cluster, remotes);
      Json reply = answer ? Json() : error_message(answer.error());
      if (answer) reply["value"] = std::move(*answer);
      TRY(child.send(reply));
    } else if (message.contains("object")) {
      // Its items would not have been checked, and each would get a copy of the origin that was paid for once.
      if (is_list(message["object"])) return Error(Reason::kBadRequest, "it has sent a List");
      TRY(add_object({std::move(message["object"]), json::str(message, "origin").substr(0, kLongestOrigin)}, out));
    } else if (message.contains("files") || message.contains("error")) {
      return message;
    } else {
      return Error(Reason::kBadRequest, "a message is unknown");
    }
  }
}

void complete(Rendered& out, const Json& last) {
  out.definitions = std::min(static_cast<size_t>(json::integer(last, "definitions")), out.objects.size());
  out.doubt = json::str(last, "doubt");
  out.warnings = json::strings(json::find(last, "warnings"));
  out.notes = json::strings(json::find(last, "notes"));
  for (const Format format : {Format::kKustomize, Format::kHelm})
    if (json::integer(last, "format") == static_cast<int>(format)) out.format = format;
  out.files = json::strings(json::find(last, "files"));
  out.repeatable = json::boolean(last, "repeatable");
  out.has_encrypted = json::boolean(last, "hasEncrypted");
  out.release = json::find(last, "release");
}

std::string in_mebibytes(size_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

}  // namespace

Limits Limits::for_memory(uint64_t bytes) {
  const auto memory = static_cast<size_t>(std::clamp<uint64_t>(bytes / 4, 64 << 20, 512 << 20));
  return {.memory_bytes = memory, .weight = std::min(memory / 4, kMaxWeight)};
}

IsolatedRenderer::IsolatedRenderer(Limits limits, std::vector<std::string> command)
    : Renderer(limits), command_(std::move(command)), stop_(::eventfd(0, EFD_CLOEXEC)) {}

void IsolatedRenderer::stop() { ::eventfd_write(stop_.get(), 1); }

bool IsolatedRenderer::stopped() const {
  pollfd stop{stop_.get(), POLLIN, 0};
  return ::poll(&stop, 1, 0) > 0;
}

struct IsolatedRenderer::Child {
  Child(pid_t pid, os::Fd end) : process(pid), socket(std::move(end)) {}

  ChildProcess process;
  const os::Fd socket;
  const std::chrono::steady_clock::time_point started = std::chrono::steady_clock::now();
};

class IsolatedRenderer::Session final : public Renderer {
 public:
  explicit Session(const IsolatedRenderer& parent) : Renderer(parent.limits()), parent_(parent) {}

  Result<Rendered> render(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                          const std::vector<std::string>& secrets) const override {
    if (std::exchange(files_, files.digest()) != files.digest() || is_old()) child_.reset();
    const bool is_reused = child_ != nullptr;
    Result<Rendered> out = parent_.render_in(child_, files, recipe, cluster, secrets);
    // An earlier job may have used up a limit, or the thread that started the process may have ended.
    if (is_reused && !child_) return parent_.render_in(child_, files, recipe, cluster, secrets);
    if (is_old()) child_.reset();
    return out;
  }
  // Ends only the process. The next rendering starts another.
  void stop() override { child_.reset(); }
  bool stopped() const override { return parent_.stopped(); }

 private:
  // The limit on CPU time counts for the whole process.
  bool is_old() const { return child_ && std::chrono::steady_clock::now() - child_->started > seconds(2); }

  const IsolatedRenderer& parent_;
  mutable std::unique_ptr<Child> child_;
  mutable tree::Digest files_;
};

std::unique_ptr<Renderer> IsolatedRenderer::session() const { return std::make_unique<Session>(*this); }

Result<Rendered> IsolatedRenderer::render(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                                          const std::vector<std::string>& secrets) const {
  std::unique_ptr<Child> child;
  return render_in(child, files, recipe, cluster, secrets);
}

Result<std::unique_ptr<IsolatedRenderer::Child>> IsolatedRenderer::start_child() const {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return errno_error("socketpair", errno);
  os::Fd ours(ends[0]), theirs(ends[1]);
  ::fcntl(ours.get(), F_SETFL, O_NONBLOCK);
  os::SpawnOptions options{.program = "", .argv = command_, .env = {}, .stdin_fd = theirs.get(), .new_session = true};
  options.argv.push_back(std::to_string(limits_.memory_bytes));
  options.argv.push_back(std::to_string(limits_.processor_time.count()));
  const pid_t pid = TRY(os::spawn(options));
  return std::make_unique<Child>(pid, std::move(ours));
}

Result<Rendered> IsolatedRenderer::render_in(std::unique_ptr<Child>& child, const tree::Tree& files,
                                             const Recipe& recipe, const Cluster& cluster,
                                             const std::vector<std::string>& secrets) const {
  Json job = job_message(recipe, cluster, secrets);
  if (!child) {
    child = TRY(start_child());
    job["listing"] = files.listing();
  }
  const int socket = child->socket.get();
  const auto deadline = std::chrono::steady_clock::now() + limits_.time;
  Channel channel(socket, [&](short events) { return wait(socket, events, deadline); });
  Rendered out;
  const Status sent = channel.send(std::exchange(job, nullptr));
  // One that has ended may have said why.
  const bool listen = sent || sent.error().is(Reason::kGone);
  const Result<Json> last = listen ? attend(channel, files, cluster, limits_.weight, out) : sent.error();
  if (!last) return explain(last.error(), std::exchange(child, nullptr)->process.end());
  if (last->contains("error")) return error_in(*last);
  complete(out, *last);
  return out;
}

Status IsolatedRenderer::wait(int socket, short events, std::chrono::steady_clock::time_point deadline) const {
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now()).count();
    if (left <= 0)
      return Error(Reason::kTimeout, "rendering takes more than " + std::to_string(limits_.time.count() / 1000) + " s");
    pollfd watched[] = {{stop_.get(), POLLIN, 0}, {socket, events, 0}};
    if (::poll(watched, 2, static_cast<int>(left)) < 0 && errno != EINTR) return errno_error("poll", errno);
    if (watched[0].revents != 0) return Error(Reason::kServiceUnavailable, "the server stops");
    if (watched[1].revents != 0) return {};
  }
}

Error IsolatedRenderer::explain(const Error& trouble, int exit_code) const {
  const auto beyond = [](const std::string& what) { return Error(Reason::kInvalid, what + ", this server's limit"); };
  if (trouble.is(Reason::kRequestEntityTooLarge))
    return beyond("the objects take more than " + in_mebibytes(limits_.weight));
  if (trouble.is(Reason::kBadRequest)) return internal_error("the process that renders: " + trouble.message);
  if (!trouble.is(Reason::kGone)) return trouble;
  if (exit_code == kExitOutOfMemory)
    return beyond("rendering takes more than " + in_mebibytes(limits_.memory_bytes) + " of memory");
  if (exit_code == 128 + SIGXCPU)
    return beyond("rendering takes more than " + std::to_string(limits_.processor_time.count()) +
                  " s of processor time");
  if (exit_code == 128 + SIGKILL)
    return internal_error("the process that renders was killed, as happens when the machine runs out of memory");
  return internal_error(
      "the process that renders has crashed (" +
      (exit_code > 128 ? "signal " + std::to_string(exit_code - 128) : "exit code " + std::to_string(exit_code)) + ")");
}

}  // namespace skerry::render
