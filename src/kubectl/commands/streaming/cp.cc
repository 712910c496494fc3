// `kubectl cp`: files and folders to and from containers, by the tar of the container.
#include <sys/stat.h>

#include "kubectl/commands/objects.h"
#include "kubectl/commands/streaming/commands.h"
#include "kubectl/commands/streaming/copy.h"
#include "kubectl/commands/streaming/pods.h"
#include "kubectl/commands/streaming/remote.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {
namespace {

std::vector<Flag> flags_cp() {
  using enum FlagType;
  return {
      {"container", 'c', kString, "",
       "Which container of the pod. Default: the one that the annotation kubectl.kubernetes.io/default-container "
       "names, or else the first."},
      {"no-preserve", 0, kBool, "false",
       "Give files copied into a container its default owner and mode instead of the originals'."},
      {"retries", 0, kInt, "0",
       "How often to resume an interrupted copy out of a container. A negative number means without limit."},
  };
}

// The pod's side of a copy: runs commands in its container.
class Side {
 public:
  Side(Session& session, CopyPlace place) : session_(session), place_(std::move(place)) {}

  Status find() {
    Objects* objects = TRY(session_.objects());
    std::string ns = place_.ns.empty() ? TRY(session_.ns()) : place_.ns;
    pod_ = TRY(objects->get(pod_mapping(), ns, place_.pod));
    std::string phase = json::str(pod_, {"status", "phase"});
    if (phase == "Succeeded" || phase == "Failed") {
      return plain_error("cannot exec into a container in a completed pod; current phase is " + phase);
    }
    const Json* container = TRY(container_or_default(session_, pod_, session_.flags.text("container"), false));
    container_ = json::str(*container, "name");
    return {};
  }

  RemoteCommand command(const std::vector<std::string>& words) const {
    RemoteCommand remote;
    remote.path = pod_path(pod_, "exec");
    remote.query.emplace_back("container", container_);
    for (const std::string& word : words) remote.query.emplace_back("command", word);
    remote.on_out = writer_to(session_.out);
    remote.on_err = writer_to(session_.err);
    return remote;
  }
  const Json& pod() const { return pod_; }

