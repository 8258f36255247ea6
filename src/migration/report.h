// What one node has found before a migration, and its text for the user.
#pragma once
#include "base/json.h"

namespace panal::migration {

struct Blocker {
  std::string reason, remedy;  // The remedy is empty if the reason includes it.
  bool operator==(const Blocker&) const = default;
};

struct SwarmNode {
  std::string id, hostname, address;
  std::string manager_address;  // empty for a worker
  bool is_ready = false;
};

struct Report {
  std::string hostname, node_id, data_root;
  std::vector<std::string> objects;  // such as "3 volumes"
  std::vector<std::string> skipped, matched_skips;
  std::vector<Blocker> blockers;
  std::vector<std::string> notes;
  int64_t needed_bytes = 0, free_bytes = 0;
  int64_t copied_bytes = 0;        // of the volumes on another file system
  int64_t stop_seconds = 0;        // the longest grace period
  int64_t switch_seconds = 0;      // an estimate
  int64_t certificate_issued = 0;  // in Unix seconds

  // Only the first manager reports the rest.
  std::vector<SwarmNode> nodes;
  std::map<std::string, std::string> service_images;  // by service
  std::string docker_ca;
  int64_t certificate_seconds = 0;  // how long a node's certificate is valid
};

Json encode_report(const Report& report);
Result<Report> decode_report(const Json& json);
std::string format_reports(const std::vector<Report>& reports);
// Joins the first few names, and counts the others.
std::string summarize_names(const std::vector<std::string>& names);

}  // namespace panal::migration
