#include "ops/status/assess.h"

#include "ops/status/checks.h"
#include "ops/support/scrubber.h"

namespace skerry::status {
namespace {

std::string role_name(const Facts& facts) {
  switch (facts.role) {
    case Role::kServer:
      return facts.hub_url.empty() ? "server" : "site";
    case Role::kAgent:
      return "agent";
    case Role::kHub:
      return "hub";
    case Role::kWitness:
      return "witness";
    case Role::kUnknown:
      break;
  }
  return "";
}

void hide_secrets(const Facts& facts, Report& report) {
  support::Scrubber scrubber;
  for (const std::string& secret : facts.secrets) scrubber.learn(secret);
  for (Section* section : {&report.machine, &report.cluster, &report.uplink, &report.gitops})
    for (Finding& finding : section->findings) finding.detail = scrubber.scrub(finding.detail);
  for (VolumeCopies& volume : report.volumes) volume.message = scrubber.scrub(volume.message);
}

}  // namespace

Report assess(const Facts& facts) {
  Report report{facts.name, role_name(facts), facts.version, facts.other_services};
  report.machine = assess_machine(facts);
  report.volumes = synchronous_volumes(facts);
  if (facts.role == Role::kWitness) {
    report.cluster = {State::kNotApplicable, "not visible to a witness; run skerry status on a server"};
    report.uplink = {State::kNotApplicable, "the servers connect to the witness"};
    report.gitops = {State::kNotApplicable, "runs on the servers"};
  } else {
    report.cluster = assess_cluster(facts);
    report.uplink = assess_uplink(facts);
    report.gitops = assess_gitops(facts);
  }
  hide_secrets(facts, report);
  return report;
}

}  // namespace skerry::status