 private:
  Session& session_;
  const CopyPlace place_;
  Json pod_;
  std::string container_;
};

Result<int> to_pod(Session& session, const CopyPlace& from, const CopyPlace& to) {
  struct stat info {};
  if (::stat(from.path.c_str(), &info) != 0) return plain_error(from.path + " doesn't exist in local filesystem");
  Side side(session, to);
  TRY(side.find());
  std::string destination = clean_path(to.path);
  RemoteCommand probe = side.command({"test", "-d", to.path});
  probe.on_out = probe.on_err = [](std::string_view) { return true; };
  auto is_directory = run_remote(session, probe);
  // "dir/." stands for the directory's content.
  const bool is_content = from.path.ends_with("/.") || from.path.ends_with("/./");
  if (is_directory && *is_directory == 0 && !is_content)
    destination = clean_path(to.path + "/" + base_name(clean_path(from.path)));
  std::vector<std::string> words = {"tar", "-xmf", "-"};
  if (session.flags.boolean("no-preserve")) words = {"tar", "--no-same-permissions", "--no-same-owner", "-xmf", "-"};
  std::string folder = parent_path(destination);
  if (!folder.empty()) {
    words.push_back("-C");
    words.push_back(folder);
  }
  RemoteCommand remote = side.command(words);
  TarSource source(clean_path(from.path), base_name(destination));
  remote.in_fd = TRY(source.start());
  auto code = run_remote(session, remote);
  Status packed = source.finish();
  if (!code) return code.error();
  if (!packed) return packed.error();
  return finish_remote(session, *code);
}

// A shell script that sends the archive without its first `skipped` bytes, and fails if tar or tail does.
std::string resumed_tar(const std::string& path, uint64_t skipped) {
  return "exec 3>&1; code=$({ { tar cf - " + shell_quoted(path) + "; echo $? >&4; } | tail -c+" +
         std::to_string(skipped + 1) + " >&3; } 4>&1) && exit $code";
}

Result<int> from_pod(Session& session, const CopyPlace& from, const CopyPlace& to) {
  Side side(session, from);
  TRY(side.find());
  int64_t retries = session.flags.number("retries");
  std::string how = "exec -n \"" + pod_namespace(side.pod()) + "\" \"" + pod_name(side.pod()) + "\" -- tar cf - \"" +
                    from.path + "\" | tar xf -";
  TarTarget target(
      tar_prefix(from.path), clean_path(to.path),
      [&](const std::string& line) { session.err << line << '\n'
                                                 << std::flush; }, "kubectl " + how);
  uint64_t received = 0;
  Error broken;
  auto take = [&](std::string_view bytes) {
    received += bytes.size();
    auto status = target.feed(bytes);
    if (!status) broken = status.error();
    return status.has_value();
  };
  // An archive with only one of its two end blocks is known to be complete once the input ends.
  const auto end_of_input = [&]() -> Result<int> {
    if (!target.finish()) return plain_error("unexpected EOF");
    return 0;
  };
  for (int64_t attempt = 0;; attempt++) {
    std::vector<std::string> words = {"tar", "cf", "-", from.path};
    if (retries != 0) words = {"sh", "-c", resumed_tar(from.path, received)};
    RemoteCommand remote = side.command(words);
    remote.on_out = take;
    remote.on_err = writer_to(session.out);
    const uint64_t before = received;
    auto code = run_remote(session, remote);
    if (!broken.message.empty()) return broken;
    if (code && *code == 0 && target.complete()) return 0;
    if (code && *code != 0) return finish_remote(session, *code);
    // If tar ended and sent nothing new, another attempt is no use.
    if (code && received == before) return end_of_input();
    if (retries == 0 || (retries > 0 && attempt >= retries)) {
      if (retries > 0) session.err << "Dropping out copy after " << retries << " retries\n";
      if (!code) return code.error();
      return end_of_input();
    }
    session.err << "Resuming copy at " << received << " bytes, retry " << attempt << "/" << retries
                << (code ? "" : " - " + code.error().message) << '\n'
                << std::flush;
  }
}

Result<int> run_cp(Session& session) {
  const auto& words = session.words();
  if (words.size() != 2) return plain_error("source and destination are required");
  CopyPlace from = TRY(parse_place(words[0]));
  CopyPlace to = TRY(parse_place(words[1]));
  if (!from.pod.empty() && !to.pod.empty()) return plain_error("one of src or dest must be a local file specification");
  if (from.path.empty() || to.path.empty()) return plain_error("filepath can not be empty");
  if (!from.pod.empty()) return from_pod(session, from, to);
  if (!to.pod.empty()) return to_pod(session, from, to);
  return plain_error("one of src or dest must be a remote file specification");
}

}  // namespace

const Command kCp{
    .use = "cp <file-spec-src> <file-spec-dest>",
    .brief = "Transfer files between this machine and a container",
    .text =
        "Copy a file or directory into a container or out of one. The container needs a tar program.\n\nSymbolic links "
        "are not copied from containers, and nothing is written outside of the destination.",
    .examples =
        "  # Upload a file to the pod \"till\"\n"
        "  kubectl cp prices.csv till:/data/prices.csv\n\n"
        "  # Download a directory from that pod in the namespace \"shop\"\n"
        "  kubectl cp shop/till:/data/receipts receipts\n\n"
        "  # Choose the container, and resume if the link drops\n"
        "  kubectl cp till:/var/dump.db dump.db -c db --retries=5\n\n"
        "  # To keep symbolic links, run tar yourself\n"
        "  kubectl exec till -- tar -C /data -c . | tar -x\n",
    .flags = flags_cp,
    .run = run_cp,
};

}  // namespace skerry::kubectl
