// What embedded/api/resources.txt names: the defaults, rules and columns of single kinds.
#pragma once

#include "api/field_errors.h"

namespace skerry::api {

// Defaults that depend on more than a missing field: defaults.cc.
void default_admission_policy(Json& object);  // and bindings
void default_api_service(Json& object);
void default_autoscaler(Json& object);
void default_claim(Json& object);
void default_cron_job(Json& object);
void default_csi_driver(Json& object);
void default_custom_resource_definition(Json& object);
void default_daemon_set(Json& object);
void default_deployment(Json& object);
void default_endpoint_slice(Json& object);
void default_endpoints(Json& object);
void default_flow_schema(Json& object);
void default_ingress_class(Json& object);
void default_job(Json& object);
void default_lease(Json& object);
void default_limit_range(Json& object);
void default_namespace(Json& object);
void default_network_policy(Json& object);
void default_node(Json& object);
void default_pod(Json& object);
void default_pod_template(Json& object);
void default_priority_class(Json& object);
void default_priority_level(Json& object);
void default_replica_set(Json& object);
void default_replication_controller(Json& object);
void default_resource_quota(Json& object);
void default_role_binding(Json& object);
void default_secret(Json& object);
void default_service(Json& object);
void default_service_account(Json& object);
void default_stateful_set(Json& object);
void default_storage_class(Json& object);
void default_volume(Json& object);
void default_webhooks(Json& object);

// Rules beyond the structure; `old` is null on create: validate_*.cc.
void validate_access_review(FieldErrors& errors, const Json& object, const Json* old);
void validate_api_service(FieldErrors& errors, const Json& object, const Json* old);
void validate_attachment(FieldErrors& errors, const Json& object, const Json* old);
void validate_attachment_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_attributes_class(FieldErrors& errors, const Json& object, const Json* old);
void validate_autoscaler(FieldErrors& errors, const Json& object, const Json* old);
void validate_claim(FieldErrors& errors, const Json& object, const Json* old);
void validate_claim_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_config_map(FieldErrors& errors, const Json& object, const Json* old);
void validate_controller_revision(FieldErrors& errors, const Json& object, const Json* old);
void validate_cron_job(FieldErrors& errors, const Json& object, const Json* old);
void validate_csi_driver(FieldErrors& errors, const Json& object, const Json* old);
void validate_csi_node(FieldErrors& errors, const Json& object, const Json* old);
void validate_custom_resource_definition(FieldErrors& errors, const Json& object, const Json* old);
void validate_daemon_set(FieldErrors& errors, const Json& object, const Json* old);
void validate_deployment(FieldErrors& errors, const Json& object, const Json* old);
void validate_disruption_budget(FieldErrors& errors, const Json& object, const Json* old);
void validate_endpoint_slice(FieldErrors& errors, const Json& object, const Json* old);
void validate_endpoints(FieldErrors& errors, const Json& object, const Json* old);
void validate_event(FieldErrors& errors, const Json& object, const Json* old);
void validate_flow_schema(FieldErrors& errors, const Json& object, const Json* old);
void validate_ingress(FieldErrors& errors, const Json& object, const Json* old);
void validate_ingress_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_ingress_class(FieldErrors& errors, const Json& object, const Json* old);
void validate_ip_address(FieldErrors& errors, const Json& object, const Json* old);
void validate_job(FieldErrors& errors, const Json& object, const Json* old);
void validate_lease(FieldErrors& errors, const Json& object, const Json* old);
void validate_limit_range(FieldErrors& errors, const Json& object, const Json* old);
void validate_namespace(FieldErrors& errors, const Json& object, const Json* old);
void validate_namespace_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_mutating_policy(FieldErrors& errors, const Json& object, const Json* old);
void validate_network_policy(FieldErrors& errors, const Json& object, const Json* old);
void validate_newer_event(FieldErrors& errors, const Json& object, const Json* old);
void validate_node(FieldErrors& errors, const Json& object, const Json* old);
void validate_node_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_persistent_volume(FieldErrors& errors, const Json& object, const Json* old);
void validate_pod(FieldErrors& errors, const Json& object, const Json* old);
void validate_pod_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_pod_template_kind(FieldErrors& errors, const Json& object, const Json* old);
void validate_policy_binding(FieldErrors& errors, const Json& object, const Json* old);
void validate_priority_class(FieldErrors& errors, const Json& object, const Json* old);
void validate_priority_level(FieldErrors& errors, const Json& object, const Json* old);
void validate_replica_set(FieldErrors& errors, const Json& object, const Json* old);
void validate_replication_controller(FieldErrors& errors, const Json& object, const Json* old);
void validate_resource_quota(FieldErrors& errors, const Json& object, const Json* old);
void validate_resource_quota_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_role(FieldErrors& errors, const Json& object, const Json* old);
void validate_role_binding(FieldErrors& errors, const Json& object, const Json* old);
void validate_runtime_class(FieldErrors& errors, const Json& object, const Json* old);
void validate_secret(FieldErrors& errors, const Json& object, const Json* old);
void validate_service(FieldErrors& errors, const Json& object, const Json* old);
void validate_service_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_service_account(FieldErrors& errors, const Json& object, const Json* old);
void validate_service_cidr(FieldErrors& errors, const Json& object, const Json* old);
void validate_signing_request(FieldErrors& errors, const Json& object, const Json* old);
void validate_signing_request_status(FieldErrors& errors, const Json& object, const Json& old);
void validate_stateful_set(FieldErrors& errors, const Json& object, const Json* old);
void validate_storage_capacity(FieldErrors& errors, const Json& object, const Json* old);
void validate_storage_class(FieldErrors& errors, const Json& object, const Json* old);
void validate_validating_policy(FieldErrors& errors, const Json& object, const Json* old);
void validate_webhooks(FieldErrors& errors, const Json& object, const Json* old);

// What `kubectl get` prints: table_*.cc. A kind without a table of its own has the plain one: name and age.
extern const Table api_service_table;
extern const Table attachment_table;
extern const Table attributes_class_table;
extern const Table autoscaler_table;
extern const Table claim_table;
extern const Table component_table;
extern const Table config_map_table;
extern const Table created_table;
extern const Table cron_job_table;
extern const Table csi_driver_table;
extern const Table csi_node_table;
extern const Table daemon_set_table;
extern const Table deployment_table;
extern const Table disruption_budget_table;
extern const Table endpoint_slice_table;
extern const Table endpoints_table;
extern const Table event_table;
extern const Table flow_schema_table;
extern const Table ingress_class_table;
extern const Table ingress_table;
extern const Table job_table;
extern const Table lease_table;
extern const Table namespace_table;
extern const Table ip_address_table;
extern const Table network_policy_table;
extern const Table node_table;
extern const Table plain_table;
extern const Table pod_table;
extern const Table pod_template_table;
extern const Table priority_class_table;
extern const Table priority_level_table;
extern const Table quota_table;
extern const Table replica_set_table;
extern const Table replication_controller_table;
extern const Table revision_table;
extern const Table role_binding_table;
extern const Table runtime_class_table;
extern const Table secret_table;
extern const Table service_account_table;
extern const Table service_table;
extern const Table service_cidr_table;
extern const Table signing_request_table;
extern const Table stateful_set_table;
extern const Table storage_class_table;
extern const Table volume_table;
extern const Table webhooks_table;

}  // namespace skerry::api
