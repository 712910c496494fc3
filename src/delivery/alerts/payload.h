// The request bodies that carry a notification to a webhook or to Alertmanager. Pure.
#pragma once

#include <string>
#include <vector>

#include "delivery/alerts/receiver_settings.h"

namespace skerry::alerts {

inline constexpr size_t kMaxWebhookAlerts = 100, kAlertmanagerBatch = 1000;

// Returns one body for a webhook, or none if it is not to be told. Returns one for each batch for Alertmanager.
std::vector<std::string> request_bodies(const ReceiverSettings& receiver, const Notification& notification,
                                        WallTime now);

// "3 sites (a, b, c)", with at most ten names.
std::string count_sites(const std::vector<std::string>& names);

}  // namespace skerry::alerts
