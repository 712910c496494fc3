#include "gitops_add_on.h"

#include "app/server/definitions.h"
#include "control/cluster/versions.h"
#include "delivery/gitops/applications/applications.h"
#include "delivery/gitops/applications/names.h"
#include "kernel.h"
#include "lib/tree/store.h"

// For app/server/definitions.cc. The real one would bring all of app/ with it.
std::string skerry::app::own_version() { return "v0.0.0"; }

namespace skerry::sim {
namespace {

class SlowRenderer final : public render::Renderer {
 public:
  SlowRenderer() : Renderer(render::Limits::for_memory(1 << 30)) {}

  Result<render::Rendered> render(const tree::Tree& files, const render::Recipe& recipe, const render::Cluster& cluster,
                                  const std::vector<std::string>&) const override {
    sleep(between(0, one_in(4) ? 5 * kSecond : 100 * kMillisecond));
    if (stopped_) return Error(Reason::kServiceUnavailable, "the server stops");
    return render::render(files, recipe, cluster);
  }
  void stop() override { stopped_ = true; }
  bool stopped() const override { return stopped_; }

 private:
  bool stopped_ = false;
};

class GitopsAddOn final : public app::ClusterWork::AllAddOns {
 public:
  GitopsAddOn(const Repository& repository, const std::string& folder, apiserver::Pipeline& pipeline,
              const api::Catalog& catalog, Executor& prompt)
      : repository_(repository),
        executor_(8, prompt.clock(), "gitops"),
        poller_(1, prompt.clock(), "repository"),
        client_(pipeline, prompt, apiserver::component_identity("system:skerry-gitops"),
                apiserver::LocalClient::When::kWhileLeading),
        caches_(client_, prompt),
        context_{.client = client_,
                 .as_user = {},  // all Applications are the administrator's
                 .caches = caches_,
                 .executor = executor_,
                 .prompt = prompt,
                 .clock = prompt.clock(),
                 .random = random_,
                 .catalog = catalog,
                 .server_dir = folder},
        store_(folder + "/gitops/trees"),
        sources_(client_, executor_, store_) {}

  void start() override {
    poller_.post([this] { poll(); });
  }
  void stop() override {
    poller_.stop();
    sources_.stop();
    if (applications_) applications_->stop();
    caches_.stop();
    executor_.stop();
  }
  bool ready() const override { return started_; }

 private:
  bool serves(const api::Gvr& kind) {
    if (context_.catalog.find(kind)) return true;
    if (const auto definition = app::find_definition(kind.group_resource()))
      (void)app::install_definition(client_, *definition, nullptr);
    return false;
  }

  void poll() {
    if (!applications_ && serves(gitops::sources_gvr()) && serves(gitops::applications_gvr())) {
      applications_ = gitops::make_applications(context_, sources_, std::make_unique<SlowRenderer>());
      caches_.start();
    } else if (applications_ && !started_ && caches_.synced()) {
      started_ = true;
      sources_.start();
      applications_->start();
    } else if (const source::Snapshot head = repository_.head(); started_ && head.revision != supplied_) {
      if (sources_.supply(api::make_key(gitops::kAdministratorsNamespace, kRepositorySource), head))
        supplied_ = head.revision;
    }
    poller_.post_after(milliseconds(1 + below(started_ ? 4000 : 500)), [this] { poll(); });
  }

  const Repository& repository_;
  SystemRandom random_;
  Executor executor_, poller_;
  apiserver::LocalClient client_;
  client::CacheSet caches_;
  client::AddOnContext context_;
  tree::Store store_;
  gitops::Sources sources_;
  std::unique_ptr<client::AddOn> applications_;
  bool started_ = false;
  std::string supplied_;
};

}  // namespace

Server::MakeAddOns gitops_add_on(const Repository& repository, const std::string& folder) {
  return [&repository, folder](apiserver::Pipeline& pipeline, const api::Catalog& catalog, Executor& prompt) {
    return std::make_unique<GitopsAddOn>(repository, folder, pipeline, catalog, prompt);
  };
}

}  // namespace skerry::sim
