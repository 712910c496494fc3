// `skerry gitops`: what the Applications of this machine's server do, and telling them to.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/flux/handover.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/api/application.h"
#include "kube/api/pod.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

std::string gitops_key(const Json& object) {
  return api::make_key(json::str(object, {"metadata", "namespace"}), json::str(object, {"metadata", "name"}));
}
std::string gitops_ready(const Json& object, const char* field) {
  return json::str(api::find_condition(object, "Ready"), field);
}

// On one line, and without what a repository could tell a terminal.
std::string harmless_text(std::string text) {
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  return text;
}

std::string brief_revision(const Json& object, const char* field) {
  const std::string revision = json::str(object, {"status", field}, "-");
  const size_t colon = revision.rfind(':');
  return colon == std::string::npos ? revision : revision.substr(0, colon + 9);
}

class GitopsCommand {
 public:
  GitopsCommand(const Options& options, client::RemoteOptions server)
      : options_(options), client_(std::move(server), clock_) {}

  Status select(const std::string& wanted) {
    named_ = !wanted.empty();
    const api::List applications = TRY(client_.list(gitops::applications_gvr())),
                    sources = TRY(client_.list(gitops::sources_gvr()));
    for (const api::ObjectPtr& one : applications.items)
      if (!named_ || one->key() == wanted || one->meta().name == wanted) applications_.push_back(one->json());
    if (named_ && applications_.empty())
      return Error(Reason::kNotFound,
                   "there is no Application " + wanted + ". Run `skerry gitops status` for the names");
    if (named_ && applications_.size() > 1)
      return Error(Reason::kBadRequest, "several Applications are named " + wanted + ". Use NAMESPACE/" + wanted);
    for (const api::ObjectPtr& one : sources.items)
      if (!named_ || is_followed(one->meta())) sources_.push_back(one->json());
    return {};
  }

  Status status() {
    if (sources_.empty() && applications_.empty()) {
      std::puts("No Sources and no Applications. To follow a repository: skerry server --gitops URL");
      return {};
    }
    output::TabWriter table = output::TabWriter::for_descriptions();
    const auto row = [&](std::vector<std::string> cells) {
      for (std::string& cell : cells) cell = harmless_text(std::move(cell));
      table.write(join(cells, "\t") + "\n");
    };
    table.write("SOURCE\tURL\tREVISION\tREADY\tMESSAGE\n");
    for (const Json& source : sources_) {
      const std::string ready = gitops_ready(source, "status");
      row({gitops_key(source), json::str(source, {"status", "url"}), brief_revision(source, "revision"), ready,
           ready == "True" ? json::str(source, {"status", "message"}) : gitops_ready(source, "message")});
    }
    table.write("\nAPPLICATION\tPHASE\tHEALTH\tAPPLIED\tMESSAGE\n");
    for (const Json& one : applications_)
      row({gitops_key(one), json::str(one, {"status", "phase"}), json::str(one, {"status", "health"}),
           brief_revision(one, "appliedRevision"), gitops_ready(one, "message")});
    if (named_) {
      table.write("\nOBJECT\tHEALTH\tMESSAGE\n");
      for (const Json& entry : json::list_of(json::find(applications_[0], "status"), "objects"))
        row({gitops::ObjectId::from_entry(entry).text(), json::str(entry, "health", "Healthy"),
             json::str(entry, "message")});
      for (const std::string& note : json::strings(json::find(applications_[0], {"status", "notes"})))
        row({"Note: " + note});
    }
    std::fputs(table.flush().c_str(), stdout);
    return {};
  }

  Status diff() {
    bool same = true;
    for (const Json& one : applications_) {
      const Json& differences = json::list_of(json::find(one, "status"), "differences");
      const bool applied = json::str(one, {"status", "appliedRevision"}, "-") == json::str(one, {"status", "revision"});
      if (differences.empty() && applied) continue;
      same = false;
      say(gitops_key(one) + " against " + brief_revision(one, "revision") + ": " + gitops_ready(one, "message"));
      for (const Json& entry : differences) {
        const std::string change = json::str(entry, "change");
        say((change == "Missing" ? "+ "
             : change == "Extra" ? "- "
                                 : "~ ") +
            gitops::ObjectId::from_entry(entry).text());
        for (const Json& field : json::list_of(entry, "fields"))
          say("    " + json::str(field, "path") + ": " + json::str(field, "live", "(none)") + " -> " +
              json::str(field, "wanted", "(none)"));
      }
    }
    return same ? Status()
                : Error(Reason::kConflict,
                        "the cluster differs from its Sources. Run `skerry gitops sync` to apply them");
  }

  Status suspend(bool suspended) {
    Json patch;
    patch["spec"]["suspend"] = suspended ? Json(true) : Json();
    for (const Json& one : applications_) {
      TRY(change(gitops::applications_gvr(), one, patch));
      say(gitops_key(one) + (suspended ? " suspended" : " resumed"));
    }
    return {};
  }

