// What each host does to change from k3s to Skerry and back, whatever its role. Both can be repeated.
#pragma once

#include <functional>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// Keeps k3s from starting, and stops its service. Its pods keep running.
Status stop_k3s(const Record& record);
// Afterwards no process of a pod is left, and the volumes are where Skerry expects them.
Status stop_k3s_pods(const Record& record);

// Stops Skerry if it was started, logs the API changes that k3s will lack, and puts the volumes back.
Status undo_switch(const Record& record, const std::function<Status()>& stop_skerry);
Status resume_k3s(const Record& record);

// The kubelet serves /var/log through k3s's API, so this file lets servers see other hosts without any write.
inline constexpr char kStatusFileName[] = "skerry-migration.json";
Status publish_status(const Record& record);
Status withdraw_status();

}  // namespace skerry::migrate
