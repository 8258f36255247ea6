// The responses about containers and their processes, with the fields that Panal's clients use.
// client/decode.h describes how they are decoded.
#pragma once
#include <optional>

#include "client/decode.h"

namespace panal::client {

struct ContainerPort {
  std::string ip;
  int64_t container_port = 0;
  int64_t host_port = 0;  // 0 if the port is not published
  std::string protocol;

  static ContainerPort decode(const Json& json);
};

struct ContainerMount {
  std::string name;  // empty for a bind mount
  std::string source;
  std::string destination;
  std::string driver;

  static ContainerMount decode(const Json& json);
};

// An entry of the container list.
struct ContainerSummary {
  std::string id;
  std::vector<std::string> names;  // without the leading slash; a link alias is "PARENT/ALIAS"
  std::string image;
  std::string image_id;
  std::string command;
  WallTime created;
  std::string state;   // such as "running"
  std::string status;  // such as "Up 2 hours"
  StringMap labels;
  std::vector<ContainerPort> ports;
  std::vector<ContainerMount> mounts;
  std::vector<std::string> networks;  // sorted
  int64_t writable_bytes = 0;         // The sizes are reported only on request.
  int64_t total_bytes = 0;            // includes the image; `ps` shows it as the virtual size
  Json platform;                      // an OCI platform, or null

  bool is_active() const { return state == "running" || state == "paused" || state == "restarting"; }
  static ContainerSummary decode(const Json& json);
};

struct PortBinding {
  std::string host_ip;
  std::string host_port;

  static PortBinding decode(const Json& json);
};

struct ContainerDetails {
  std::string id;
  std::string name;   // without the leading slash
  std::string image;  // as the user named it
  std::string image_id;
  std::string status;  // such as "running"
  std::string health;  // empty if the container has no health check
  bool is_running = false;
  bool is_paused = false;
  bool is_restarting = false;
  int exit_code = 0;
  bool has_tty = false;
  bool open_stdin = false;
  bool auto_remove = false;
  std::optional<WallTime> started;
  int64_t restart_count = 0;
  std::vector<ContainerMount> mounts;
  std::map<std::string, std::vector<PortBinding>> ports;  // by container port, such as "80/tcp"
  std::string health_output = {};                         // of the latest health check
  int64_t pid = 0;
  std::string writable_layer = {};  // its directory on the daemon's host

  static ContainerDetails decode(const Json& json);
};

// One sample of a container's resource usage.
struct ContainerStats {
  std::string id;
  std::string name;  // without the leading slash
  std::optional<WallTime> time;
  bool has_usage = false;    // If false, all counters below are zero.
  int64_t cpu_ns = 0;        // since the container started
  double cpu_percent = 0;    // since the previous sample; 100 is one CPU
  int64_t memory_bytes = 0;  // without the inactive page cache, which the kernel can reclaim at any time
  int64_t memory_limit_bytes = 0;
  int64_t received_bytes = 0;
  int64_t sent_bytes = 0;
  int64_t read_bytes = 0;
  int64_t written_bytes = 0;
  int64_t process_count = 0;

  static ContainerStats decode(const Json& json);
};

struct ProcessList {
  std::vector<std::string> titles;
  std::vector<std::vector<std::string>> rows;

  static ProcessList decode(const Json& json);
};

struct FileChange {
  enum class Kind { kModified, kAdded, kDeleted };
  Kind kind = Kind::kModified;
  std::string path;

  static FileChange decode(const Json& json);
};

// The metadata of a path in a container.
struct PathStat {
  std::string name;
  std::string link_target;
  bool is_directory = false;
  bool is_symlink = false;
  int64_t size_bytes = 0;
  std::optional<WallTime> modified = {};

  static PathStat decode(const Json& json);
};

struct WaitResult {
  int exit_code = 0;
  std::string error;

  static WaitResult decode(const Json& json);
};

struct ExecDetails {
  bool is_running = false;
  int exit_code = 0;

  static ExecDetails decode(const Json& json);
};

}  // namespace panal::client