  Status sync() {
    if (options_.flag("prune") && !named_)
      return Error(Reason::kBadRequest, "--prune needs the name of an Application");
    Json patch;
    patch["metadata"]["annotations"][gitops::kSyncRequested] = request_;
    const bool fetched = TRY(ask(gitops::sources_gvr(), sources_, patch));
    if (named_) patch["metadata"]["annotations"][gitops::kSyncRequested] = gitops::kSyncRender + request_;
    if (options_.flag("prune"))  // what was held back before that fetch, and so could be seen
      patch["metadata"]["annotations"][gitops::kConfirmPrune] = json::find(applications_[0], {"status", "pruneToken"});
    const bool applied = TRY(ask(gitops::applications_gvr(), applications_, patch));
    TRY(status());
    return fetched && applied
               ? Status()
               : Error(Reason::kConflict,
                       "some Sources or Applications are not ready. See the MESSAGE column for the cause");
  }

  Status adopt() {
    for (const std::string name : {"flux", "gitops"})
      if (std::ranges::count(options_.list("disable"), name) > 0)
        return Error(Reason::kBadRequest,
                     "the server does not translate Flux's objects. Remove " + name + " from --disable");
    TRY(gitops::flux::hand_over(client_, clock_, end_, [](const std::string& step) {
      say(step);
      std::fflush(stdout);
    }));
    say("Skerry now applies Flux's objects. To follow the progress: skerry gitops status");
    return {};
  }

 private:
  bool is_followed(const api::Meta& source) const {
    return source.ns == gitops::ObjectId::of(applications_[0]).ns &&
           api::follows_source(json::View::of(applications_[0]), source.name);
  }

  static void say(const std::string& line) { std::puts(harmless_text(line).c_str()); }

  Result<api::ObjectPtr> change(const api::Gvr& gvr, const Json& object, const Json& patch) {
    const gitops::ObjectId id = gitops::ObjectId::of(object);
    return client_.patch(gvr, id.ns, id.name, api::PatchType::kMerge, patch);
  }

  // A webhook may have replaced this command's request with a later one.
  static bool has_answered(const Json& object) {
    const std::string reason = gitops_ready(object, "reason");
    return json::str(object, {"status", "lastHandledSync"}) == gitops::annotation_in(object, gitops::kSyncRequested) &&
           reason != "Progressing" && reason != "HookRunning" && reason != "DependencyNotReady";
  }

  // Whether all are ready in the end; `objects` become what they are then.
  Result<bool> ask(const api::Gvr& gvr, std::vector<Json>& objects, const Json& patch) {
    constexpr useconds_t kPauseUs = 100'000;
    const auto listens = [&](const Json& object) {
      if (!named_ && json::boolean(object, {"spec", "manual"})) return false;
      return !json::boolean(object, {"spec", "suspend"}) && json::find(object, {"spec", "supplied"}).is_null();
    };
    for (const Json& object : objects)
      if (listens(object))
        if (const auto asked = change(gvr, object, patch); !asked && !asked.error().is(Reason::kNotFound))
          return asked.error();
    bool ready = true;
    MonoTime settled_by = end_;
    for (Json& object : objects) {
      const gitops::ObjectId id = gitops::ObjectId::of(object);
      for (;; ::usleep(kPauseUs)) {
        const auto now = client_.get(gvr, id.ns, id.name);
        if (!now && now.error().is(Reason::kNotFound)) break;  // the new revision has pruned it
        object = TRY(now)->json();
        const bool over = !listens(object) || has_answered(object);
        if (!over && clock_.mono() < end_) continue;
        // The request for a child makes its parent Progressing for a moment.
        if (gitops_ready(object, "reason") == "Unhealthy" && json::str(object, {"status", "health"}) == "Progressing") {
          settled_by = std::min(settled_by, clock_.mono() + seconds(10));
          if (clock_.mono() < settled_by) continue;
        }
        ready = ready && over && gitops_ready(object, "status") == "True";
        break;
      }
    }
    return ready;
  }

  const Options& options_;
  SystemClock clock_;
  client::RemoteClient client_;
  const std::string request_ = format_rfc3339(clock_.now(), 6);
  const MonoTime end_ = clock_.mono() + options_.duration("timeout");
  bool named_ = false;
  std::vector<Json> sources_, applications_;
};

Status execute_gitops(const Options& options) {
  const auto& words = options.rest();
  const std::string verb = words.empty() || words.size() > 2 ? "" : words[0];
  if (verb != "status" && verb != "diff" && verb != "sync" && verb != "suspend" && verb != "resume" &&
      (verb != "adopt" || words.size() > 1))
    return wrong_arguments("gitops", options.rest());
  if (words.size() == 2 && words[1].empty() && verb != "status" && verb != "diff")
    return Error(Reason::kBadRequest, "the name of the Application is empty");
  GitopsCommand command(options, TRY(own_server(options, layout_of(options))));
  TRY(command.select(words.size() == 2 ? words[1] : ""));
  Status done = verb == "status"  ? command.status()
                : verb == "diff"  ? command.diff()
                : verb == "adopt" ? command.adopt()
                : verb == "sync"  ? command.sync()
                                  : command.suspend(verb == "suspend");
  std::fflush(stdout);  // before an error is told
  return done;
}

}  // namespace

std::vector<Option> gitops_options() {
  std::vector<Option> out = all_options();
  out.push_back({"prune", 0, OptionType::kBool, "false", "GitOps",
                 "With sync, confirm the deletions that the Application is holding back"});
  out.push_back(
      {"timeout", 0, OptionType::kString, "10m", "GitOps", "Maximum time that sync or adopt waits", "DURATION"});
  return out;
}

int run_gitops(const Args& args) {
  return run_command({.name = "gitops", .table = gitops_options(), .takes_words = true, .run = execute_gitops}, args);
}

}  // namespace skerry::app
