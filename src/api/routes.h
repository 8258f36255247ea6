// The functions that register the routes of each resource.
#pragma once
#include <memory>

namespace panal {

class Api;
class AttachedExits;
class IngressCertificates;

// Each is defined at the end of its resource's file.
void add_system_routes(Api&);
void add_unsupported_routes(Api&);
void add_event_routes(Api&);
void add_disk_usage_routes(Api&);
void add_container_create_route(Api&);
void add_container_routes(Api&, const std::shared_ptr<AttachedExits>&);
void add_container_stream_routes(Api&, const std::shared_ptr<AttachedExits>&);
void add_container_log_routes(Api&);
void add_container_stats_routes(Api&);
void add_exec_routes(Api&);
void add_file_routes(Api&);
void add_image_routes(Api&);
void add_image_prune_routes(Api&);
void add_image_transfer_routes(Api&);
void add_search_routes(Api&);
void add_network_routes(Api&);
void add_volume_routes(Api&);
void add_cluster_volume_routes(Api&);
void add_removed_volume_routes(Api&);
void add_local_copy_routes(Api&);
void add_volume_data_routes(Api&);
void add_volume_content_routes(Api&);
void add_swarm_routes(Api&);
void add_backup_routes(Api&);
void add_node_routes(Api&);
void add_path_routes(Api&);
void add_floating_address_routes(Api&);
void add_ingress_report_routes(Api&);
void add_service_routes(Api&);
void add_service_log_routes(Api&);
void add_stack_routes(Api&);
void add_task_routes(Api&);
void add_secret_routes(Api&);
void add_change_routes(Api&);
void add_task_stats_routes(Api&);
void add_node_resource_routes(Api&);
void add_build_routes(Api&);
void add_doctor_routes(Api&);
void add_status_routes(Api&);
void add_import_routes(Api&);
void add_offsite_backup_routes(Api&);
void add_alert_routes(Api&);
void add_git_routes(Api&);
void add_user_routes(Api&);
void add_audit_routes(Api&);
// The daemon calls this one, because it creates `certificates` after the Api.
void add_ingress_settings_routes(Api&, IngressCertificates& certificates);

}  // namespace panal
