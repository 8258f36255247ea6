// Parses the responses of HAProxy's control socket. The proxy faces the internet, so its output is untrusted:
// anything unexpected is an error or is skipped. This code does no I/O.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

inline constexpr ErrorReason kProxyConfigRejected{"haproxy rejected the configuration"};

// The response to "show proc".
struct ProxyProcesses {
  int64_t reloads = 0;         // The attempts since the master process started.
  int64_t failed_reloads = 0;  // Since the last one that succeeded.
  int worker = 0;              // The PID of the worker that accepts connections; 0 if there is none.
  std::set<int> old_workers;   // The workers that only finish their connections.
  std::vector<int64_t> old_worker_reloads;  // How many reloads each of them has outlived.
};
Result<ProxyProcesses> parse_proxy_processes(const std::string& text);

// One WebSocket keeps an old worker alive, with its copy of all certificates.
constexpr int kMaxOldWorkers = 20;
// Returns the HaproxyOptions::max_worker_reloads with which the next reload leaves at most kMaxOldWorkers.
// The result is 0 if no limit is needed.
int max_worker_reloads(const ProxyProcesses& processes);

// The counters of a backend since its worker started.
struct RequestCounts {
  uint64_t requests = 0;
  uint64_t client_errors = 0, server_errors = 0;  // Responses with a 4xx or a 5xx status.

  RequestCounts& operator+=(const RequestCounts& other);
};

// One line of the response to "show stat".
struct ProxyStat {
  std::string backend;
  std::string server;  // Empty in the line of the backend itself.
  bool is_disabled = false;
  uint64_t active_requests = 0;
  RequestCounts counts;
  uint64_t response_time_ms = 0;  // The average of the last 1,024 requests.
};
Result<std::vector<ProxyStat>> parse_proxy_stats(const std::string& text);

// Returns the cause of a failure from the output of "haproxy -c", as one line.
std::string first_proxy_alert(const std::string& output);

}  // namespace panal
