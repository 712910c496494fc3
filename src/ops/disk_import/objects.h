// The claim and the pod of an import, and what their state means. These functions are pure.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::disk_import {

struct ImportRequest {
  std::string file{}, ns{}, claim{};
  uint64_t size = 0;  // of a new claim; 0 is the size that the disk needs
  std::string storage_class{}, node{};
  bool replace = false;
  milliseconds timeout{};  // for the pod to start
  std::string scratch_directory{};
};

// The size of a claim in which a disk of this size can fill up, given the overhead of qcow2 and of a file system.
uint64_t claim_size_for(uint64_t disk_size);
// The claim's capacity if it is bound, and otherwise its request.
uint64_t size_of_claim(const Json& claim);

Json new_claim(const ImportRequest& request, uint64_t size);
// Refuses a claim that cannot hold a disk file, or that contradicts the request.
Status check_existing_claim(const Json& claim, const ImportRequest& request);

// The name depends only on the claim, so that two imports into one claim exclude each other.
std::string import_pod_name(const std::string& claim);
// It meets the restricted Pod Security level.
Json import_pod(const ImportRequest& request);

bool is_import_pod(const Json& pod);
bool has_terminated(const Json& pod);
bool mounts_claim(const Json& pod, const std::string& claim);

}  // namespace skerry::disk_import
