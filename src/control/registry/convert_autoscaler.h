// HorizontalPodAutoscalers between autoscaling/v2, as which they are kept, and v1. That has fields for one metric, the
// use of CPU; everything else travels in annotations, so that a client of v1 loses nothing by writing what it read.
#pragma once

#include "lib/json/json.h"

namespace skerry::registry {

void autoscaler_to_v1(Json& autoscaler);
void autoscaler_to_v2(Json& autoscaler);  // annotations that cannot be read are dropped

}  // namespace skerry::registry
