// What each host does to change from k3s to Skerry and back, whatever its role. Both can be repeated.
#pragma once

#include <functional>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Copies the images, unless the host is past that. Without a server, k3s does not start its containerd.
Status prepare_host(Record& record, bool k3s_has_server);
// Keeps k3s from starting, and stops its service. Its pods keep running.
Status stop_k3s(const Record& record);
// Afterwards no process of a pod is left, and the volumes are where Skerry expects them.
Status stop_k3s_pods(const Record& record);

// Stops Skerry's service and its pods, and removes what it has set up in the kernel.
using StopSkerry = std::function<Status()>;
// Stops Skerry if it was started, logs the API changes that k3s will lack, and puts the volumes back.
Status undo_switch(const Record& record, const StopSkerry& stop_skerry);
Status resume_k3s(const Record& record);

// The kubelet serves /var/log through k3s's API, so this file lets servers see other hosts without any write.
inline constexpr char kStatusFileName[] = "skerry-migration.json";
Status publish_status(const Record& record);
// Stores the phase, and publishes it if other hosts wait for it.
Status enter_phase(Record& record, Phase phase);

}  // namespace skerry::migrate
