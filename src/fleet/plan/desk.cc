#include "fleet/plan/desk.h"

#include <algorithm>

#include "base/absence.h"
#include "fleet/plan/tally.h"

namespace skerry::fleet {
namespace {

constexpr int kMostPlansWaiting = 4;
constexpr seconds kLongestPlan{300};

Result<std::vector<PlannedSite>> sites_in_question(const Hub& hub, const Json& question) {
  const auto selector = TRY(api::LabelSelector::parse(json::str(question, "selector")));
  const std::vector<std::string> listed = json::strings(json::find(question, "sites"));
  std::set<std::string> names(listed.begin(), listed.end());
  std::vector<PlannedSite> sites = hub.planned_sites();
  std::erase_if(sites, [&](const PlannedSite& site) {
    return (!listed.empty() && names.erase(site.profile.name) == 0) || !selector.matches(site.profile.labels);
  });
  if (!names.empty()) return Error(Reason::kNotFound, "there is no site " + *names.begin());
  if (sites.empty() && !selector.empty())
    return Error(Reason::kNotFound, "no site has the labels " + selector.to_string());
  return sites;
}

Json report_of_wrong_file(const std::string& revision, const Error& why, const std::vector<PlannedSite>& sites) {
  Tally tally;
  const size_t finding = tally.note(Finding{"render", why.message}, "");
  for (const PlannedSite& site : sites) tally.add_site(site.profile.name, {.findings = {finding}});
  return tally.report(revision);
}

}  // namespace

class PlanDesk::Attended final : public client::AddOn {
 public:
  Attended(PlanDesk& desk, std::unique_ptr<Hub> hub, gitops::Sources& sources)
      : desk_(desk), hub_(std::move(hub)), sources_(sources) {}

  void start() override {
    hub_->start();
    *desk_.attended_.lock() = this;
  }
  void stop() override {
    stopping_ = true;
    *desk_.attended_.lock() = nullptr;
    hub_->stop();
  }
  std::string metrics() const override { return hub_->metrics(); }

  Result<Json> answer(const Json& question) {
    const Hub::Repository repository = TRY(hub_->repository());
    const source::Snapshot commit = TRY(sources_.fetch_revision(repository.source, json::str(question, "revision")));
    const std::vector<PlannedSite> sites = TRY(sites_in_question(*hub_, question));
    const auto layout = Layout::read(commit.tree, repository.file);
    if (!layout) return report_of_wrong_file(commit.revision, layout.error(), sites);
    const SystemClock clock;
    const MonoTime end = clock.mono() + kLongestPlan;
    Json report = what_if(
        commit.revision, **layout, sites, [&](const std::string& revision) { return hub_->layout_at(revision); },
        [&] { return !stopping_ && clock.mono() < end; });
    if (!report.is_null()) return report;
    if (stopping_) return Error(Reason::kServiceUnavailable, "the hub is stopping");
    return Error(Reason::kTimeout, "the plan takes more than five minutes; ask for fewer sites, with -l or --site");
  }

 private:
  PlanDesk& desk_;
  const std::unique_ptr<Hub> hub_;
  gitops::Sources& sources_;
  std::atomic<bool> stopping_{false};
};

std::unique_ptr<client::AddOn> PlanDesk::attend(std::unique_ptr<Hub> hub, gitops::Sources& sources) {
  return std::make_unique<Attended>(*this, std::move(hub), sources);
}

Result<Json> PlanDesk::answer(const Json& question) {
  if (json::str(question, "revision").empty())
    return Error(Reason::kBadRequest, R"(POST {"revision": "<commit, branch or tag>"})");
  struct Place {
    std::atomic<int>& count;
    const int before = count++;
    ~Place() { --count; }
  } const place{asking_};
  const Absence absence;
  if (place.before > kMostPlansWaiting || !absence.allowed())
    return Error(Reason::kTooManyRequests, "too many plans are waiting; ask again later");
  auto attended = attended_.lock();
  if (!*attended) return Error(Reason::kServiceUnavailable, "the hub is not at work yet");
  return (*attended)->answer(question);
}

}  // namespace skerry::fleet
