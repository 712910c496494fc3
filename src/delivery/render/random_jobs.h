// Charts give a Job a random name so that each upgrade runs it again. Skerry's random values are stable, so such a Job
// is renamed.
#pragma once

#include "delivery/render/render.h"

namespace skerry::render {

bool has_job_or_pod(const Rendered& rendered);

// `other` was rendered in the same way, but with another seed. Each Job or Pod whose name it lacks gets a suffix that
// depends on its manifest and on cluster.now. References to it follow, unless they might mean another object.
void rename_random_jobs(Rendered& rendered, const Rendered& other, const Cluster& cluster);

}  // namespace skerry::render
