// `kubectl run`: a pod from an image, and a session in it.
#include "kubectl/commands/change/last_applied.h"
#include "kubectl/commands/objects.h"
#include "kubectl/commands/overrides.h"
#include "kubectl/commands/select.h"
#include "kubectl/commands/streaming/commands.h"
#include "kubectl/commands/streaming/pod_wait.h"
#include "kubectl/commands/streaming/pods.h"
#include "kubectl/commands/values.h"
#include "kubectl/commands/write_flags.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {
namespace {

std::vector<Flag> flags_run() {
  using enum FlagType;
  return print_flags() +
         std::vector<Flag>{
             dry_run_flag(),
             field_manager_flag("kubectl-run"),
             {"annotations", 0, kArray, "", "An annotation for the pod, written KEY=VALUE. Repeatable."},
             {"attach", 0, kBool, "false",
              "Connect to the container once it runs. -i turns this on. If it is never restarted, kubectl exits with "
              "its exit code."},
             {"command", 0, kBool, "false",
              "Let the words after -- replace the image's entrypoint instead of being passed to it."},
             {"env", 0, kArray, "", "Variables for the debug container, written KEY=VALUE."},
             {"expose", 0, kBool, "false", "Also make a Service for the port given with --port."},
             {"force", 0, kBool, "false", "With --rm: remove the pod immediately, without waiting for it to end."},
             {"grace-period", 0, kInt, "-1",
              "With --rm: how many seconds the pod gets to shut down. A negative value keeps the pod's own setting."},
             {"image", 0, kString, "", "Image of the pod's container. Required.", "", false, "", true},
             {"image-pull-policy", 0, kString, "",
              "When to pull the image: Always, IfNotPresent or Never. Empty leaves that to the server."},
             {"labels", 'l', kString, "", "The pod's labels, such as app=web,tier=front, instead of run=NAME."},
             {"leave-stdin-open", 0, kBool, "false",
              "Do not close the container's standard input when kubectl disconnects."},
             {"override-type", 0, kString, "merge", "Which kind of patch --overrides is: merge, strategic or json."},
             {"overrides", 0, kString, "", "A patch in JSON that changes the object before it is sent."},
             pod_timeout_flag("1m0s"),
             {"port", 0, kString, "", "Port to declare in the container."},
             {"privileged", 0, kBool, "false", "Give the container all capabilities and the host's devices."},
             {"quiet", 'q', kBool, "false", "Leave out kubectl's own notices."},
             record_flag(),
             {"restart", 0, kString, "Always", "When to restart the container: Never, OnFailure or Always."},
             {"save-config", 0, kBool, "false",
              "Record the result as the last applied manifest, for later use of apply."},
             {"rm", 0, kBool, "false", "Remove the pod when the session ends. Needs -i or --attach."},
             {"stdin", 'i', kBool, "false", "Give the container a standard input and connect to it."},
             {"tty", 't', kBool, "false", "Give the container a terminal. Needs --stdin."},
         };
}

// [host[:port]/]path[:tag][@digest], or the URL of a host program or disk, which the node checks.
bool is_image_reference(const std::string& text) {
  if (text.starts_with("https://") || text.starts_with("http://")) return true;
  static const Regex kReference = *Regex::compile(
      R"(^(([a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[a-fA-F0-9:]+\])(:[0-9]+)?/)?)"
      R"([a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)*)"
      R"((:[0-9A-Za-z_][0-9A-Za-z_.-]{0,127})?(@[A-Za-z][A-Za-z0-9]*([-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$)");
  return kReference.search(text);
}

Result<Json> pod_from_flags(Session& session, const std::string& name, const std::vector<std::string>& command) {
  const Flags& f = session.flags;
  Json labels = Json{{"run", name}};
  if (!f.text("labels").empty()) labels = TRY(label_map(f.text("labels")));
  Json container = {{"name", name}, {"image", f.text("image")}, {"resources", Json::object()}};
  if (f.boolean("stdin")) container["stdin"] = true;
  if (f.boolean("stdin") && !f.boolean("leave-stdin-open")) container["stdinOnce"] = true;
  if (f.boolean("tty")) container["tty"] = true;
  if (!command.empty()) container[f.boolean("command") ? "command" : "args"] = command;
  if (!f.text("image-pull-policy").empty()) container["imagePullPolicy"] = f.text("image-pull-policy");
  for (const std::string& word : f.list("env")) {
    size_t equal = word.find('=');
    if (equal == std::string::npos || !env_name_trouble(word.substr(0, equal)).empty())
      return plain_error("invalid env: " + word);
    container["env"].push_back({{"name", word.substr(0, equal)}, {"value", word.substr(equal + 1)}});
  }
  if (!f.text("port").empty()) {
    auto port = parse_int(f.text("port"));
    if (!port) return plain_error("strconv.Atoi: parsing \"" + f.text("port") + "\": invalid syntax");
    container["ports"].push_back({{"containerPort", *port}});
  }
  if (f.boolean("privileged")) container["securityContext"] = {{"privileged", true}};
  Json pod = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", {{"name", name}, {"labels", std::move(labels)}}}};
  auto annotations = TRY(parse_pairs(f.list("annotations"), "annotations", false));
  for (auto& [key, value] : annotations.set) pod["metadata"]["annotations"][key] = value;
  pod["spec"]["containers"].push_back(std::move(container));
  pod["spec"]["restartPolicy"] = f.text("restart");
  pod["spec"]["dnsPolicy"] = "ClusterFirst";
  pod["status"] = Json::object();
  return pod;
}

Json service_for(const std::string& name, const Json& labels, int64_t port) {
  Json spec = {{"ports", Json::array({{{"port", port}, {"protocol", "TCP"}, {"targetPort", port}}})},
               {"selector", labels}};
  return {{"apiVersion", "v1"},
          {"kind", "Service"},
          {"metadata", {{"name", name}}},
          {"spec", std::move(spec)},
          {"status", {{"loadBalancer", Json::object()}}}};
}

Result<Json> create(Session& session, const Mapping& mapping, const std::string& ns, Json object, DryRun dry_run) {
  if (session.ns_enforced()) object["metadata"]["namespace"] = ns;
  record_change(session, object);
  if (dry_run == DryRun::kClient) return object;
  if (session.flags.boolean("save-config")) object = with_last_applied(std::move(object), true);
  WriteOptions options = TRY(write_options_of(session));
  Objects* objects = TRY(session.objects());
  return objects->create(mapping, ns, object, options);
}

Status print(ResultPrinter& printer, const Mapping& mapping, const std::string& ns, const Json& object) {
  Item item{.mapping = mapping, .ns = ns, .name = json::str(object, {"metadata", "name"})};
  return printer.print(item, object, "created");
}

void remove(Session& session, const Mapping& mapping, const std::string& ns, const std::string& name) {
  const Flags& f = session.flags;
  Json options = {{"propagationPolicy", "Background"}};
  if (f.boolean("force")) options["gracePeriodSeconds"] = 0;
  else if (f.number("grace-period") >= 0) options["gracePeriodSeconds"] = f.number("grace-period");
  auto objects = session.objects();
  auto removed = objects ? (*objects)->remove(mapping, ns, name, options) : Result<Json>(objects.error());
  if (!removed && !removed.error().is(Reason::kNotFound)) return session.fail(removed.error());
  if (removed && !f.boolean("quiet"))
    session.out << mapping.singular_name() << " \"" << name << "\" deleted from " << ns << " namespace\n" << std::flush;
}

// Of a pod that runs once: the exit code of its process.
struct Ended {
  int code = 0;
  std::string text{};  // for standard error
};
Result<Ended> exit_code_of(Session& session, const std::string& ns, const std::string& name,
                           std::chrono::nanoseconds timeout) {
  bool only_success = session.flags.text("restart") == "OnFailure";
  Json pod = TRY(wait_for_pod(session, ns, name, timeout, [&](const Json& seen) -> Result<bool> {
    return json::str(seen, {"status", "phase"}) == "Succeeded" || (!only_success && pod_completed(seen));
  }));
  if (json::str(pod, {"status", "phase"}) == "Succeeded") return Ended{};
  const Json& statuses = json::array_or_empty(json::find(pod, {"status", "containerStatuses"}));
  const Json& ended = statuses.empty() ? json::find(pod, "none") : json::find(statuses[0], {"state", "terminated"});
  auto code = json::integer(ended, "exitCode");
  if (code == 0) return plain_error("pod " + ns + "/" + name + " failed with unknown exit code");
  Ended result{static_cast<int>(code), "pod " + ns + "/" + name + " terminated (" + json::str(ended, "reason") + ")\n"};
  if (std::string message = json::str(ended, "message"); !message.empty()) result.text += message + "\n";
  return result;
}

Result<Ended> attach(Session& session, const std::string& ns, const std::string& name,
                     std::chrono::nanoseconds timeout) {
  const Flags& f = session.flags;
  AttachOptions options{.in = f.boolean("stdin"), .tty = f.boolean("tty"), .quiet = f.boolean("quiet")};
  TRY(attach_when_running(session, ns, name, "", timeout, options));
  if (f.boolean("leave-stdin-open") || f.text("restart") == "Always") return Ended{};
  return exit_code_of(session, ns, name, timeout);
}

Result<int> run_run(Session& session) {
  const Flags& f = session.flags;
  const auto& words = session.words();
  if (!f.changed("image")) return plain_error("required flag(s) \"image\" not set");
  if (words.empty() || f.words_before_dash() == 0) return usage_error("NAME is required for run");
  auto timeout = TRY(pod_timeout_of(session));
  if (f.text("image").empty()) return plain_error("--image is required");
  if (!is_image_reference(f.text("image")))
    return plain_error("Invalid image name \"" + f.text("image") + "\": invalid reference format");
  bool in = f.boolean("stdin");
  if (f.boolean("tty") && !in) return usage_error("-i/--stdin is required for containers with -t/--tty=true");
  if (f.boolean("expose") && f.text("port").empty()) return usage_error("--port must be set when exposing a service");
  std::string restart = f.text("restart"), pull = f.text("image-pull-policy");
  if (restart != "Always" && restart != "OnFailure" && restart != "Never")
    return usage_error("invalid restart policy: " + restart);
  bool attaches = f.changed("attach") ? f.boolean("attach") : in;
  if (f.boolean("rm") && !attaches) return usage_error("--rm should only be used for attached containers");
  DryRun dry_run = TRY(dry_run_of(session));
  if (attaches && dry_run != DryRun::kNone) {
    return usage_error(
        "--dry-run=[server|client] can't be used with attached containers options (--attach, --stdin, or --tty)");
  }
  if (!pull.empty() && pull != "Always" && pull != "IfNotPresent" && pull != "Never")
    return usage_error("invalid image pull policy: " + pull);

  std::string ns = TRY(session.ns());
  Json pod = TRY(pod_from_flags(session, words[0], {words.begin() + 1, words.end()}));
  pod = TRY(with_overrides(std::move(pod), f.text("overrides"), f.text("override-type")));
  static const Mapping services = mapping_of("v1", "services", "Service", true);
  bool quiet = attaches && f.boolean("quiet");
  auto printer = TRY(result_printer(session, dry_run, true));
  Json labels = pod["metadata"]["labels"];
  Json created = TRY(create(session, pod_mapping(), ns, std::move(pod), dry_run));
  if (f.boolean("expose")) {
    auto port = parse_int(f.text("port"));
    Json wanted = service_for(words[0], labels, port.value_or(0));
    if (!f.text("labels").empty()) wanted["metadata"]["labels"] = labels;
    Json service = TRY(create(session, services, ns, std::move(wanted), dry_run));
    TRY(print(*printer, services, ns, service));
    if (f.text("output") == "yaml") session.out << "---\n";  // kubectl's own, beside the printer's
  }
  if (!attaches) {
    if (!quiet) TRY(print(*printer, pod_mapping(), ns, created));
    return 0;
  }
  auto outcome = attach(session, ns, pod_name(created), timeout);
  if (f.boolean("rm")) {
    remove(session, pod_mapping(), ns, pod_name(created));
    if (f.boolean("expose")) remove(session, services, ns, words[0]);
  }
  if (!outcome) return outcome.error();
  session.out << std::flush;
  session.err << outcome->text << std::flush;
  return outcome->code;
}

}  // namespace

const Command kRun{
    .use =
        "run NAME --image=image [--env=\"key=value\"] [--port=port] [--dry-run=server|client] "
        "[--overrides=inline-json] [--command] -- [COMMAND] [args...]",
    .brief = "Start a single pod from an image",
    .text =
        "Start one pod with one container. No controller replaces it when it is deleted or its node fails; for that, "
        "use \"kubectl create deployment\".",
    .examples =
        "  # A web server\n"
        "  kubectl run web --image=web:1 --port=80\n\n"
        "  # With a variable and labels\n"
        "  kubectl run till --image=till:2 --env=SHOP=17 --labels=app=till\n\n"
        "  # A shell whose pod is removed afterwards\n"
        "  kubectl run scratch --image=alpine -it --rm --restart=Never\n\n"
        "  # Another program than the image's own\n"
        "  kubectl run pause --image=alpine --command -- sleep 600\n\n"
        "  # Only print the manifest\n"
        "  kubectl run web --image=web:1 -o yaml --dry-run=client\n",
    .flags = flags_run,
    .run = run_run,
};

}  // namespace skerry::kubectl
