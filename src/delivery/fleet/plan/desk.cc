#include "delivery/fleet/plan/desk.h"

#include <algorithm>

#include "delivery/fleet/plan/tally.h"
#include "kube/auth/authorizer.h"
#include "lib/base/absence.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr int kMostPlansWaiting = 4;
constexpr seconds kLongestPlan{300};

Result<std::vector<PlannedSite>> sites_in_question(std::vector<PlannedSite> sites, const Json& question) {
  const auto selector = TRY(api::LabelSelector::parse(json::str(question, "selector")));
  const std::vector<std::string> listed = json::strings(json::find(question, "sites"));
  std::set<std::string> names(listed.begin(), listed.end());
  std::erase_if(sites, [&](const PlannedSite& site) {
    return (!listed.empty() && names.erase(site.profile.name) == 0) || !selector.matches(site.profile.labels);
  });
  if (!names.empty()) return Error(Reason::kNotFound, "there is no site " + *names.begin());
  if (sites.empty() && !selector.empty())
    return Error(Reason::kNotFound, "no site has the labels " + selector.to_string());
  return sites;
}

// Findings of the report that are at no site. `sites`: the whole fleet, however few are in question.
std::vector<Json> warnings_of_empty_waves(const RolloutPolicy& policy, const std::vector<PlannedSite>& sites) {
  std::vector<Json> warnings;
  for (const Wave& wave : policy.waves) {
    const auto is_in_it = [&](const PlannedSite& site) { return wave.sites.matches(site.profile.labels); };
    if (wave.sites.empty() || std::ranges::any_of(sites, is_in_it)) continue;
    Json& warning = warnings.emplace_back();
    warning["check"] = "waves";
    warning["breaks"] = false;
    warning["message"] =
        "wave " + wave.name + " would be skipped, with its soak: no site has " + wave.sites.to_string();
    warning["sites"] = 0;
  }
  return warnings;
}

// The hub shows commits by their first digits, but a git server finds none by those.
Error with_hint_at_short_hash(Error error, const std::string& revision) {
  if (revision.size() >= 7 && revision.size() < 40 && revision.find_first_not_of("0123456789abcdef") == revision.npos)
    error.message += ". For a commit, give its full hash: git rev-parse " + revision;
  return error;
}

Json report_of_wrong_file(const std::string& revision, const Error& why, const std::vector<PlannedSite>& sites) {
  Tally tally;
  const size_t finding = tally.note(Finding{"render", why.message}, "");
  for (const PlannedSite& site : sites) tally.add_site(site.profile.name, {.findings = {finding}});
  return tally.report(revision);
}

// Null if the settings of all sites are valid.
Json report_of_wrong_settings(const std::string& revision, const Declarations& declarations,
                              const std::vector<PlannedSite>& sites, const PlanDesk::CheckSettings& check) {
  Tally tally;
  std::map<std::string, Status> verdicts;  // Most sites have the same settings.
  for (const PlannedSite& site : sites) {
    const Json spec = declarations.node_settings(declarations.with_labels(site.profile));
    Tally::Outcome outcome;
    const auto examine = [&](const Json& settings) {
      const auto [verdict, is_new] = verdicts.try_emplace(json::dump(settings));
      if (is_new && !settings.empty()) verdict->second = check(settings);
      if (!verdict->second)
        outcome.findings.insert(tally.note(Finding{"settings", verdict->second.error().message}, site.profile.name));
    };
    examine(json::find(spec, "settings"));
    for (const Json& settings : json::object_or_empty(json::find(spec, "nodes"))) examine(settings);
    tally.add_site(site.profile.name, std::move(outcome));
  }
  const Json report = tally.report(revision);
  return json::integer(report, "broken") > 0 ? report : Json();
}

