// What the files with the rules of pods and of storage ask of each other.
#pragma once

#include "kube/api/kinds.h"
#include "kube/api/validate/addresses.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"

namespace skerry::api {

inline constexpr const char* kContainerLists[] = {"containers", "initContainers", "ephemeralContainers"};
inline constexpr std::string_view kMirrorAnnotation = "kubernetes.io/config.mirror";

// The names of a pod's volumes.
struct PodVolumes {
  Texts all, claims, empty_dirs;
};

// pod_annotations.cc
void check_pod_annotations(const Spot& annotations, const Spot& spec);
void check_annotated_profiles(const Spot& annotations, const Spot& spec);
void warn_of_pod_annotations(const Spot& annotations, const Spot& spec);
void check_pod_annotations_update(const Spot& annotations, const Spot& old);

// pod_containers.cc
void check_containers(const Spot& spec, const PodVolumes& volumes);

// pod_environment.cc
void check_environment(const Spot& container, const PodVolumes& volumes);
void check_field_reference(const Spot& reference, const char* fields);
void check_resource_reference(const Spot& reference, bool needs_container);

// pod_placement.cc
void check_placement(const Spot& spec);
void check_node_selector(const Spot& selector, bool warns);
std::string node_label_advice(std::string_view key);      // empty unless it is deprecated
std::string_view newer_node_label(std::string_view key);  // or the same
void warn_of_node_label(const Spot& key);

// pod_resources.cc
bool is_exact_resource(std::string_view name);  // requests must equal limits
std::string any_resource_problem(std::string_view name);
bool is_device_resource(std::string_view name);
void check_resource_name(const Spot& amount, std::string_view name, bool of_pod);
void check_amount(const Spot& amount);
void check_overhead(const Spot& overhead);
void check_pod_resources(const Spot& spec);
void warn_of_fractional_bytes(const Spot& amount);

// pod_security.cc
void check_pod_security(const Spot& spec);
void check_user_ids(const Spot& parent);

// pod_sizes.cc
void check_pod_sizes_update(const Spot& pod, const Spot& was);

// pod_update.cc
void check_pod_spec_update(const Spot& spec, const Spot& old);

// pod_volumes.cc
PodVolumes check_volumes(const Spot& spec);
std::string backstep_problem(std::string_view path);
std::string inner_path_problem(std::string_view path);
void check_template_metadata(const Spot& metadata);  // of claims
void check_token_lifetime(const Spot& seconds);

// volume_sources.cc: `holder` is a pod's volume, or the spec of a PersistentVolume. Returns the key of its source.
std::string_view check_volume_source(const Spot& holder, const Spot& name, bool persistent);
void check_driver_name(const Spot& name);

// claims.cc, persistent_volumes.cc
void check_claim_spec(const Spot& spec);
void check_access_modes(const Spot& modes);
void check_stored_amount(const Spot& amount);
void warn_of_class_annotation(const Spot& annotations);
void check_inline_volume(const Spot& spec);

}  // namespace skerry::api
