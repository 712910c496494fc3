#include "app/node/host_check_thread.h"

#include <sched.h>

#include <string>
#include <utility>
#include <vector>

#include "app/config/module_settings.h"
#include "node/preflight/host_checks.h"

namespace skerry::app {

void HostCheckThread::start() {
  thread_ = Thread("host checks", [this] { run(); });
}

void HostCheckThread::stop() {
  // On a busy host, an idle thread gets no CPU time and would delay the stop.
  if (const sched_param none{}; thread_.joinable() && idle_thread_ != pthread_t())
    (void)pthread_setschedparam(idle_thread_, SCHED_OTHER, &none);
  thread_.join();
}

void HostCheckThread::run() {
  const sched_param none{};
  (void)sched_setscheduler(0, SCHED_IDLE, &none);
  idle_thread_ = pthread_self();
  const auto findings = check_host(host_context(options_, true));
  log_findings(findings);
  std::vector<std::string> missing;
  for (const auto& finding : findings)
    if (finding.state != HostState::kOk && !finding.check->passing) missing.push_back(summary(finding));
  status_.set_host_findings(std::move(missing));
}

}  // namespace skerry::app
