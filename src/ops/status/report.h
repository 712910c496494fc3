// Report: the result of the assessment. Its text contains no secrets, but is not yet escaped for a terminal.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace skerry::status {

// In order of severity.
enum class State { kNotApplicable, kOk, kUnknown, kProblem };

struct Finding {
  std::string reason;   // a stable name for scripts, such as "NodeNotReady"
  std::string cause;    // our own words
  std::string detail;   // a message from another component, or empty
  std::string advice;   // introduces the command
  std::string command;  // can be pasted into a shell
};

struct Section {
  State state = State::kOk;
  std::string summary{};
  std::vector<Finding> findings{};

  void add(Finding finding, State severity = State::kProblem) {
    state = std::max(state, severity);
    findings.push_back(std::move(finding));
  }
  void summarize(const std::string& text) { summary += (summary.empty() ? "" : ", ") + text; }
};

// A claim with a synchronous volume. If it is at risk, it also has a finding.
struct VolumeCopies {
  std::string claim, state, message;
};

struct Report {
  std::string name{}, role{}, version{};
  std::vector<std::string> other_services{};
  Section machine{}, cluster{}, uplink{}, gitops{};
  std::vector<VolumeCopies> volumes{};

  bool healthy() const { return std::max({machine.state, cluster.state, uplink.state, gitops.state}) <= State::kOk; }
};

}  // namespace skerry::status