Status authorize_plan(client::Client& client, const client::RouteCall& call) {
  auth::Attributes asked;
  asked.user = call.user;
  asked.verb = to_lower(call.request.method);
  asked.path = call.request.path;
  Json review;
  Json& spec = review["spec"];
  spec["user"] = asked.user.name;
  spec["groups"] = asked.user.groups;
  spec["nonResourceAttributes"]["verb"] = asked.verb;
  spec["nonResourceAttributes"]["path"] = asked.path;
  const Json answer =
      TRY(client.create({"authorization.k8s.io", "v1", "subjectaccessreviews"}, "", std::move(review)))->json();
  return json::boolean(answer, {"status", "allowed"}) ? Status() : auth::forbidden(asked);
}

}  // namespace

class PlanDesk::Attended final : public client::AddOn {
 public:
  Attended(PlanDesk& desk, std::unique_ptr<Hub> hub, gitops::Sources& sources, client::Client& client)
      : desk_(desk), hub_(std::move(hub)), sources_(sources), client_(client) {}

  void start() override {
    hub_->start();
    desk_.client_.set(client_);
    *desk_.attended_.lock() = this;
  }
  void stop() override {
    stopping_ = true;
    desk_.client_.clear();
    *desk_.attended_.lock() = nullptr;
    hub_->stop();
  }
  std::string metrics() const override { return hub_->metrics(); }

  Result<Json> answer(const Json& question) {
    const Hub::Repository repository = TRY(hub_->repository());
    const std::string asked = json::str(question, "revision");
    const auto fetched = sources_.fetch_revision(repository.source, asked);
    if (!fetched) return with_hint_at_short_hash(fetched.error(), asked);
    const source::Snapshot& commit = *fetched;
    const std::vector<PlannedSite> all = hub_->planned_sites(), sites = TRY(sites_in_question(all, question));
    const SystemClock clock;
    const MonoTime end = clock.mono() + kLongestPlan;
    const auto goes_on = [&] { return !stopping_ && clock.mono() < end; };
    const auto layout = hub_->preview(commit, sites, goes_on);
    if (!layout) return report_of_wrong_file(commit.revision, layout.error(), sites);
    if (const DeclarationsPtr declared = (*layout)->declarations())
      if (Json wrong = report_of_wrong_settings(commit.revision, *declared, sites, desk_.check_settings_);
          !wrong.is_null())
        return wrong;
    const auto warnings = warnings_of_empty_waves((*layout)->rollout(), all);
    Json report = what_if(
        commit.revision, **layout, sites, [&](const std::string& revision) { return hub_->layout_at(revision); },
        goes_on);
    if (!report.is_null()) {
      for (const Json& warning : warnings) report["findings"].push_back(warning);
      return report;
    }
    if (stopping_) return Error(Reason::kServiceUnavailable, "the hub is stopping");
    return Error(Reason::kTimeout, "the plan takes more than five minutes; ask for fewer sites, with -l or --site");
  }

 private:
  PlanDesk& desk_;
  const std::unique_ptr<Hub> hub_;
  gitops::Sources& sources_;
  client::Client& client_;
  std::atomic<bool> stopping_{false};
};

std::unique_ptr<client::AddOn> PlanDesk::attend(std::unique_ptr<Hub> hub, gitops::Sources& sources,
                                                client::Client& client) {
  return std::make_unique<Attended>(*this, std::move(hub), sources, client);
}

Status PlanDesk::serve(const client::RouteCall& call) {
  TRY(client_.call([&](client::Client& client) { return authorize_plan(client, call); }));
  const http::Request& request = call.request;
  if (request.path != kPlanPath) return Error(Reason::kNotFound, "there is no path " + request.path);
  const Json question = request.method == "POST" ? json::parse_json(request.body).value_or(Json()) : Json();
  const Json report = TRY(answer(question));
  call.writer.send(200, "application/json", json::dump(report));
  return {};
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
  if (!*attended) return Error(Reason::kServiceUnavailable, "the hub is not ready yet");
  return (*attended)->answer(question);
}

}  // namespace skerry::fleet
