#include "gitops_life.h"

#include <algorithm>
#include <utility>

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/sources.h"
#include "disk.h"
#include "gitops_add_on.h"
#include "kube/api/pod.h"
#include "network.h"

namespace skerry::sim {
namespace {

constexpr const char* kHome = gitops::kAdministratorsNamespace;
constexpr const char* kTarget = "default";
constexpr int kCommits = 30;

class GitopsLife {
 public:
  explicit GitopsLife(const std::string& folder) : folder_(folder + "/server") {}

  void live() {
    set_sync_time(kMillisecond, 50 * kMillisecond);
    start_server();
    create(gitops::sources_gvr(), "Source", kRepositorySource, {{"supplied", Json::object()}});
    create(gitops::applications_gvr(), "Application", kRootApplication,
           {{"source", kRepositorySource}, {"path", kRootApplication}, {"targetNamespace", kTarget}});
    settle("at first");
    for (int i = 0; i < kCommits; ++i) {
      repository_.change([this](auto& application, auto& objects) { return owns(application, objects); });
      // Mostly the next thing happens while this commit is being applied. Sometimes a step has time to fail.
      sleep(between(0, one_in(20) ? 8 * kMinute : one_in(2) ? 20 * kSecond : 4 * kSecond));
      if (one_in(4)) disturb();
      if (one_in(4)) confirm_harmless_holds();
    }
    repository_.correct_all();
    const std::string last = repository_.add_object();
    settle("after all mistakes");
    repository_.remove_object(last);
    settle("after a removal");
    if (find(api::kConfigMaps, kTarget, last)) fail(last + " is not pruned");
  }

 private:
  void start_server() {
    process_ = &make_process("server", folder_);
    process_->wire = &wire_;
    wire_.on = true;
    start(*process_, [this] {
      auto server = Server::start(
          folder_, [this](registry::Registry& registry) { witness(registry); }, gitops_add_on(repository_, folder_));
      if (!server) fail("the server does not start: " + server.error().message);
      server_ = server->release();
      wake(&server_);
    });
    while (server_ == nullptr) (void)wait_on(&server_);
  }

  void witness(registry::Registry& registry) {
    registry.observe(api::kConfigMaps, registry::Registry::Moment::kFirst, [this](const registry::Event& event, auto&) {
      const api::Meta& meta = event.object().meta();
      if (event.after != nullptr || meta.ns != kTarget) return;
      const std::string what =
          meta.name + " is deleted by " + gitops::annotation_in(event.object().json(), gitops::kApplicationMark);
      if (repository_.must_keep(meta.name)) fail(what + ", although the last good commit has it");
      note(what);
    });
  }

  void disturb() {
    const uint64_t how = below(4);
    static constexpr const char* kHow[] = {"another server leads", "the server is stopped", "the server is killed",
                                           "the server loses its power"};
    note(kHow[how]);
    if (how == 0) {
      set_role(store::Role::kFollows);
      sleep(between(kMillisecond, 10 * kSecond));
      return set_role(store::Role::kLeads);
    }
    Server* const server = std::exchange(server_, nullptr);
    if (how == 1) finish(start(*process_, [server] { delete server; }));
    kill(*process_);
    close_sockets(*process_, how != 3);
    close_files(folder_);
    if (how == 3) cut_power(folder_);
    start_server();
  }

  // In the server's process, so that the threads that this starts are killed with it.
  void set_role(store::Role role) {
    finish(start(*process_, [this, role] { server_->set_role(role); }));
  }

  void as_administrator(const std::function<void(client::Client&)>& work) {
    finish(start(*process_, [&] { work(*server_->client()); }));
  }

