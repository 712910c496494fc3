#include "ops/status/checks.h"

#include <utility>

namespace skerry::status {

std::string process_obstacle(const Facts& facts) {
  switch (facts.process) {
    case Process::kNoAccess:
      return "this needs root";
    case Process::kNotInstalled:
      return "Skerry is not installed";
    case Process::kStopped:
      return "Skerry is not running";
    case Process::kStarting:
      return facts.responds ? "" : "Skerry is still starting";
    case Process::kRunning:
      break;
  }
  return facts.responds ? "" : "Skerry does not respond";
}

std::string api_obstacle(const Facts& facts) {
  if (!facts.server_start_error.empty()) return "the API server cannot start";
  if (std::string obstacle = process_obstacle(facts); !obstacle.empty()) return obstacle;
  return facts.api_ready ? "" : "the API server is not ready";
}

Section unchecked_section(const std::string& obstacle) { return {State::kUnknown, "not checked: " + obstacle}; }

bool was_read(const Facts& facts, const Result<Json>& reply, const std::string& what, Section& section) {
  if (reply) return true;
  if (reply.error().is(Reason::kNotFound)) return false;
  section.summarize(what + " not checked");
  section.add(finding_for(health::not_checked(what, reply.error()), "Try again with more time",
                          facts.commands.status + " --timeout 30s"),
              State::kUnknown);
  return false;
}

Finding finding_for(const health::Cause& cause, std::string advice, std::string command) {
  return {cause.reason, cause.summary, cause.detail, std::move(advice), std::move(command)};
}

State state_for(const health::Cause& cause) {
  return health::is_fault(cause.severity) ? State::kProblem : State::kUnknown;
}

Finding see_log(const Facts& facts, std::string reason, std::string cause, std::string detail) {
  const bool has_log = !facts.commands.log.empty();
  return {std::move(reason), std::move(cause), std::move(detail),
          has_log ? "Read the log" : "Read Skerry's output, and check the host",
          has_log ? facts.commands.log : "skerry check-config" + facts.commands.flags};
}

}  // namespace skerry::status
