// Extended resources in a Node's status: those of device plugins, and those that somebody has written there. Pure.
#pragma once

#include <string_view>

#include "lib/json/json.h"

namespace skerry::agent {

bool is_extended_resource(std::string_view name);  // "example.com/dongle"
// Those of status.capacity; null if there are none.
Json extended_capacity(const Json& status);

// What the server has (`before`) of others stays, and all of it is allocatable. `of_plugins`: {capacity, allocatable},
// with numbers.
Json with_extended_resources(Json status, const Json& before, const Json& of_plugins);

}  // namespace skerry::agent
