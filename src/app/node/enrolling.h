// The start of a server or an agent that may get its role and its settings from a hub (ops/enrollment).
#pragma once

#include <functional>
#include <string>

#include "app/config/hub_settings.h"
#include "kube/layout/layout.h"

namespace skerry::app {

// Enrolls the machine if its settings ask for that, and returns the exit code of `run`. If the hub has given it the
// other role, the process executes that command instead.
int run_enrolled(const Invocation& invocation, const std::function<int()>& run);
// Call it when the process has become ready.
void finish_enrollment(const Layout& layout);

// While the process enrolls or is locked, this file says what it waits for.
inline std::string enrollment_state_file(const Layout& layout) { return layout.run_dir + "/enrolling"; }
void show_enrollment_state(const Layout& layout, const std::string& state);
// `fallback` unless the machine has enrolled.
std::string enrolled_role(const Layout& layout, const std::string& fallback);

}  // namespace skerry::app
