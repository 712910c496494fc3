// Starts a server's flight recorder as the settings say.
#pragma once

#include <memory>

#include "app/config/options.h"
#include "control/apiserver/control_plane.h"
#include "control/apiserver/server.h"
#include "kube/layout/layout.h"

namespace skerry::history {
class Recorder;
}

namespace skerry::app {

// Adds the recorder's routes to `server`, which must stop before the recorder ends. Null if the recorder is off. Only a
// wrong setting is an error.
Result<std::shared_ptr<history::Recorder>> start_flight_recorder(const Options& options, const Layout& layout,
                                                                 apiserver::ControlPlane& control_plane,
                                                                 apiserver::ServerOptions& server, const Clock& clock);

}  // namespace skerry::app