  void create(const api::Gvr& gvr, const char* kind, const char* name, const Json& spec) {
    const Json object = {
        {"apiVersion", gvr.api_version()}, {"kind", kind}, {"metadata", {{"name", name}}}, {"spec", spec}};
    as_administrator([&](client::Client& client) {
      for (auto made = client.create(gvr, kHome, object); !made; made = client.create(gvr, kHome, object)) {
        if (now() > 5 * kMinute) fail(std::string("no ") + kind + " can be created: " + made.error().message);
        sleep(kSecond);
      }
    });
  }

  api::ObjectPtr find(const api::Gvr& gvr, const char* ns, const std::string& name) {
    return server_->registry().find(gvr, ns, name);
  }

  std::vector<Json> applications() {
    std::vector<Json> all;
    as_administrator([&](client::Client& client) {
      const api::List list = client.list(gitops::applications_gvr(), kHome).value_or(api::List());
      for (const api::ObjectPtr& application : list.items) all.push_back(application->json());
    });
    return all;
  }

  bool owns(const std::string& application, const std::set<std::string>& objects) {
    // Deleting an Application is not limited, so none may be left from before a rename.
    const std::vector<Json> all = applications();
    for (const Json& other : all)
      if (!repository_.applications().contains(json::str(other, {"metadata", "name"}))) return false;
    return !all.empty() && std::ranges::all_of(objects, [&](const std::string& name) {
      const api::ObjectPtr object = find(api::kConfigMaps, kTarget, name);
      return object &&
             gitops::annotation_in(object->json(), gitops::kApplicationMark) == api::make_key(kHome, application);
    });
  }

  // As a user who reads what would vanish before confirming it.
  void confirm_harmless_holds() {
    for (const Json& application : applications()) {
      const Json& status = json::find(application, "status");
      const auto is_needed = [&](const Json& entry) {
        const std::string name = json::str(entry, "name");
        return json::boolean(entry, "leaving") &&
               (repository_.must_keep(name) || repository_.applications().contains(name));
      };
      if (json::str(api::find_condition(application, "Ready"), "reason") != "PruneHeld" ||
          std::ranges::any_of(json::list_of(status, "objects"), is_needed))
        continue;
      const std::string name = json::str(application, {"metadata", "name"});
      note("the hold of " + name + " is confirmed");
      Json patch;
      patch["metadata"]["annotations"][gitops::kConfirmPrune] = json::str(status, "pruneToken");
      as_administrator([&](client::Client& client) {
        (void)client.patch(gitops::applications_gvr(), kHome, name, api::PatchType::kMerge, patch);
      });
    }
  }

  std::string unsettled() {
    std::set<std::string> names;
    std::string reports;
    for (const Json& application : applications()) {
      const std::string name = json::str(application, {"metadata", "name"});
      names.insert(name);
      if (json::str(application, {"status", "revision"}) != repository_.head().revision ||
          json::str(api::find_condition(application, "Ready"), "reason") != "Synced")
        reports += name + " reports: " + json::str(application, {"status", "message"}) + ". ";
    }
    if (!reports.empty()) return reports;
    if (names != repository_.applications()) return "the Applications are not those of the repository";
    for (const auto& [name, value] : repository_.objects())
      if (const api::ObjectPtr object = find(api::kConfigMaps, kTarget, name);
          !object || json::str(object->json(), {"data", "value"}) != value)
        return name + " is not as the repository has it";
    return "";
  }

  void settle(const std::string& when) {
    const Time begun = now();
    for (std::string why = unsettled(); !why.empty(); why = unsettled()) {
      if (now() - begun > 10 * kMinute) fail(when + " GitOps does not settle: " + why);
      confirm_harmless_holds();
      sleep(5 * kSecond + (now() - begun) / 4);
    }
    note("settled " + when);
  }

  const std::string folder_;
  Repository repository_;
  Wire wire_{kServerAddress};
  Process* process_ = nullptr;
  Server* server_ = nullptr;
};

}  // namespace

void live_with_gitops(const std::string& folder) {
  (new GitopsLife(folder))->live();  // its server runs until the end
}

}  // namespace skerry::sim
