// The parts of the assessment, and the questions that several of them ask. Private to this module.
#pragma once

#include <set>
#include <string>

#include "kube/health/cause.h"
#include "ops/status/facts.h"
#include "ops/status/report.h"

namespace skerry::status {

Section assess_machine(const Facts& facts);
Section assess_cluster(const Facts& facts);
Section assess_uplink(const Facts& facts);
Section assess_gitops(const Facts& facts);
std::vector<VolumeCopies> synchronous_volumes(const Facts& facts);

void check_node_conditions(const Facts& facts, const Json& node, Section& section);
// Pods on `down_nodes` count as not ready, whatever they last reported.
void check_pods(const Facts& facts, const Json& pods, const std::set<std::string>& down_nodes,
                const std::string& kubectl, Section& section);

// Why Skerry cannot be asked, or empty if it can.
std::string process_obstacle(const Facts& facts);
// Why the objects from this machine's server cannot be taken as current, or empty if they can.
std::string api_obstacle(const Facts& facts);
Section unchecked_section(const std::string& obstacle);
// Whether `reply` has a value. Any error but NotFound is added to the section.
bool was_read(const Facts& facts, const Result<Json>& reply, const std::string& what, Section& section);
Finding finding_for(const health::Cause& cause, std::string advice, std::string command);
// The outcome of what is still in progress is unknown.
State state_for(const health::Cause& cause);
// Completes a finding whose explanation is in Skerry's log.
Finding see_log(const Facts& facts, std::string reason, std::string cause, std::string detail = "");

}  // namespace skerry::status
