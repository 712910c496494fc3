// Small rules that many kinds share. For src/kube/api's own use, and for clients that check before they send.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/field_errors.h"
#include "kube/api/validation.h"
#include "lib/base/names.h"

namespace skerry::api {

// What is wrong with a name, in Kubernetes' words: a line for each fault, empty if nothing.
std::string path_segment_problem(std::string_view name);
std::string port_name_problem(std::string_view name);  // IANA service name
std::string port_number_problem(int64_t port);
std::string env_name_problem(std::string_view name);
std::string config_key_problem(std::string_view key);  // keys of ConfigMaps and Secrets
std::string address_problem(std::string_view text);    // each address has one name
bool is_ip(std::string_view text);
bool is_ipv4(std::string_view text);

// Adds each line of `problem` as an Invalid error.
void check(FieldErrors& errors, std::string_view field, const Json& value, const std::string& problem);

void validate_labels(FieldErrors& errors, std::string_view field, const Json& labels);
void validate_annotations(FieldErrors& errors, std::string_view field, const Json& annotations);
// metav1.LabelSelector.
void validate_label_selector(FieldErrors& errors, std::string_view field, const Json& selector);
// A list of metav1.Condition.
void validate_conditions(FieldErrors& errors, std::string_view field, const Json& list);
void validate_non_negative(FieldErrors& errors, std::string_view field, const Json& value);
// One of `allowed`, else NotSupported (Required if missing and `required`).
void validate_choice(FieldErrors& errors, std::string_view field, const Json& value,
                     const std::vector<std::string_view>& allowed, bool required);
// `value` must equal `old`: "field is immutable".
void validate_immutable(FieldErrors& errors, std::string_view field, const Json& value, const Json& old);
// A count or a percentage that is not negative.
void validate_count_or_percent(FieldErrors& errors, std::string_view field, const Json& value);

// An object within another (x-kubernetes-embedded-resource): it has a kind, and the metadata of an object.
void validate_embedded(FieldErrors& errors, const Json& object);

void validate_pod_template(FieldErrors& errors, std::string_view path, const Json& pod_template);
void validate_ephemeral_containers_update(FieldErrors& errors, const Json& object, const Json& old);

}  // namespace skerry::api
